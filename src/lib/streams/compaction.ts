/**
 * Reclaims memory. Every gateway sweeps expired streams. When most of the log is garbage, one
 * gateway writes a snapshot of the live streams, and the log is trimmed up to the snapshot's start.
 * A snapshot is also written when something else has trimmed the log, because a starting gateway
 * needs one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { PIECE_LENGTH } from './commands.ts';
import { LogSpace, type SpaceOptions } from './log-space.ts';
import type { LogTailer } from './log-tailer.ts';
import type { Replay } from './replay.ts';
import { takeSnapshot } from './snapshot.ts';
import { STREAM_BYTES, type StateMachine } from './state-machine.ts';

type LogFunction = (event: string, fields: Readonly<Record<string, unknown>>) => void;
export type StreamsLog = Record<'debug' | 'info' | 'warn' | 'error', LogFunction>;

export interface CompactionOptions extends SpaceOptions {
  /** Whether messages that no gateway wrote may be trimmed. */
  readonly dropsForeign: boolean;
  readonly log: StreamsLog;
}

/** The mean interval between checks. It is jittered, so that gateways rarely write the same command. */
const CHECK_INTERVAL_MS = 100;
/** The minimum time between two sweeps. */
const SWEEP_INTERVAL_MS = 500;
/** The delay after a sweep, snapshot or trim has failed. */
const FAILURE_DELAY_MS = 2000;
/** A trimmed snapshot is replaced no sooner than this multiple of the time that writing it took. */
const REWRITE_PAUSE_FACTOR = 10;

/** The states that need an operator, by log event. */
const WARNINGS = {
  'streams-foreign-message':
    'the log contains a message that no gateway wrote, so it is not trimmed; give the streams their own cluster, or use --drop-foreign',
  'streams-retention-set':
    'the nodes have RETAIN_* set, which deletes what a starting gateway needs; remove it',
  'streams-snapshot-trimmed':
    'the log was trimmed past its last snapshot, so only the running gateways have the streams; remove RETAIN_* from the nodes, and keep a gateway up until it has written a snapshot',
  'streams-log-full':
    'MAX_LOG_BYTES has no room for further writes and a snapshot, so writes get 507; raise it. Deleting streams helps only once the rest fit into the free part of the log',
} as const;

export class Compactor {
  readonly space: LogSpace;
  readonly #tailer: LogTailer;
  readonly #machine: StateMachine;
  readonly #options: CompactionOptions;
  readonly #warnings = new Set<keyof typeof WARNINGS>();
  /** The snapshot that this gateway is writing, or wrote last. */
  #writing: Promise<unknown> = Promise.resolve();
  #isStopped = false;
  #reportedLimit: number;
  /** The earliest times of the next sweep, and of the next replacement of a trimmed snapshot. */
  #sweepAt = 0;
  #rewriteAt = 0;

  constructor(tailer: LogTailer, machine: StateMachine, options: CompactionOptions) {
    this.#tailer = tailer;
    this.#machine = machine;
    this.#options = options;
    this.space = new LogSpace(tailer, machine, options);
    this.#reportedLimit = options.limits[1];
  }

  /** The messages of the warnings that currently apply. */
  get warnings(): string[] {
    return [...this.#warnings].map((event) => WARNINGS[event]);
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
    if (performance.now() >= this.#sweepAt && machine.hasExpired(Date.now())) {
      await tailer.write({ op: 'sweep' });
      this.#sweepAt = performance.now() + SWEEP_INTERVAL_MS;
    }
    const isTrimmed = await this.#isTrimmedPastSnapshot();
    this.#setWarning('streams-snapshot-trimmed', isTrimmed, { start: tailer.start });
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
    const { start, replay, limits } = this.#tailer;
    replay?.onTrimmed(start);
    const seq = this.#firstForeign;
    const isIdle = this.#machine.canStartSnapshot(Date.now()) && this.#machine.untrimmedBytes === 0;
    const isFull = isIdle && !space.fitsSnapshot;
    space.isCompactable = !isFull && !Number.isFinite(seq);
    this.#setWarning('streams-foreign-message', Number.isFinite(seq), { seq });
    this.#setWarning('streams-log-full', isFull || space.isOversized, {
      ...limits,
      ...space.usage,
    });
    this.#setWarning('streams-retention-set', this.#isRetentionSet, limits);
    const [, maxBytes] = space.limits;
    if (maxBytes !== this.#reportedLimit) {
      const reason = 'the streams and their snapshot must fit into MAX_LOG_BYTES';
      this.#options.log.info('streams-limit-changed', { maxBytes, reason });
    }
    this.#reportedLimit = maxBytes;
  }

  /** Logs a warning when it begins to apply. */
  #setWarning(event: keyof typeof WARNINGS, applies: boolean, fields: object): void {
    if (!applies) this.#warnings.delete(event);
    if (!applies || this.#warnings.has(event)) return;
    this.#warnings.add(event);
    this.#options.log.warn(event, { ...fields, reason: WARNINGS[event] });
  }

  #logFailure(error: unknown): void {
    this.#options.log.warn('streams-upkeep-failed', { reason: (error as Error).message });
  }

  /** The seq of the first message that must not be trimmed; Infinity if there is none. */
  get #firstForeign(): number {
    if (this.#options.dropsForeign) return Number.POSITIVE_INFINITY;
    return (this.#tailer.replay as Replay).firstForeign;
  }

  get #isRetentionSet(): boolean {
    const { retainMessages, retainBytes, retainMs } = this.#tailer.limits;
    return (retainMessages ?? retainBytes ?? retainMs) !== undefined;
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
