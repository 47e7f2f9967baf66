/** Parses `TOKENS_FILE`. No error quotes a value, which could be a token that was pasted by mistake. */
import { brokenTagRule } from '../../protocol/tags/tags.ts';
import {
  type ClientToken,
  digestToken,
  TOKEN_ROLES,
  type TokenRole,
  type TokenTable,
} from '../http/inbound/client-tokens.ts';
import { findDuplicateName, findDuplicateWithin } from './duplicate-keys.ts';
import { describeType, type Fields } from './fields.ts';
import { decodeText } from './text.ts';

export const TOKENS_FILE_BYTES_MAX = 1024 * 1024;
/** A filter has at most 32 alternatives, but a reader may use a different one in each request. */
export const READS_MAX = 256;

const NAME = /^[a-z][a-z\d._-]{0,31}$/;
const NAME_RULE = '1 to 32 of a-z, 0-9, ".", "_" and "-", beginning with a letter';
const DIGEST = /^[\da-f]{64}$/i;
const FIELDS = ['role', 'sha256', 'reads'];

/** The message continues the words "the file". */
export class InvalidTokensFile extends Error {}

/**
 * Throws an `InvalidTokensFile`.
 * @param shared the node's other tokens by their variables. A name for one of them could not be revoked.
 */
export function parseNamedTokens(
  bytes: Uint8Array,
  shared: Readonly<Record<string, string | null>> = {},
): TokenTable {
  const text = decodeText(bytes, (reason) => new InvalidTokensFile(reason));
  const entries = parseEntries(text);
  // What each digest in use belongs to. A shell computes the first from an unset variable.
  const owners = new Map([[digestToken(''), 'an empty token']]);
  for (const [variable, token] of Object.entries(shared))
    if (token !== null) owners.set(digestToken(token), variable);
  const tokens = new Map<string, ClientToken>();
  for (const [index, [name, entry]] of Object.entries(entries).entries()) {
    if (!NAME.test(name))
      throw new InvalidTokensFile(`has an invalid name in entry ${index + 1}; use ${NAME_RULE}`);
    const { role, reads, digests } = parseEntry(name, entry);
    for (const digest of digests) {
      const owner = owners.get(digest);
      if (owner !== undefined) throw invalidEntry(name, `has the digest of ${owner}`);
      owners.set(digest, `a token of "${name}"`);
      tokens.set(digest, { name, isNamed: true, digest, role, reads });
    }
  }
  requireDistinctNames(text, bytes, entries);
  return tokens;
}

function parseEntries(text: string): Fields {
  if (text.trim() === '') throw new InvalidTokensFile('is empty; write {} for no tokens');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    const position = / \(line \d+ column \d+\)$/.exec((error as Error).message)?.[0] ?? '';
    throw new InvalidTokensFile(`is not valid JSON${position}`);
  }
  if (isObject(value)) return value;
  throw new InvalidTokensFile(
    `must have an object with a field for each name, not ${describeType(value)}`,
  );
}

function parseEntry(name: string, entry: unknown) {
  if (!isObject(entry)) throw invalidEntry(name, 'must be an object with "role" and "sha256"');
  if (Object.keys(entry).some((field) => !FIELDS.includes(field)))
    throw invalidEntry(name, 'has a field other than "role", "sha256" and "reads"');
  const role = TOKEN_ROLES.find((each) => each === entry.role);
  if (role === undefined) throw invalidEntry(name, 'needs the "role" read, append or admin');
  const digests = [entry.sha256].flat();
  if (!digests.every(isDigest))
    throw invalidEntry(name, 'needs digests of 64 hex digits in "sha256", not the tokens');
  const reads = entry.reads === undefined ? null : parseReads(name, role, entry.reads);
  return { role, reads, digests: digests.map((digest) => digest.toLowerCase()) };
}

function parseReads(name: string, role: TokenRole, reads: unknown): readonly string[] {
  if (role !== 'read') throw invalidEntry(name, 'may have "reads" only with the role read');
  const isList = Array.isArray(reads) && reads.every((tag) => typeof tag === 'string');
  if (!isList || reads.length === 0 || reads.length > READS_MAX)
    throw invalidEntry(name, `needs a list of 1 to ${READS_MAX} tags in "reads"`);
  const rule = reads.map(brokenTagRule).find((broken) => broken !== null);
  if (rule !== undefined) throw invalidEntry(name, `needs whole tags in "reads": ${rule}`);
  // Sorted, so that another order is no change of rights.
  return reads.toSorted();
}

/** `JSON.parse` keeps the last of two equal names, which would hide a token or a limit. */
function requireDistinctNames(text: string, bytes: Uint8Array, entries: Fields): void {
  const name = findDuplicateName(text, bytes, entries);
  if (name !== null) throw new InvalidTokensFile(`has the name "${name}" twice`);
  const [first] = Object.keys(entries);
  // The entries have no nested objects, so they follow each other like those of a list.
  const field = first && findDuplicateWithin(bytes, first, Object.values(entries) as object[]);
  if (field) throw new InvalidTokensFile(`has an entry with the field "${field}" twice`);
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isDigest(value: unknown): value is string {
  return typeof value === 'string' && DIGEST.test(value);
}

function invalidEntry(name: string, rule: string): InvalidTokensFile {
  return new InvalidTokensFile(`has an invalid entry: "${name}" ${rule}`);
}
