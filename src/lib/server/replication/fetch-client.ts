/**
 * The master's side of `GET /replicate?from=N`: reads a secondary's log frame by frame, as fast as
 * the master applies the frames. Every failure has the same meaning: the log was not fully read.
 */

import { ByteBudget } from '../../protocol/encoding/byte-buffer.ts';
import { LineSplitter } from '../../protocol/encoding/lines.ts';
import { FRAME_LINE_BYTES_MAX } from '../../protocol/limits.ts';
import { readChunks } from '../../protocol/outbound/chunks.ts';
import type { Frame } from '../core/rpc.ts';
import { readFrame } from '../wire/frame.ts';
import { type Caller, callPeer, describeFailure } from './peer-rpc.ts';

/**
 * Calls `onFrame` with each frame until it returns false. Resolves with null if the whole log was
 * read or `onFrame` returned false, and with a reason if the response was interrupted. Never
 * rejects.
 *
 * @param idleTimeoutMs how long the response may stall before it counts as interrupted
 */
export function fetchLog(
  url: string,
  caller: Caller,
  from: number,
  idleTimeoutMs: number,
  onFrame: (frame: Frame) => boolean,
): Promise<string | null> {
  return fetchFrames(`${url}/replicate?from=${from}`, caller, idleTimeoutMs, onFrame);
}

/** As `fetchLog`, for any URL that responds with frames. */
export async function fetchFrames(
  url: string,
  caller: Caller,
  idleTimeoutMs: number,
  onFrame: (frame: Frame) => boolean,
): Promise<string | null> {
  const abort = new AbortController();
  const { signal } = abort;
  const idleTimer = setTimeout(
    () => abort.abort(new Error('timed out waiting for data')),
    idleTimeoutMs,
  );
  const unwatch = caller.partition?.watch((error) => abort.abort(error));
  try {
    const response = await callPeer(url, caller, signal);
    // A budget lets consecutive lines reuse one buffer.
    const lines = new LineSplitter(FRAME_LINE_BYTES_MAX, new ByteBudget(FRAME_LINE_BYTES_MAX));
    for await (const chunk of readChunks(response, signal)) {
      for (const line of lines.push(chunk)) if (!onFrame(readFrame(line))) return null;
      // Time spent in `onFrame` is not idle time: bytes that arrived meanwhile are read next.
      idleTimer.refresh();
    }
    const rest = lines.remainder();
    if (rest !== null) onFrame(readFrame(rest));
    return null;
  } catch (error) {
    return describeFailure(error);
  } finally {
    clearTimeout(idleTimer);
    unwatch?.();
    abort.abort();
  }
}
