/**
 * Tracks the current master on a node that is not the master, and decides when the node campaigns.
 * It campaigns after an election timeout without contact, randomized so that two nodes rarely
 * campaign at once (Raft, 5.2).
 *
 * A crashed master is detected sooner. When its stream ends or a heartbeat is late, the node probes
 * it. If the connection is refused or another incarnation responds, the master is down and the node
 * does not wait for the timeout.
 */

import { type Ballot, isSameBallot } from '../ballot.ts';
import type { HeartbeatRequest } from '../protocol.ts';

export interface ElectionConfig {
  /**
   * The election timeout, in ms. The effective timeout is randomized between 1 and 1.5 times this
   * value.
   */
  readonly timeoutMs: number;
  /** How often a master sends heartbeats, in ms. */
  readonly heartbeatIntervalMs: number;
}

/** The incarnation of a member that is the master. */
export interface KnownMaster extends Ballot {
  readonly id: string;
  readonly bootId: string;
}

/**
 * The incarnation that responded to a probe or, without a response, whether the member is known to
 * be down.
 */
export type ProbeOutcome = { readonly bootId: string } | { readonly isDown: boolean };

/**
 * When the master is down, the node campaigns at a random time within this fraction of the timeout.
 */
const GONE_PART = 0.1;
/** Scales the delay between campaigns while the cluster has no log yet. */
const FIRST_START_PART = 0.1;

export class ElectionTimer {
  readonly #config: ElectionConfig;
  #master: KnownMaster | null = null;
  #hasHeard = false;
  #heardAt = Number.NEGATIVE_INFINITY;
  /** When to campaign, in ms, overriding the election timeout; null if the timeout applies. */
  #standAt: number | null = null;
  /** The random multiplier of the timeout, 1 to 1.5; null until it is generated. */
  #patience: number | null = null;
  /** When to probe the master next, in ms. */
  #probeAt = Number.POSITIVE_INFINITY;

  constructor(config: ElectionConfig) {
    this.#config = config;
  }

  /** Whether this incarnation has had contact with a master, or has been the master. */
  get hasHeardMaster(): boolean {
    return this.#hasHeard;
  }

  /**
   * The current master: in contact within the timeout and not known to be down. Null if there is
   * none.
   */
  masterAt(now: number): KnownMaster | null {
    return now < this.#heardAt + this.#config.timeoutMs ? this.#master : null;
  }

  /**
   * The last known master if it has this ballot; null if it has another ballot or is known to be
   * down.
   */
  masterOf(ballot: Ballot): KnownMaster | null {
    return isSameBallot(this.#master ?? undefined, ballot) ? this.#master : null;
  }

  /**
   * Leader stickiness: returns the live master because of which this candidate is ignored, or null
   * if the candidate may be considered.
   */
  heardInsteadOf({ sender, handover }: HeartbeatRequest, now: number): KnownMaster | null {
    const known = this.masterAt(now);
    if (known === null || isSameBallot(handover, known)) return null;
    // The candidate is another incarnation of the master. Either the master has restarted, or this
    // is a delayed request from an earlier incarnation.
    const isAnotherRun = sender?.id === known.id && sender.bootId !== known.bootId;
    if (isAnotherRun) this.probeSoon(now);
    return known;
  }

  /** Records an accepted heartbeat or frame from a master. */
  heard(master: KnownMaster, now: number): void {
    this.#master = master;
    this.#hasHeard = true;
    this.#heardAt = now;
    this.#standAt = null;
    this.#probeAt = now + 1.5 * this.#config.heartbeatIntervalMs;
  }

  /** Schedules an immediate probe, because the master may be down. */
  probeSoon(now: number): void {
    if (this.#master !== null) this.#probeAt = Math.min(this.#probeAt, now);
  }

  /** Returns the master if a probe is due, and schedules the next probe one interval later. */
  takeProbe(now: number): KnownMaster | null {
    if (now < this.#probeAt || this.#master === null) return null;
    this.#probeAt = now + this.#config.heartbeatIntervalMs;
    return this.#master;
  }

  /** Handles the outcome of a probe. Returns whether the master is down. `random` is in [0, 1). */
  probed(member: string, outcome: ProbeOutcome, now: number, random: number): boolean {
    const known = this.masterAt(now);
    if (known === null || known.id !== member) return false;
    const isGone = 'bootId' in outcome ? outcome.bootId !== known.bootId : outcome.isDown;
    if (isGone) this.gone(now, random);
    return isGone;
  }

  /**
   * Schedules an early campaign because the master is down or has stepped down. `random` is in [0,
   * 1).
   */
  gone(now: number, random: number): void {
    this.#forget();
    this.#standAt = now + random * GONE_PART * this.#config.timeoutMs;
  }

  /**
   * Schedules the next campaign after a lost one. The delay is short, because a poll (pre-vote)
   * disrupts nothing.
   * @param isBootstrap whether there is no log yet, and therefore no master to disturb
   */
  lost(now: number, random: number, isFirstStart: boolean): void {
    this.#forget();
    const { heartbeatIntervalMs, timeoutMs } = this.#config;
    const delayMs = Math.min(heartbeatIntervalMs, timeoutMs / 3);
    this.#standAt = now + (0.5 + random) * delayMs * (isFirstStart ? FIRST_START_PART : 1);
  }

  /**
   * Waits a full timeout after this node has stepped down or promised a candidate's ballot, so that
   * another node has time to win (Raft, 5.2). An early campaign would revoke the promise to a slow
   * candidate.
   */
  giveWay(now: number, random: number): void {
    this.#forget();
    this.#standAt = now + (1 + random / 2) * this.#config.timeoutMs;
  }

  /** Stops the timer because this node has become the master. */
  won(): void {
    this.#forget();
    this.#hasHeard = true;
    this.#standAt = Number.POSITIVE_INFINITY;
  }

  #forget(): void {
    this.#master = null;
    this.#patience = null;
    this.#heardAt = Number.NEGATIVE_INFINITY;
    this.#probeAt = Number.POSITIVE_INFINITY;
  }

  /**
   * When to campaign unless a master makes contact first, in ms. Starts and randomizes the timeout
   * if necessary.
   */
  standAt(now: number, random: () => number): number {
    if (!Number.isFinite(this.#heardAt) && this.#standAt === null) this.#heardAt = now;
    this.#patience ??= 1 + random() / 2;
    return this.#standingAt;
  }

  get #standingAt(): number {
    const { timeoutMs } = this.#config;
    return this.#standAt ?? this.#heardAt + (this.#patience ?? 1) * timeoutMs;
  }

  /** When the next campaign or probe is due, in ms. */
  get nextWakeAt(): number {
    return Math.min(this.#standingAt, this.#probeAt);
  }
}
