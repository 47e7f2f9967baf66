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
import type { HeartbeatRequest } from '../rpc.ts';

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
const MASTER_DOWN_FACTOR = 0.1;
/** Scales the delay between campaigns while the cluster has no log yet. */
const BOOTSTRAP_FACTOR = 0.1;
/** Other members campaign within 1.5 timeouts. The rest is their time to win. */
const LAST_CAMPAIGN_FACTOR = 2;

export class ElectionTimer {
  readonly #config: ElectionConfig;
  #master: KnownMaster | null = null;
  #hasSeenMaster = false;
  #lastContactAt = Number.NEGATIVE_INFINITY;
  /** When to campaign, in ms, overriding the election timeout; null if the timeout applies. */
  #campaignAt: number | null = null;
  /** The random multiplier of the timeout, 1 to 1.5; null until it is generated. */
  #timeoutFactor: number | null = null;
  /** When to probe the master next, in ms. */
  #probeAt = Number.POSITIVE_INFINITY;

  constructor(config: ElectionConfig) {
    this.#config = config;
  }

  /** Whether this incarnation has had contact with a master, or has been the master. */
  get hasSeenMaster(): boolean {
    return this.#hasSeenMaster;
  }

  /**
   * The current master: in contact within the timeout and not known to be down. Null if there is
   * none.
   */
  masterAt(now: number): KnownMaster | null {
    return now < this.#lastContactAt + this.#config.timeoutMs ? this.#master : null;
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
  stickyMaster({ sender, handover }: HeartbeatRequest, now: number): KnownMaster | null {
    const known = this.masterAt(now);
    if (known === null || isSameBallot(handover, known)) return null;
    // The candidate is another incarnation of the master. Either the master has restarted, or this
    // is a delayed request from an earlier incarnation.
    const isOtherIncarnation = sender?.id === known.id && sender.bootId !== known.bootId;
    if (isOtherIncarnation) this.probeSoon(now);
    return known;
  }

  /** Records an accepted heartbeat or frame from a master. */
  recordContact(master: KnownMaster, now: number): void {
    this.#master = master;
    this.#hasSeenMaster = true;
    this.#lastContactAt = now;
    this.#campaignAt = null;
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
    const isDown = 'bootId' in outcome ? outcome.bootId !== known.bootId : outcome.isDown;
    if (isDown) this.masterDown(now, random);
    return isDown;
  }

  /**
   * Schedules an early campaign because the master is down or has stepped down. `random` is in [0,
   * 1).
   */
  masterDown(now: number, random: number): void {
    this.#forgetMaster();
    this.#campaignAt = now + random * MASTER_DOWN_FACTOR * this.#config.timeoutMs;
  }

  /**
   * Schedules the next campaign after a lost one. The delay is short, because a poll (pre-vote)
   * disrupts nothing.
   * @param isBootstrap whether there is no log yet, and therefore no master to disturb
   */
  lost(now: number, random: number, isBootstrap: boolean): void {
    this.#forgetMaster();
    const { heartbeatIntervalMs, timeoutMs } = this.#config;
    const delayMs = Math.min(heartbeatIntervalMs, timeoutMs / 3);
    this.#campaignAt = now + (0.5 + random) * delayMs * (isBootstrap ? BOOTSTRAP_FACTOR : 1);
  }

  /**
   * Waits a full timeout after this node has stepped down or promised a candidate's ballot, so that
   * another node has time to win (Raft, 5.2). An early campaign would revoke the promise to a slow
   * candidate.
   */
  postpone(now: number, random: number): void {
    this.#forgetMaster();
    this.#campaignAt = now + (1 + random / 2) * this.#config.timeoutMs;
  }

  /** Delays the next campaign until the other members have had time to elect a master. */
  campaignLast(now: number): void {
    this.#campaignAt = now + LAST_CAMPAIGN_FACTOR * this.#config.timeoutMs;
  }

  /** Stops the timer because this node has become the master. */
  won(): void {
    this.#forgetMaster();
    this.#hasSeenMaster = true;
    this.#campaignAt = Number.POSITIVE_INFINITY;
  }

  #forgetMaster(): void {
    this.#master = null;
    this.#timeoutFactor = null;
    this.#lastContactAt = Number.NEGATIVE_INFINITY;
    this.#probeAt = Number.POSITIVE_INFINITY;
  }

  /**
   * When to campaign unless a master makes contact first, in ms. Starts and randomizes the timeout
   * if necessary.
   */
  scheduleCampaign(now: number, random: () => number): number {
    if (!Number.isFinite(this.#lastContactAt) && this.#campaignAt === null)
      this.#lastContactAt = now;
    this.#timeoutFactor ??= 1 + random() / 2;
    return this.#campaignDeadline;
  }

  get #campaignDeadline(): number {
    const { timeoutMs } = this.#config;
    return this.#campaignAt ?? this.#lastContactAt + (this.#timeoutFactor ?? 1) * timeoutMs;
  }

  /** When the next campaign or probe is due, in ms. */
  get nextWakeAt(): number {
    return Math.min(this.#campaignDeadline, this.#probeAt);
  }
}
