/**
 * The background work of a node with a disk. The scrub slowly verifies all sealed segments, because
 * a start does not read them. The repair replaces damaged ones with entries from other nodes.
 */
import { setTimeout } from 'node:timers/promises';
import { backoffMs } from '../../../protocol/outbound/backoff.ts';
import { type EpochStart, findEpochStart } from '../../core/log/epochs.ts';
import type { Role } from '../../core/role.ts';
import type { Caller } from '../../replication/peer-rpc.ts';
import { fetchRange } from '../../replication/repair-route.ts';
import { segmentFile } from '../../storage/directory.ts';
import type { Repairer } from '../../storage/sealed/repair.ts';
import type { Entries } from '../../storage/sealed/rewrite.ts';
import type { SealedSegment } from '../../storage/sealed/sealed-segment.ts';
import type { Logger } from '../logging/logger.ts';

/** Lets a node that has just started catch up first. */
export const FIRST_SCRUB_MS = 5000;
const SCRUB_BYTES_PER_MS = (8 * 1024 * 1024) / 1000;
/**
 * The pause after a pass is this many times as long as the pass, so the scrub runs a tenth of the
 * time.
 */
const PAUSE_PER_PASS = 9;
/** The shortest pause between passes, which applies to a small log. */
export const PAUSE_MIN_MS = 60_000;
/** The longest pause between passes: two weeks. */
const PAUSE_MAX_MS = 14 * 24 * 60 * 60 * 1000;
/** How often the repair checks for damaged segments. */
export const REPAIR_POLL_MS = 250;
/** The base of the exponential backoff after a failed repair of a segment. */
const REPAIR_BACKOFF_BASE_MS = 1000;
/** The longest backoff after a failed repair. */
const REPAIR_BACKOFF_MAX_MS = 30_000;

export interface ScrubberOptions {
  readonly core: Role;
  readonly caller: Caller;
  /** The URLs of the nodes that may have a good copy. */
  readonly sources: () => Promise<readonly string[]>;
  readonly logger: Logger;
  readonly stopping: AbortSignal;
  /** Overrides the timer in tests. Resolves with false if the node stops first. */
  readonly pause?: (ms: number) => Promise<boolean>;
}

export class Scrubber {
  readonly #repairer: Repairer;
  readonly #options: ScrubberOptions;
  scrubbedBytes = 0;
  repairedSegments = 0;

  constructor(repairer: Repairer, options: ScrubberOptions) {
    this.#repairer = repairer;
    this.#options = options;
  }

  /** The number of blocks loaded from disk. */
  get blockReads(): number {
    return this.#repairer.log.reader.reads;
  }

  /** Resolves when the node has stopped. No I/O error ends it earlier. */
  async start(): Promise<void> {
    await Promise.all([this.#keepScrubbing(), this.#keepRepairing()]);
  }

  /** Resolves with false if the node stops first. */
  #pause(ms: number): Promise<boolean> {
    const { pause, stopping } = this.#options;
    return pause?.(ms) ?? setTimeout(ms, true, { signal: stopping }).catch(() => false);
  }

  async #keepScrubbing(): Promise<void> {
    if (!(await this.#pause(FIRST_SCRUB_MS))) return;
    // Finish the interrupted pass first, or frequent restarts would never reach the newest segments.
    const resumeAt = this.#repairer.scrubPosition.load();
    if (resumeAt > 1 && !(await this.#scrubFrom(resumeAt))) return;
    for (let began = performance.now(); await this.#scrubFrom(1); began = performance.now()) {
      const idleMs = PAUSE_PER_PASS * (performance.now() - began);
      if (!(await this.#pause(Math.min(Math.max(PAUSE_MIN_MS, idleMs), PAUSE_MAX_MS)))) return;
    }
  }

  /** Verifies the sealed segments from this seq on. Resolves with false if the node stops first. */
  async #scrubFrom(from: number): Promise<boolean> {
    const { log, scrubPosition } = this.#repairer;
    // Includes the segment that ends just before `from`, whose index may not have been verified.
    const segments = log.segments.filter(({ lastSeq }) => lastSeq + 1 >= from);
    const end = segments.at(-1)?.lastSeq ?? 0;
    for (const segment of segments) {
      try {
        for await (const { bytes, next } of this.#repairer.verify(segment, from)) {
          this.scrubbedBytes += bytes;
          // Only a lookup file is left of this segment. It cannot be resumed, and repeating it could
          // take all the time until the next restart.
          if (segment.lastSeq < from) break;
          scrubPosition.save(next > end ? 1 : next);
          if (!(await this.#pause(bytes / SCRUB_BYTES_PER_MS))) return false;
        }
      } catch (error) {
        // The next pass verifies the rest of this segment.
        const file = segmentFile(segment.name);
        this.#options.logger.warn('scrub-failed', { file, reason: (error as Error).message });
      }
    }
    scrubPosition.save(1);
    return true;
  }

  async #keepRepairing(): Promise<void> {
    const failed = new WeakMap<SealedSegment, { failures: number; retryAt: number }>();
    while (await this.#pause(REPAIR_POLL_MS)) {
      for (const segment of this.#repairer.log.damagedSegments()) {
        const { failures, retryAt } = failed.get(segment) ?? { failures: 0, retryAt: 0 };
        if (performance.now() < retryAt || this.#options.stopping.aborted) continue;
        const reason = await this.#repair(segment);
        if (reason === null) continue;
        const retryInMs = Math.round(
          backoffMs(failures + 1, REPAIR_BACKOFF_BASE_MS, REPAIR_BACKOFF_MAX_MS, Math.random()),
        );
        failed.set(segment, { failures: failures + 1, retryAt: performance.now() + retryInMs });
        const file = segmentFile(segment.name);
        this.#options.logger.warn('repair-failed', { file, reason, retryInMs });
      }
    }
  }

  /** Resolves with the reason for a failure, or null. */
  async #repair(segment: SealedSegment): Promise<string | null> {
    try {
      const entries = await this.#repairer.repair(segment, (from, to) => this.#fetch(from, to));
      if (entries === null) return null;
      this.repairedSegments += 1;
      this.#options.logger.info('segment-repaired', { file: segmentFile(segment.name), entries });
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  }

  async #fetch(from: number, to: number): Promise<readonly Entries[]> {
    const { core, caller, sources } = this.#options;
    const { epoch, writer } = findEpochStart(core.log.epochs, to) as EpochStart;
    const range = { logId: core.logId as string, epoch, writer, from, to };
    const reasons: string[] = [];
    for (const url of await sources()) {
      const frames = await fetchRange(url, caller, range);
      if (typeof frames !== 'string') return frames;
      reasons.push(`${url}: ${frames}`);
    }
    const why = reasons.join('; ') || 'no other node is known';
    throw new Error(`no node has sent seq ${from} to ${to}: ${why}`);
  }
}
