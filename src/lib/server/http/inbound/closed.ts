/**
 * Detects that a response has closed, usually because its client has disconnected. That may happen during any
 * `await` of a handler, and a plain listener that is added afterwards is never called.
 */

import { HttpProblem } from '../../../protocol/problems.ts';
import type { Reply } from './reply.ts';

/** Whether the response can no longer be sent. Its socket is destroyed a moment before it is. */
export function isClosed(res: Reply): boolean {
  return res.destroyed || res.req.socket.destroyed;
}

/** Calls `listener` once when the response closes; at once if it is closed. `res.off('close', listener)` cancels that. */
export function whenClosed(res: Reply, listener: () => void): void {
  if (!isClosed(res)) {
    res.once('close', listener);
    return;
  }
  // A loop that waits until `destroyed` would otherwise spin.
  res.destroy();
  listener();
}

/**
 * Ends a request whose client has disconnected, with a problem that only the log shows. Call it between a
 * wait and a change: the client may have made a later change meanwhile, which this one would undo.
 */
export function requireOpen(res: Reply): void {
  if (isClosed(res)) throw buildDisconnectProblem();
}

export function buildDisconnectProblem(): HttpProblem {
  return new HttpProblem('request-timeout', 'the client has disconnected');
}
