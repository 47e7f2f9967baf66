/**
 * Reclaims memory. Every gateway sweeps expired streams. When most of the log is garbage, one
 * gateway writes a snapshot of the live streams, and the log is trimmed up to the snapshot's start.
 * A snapshot is also written when something else has trimmed the log, because a starting gateway
 * needs one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasRetention } from '../sdk/client/admin/health.ts';
import type { CommandApplier } from './command-applier.ts';
import { PIECE_LENGTH } from './commands.ts';
import { type ExpiryOptions, Sweeper } from './expiry.ts';
import { LogSpace, type SpaceOptions } from './log-space.ts';
import type { LogTailer } from './log-tailer.ts';
import { takeSnapshot } from './snapshot.ts';
import { STREAM_BYTES, type StateMachine } from './state-machine.ts';
import type { Warnings } from './warnings.ts';

export interface CompactionOptions extends SpaceOptions, ExpiryOptions {
  /** Whether messages that no gateway wrote may be trimmed. */
  readonly dropsForeign: boolean;
}

/** The mean interval between checks. It is jittered, so that gateways rarely write the same command. */
const CHECK_INTERVAL_MS = 100;
/** The delay after a sweep, snapshot or trim has failed. */
const FAILURE_DELAY_MS = 2000;
/** A trimmed snapshot is replaced no sooner than this multiple of the time that writing it took. */
const REWRITE_PAUSE_FACTOR = 10;

export class Compactor {
  readonly space: LogSpace;
  readonly #warnings: Warnings;
  readonly #tailer: LogTailer;
  readonly #machine: StateMachine;
  readonly #options: CompactionOptions;
  readonly #sweeper: Sweeper;
  /** The snapshot that this gateway is writing, or wrote last. */
  #writing: Promise<unknown> = Promise.resolve();
  #isStopped = false;
  #reportedLimit: number;
  /** The earliest time of the next replacement of a trimmed snapshot. */
  #rewriteAt = 0;

  constructor(
    tailer: LogTailer,
    machine: StateMachine,
    warnings: Warnings,
    options: CompactionOptions,
  ) {
    this.#tailer = tailer;
    this.#machine = machine;
    this.#options = options;
    this.space = new LogSpace(tailer, machine, options);
    this.#warnings = warnings;
    this.#sweeper = new Sweeper(tailer, machine, warnings, options);
    this.#reportedLimit = options.limits[1];
  }

  /** Sweeps, snapshots and trims until it is stopped or the tailer is closed. */
  async run(): Promise<void> {
    while (!this.#tailer.isClosed && !this.#isStopped) {
      try {
        await this.#step();
      } catch (error) {
        this.#logFailure(error);
        await sleep(FAILURE_DELAY_MS);
      }
      await sleep(CHECK_INTERVAL_MS * (0.5 + Math.random()));
    }
  }

  /** Finishes the snapshot in progress, and writes another if the streams would otherwise be lost. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#sweeper.report();
    try {
      await this.#writing;
      if (!this.#isRetentionSet && !this.#seemsTrimmedPastSnapshot) return;
      await this.#tailer.current();
      if (this.#seemsTrimmedPastSnapshot && this.#retainsSnapshot) await this.#writeSnapshot();
    } catch (error) {
      this.#logFailure(error);
    }
  }

  async #step(): Promise<void> {
    const tailer = this.#tailer;
    const machine = this.#machine;
    const { space } = this;
    const { floor } = machine.metadata;
    // Every gateway requests the trim, because the one that wrote the snapshot may have died.
    if (floor > tailer.start && floor < this.#firstForeign) await tailer.trim(floor);
    this.#inspect();
    space.admitWaiters();
    await this.#sweeper.step();
    const isTrimmed = await this.#isTrimmedPastSnapshot();
    this.#warnings.set('streams-snapshot-trimmed', isTrimmed, { start: tailer.start });
    if (this.#isStopped || !machine.canStartSnapshot(Date.now())) return;
    // An abandoned snapshot may have timed out since `#inspect`, so the room is checked again.
    const isDue = isTrimmed
      ? this.#retainsSnapshot && performance.now() >= this.#rewriteAt
      : space.isCompactable && space.fitsSnapshot && space.isCompactionDue;
    if (!isDue) return;
    const writing = this.#writeSnapshot();
    this.#writing = writing.catch(() => {});
    await writing;
  }

  /** Updates the warnings, and whether the log can be compacted. */
  #inspect(): void {
    const { space } = this;
    const { start, applier, limits } = this.#tailer;
    applier?.onTrimmed(start);
    const seq = this.#firstForeign;
    const isIdle = this.#machine.canStartSnapshot(Date.now()) && this.#machine.untrimmedBytes === 0;
    const isFull = isIdle && !space.fitsSnapshot;
    space.isCompactable = !isFull && !Number.isFinite(seq);
    this.#warnings.set('streams-foreign-message', Number.isFinite(seq), { seq });
    this.#warnings.set('streams-log-full', isFull || space.isOversized, {
      ...limits,
      ...space.usage,
    });
    this.#warnings.set('streams-retention-set', this.#isRetentionSet, limits);
    const [, maxBytes] = space.limits;
    const bytes = this.#machine.size;
    this.#warnings.set('streams-nearly-full', space.isNearlyFull, { bytes, maxBytes });
    if (maxBytes !== this.#reportedLimit) {
      const reason = 'the streams and their snapshot must fit into MAX_LOG_BYTES';
      this.#options.log.info('streams-limit-changed', { maxBytes, reason });
    }
    this.#reportedLimit = maxBytes;
  }

  #logFailure(error: unknown): void {
    this.#options.log.warn('streams-upkeep-failed', { reason: (error as Error).message });
  }

  /** The seq of the first message that must not be trimmed; Infinity if there is none. */
  get #firstForeign(): number {
    if (this.#options.dropsForeign) return Number.POSITIVE_INFINITY;
    return (this.#tailer.applier as CommandApplier).firstForeign;
  }

  get #isRetentionSet(): boolean {
    return hasRetention(this.#tailer.limits);
  }

  get #seemsTrimmedPastSnapshot(): boolean {
    return this.#tailer.start > Math.max(1, this.#machine.metadata.floor);
  }

  async #isTrimmedPastSnapshot(): Promise<boolean> {
    if (!this.#seemsTrimmedPastSnapshot) return false;
    // Another gateway may have trimmed to a snapshot that this one has not applied yet.
    if (!this.#warnings.has('streams-snapshot-trimmed')) await this.#tailer.current();
    return this.#seemsTrimmedPastSnapshot;
  }

  /**
   * Whether a whole snapshot fits within the retention limits. If not, retention would trim its
   * start before its end is written. It could also trim the log past this gateway, which may have
   * the last copy of the streams.
   */
  get #retainsSnapshot(): boolean {
    const dataBytes = this.#machine.size - STREAM_BYTES * this.#machine.streams.size;
    const { retainBytes = dataBytes, retainMessages = dataBytes } = this.#tailer.limits;
    return dataBytes <= Math.min(retainBytes, retainMessages * PIECE_LENGTH);
  }

  async #writeSnapshot(): Promise<void> {
    const tailer = this.#tailer;
    const machine = this.#machine;
    const beganAt = performance.now();
    let of = 0;
    let index = 0;
    let parts: Iterable<Buffer> = [];
    let hasOwnOrigin: true | undefined;
    await tailer.write({ op: 'begin' }, undefined, (seq) => {
      of = seq;
      parts = takeSnapshot(machine);
      hasOwnOrigin = [...machine.streams.values()].some(({ inherited }) => inherited) || undefined;
    });
    for (const part of parts) {
      if ((await tailer.write({ op: 'part', of, index }, part)).result !== 'done') return;
      index += 1;
    }
    // Another gateway started a snapshot first.
    if (index === 0) return;
    await tailer.write({ op: 'end', of, index, hasOwnOrigin });
    const now = performance.now();
    this.#rewriteAt = now + REWRITE_PAUSE_FACTOR * (now - beganAt);
    const fields = { seq: of, parts: index, streams: machine.streams.size };
    this.#options.log.info('streams-compacted', fields);
  }
}
