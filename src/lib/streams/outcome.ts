/** The outcomes of commands, and the errors of requests. */
import type { Stream } from './stream.ts';

/** The HTTP status and detail of each rejection. */
const REFUSALS = {
  'no-stream': [404, 'there is no such stream; PUT creates one'],
  gone: [410, 'the stream is deleted; its path stays taken while it has forks'],
  'stream-exists': [409, 'another stream is here, with other settings or deleted'],
  'source-gone': [409, 'the stream to fork is deleted'],
  'type-differs': [409, 'the stream has another Content-Type'],
  closed: [409, 'the stream is closed'],
  'seq-not-greater': [409, 'Stream-Seq must be greater than the last one, byte by byte'],
  'stale-producer': [403, 'this producer has written with a later epoch'],
  'producer-gap': [409, 'an earlier append of this producer is missing'],
  'bad-producer-seq': [400, 'a new epoch of a producer begins with Producer-Seq 0'],
  'bad-offset': [400, 'the stream has no such offset'],
  'old-offset': [410, 'the offset is of an earlier stream at this path'],
  'stream-full': [413, 'the stream would be larger than --max-stream-bytes; nothing was written'],
  'streams-full': [507, 'all streams would be larger than --max-bytes; delete some'],
} as const;

export type RefusalName = keyof typeof REFUSALS;

export interface Outcome {
  /** `repeated` means that the command had already taken effect. */
  readonly result: 'done' | 'repeated' | RefusalName;
  /** The stream's state right after the command. */
  readonly stream?: Pick<Stream, 'origin' | 'type' | 'state'> & { readonly length: number };
  /** The producer's epoch and last seq. */
  readonly producer?: readonly [epoch: number, seq: number] | undefined;
}

/** An error that is sent to the client as problem+json. */
export class Refused extends Error {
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

export function refused(name: RefusalName, headers: readonly string[] = []): Refused {
  const [status, detail] = REFUSALS[name];
  return new Refused(status, name, detail, headers);
}

export function bad(detail: string): Refused {
  return new Refused(400, 'bad-request', detail);
}
