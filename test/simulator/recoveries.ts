/** How a master recovers, or a candidate takes over: what it asks, in which order, and which log it goes on with. */

import { type Ballot, NO_BALLOT } from '../../src/lib/core/ballot.ts';
import type { Master } from '../../src/lib/core/master.ts';
import type { Frame, Heartbeat, HeartbeatRequest, Prepare } from '../../src/lib/core/protocol.ts';
import { REFUSED } from './failures.ts';
import { must } from './invariant-ids.ts';
import type { Call, Rules } from './judge.ts';
import { holdsEntry, idAt } from './logs.ts';
import type { Machine } from './machine.ts';
import { hasLog } from './masters.ts';
import { isNewer } from './oracle.ts';
import type { World } from './world.ts';

/** The log of a master when it began to ask others. */
interface Own {
  /** Which log; null if it had none. */
  readonly logId: string | null;
  readonly newest: Ballot;
  readonly length: number;
  readonly isComplete: boolean;
}

export interface Attempt {
  /** What each peer said last. */
  readonly polled: (Heartbeat | undefined)[];
  readonly peers: Machine[];
  /** The peers that were down at the last request. */
  readonly refused: boolean[];
  own: Own;
  /** What it prepared last. */
  prepared: Prepare | null;
  /** Whether its last request was a poll. */
  isPolling: boolean;
  /** Whether the list of epochs of the log that is fetched has come. */
  isCompared: boolean;
}

/** The newest ballot of whose beginning a node has everything. */
export function newestMarkOf({ prepareReply }: Heartbeat): Ballot {
  return { epoch: prepareReply?.lastEpoch ?? 0, writer: prepareReply?.lastWriter ?? '' };
}

export class Recoveries implements Rules {
  readonly #world: World;
  readonly #attempts = new WeakMap<Master, Attempt>();

  constructor(world: World) {
    this.#world = world;
  }

  attemptOf(master: Master): Attempt {
    let attempt = this.#attempts.get(master);
    if (attempt === undefined) {
      const own = { logId: null, newest: NO_BALLOT, length: 0, isComplete: false };
      const flags = { isPolling: false, isCompared: false };
      attempt = { polled: [], peers: [], refused: [], own, prepared: null, ...flags };
      this.#attempts.set(master, attempt);
    }
    return attempt;
  }

  asks({ machine, master, index, peer }: Call, { prepare }: HeartbeatRequest): void {
    if (master.leadership !== null) return;
    const attempt = this.attemptOf(master);
    attempt.peers[index] = peer;
    attempt.isPolling = prepare === null;
    if (prepare === null) {
      attempt.polled[index] = undefined;
      const { log, logId, isComplete } = master;
      const newest = log.epochs.at(-1) ?? NO_BALLOT;
      const isThere = newest !== NO_BALLOT;
      attempt.own = { logId: isThere ? logId : null, newest, length: log.length, isComplete };
    } else if (prepare !== attempt.prepared) this.#prepares(machine, attempt, prepare);
  }

  /** Every attempt prepares an epoch of its own. */
  #prepares({ id, disk }: Machine, attempt: Attempt, prepare: Prepare): void {
    if (this.#world.weather.disk !== 'none') {
      const isPromised = !isNewer(prepare, disk.load()?.ballot ?? NO_BALLOT);
      must('promised-before-asked', isPromised, `${id} asks for what its disk has not promised`);
    }
    const { polled, prepared } = attempt;
    const seen = polled.map((said) => (said?.logId === prepare.logId ? said.epoch : 0));
    const isNext = prepare.epoch > Math.max(0, ...seen);
    must('epoch-is-new', isNext, `${id} prepares an epoch above all that it was told of`);
    const isHigher = prepare.epoch > (prepared?.epoch ?? 0);
    must('epoch-is-new', isHigher, `${id} prepares ${prepare.epoch} in two attempts`);
    attempt.prepared = prepare;
    attempt.isCompared = false;
  }

  answerComes({ master, index }: Call, _request: HeartbeatRequest, answer: Heartbeat): void {
    if (master.leadership !== null) return;
    this.attemptOf(master).polled[index] = answer.master === undefined ? answer : undefined;
  }

  missed({ master, index }: Call, reason: string): void {
    this.attemptOf(master).refused[index] = reason === REFUSED.reason;
  }

  fetched({ id }: Machine, master: Master, frame: Frame): void {
    const attempt = this.attemptOf(master);
    const isOutbid = isNewer(frame, attempt.prepared as Prepare);
    must('fetched-log-is-compared', !isOutbid, `${id} goes on with a fetch though it is outbid`);
    if (frame.epochs !== null && !frame.part?.hasMore) attempt.isCompared = true;
  }

  tookOver(machine: Machine, master: Master, answered: readonly string[], from: unknown): void {
    const { id } = machine;
    const attempt = this.attemptOf(master);
    const isCompared = from === null || from === id || attempt.isCompared;
    must('fetched-log-is-compared', isCompared, `${id} takes over a log it has not seen`);
    const said = attempt.peers.flatMap((peer, index) => {
      const answer = attempt.polled[index];
      return answer !== undefined && answered.includes(peer.id) ? [{ peer, answer }] : [];
    });
    const { logId } = machine.node;
    const ofAdopted = said.filter(({ answer }) => answer.logId === logId);
    const newest = ofAdopted.map(({ answer }) => newestMarkOf(answer));
    const best = newest.reduce((a, b) => (isNewer(b, a) ? b : a), NO_BALLOT);
    for (const { peer, answer } of said) this.#checkBest(machine, attempt.own, best, peer, answer);
  }

  /** No node that answered has a better log than the one that was adopted. */
  #checkBest({ id, node }: Machine, own: Own, best: Ballot, peer: Machine, said: Heartbeat): void {
    const { secondary, bootId } = peer.node;
    const { length } = said;
    const newest = newestMarkOf(said);
    const isAsked = said.bootId === bootId && secondary.writer === node.secondary.writer;
    if (!isAsked || !hasLog(said) || length === 0 || peer.node.logId !== node.logId) return;
    if (own.logId === node.logId) {
      const isLonger = length > own.length && !isNewer(own.newest, newest);
      if (!isLonger && !isNewer(newest, own.newest)) return;
    }
    if (isNewer(best, newest)) return;
    const last = idAt(peer.node.log, length);
    const what = `${id} goes on with the best log it was told of; ${peer.id} has ${last}`;
    must('best-log-wins', holdsEntry(node.log, last), what);
  }
}
