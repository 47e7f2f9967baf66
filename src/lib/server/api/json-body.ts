/**
 * Reads the JSON body of client and operator requests. Windows shells strip the quotes from typed
 * JSON; in that case the error includes a command that works there.
 */

import { HttpProblem } from '../../protocol/problems.ts';
import { requireContentType } from '../http/headers.ts';
import { readBody } from '../http/inbound/body.ts';
import type { RequestContext } from '../http/inbound/request-context.ts';
import { toUtf8 } from '../wire/fields.ts';
import { isUnquoted } from '../wire/json-hints.ts';
import { SMALL_BODY_BYTES_MAX } from './limits.ts';

/**
 * Calls `onBody` with the whole body, as `readBody` does. An error that it throws or rejects with
 * becomes the response. Rejects with 415 if the content type is not JSON.
 *
 * @param example the fields of a valid body, in PowerShell syntax
 */
export function readJsonBody(
  context: RequestContext,
  bytesMax: number,
  example: string,
  onBody: (bytes: Uint8Array) => void | Promise<void>,
): void {
  try {
    requireContentType(context.req, 'application/json');
  } catch (problem) {
    // cmd also splits the header argument, so curl falls back to the form content type. Only the
    // body reveals the cause.
    const { 'content-type': type, 'content-length': length } = context.req.headers;
    const isForm = type === 'application/x-www-form-urlencoded';
    if (!isForm || !(Number(length) <= SMALL_BODY_BYTES_MAX)) throw problem;
    readBody(context, SMALL_BODY_BYTES_MAX, (bytes) => {
      throw withShellHint(problem, bytes, context, example);
    });
    return;
  }
  readBody(context, bytesMax, (bytes) => {
    try {
      onBody(toUtf8(bytes))?.catch((error: unknown) => context.fail(error));
    } catch (problem) {
      throw withShellHint(problem, bytes, context, example);
    }
  });
}

/**
 * Adds a working command to the problem if a shell has mangled the body. The command has no double
 * quotes, which JSON would escape.
 */
function withShellHint(
  problem: unknown,
  bytes: Uint8Array,
  { req, path }: RequestContext,
  example: string,
): unknown {
  const isBodyProblem =
    problem instanceof HttpProblem && /^(?:bad-json|unsupp)/.test(problem.problem);
  if (!isBodyProblem || !isUnquoted(Buffer.from(bytes.subarray(0, 4096)).toString()))
    return problem;
  const { host = '' } = req.headers;
  const scheme = 'encrypted' in req.socket ? 'https' : 'http';
  const address = /^[\w.:[\]-]+$/.test(host) ? host : '127.0.0.1:8080';
  const command =
    `irm ${scheme}://${address}${path} -Method ${req.method} -ContentType 'application/json;charset=utf-8' ` +
    `-Body (ConvertTo-Json @{${example}})`;
  const detail =
    `${problem.message}${problem.status === 415 ? '. The shell has removed quotes' : ''}. In sh put single quotes ` +
    `around the JSON. In PowerShell this line works, in cmd with the word powershell before it: ${command}`;
  return new HttpProblem(problem.problem, detail, problem.fields, problem.headers);
}
