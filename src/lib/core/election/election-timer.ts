/**
 * Who the master is, as far as a node knows that is not it, and when the node stands for election. A node that has not
 * heard the master for the election time-out stands, at a moment that is drawn so that two rarely stand at once (Raft,
 * 5.2). A master whose address refuses the connection, or where another run answers, is gone: nobody waits for the
 * time-out then. So a node asks (probes) the master when its stream ends, or when it is not heard in time.
 */

import { type Ballot, isSameBallot } from '../ballot.ts';
import type { HeartbeatRequest } from '../protocol.ts';

export interface ElectionConfig {
  /** Without hearing a master for so long a node stands, in ms; drawn between this and 1.5 times as long. */
  readonly timeoutMs: number;
  /** How often a master sends heartbeats, in ms. */
  readonly heartbeatIntervalMs: number;
}

/** One run of a member that is the master. */
export interface KnownMaster extends Ballot {
  readonly id: string;
  readonly bootId: string;
}

/** Which run of a member answers, or whether nobody is there. */
export type ProbeOutcome = { readonly bootId: string } | { readonly isDown: boolean };

/** The master is gone: stand within this part of the time-out, so that two rarely stand at once. */
const GONE_PART = 0.1;
/** Where no log was begun yet, a node stands again after this part of the usual time. */
const FIRST_START_PART = 0.1;

export class ElectionTimer {
  readonly #config: ElectionConfig;
  #master: KnownMaster | null = null;
  #hasHeard = false;
  #heardAt = Number.NEGATIVE_INFINITY;
  /** When to stand, in ms, whatever was heard; null: by the time-out. */
  #standAt: number | null = null;
  /** How many time-outs to wait, 1 to 1.5; null until it was drawn. */
  #patience: number | null = null;
  /** When to probe the master next, in ms. */
  #probeAt = Number.POSITIVE_INFINITY;

  constructor(config: ElectionConfig) {
    this.#config = config;
  }

  /** Whether a master was heard in this run, or this node was it. */
  get hasHeardMaster(): boolean {
    return this.#hasHeard;
  }

  /** The master that was heard within the time-out, and is not known to be gone; null if there is none. */
  masterAt(now: number): KnownMaster | null {
    return now < this.#heardAt + this.#config.timeoutMs ? this.#master : null;
  }

  /** The master that was heard last, if it writes under this ballot; null if not, or if it is known to be gone. */
  masterOf(ballot: Ballot): KnownMaster | null {
    return isSameBallot(this.#master ?? undefined, ballot) ? this.#master : null;
  }

  /** The master for whose sake this candidate is not listened to; null if it is. */
  heardInsteadOf({ sender, handover }: HeartbeatRequest, now: number): KnownMaster | null {
    const known = this.masterAt(now);
    if (known === null || isSameBallot(handover, known)) return null;
    // Another run of the master asks: it may have been started anew, or this has come late from a run before.
    const isAnotherRun = sender?.id === known.id && sender.bootId !== known.bootId;
    if (isAnotherRun) this.probeSoon(now);
    return known;
  }

  /** A heartbeat or a frame of a master has come, and is listened to. */
  heard(master: KnownMaster, now: number): void {
    this.#master = master;
    this.#hasHeard = true;
    this.#heardAt = now;
    this.#standAt = null;
    this.#probeAt = now + 1.5 * this.#config.heartbeatIntervalMs;
  }

  /** The master may be gone: ask it at once. */
  probeSoon(now: number): void {
    if (this.#master !== null) this.#probeAt = Math.min(this.#probeAt, now);
  }

  /** Whether it is time to probe the master; the next time is one interval later. */
  takeProbe(now: number): KnownMaster | null {
    if (now < this.#probeAt || this.#master === null) return null;
    this.#probeAt = now + this.#config.heartbeatIntervalMs;
    return this.#master;
  }

  /** The outcome of a probe. Returns whether it says that the master is gone. `random` in [0, 1). */
  probed(member: string, outcome: ProbeOutcome, now: number, random: number): boolean {
    const known = this.masterAt(now);
    if (known === null || known.id !== member) return false;
    const isGone = 'bootId' in outcome ? outcome.bootId !== known.bootId : outcome.isDown;
    if (isGone) this.gone(now, random);
    return isGone;
  }

  /** The master is gone, or is not the master any more. `random` in [0, 1). */
  gone(now: number, random: number): void {
    this.#forget();
    this.#standAt = now + random * GONE_PART * this.#config.timeoutMs;
  }

  /**
   * This node has stood and is not the master. It stands again soon, for its polls change nothing.
   * @param isFirstStart whether nobody has a log yet, so that there is no master whom it could disturb
   */
  lost(now: number, random: number, isFirstStart: boolean): void {
    this.#forget();
    const { heartbeatIntervalMs, timeoutMs } = this.#config;
    const delayMs = Math.min(heartbeatIntervalMs, timeoutMs / 3);
    this.#standAt = now + (0.5 + random) * delayMs * (isFirstStart ? FIRST_START_PART : 1);
  }

  /**
   * This node has stepped down, or promised the ballot of a candidate: it gives another one the time to take over (Raft,
   * 5.2). To stand soon would take the promise back from a candidate that is slow.
   */
  giveWay(now: number, random: number): void {
    this.#forget();
    this.#standAt = now + (1 + random / 2) * this.#config.timeoutMs;
  }

  /** This node is the master now. */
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

  /** When to stand if no master is heard before, in ms. Draws it if that is to be done. */
  standAt(now: number, random: () => number): number {
    if (!Number.isFinite(this.#heardAt) && this.#standAt === null) this.#heardAt = now;
    this.#patience ??= 1 + random() / 2;
    return this.#standingAt;
  }

  get #standingAt(): number {
    const { timeoutMs } = this.#config;
    return this.#standAt ?? this.#heardAt + (this.#patience ?? 1) * timeoutMs;
  }

  /** When there is something to do next, in ms. */
  get nextWakeAt(): number {
    return Math.min(this.#standingAt, this.#probeAt);
  }
}
