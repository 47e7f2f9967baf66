/**
 * Validates every response that a test gets from a real node against `openapi.yaml`. Real nodes
 * register their ports here; fakes are not validated. A violation also fails the process at exit,
 * so that a test that expects its requests to fail cannot hide it.
 */
import type { IncomingMessage } from 'node:http';
import type { Pointer } from '../openapi/document.ts';
import {
  type Answered,
  checkEvent,
  checkHead,
  checkResponse,
  nameOf,
} from '../openapi/responses.ts';

/** The ports that real nodes listen on. */
export const realPorts = new Set<number>();

/** The violations so far. */
export const undescribed: unknown[] = [];
process.on('exit', () => {
  if (undescribed.length === 0) return;
  for (const error of undescribed) console.error(error);
  process.exitCode = 1;
});

/** A validator for complete responses from this port; a no-op unless a real node listens there. */
export function answersOf(port: number): (answered: Answered, body: string) => void {
  if (!realPorts.has(port)) return () => {};
  return (answered, body) => noting(() => checkResponse(answered, body));
}

/**
 * Like `responseValidator`, for an event stream: validates the head and returns an event validator.
 */
export function eventsOf(port: number): (answered: Answered) => (block: string) => void {
  if (!realPorts.has(port)) return () => () => {};
  return (answered) => {
    const mediaType = noting(() => checkHead(answered)) as Pointer;
    return (block) => noting(() => checkEvent(mediaType, block, nameOf(answered)));
  };
}

function noting<Value>(check: () => Value): Value {
  try {
    return check();
  } catch (error) {
    undescribed.push(error);
    throw error;
  }
}

/** The headers of a response, with repeated values joined. */
export function headersOf({ headersDistinct }: IncomingMessage): [name: string, value: string][] {
  return Object.entries(headersDistinct).map(([name, values = []]) => [name, values.join(', ')]);
}
