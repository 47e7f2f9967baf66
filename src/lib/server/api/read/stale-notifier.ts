/**
 * While this node has no master, its tails get the comment `:stale`, at which their clients compare
 * nodes. Otherwise a partitioned node would look like an idle log. One timer serves all tails.
 */

import { STALE_COMMENT, STALE_COMMENT_MS } from '../../../protocol/limits.ts';
import { whenClosed } from '../../http/inbound/closed.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import type { NodePort } from '../ports.ts';
import { MASTER_SILENCE_MS } from './last-n.ts';

/** Each comment causes a request or two, which must not overload an election. Further tails take turns. */
export const STALE_COMMENTS_PER_INTERVAL_MAX = 1000;

export interface NotifiedTail {
  readonly res: Reply;
  /** Whether the response may end inside an event, where a comment would corrupt it. */
  isSendingEntries: boolean;
}

type Port = Pick<NodePort, 'core' | 'now' | 'staleness'>;

export class StaleNotifier {
  readonly #port: Port;
  /** The tail whose turn is next comes first. */
  readonly #tails = new Set<NotifiedTail>();
  /** Runs while there are tails. */
  #timer: NodeJS.Timeout | undefined;

  constructor(port: Port) {
    this.#port = port;
  }

  /** Notifies this event stream until it closes. */
  add(res: Reply): NotifiedTail {
    const tail = { res, isSendingEntries: false };
    if (this.#tails.size === 0)
      this.#timer = setInterval(() => this.#notify(), STALE_COMMENT_MS).unref();
    this.#tails.add(tail);
    whenClosed(res, () => {
      this.#tails.delete(tail);
      if (this.#tails.size === 0) clearInterval(this.#timer);
    });
    return tail;
  }

  #notify(): void {
    if (!lacksMaster(this.#port)) return;
    for (const tail of this.#tails.values().take(STALE_COMMENTS_PER_INTERVAL_MAX).toArray()) {
      this.#tails.delete(tail);
      this.#tails.add(tail);
      const { res, isSendingEntries } = tail;
      if (!isSendingEntries && !res.writableEnded && !res.writableNeedDrain)
        res.write(`${STALE_COMMENT}\n\n`);
    }
  }
}

/** Besides a stale node, this includes a fenced master, and a node that has never had a master. */
function lacksMaster(port: Port): boolean {
  const { core } = port;
  if (port.staleness() !== null) return true;
  if (core.activeMaster) return core.activeMaster.fencedBy !== null;
  return core.logId === null && core.masterSilenceMs(port.now()) >= MASTER_SILENCE_MS;
}
