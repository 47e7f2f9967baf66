/** Reads the JSON body of client and operator requests. */

import { requireContentType } from '../http/headers.ts';
import { readBody } from '../http/inbound/body.ts';
import type { RequestContext } from '../http/inbound/request-context.ts';

/**
 * Calls `onBody` with the whole body, as `readBody` does. An error that it throws or rejects with
 * becomes the response. Rejects with 415 if the content type is not JSON.
 */
export function readJsonBody(
  context: RequestContext,
  bytesMax: number,
  onBody: (bytes: Uint8Array) => void | Promise<void>,
): void {
  requireContentType(context.req, 'application/json');
  readBody(context, bytesMax, (bytes) => {
    onBody(bytes)?.catch((error: unknown) => context.fail(error));
  });
}
