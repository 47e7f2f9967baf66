/** The messages, events and outputs of the model checker's members. All are plain data. */
import type { HeartbeatRequest, HeartbeatResponse } from '../../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../../src/lib/server/core/secondary.ts';

/** The members. */
export const IDS = ['a', 'b', 'c'];

export type Outcome = HeartbeatResponse | { readonly reason: string; readonly isDown: boolean };

interface Route {
  readonly from: string;
  readonly to: string;
  /** The unique id of the request or stream that the message belongs to. */
  readonly exchange: string;
}

/** The `nr`-th message of a stream in one direction. Stream messages are never reordered. */
interface InStream extends Route {
  readonly nr: number;
}

/** Frames are in their wire format. */
export type Message =
  | (Route & { readonly kind: 'request'; readonly request: HeartbeatRequest })
  | (Route & { readonly kind: 'response'; readonly outcome: Outcome })
  | (Route & { readonly kind: 'fetch'; readonly first: number })
  | (Route & { readonly kind: 'log'; readonly frames: readonly object[] | null })
  | (InStream & { readonly kind: 'frame'; readonly frame: object })
  | (InStream & { readonly kind: 'end' })
  | (InStream & { readonly kind: 'ack'; readonly response: FrameResponse })
  | (Route & { readonly kind: 'broken' });

export type Event =
  | Message
  | { readonly kind: 'start' }
  /** `isTorn`: unsynced writes are lost. */
  | { readonly kind: 'crash'; readonly isWiped: boolean; readonly isTorn: boolean }
  /** Fires the due timers. */
  | { readonly kind: 'tick' }
  /** A disk sync completes. */
  | { readonly kind: 'sync' }
  | { readonly kind: 'pass'; readonly ms: number }
  /** A client appends this text at `majority`, with the text as its idempotency key. */
  | { readonly kind: 'append'; readonly text: string }
  /** A linearizable read; `read` is its unique id. */
  | { readonly kind: 'read'; readonly read: number }
  | { readonly kind: 'handover' };

/** What clients and operators can observe during a step. */
export type Output =
  | { readonly kind: 'appended'; readonly text: string; readonly seq: number }
  | { readonly kind: 'acked'; readonly text: string; readonly seq: number }
  /** A linearizable read has arrived. */
  | { readonly kind: 'reads'; readonly read: number }
  /** The read returns this many entries. */
  | { readonly kind: 'read-done'; readonly read: number; readonly length: number }
  | { readonly kind: 'campaigns' }
  | { readonly kind: 'logged'; readonly event: string };
