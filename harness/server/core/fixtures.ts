/** Builds frames, prepares and restored state from a compact notation. */
import { KeyIndex } from '../../../src/lib/server/core/keys/idempotency.ts';
import { Log } from '../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Restored } from '../../../src/lib/server/core/log/replica.ts';
import type { Frame, HeartbeatRequest, PrepareReply } from '../../../src/lib/server/core/rpc.ts';

/** Optional fields of a frame or a prepare. */
export type FrameOptions = Partial<
  Omit<Frame, 'epoch' | 'writer' | 'from' | 'messages' | 'epochs'>
> & {
  readonly epochs?: string;
};

/** Parses a ballot: `2B` is epoch 2 of writer B, and `2` has no writer. */
export function ballotOf(by: string): { epoch: number; writer: string } {
  return { epoch: Number.parseInt(by, 10), writer: by.replace(/^\d+/, '') };
}

/** Parses an epoch list: in `1A@1 2B@6`, ballot 1A starts at seq 1 and ballot 2B at seq 6. */
export function epochsOf(text: string): NonNullable<Frame['epochs']> {
  return text.split(' ').map((part) => {
    const [by, firstSeq] = part.split('@') as [string, string];
    return { ...ballotOf(by), firstSeq: Number(firstSeq) };
  });
}

/** A frame from the master with ballot `by`. */
export function frameOf(
  by: string,
  from: number,
  texts: readonly string[],
  options: FrameOptions = {},
): Frame {
  const { logId = 'L', epochs, ...rest } = options;
  const messages = packMessages(texts);
  const list = epochs === undefined ? null : epochsOf(epochs);
  return { ...ballotOf(by), logId, from, messages, keys: [], epochs: list, ...rest };
}

/** A heartbeat request that carries the prepare of the master with ballot `by`. */
export function requestOf(by: string, options: FrameOptions = {}): HeartbeatRequest {
  const { logId = 'L', bootId = null, completeFrom = null, committed = 0 } = options;
  const { epoch, writer } = ballotOf(by);
  return { prepare: { logId, epoch, writer: writer as string }, bootId, completeFrom, committed };
}

/** The reply of an empty node that has promised `writer`; `more` overrides fields. */
export function replyOf(writer: string, more: Partial<PrepareReply> = {}): PrepareReply {
  return { writer, lastEpoch: 0, lastWriter: '', isLogMatched: false, isComplete: false, ...more };
}

/**
 * The state restored from the disk of a complete node: entries such as `1A:ab 2B:c`, and the
 * promised ballot.
 */
export function restoredOf(
  entries: string,
  promised: string,
  more: Partial<Restored> = {},
): Restored {
  const log = new Log();
  for (const part of entries.split(' ').filter(Boolean)) {
    const [by, texts] = part.split(':') as [string, string];
    log.append(packMessages([...texts]), ballotOf(by));
  }
  const ballot = ballotOf(promised);
  return { logId: 'L', ballot, log, keys: new KeyIndex(), isComplete: true, ...more };
}
