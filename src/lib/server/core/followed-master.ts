/**
 * The master that this node follows, as its heartbeats describe it. It decides how long that master
 * counts as live, and so when this node's data counts as stale.
 *
 * While a fixed master is live, a second one with other `SECONDARIES` is ignored. It is probably a
 * test copy with a production address, and would fence production and overwrite its log. A master
 * that lists all secondaries of the first is a replacement, and is accepted at once.
 *
 * A master that stops releases this node to any master that starts afterwards. One that has already
 * been ignored stays ignored, so that a running test copy cannot take over during a restart.
 */
import { type Ballot, isSameBallot } from './ballot.ts';
import type { LogEvent } from './rejection.ts';
import type { FixedMaster, HeartbeatRequest, LiveMaster } from './rpc.ts';

/** A master is live until this many of its heartbeats are missing. */
const LIVE_HEARTBEATS = 3;
/** A master is live for at least this long after a heartbeat, however short its interval. */
const LIVE_MS_MIN = 3000;
/** How many ignored masters are remembered. At this limit all are forgotten, and logged again. */
const IGNORED_MAX = 100;

/** A heartbeat of a fixed master whose ballot this node has promised. */
interface LastHeartbeat {
  readonly master: FixedMaster;
  readonly ballot: Ballot;
  readonly at: number;
  readonly isStopping: boolean;
}

export class FollowedMaster {
  readonly #logEvent: (event: LogEvent) => void;
  /** How long a master counts as live after a heartbeat, in ms. */
  liveMs = LIVE_MS_MIN;
  /** The last heartbeat of the followed master; null if that master is not a fixed one. */
  #last: LastHeartbeat | null = null;
  /** When each ignored master was first seen, by its key; Infinity once it has been logged. */
  readonly #ignoredSince = new Map<string, number>();

  constructor(logEvent: (event: LogEvent) => void) {
    this.#logEvent = logEvent;
  }

  /** Records a handled heartbeat, if its sender has the ballot that this node has `promised`. */
  record(request: HeartbeatRequest, promised: Ballot, now: number): void {
    const { prepare, intervalMs = 0, fixedMaster: master, isStopping = false } = request;
    if (prepare === null || !isSameBallot(prepare, promised)) return;
    this.liveMs = Math.max(LIVE_MS_MIN, LIVE_HEARTBEATS * intervalMs);
    this.#last = master === undefined ? null : { master, ballot: prepare, at: now, isStopping };
  }

  /**
   * Checks whether a request comes from a second fixed master. If so, the request must be ignored,
   * and the result is the live master. Returns null if the request may be handled.
   */
  checkSender(request: HeartbeatRequest, promised: Ballot, now: number): LiveMaster | null {
    const { fixedMaster: sender } = request;
    const last = this.#last;
    if (sender === undefined || last === null) return null;
    if (isReplacement(sender, last.master)) return null;
    if (now - last.at >= this.liveMs || !isSameBallot(last.ballot, promised)) {
      this.#ignoredSince.clear();
      return null;
    }
    if (last.isStopping && !this.#ignoredSince.has(incarnationKey(sender))) return null;
    this.#logOnce(sender, last, now);
    return { id: last.master.id, epoch: last.ballot.epoch };
  }

  /**
   * Logs a second master once the first has sent another heartbeat. Until then, the first may just
   * have been restarted with a changed list.
   */
  #logOnce(sender: FixedMaster, last: LastHeartbeat, now: number): void {
    if (this.#ignoredSince.size >= IGNORED_MAX) this.#ignoredSince.clear();
    const key = incarnationKey(sender);
    const since = this.#ignoredSince.get(key) ?? now;
    const areBothLive = last.at > since;
    this.#ignoredSince.set(key, areBothLive ? Number.POSITIVE_INFINITY : since);
    if (!areBothLive) return;
    const reason = `a second master lists other secondaries than the live master ${last.master.id}, and is ignored`;
    this.#logEvent({ level: 'warn', event: 'other-cluster', fields: { asker: sender.id, reason } });
  }
}

/** Whether `next` lists every secondary of `current`. */
function isReplacement(next: FixedMaster, current: FixedMaster): boolean {
  if (next.secondaries === current.secondaries) return true;
  const listed = new Set(next.addresses);
  return current.addresses?.every((address) => listed.has(address)) ?? false;
}

/** Without a boot id, only their lists distinguish masters. */
function incarnationKey({ bootId, secondaries }: FixedMaster): string {
  return bootId ?? secondaries;
}
