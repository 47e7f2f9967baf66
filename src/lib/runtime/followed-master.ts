/**
 * The master that this node follows, as its heartbeats describe it. It decides how long that master
 * counts as live, and so when this node's data counts as stale.
 *
 * While a fixed master is live, a second one with other `SECONDARIES` is ignored. It is probably a
 * test copy with a production address, and would fence production and overwrite its log. A master
 * with the same `SECONDARIES` is a replacement, and is accepted at once.
 */
import { createHash } from 'node:crypto';
import { type Ballot, isSameBallot } from '../core/ballot.ts';
import type { Member } from '../core/member-list.ts';
import type { FixedMaster, HeartbeatRequest, LiveMaster } from '../core/protocol.ts';
import type { Logger } from './logging/logger.ts';

/** A master is live until this many of its heartbeats are missing, but at least for `LIVE_MS_MIN`. */
const LIVE_HEARTBEATS = 3;
export const LIVE_MS_MIN = 3000;
const DIGEST_LENGTH = 16;
/** How many ignored masters are remembered. At this limit all are forgotten, and logged again. */
const IGNORED_MAX = 100;

/** The identity that a fixed master sends. The order of the secondaries and their scheme do not matter. */
export function identifyFixedMaster(id: string, secondaries: readonly Member[]): FixedMaster {
  const entries = secondaries.map(({ id, url }) => `${id}=${new URL(url).host}`).sort();
  const digest = createHash('sha256').update(entries.join()).digest('hex');
  return { id, secondaries: digest.slice(0, DIGEST_LENGTH) };
}

export class FollowedMaster {
  readonly #logger: Logger;
  /** How long a master counts as live after a heartbeat, in ms. */
  liveMs = LIVE_MS_MIN;
  /** The last heartbeat of the followed master; null if that master is not a fixed one. */
  #last: { master: FixedMaster; ballot: Ballot; at: number } | null = null;
  /** When each ignored master was first seen, by its digest; Infinity once it has been logged. */
  readonly #ignoredSince = new Map<string, number>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Records a handled heartbeat, if its sender has the ballot that this node has `promised`. */
  record(request: HeartbeatRequest, promised: Ballot, now: number): void {
    const { prepare, intervalMs = 0, fixedMaster: master } = request;
    if (prepare === null || !isSameBallot(prepare, promised)) return;
    this.liveMs = Math.max(LIVE_MS_MIN, LIVE_HEARTBEATS * intervalMs);
    this.#last = master === undefined ? null : { master, ballot: prepare, at: now };
  }

  /** The live master in favour of which this request must be ignored; null if it may be handled. */
  liveMasterAgainst(request: HeartbeatRequest, promised: Ballot, now: number): LiveMaster | null {
    const { fixedMaster: sender } = request;
    const last = this.#last;
    if (sender === undefined || last === null) return null;
    if (sender.secondaries === last.master.secondaries) return null;
    if (now - last.at >= this.liveMs || !isSameBallot(last.ballot, promised)) {
      this.#ignoredSince.clear();
      return null;
    }
    this.#logOnce(sender, last, now);
    return { id: last.master.id, epoch: last.ballot.epoch };
  }

  /**
   * Logs a second master once the first has sent another heartbeat. Until then, the first may just
   * have been restarted with a changed list.
   */
  #logOnce(sender: FixedMaster, last: { master: FixedMaster; at: number }, now: number): void {
    if (this.#ignoredSince.size >= IGNORED_MAX) this.#ignoredSince.clear();
    const since = this.#ignoredSince.get(sender.secondaries) ?? now;
    const areBothLive = last.at > since;
    this.#ignoredSince.set(sender.secondaries, areBothLive ? Number.POSITIVE_INFINITY : since);
    if (!areBothLive) return;
    const reason = `a second master lists other secondaries than the live master ${last.master.id}, and is ignored`;
    this.#logger.warn('other-cluster', { asker: sender.id, reason });
  }
}
