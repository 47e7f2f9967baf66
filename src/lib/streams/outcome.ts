/** The outcomes of commands, and the errors of requests. */
import type { Stream } from './stream.ts';

/** The HTTP status and detail of each rejection. */
const REJECTIONS = {
  'no-stream': [404, 'the stream does not exist; create it with PUT'],
  gone: [410, 'the stream was deleted; its path cannot be reused while it has forks'],
  'stream-exists': [
    409,
    'this path is taken by a stream that has different settings, or that was deleted and still has forks',
  ],
  'source-gone': [409, 'the stream to fork was deleted'],
  'type-differs': [409, 'the stream has a different Content-Type'],
  closed: [409, 'the stream is closed'],
  'seq-not-greater': [409, 'Stream-Seq must be greater than the previous one, compared bytewise'],
  'stale-producer': [403, 'this producer has already written with a higher epoch'],
  'producer-gap': [409, 'an earlier append from this producer is missing'],
  'bad-producer-seq': [400, 'a new producer epoch must start with Producer-Seq 0'],
  'bad-offset': [400, 'the stream has no such offset'],
  'old-offset': [410, 'the offset belongs to another stream, such as an earlier one at this path'],
  'precondition-failed': [412, 'If-Match or If-None-Match is not met; nothing was changed'],
  'stream-full': [413, 'the stream would exceed --max-stream-bytes; nothing was written'],
  'streams-full': [
    507,
    'the total size of the streams would exceed --max-bytes, or leave no room for a snapshot within MAX_LOG_BYTES; delete some streams',
  ],
} as const;

export type RejectionName = keyof typeof REJECTIONS;

export interface Outcome {
  /** `repeated` means that the command had already taken effect. */
  readonly result: 'done' | 'repeated' | RejectionName;
  /** The stream's state right after the command. `origin` is that of its end offset. */
  readonly stream?: Pick<Stream, 'origin' | 'type' | 'state'> & { readonly length: number };
  /** The producer's epoch and last seq. */
  readonly producer?: readonly [epoch: number, seq: number] | undefined;
}

/** An error that is sent to the client as problem+json. */
export class RequestError extends Error {
  readonly status: number;
  readonly problem: string;
  /** Alternating header names and values. */
  readonly headers: readonly string[];

  constructor(status: number, problem: string, detail: string, headers: readonly string[] = []) {
    super(detail);
    this.status = status;
    this.problem = problem;
    this.headers = headers;
  }
}

export function rejectionError(name: RejectionName, headers: readonly string[] = []): RequestError {
  const [status, detail] = REJECTIONS[name];
  return new RequestError(status, name, detail, headers);
}

export function badRequest(detail: string): RequestError {
  return new RequestError(400, 'bad-request', detail);
}
