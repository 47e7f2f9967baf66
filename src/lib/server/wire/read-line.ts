/** Validates a line of `POST /reads`. */
import { NDJSON } from '../../protocol/appends/bulk-request.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { parseJson } from './fields.ts';

const JSON_TYPE = 'application/json';
const READ_PATH = /^\/messages(?:\/([^/?]+))?(?:\?|$)/;

export interface ParsedReadLine {
  readonly path: string;
  /** The last segment of `/messages/{seq}`; undefined for a page. */
  readonly seq: string | undefined;
  readonly accept: string;
  readonly prefer: string | undefined;
}

/** Throws a 400 unless the line is a read of a page or of an entry. */
export function parseReadLine(line: Uint8Array): ParsedReadLine {
  const { path, accept = JSON_TYPE, prefer, ...rest } = Object(parseJson(line));
  const match = typeof path === 'string' ? READ_PATH.exec(path) : null;
  if (match === null)
    throw badLine(
      "'path' must be /messages or /messages/{seq}, with an optional query; or send only 'left', an index",
    );
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined)
    throw badLine(`unknown field '${unknown.slice(0, 100)}'; known fields: path, accept, prefer`);
  const [, seq] = match;
  if (accept !== JSON_TYPE && (accept !== NDJSON || seq !== undefined))
    throw badLine(`'accept' must be ${JSON_TYPE}, or ${NDJSON} for a page`);
  if (prefer !== undefined && typeof prefer !== 'string')
    throw badLine("'prefer' must be a string");
  return { path, seq, accept, prefer };
}

function badLine(defect: string): HttpProblem {
  return new HttpProblem('bad-request', `invalid line of POST /reads: ${defect}`);
}
