/** Frames as they arrive from the network, encoded and decoded by the production code. */
import { WHOLE_LIST } from '../../../src/lib/server/core/log/epochs.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Frame, OutgoingFrame, Prepare } from '../../../src/lib/server/core/rpc.ts';
import type { Secondary } from '../../../src/lib/server/core/secondary.ts';
import { encodeFrame, readFrame } from '../../../src/lib/server/wire/frame.ts';

/** Epochs per frame: so few that most epoch lists are sent in parts. */
export const FRAME_EPOCHS_MAX = 2;

/** Encodes the frame and decodes it as its receiver would. */
export function roundTrip(outgoing: OutgoingFrame): Frame {
  return readFrame(Buffer.concat(encodeFrame(outgoing)));
}

/** A frame with the entries `from..to` of a master's log, without an epoch list. */
export function buildFrame(
  { log, keys }: Master,
  prepare: Prepare,
  from: number,
  to: number,
): Frame {
  const { logId, epoch, writer } = prepare;
  return roundTrip({ logId, epoch, writer, log, keys, from, to, epochs: null, part: WHOLE_LIST });
}

/**
 * A node's log as the frames of `GET /replicate`, starting at `from` or at the log start if that is
 * later. Returns at least one frame, possibly empty, unless the node has no log.
 */
export function exportLog(secondary: Secondary, from: number): OutgoingFrame[] {
  const { logId, epoch, writer, bootId, length, keys, log } = secondary;
  if (logId === null || epoch === 0) return [];
  const origin = { logId, epoch, writer, bootId, log, keys };
  const { epochs } = log;
  let seq = Math.max(from, log.start);
  const frames: OutgoingFrame[] = [];
  let offset = 0;
  for (; epochs.length - offset > FRAME_EPOCHS_MAX; offset += FRAME_EPOCHS_MAX) {
    const starts = epochs.slice(offset, offset + FRAME_EPOCHS_MAX);
    const part = { offset, hasMore: true };
    frames.push({ ...origin, epochs: starts, from: seq, to: seq - 1, part });
  }
  const part = { offset, hasMore: false };
  let starts: OutgoingFrame['epochs'] = epochs.slice(offset);
  do {
    const to = seq > length ? seq - 1 : Math.min(length, keys.runEnd(Math.min(length, seq + 2)));
    frames.push({ ...origin, epochs: starts, from: seq, to, part });
    starts = null;
    seq = to + 1;
  } while (seq <= length);
  return frames;
}
