/**
 * Validates every response that a test gets from a real node against `openapi.yaml`. Real nodes
 * register their ports here; fakes are not validated.
 */
import type { IncomingMessage } from 'node:http';
import type { Pointer } from '../../openapi/document.ts';
import {
  checkEvent,
  checkHead,
  checkResponse,
  nameOf,
  type ResponseHead,
} from '../../openapi/responses.ts';
import { schemaViolations } from './schema-violations.ts';

/** The ports that real nodes listen on. */
export const realPorts = new Set<number>();

/** A validator for complete responses from this port; a no-op unless a real node listens there. */
export function responseValidator(port: number): (head: ResponseHead, body: string) => void {
  if (!realPorts.has(port)) return () => {};
  return (head, body) => recording(() => checkResponse(head, body));
}

/**
 * Like `responseValidator`, for an event stream: validates the head and returns an event validator.
 */
export function eventValidator(port: number): (head: ResponseHead) => (block: string) => void {
  if (!realPorts.has(port)) return () => () => {};
  return (head) => {
    const mediaType = recording(() => checkHead(head)) as Pointer;
    return (block) => recording(() => checkEvent(mediaType, block, nameOf(head)));
  };
}

function recording<Value>(check: () => Value): Value {
  try {
    return check();
  } catch (error) {
    schemaViolations.push(error);
    throw error;
  }
}

/** The headers of a response, with repeated values joined. */
export function headersOf({ headersDistinct }: IncomingMessage): [name: string, value: string][] {
  return Object.entries(headersDistinct).map(([name, values = []]) => [name, values.join(', ')]);
}
