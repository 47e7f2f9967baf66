/**
 * Checks how a master recovers or a candidate takes over: which requests it sends, in which order,
 * and which log it adopts.
 */

import { type Ballot, NO_BALLOT } from '../../../src/lib/server/core/ballot.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type {
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
  Prepare,
} from '../../../src/lib/server/core/rpc.ts';
import { REFUSED } from '../world/connection-errors.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer } from './checker.ts';
import { must } from './invariant-ids.ts';
import { hasEntry, idAt } from './log-checks.ts';
import { hasLog } from './master-checks.ts';
import { isNewer } from './oracle.ts';

/** A master's own log when it started polling. */
interface LocalLog {
  /** Null if it had no log. */
  readonly logId: string | null;
  readonly newest: Ballot;
  readonly start: number;
  readonly length: number;
  readonly isComplete: boolean;
}

export interface Attempt {
  /** The last response of each peer. */
  readonly polled: (HeartbeatResponse | undefined)[];
  readonly peers: Machine[];
  /** By peer: whether its last failed request was refused, which means that it was down. */
  readonly wasDown: boolean[];
  local: LocalLog;
  /** The last prepare sent. */
  prepared: Prepare | null;
  /** Whether the last request was a poll. */
  isPolling: boolean;
  /** Whether the whole epoch list of the fetched log has arrived. */
  isCompared: boolean;
}

/** The ballot of the node's newest epoch start marker. */
export function lastEpochBallot({ prepareReply }: HeartbeatResponse): Ballot {
  return { epoch: prepareReply?.lastEpoch ?? 0, writer: prepareReply?.lastWriter ?? '' };
}

export class RecoveryChecks implements Observer {
  readonly #world: World;
  readonly #attempts = new WeakMap<Master, Attempt>();

  constructor(world: World) {
    this.#world = world;
  }

  getAttempt(master: Master): Attempt {
    let attempt = this.#attempts.get(master);
    if (attempt === undefined) {
      const local = { logId: null, newest: NO_BALLOT, start: 1, length: 0, isComplete: false };
      const flags = { isPolling: false, isCompared: false };
      attempt = { polled: [], peers: [], wasDown: [], local, prepared: null, ...flags };
      this.#attempts.set(master, attempt);
    }
    return attempt;
  }

  heartbeatSent({ machine, master, index, peer }: Call, { prepare }: HeartbeatRequest): void {
    if (master.leadership !== null) return;
    const attempt = this.getAttempt(master);
    attempt.peers[index] = peer;
    attempt.isPolling = prepare === null;
    if (prepare === null) {
      attempt.polled[index] = undefined;
      const { log, logId, isComplete } = master;
      const newest = log.epochs.at(-1) ?? NO_BALLOT;
      const hasEpoch = newest !== NO_BALLOT;
      const range = { start: machine.replica.trimmedStart, length: log.length };
      attempt.local = { logId: hasEpoch ? logId : null, newest, ...range, isComplete };
    } else if (prepare !== attempt.prepared) this.#prepares(machine, attempt, prepare);
  }

  /** Every attempt prepares a new epoch, which the master has promised itself first. */
  #prepares({ id, disk }: Machine, attempt: Attempt, prepare: Prepare): void {
    if (this.#world.profile.disk !== 'none') {
      const isPromised = !isNewer(prepare, disk.load()?.ballot ?? NO_BALLOT);
      must(
        'promise-before-prepare',
        isPromised,
        `${id} sent a prepare before promising it on disk`,
      );
    }
    const { polled, prepared } = attempt;
    const seen = polled.map((response) => (response?.logId === prepare.logId ? response.epoch : 0));
    const isNext = prepare.epoch > Math.max(0, ...seen);
    must('epoch-is-new', isNext, `${id} prepared an epoch that is not above all reported epochs`);
    const isHigher = prepare.epoch > (prepared?.epoch ?? 0);
    must('epoch-is-new', isHigher, `${id} prepared epoch ${prepare.epoch} in two attempts`);
    attempt.prepared = prepare;
    attempt.isCompared = false;
  }

  beforeResponse(
    { master, index }: Call,
    _request: HeartbeatRequest,
    response: HeartbeatResponse,
  ): void {
    if (master.leadership !== null) return;
    this.getAttempt(master).polled[index] = response.master === undefined ? response : undefined;
  }

  missed({ master, index }: Call, reason: string): void {
    this.getAttempt(master).wasDown[index] = reason === REFUSED.reason;
  }

  fetched({ id }: Machine, master: Master, frame: Frame): void {
    const attempt = this.getAttempt(master);
    const isOutbid = isNewer(frame, attempt.prepared as Prepare);
    must(
      'fetched-log-verified',
      !isOutbid,
      `${id} continued a fetch whose source has promised a newer ballot`,
    );
    if (frame.epochs !== null && !frame.part?.hasMore) attempt.isCompared = true;
  }

  tookOver(machine: Machine, master: Master, responders: readonly string[], from: unknown): void {
    const { id } = machine;
    const attempt = this.getAttempt(master);
    const isCompared = from === null || from === id || attempt.isCompared;
    must('fetched-log-verified', isCompared, `${id} adopted a log without comparing it`);
    const responses = attempt.peers.flatMap((peer, index) => {
      const response = attempt.polled[index];
      return response !== undefined && responders.includes(peer.id) ? [{ peer, response }] : [];
    });
    const { logId } = machine.node;
    const ofAdopted = responses.filter(({ response }) => response.logId === logId);
    const newest = ofAdopted.map(({ response }) => lastEpochBallot(response));
    const best = newest.reduce((a, b) => (isNewer(b, a) ? b : a), NO_BALLOT);
    for (const { peer, response } of responses)
      this.#checkBest(machine, attempt.local, best, peer, response);
  }

  /** No responding node has a better log than the adopted one. */
  #checkBest(
    { id, node }: Machine,
    local: LocalLog,
    best: Ballot,
    peer: Machine,
    response: HeartbeatResponse,
  ): void {
    const { secondary, bootId } = peer.node;
    const { length } = response;
    const newest = lastEpochBallot(response);
    const isCurrent = response.bootId === bootId && secondary.writer === node.secondary.writer;
    if (!isCurrent || !hasLog(response) || length === 0 || peer.node.logId !== node.logId) return;
    if (local.logId === node.logId) {
      const isLonger = length > local.length && !isNewer(local.newest, newest);
      if (!isLonger && !isNewer(newest, local.newest)) return;
    }
    if (isNewer(best, newest)) return;
    const last = idAt(peer.node.log, length);
    const message = `${id} did not adopt the best reported log; ${peer.id} has ${last}`;
    must('best-log-wins', hasEntry(node.log, last), message);
  }
}
