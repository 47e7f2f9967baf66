/**
 * Reclaims memory. Every gateway sweeps expired streams. When most of the log is garbage, one
 * gateway writes a snapshot of the live streams, and the log is trimmed up to the snapshot's start.
 * Appends and reads continue meanwhile.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LogConsumer } from './log-consumer.ts';
import type { Replay } from './replay.ts';
import { takeSnapshot } from './snapshot.ts';
import type { StateMachine } from './state-machine.ts';
import { isExpired } from './stream.ts';

type LogFunction = (event: string, fields: Readonly<Record<string, unknown>>) => void;
export type StreamsLog = Record<'debug' | 'info' | 'warn' | 'error', LogFunction>;

export interface CompactionOptions {
  /**
   * A snapshot is written when the log exceeds twice the size of the streams by this many bytes.
   */
  readonly garbageBytes: number;
  /** Whether messages that no gateway wrote may be trimmed. */
  readonly dropsForeign: boolean;
  readonly log: StreamsLog;
}

/**
 * The mean interval between checks. It is jittered, so that gateways do not all write the same
 * command.
 */
const CHECK_INTERVAL_MS = 500;
const FOREIGN_WARNING =
  'the log contains a message that no gateway wrote, so it is not trimmed; give the streams their own cluster, or use --drop-foreign';

/** Sweeps, snapshots and trims until the consumer is closed. */
export async function runCompaction(
  consumer: LogConsumer,
  machine: StateMachine,
  options: CompactionOptions,
) {
  const { garbageBytes, dropsForeign, log } = options;
  const [replay, { metadata }] = [consumer.replay as Replay, machine];
  const foreign = () => (dropsForeign ? Number.POSITIVE_INFINITY : replay.firstForeign);
  let [start, hasWarned] = [0, false];
  while (!consumer.isClosed) {
    try {
      // Every gateway requests the trim, because the one that wrote the snapshot may have died.
      if (metadata.floor > start && metadata.floor < foreign())
        start = await consumer.client.trim(metadata.floor);
      const now = Date.now();
      if (hasExpired(machine, now)) await consumer.write({ op: 'sweep' });
      const isDue =
        metadata.logBytes > 2 * machine.size + garbageBytes && machine.canStartSnapshot(now);
      if (isDue && foreign() > replay.seq) await compact(consumer, machine, log);
      else if (isDue && !hasWarned) {
        log.warn('streams-foreign-message', { seq: foreign(), reason: FOREIGN_WARNING });
        hasWarned = true;
      }
    } catch (error) {
      log.warn('streams-upkeep-failed', { reason: (error as Error).message });
      await sleep(10 * CHECK_INTERVAL_MS);
    }
    await sleep(CHECK_INTERVAL_MS * (0.5 + Math.random()));
  }
}

function hasExpired({ streams }: StateMachine, now: number): boolean {
  for (const stream of streams.values()) if (isExpired(stream, now)) return true;
  return false;
}

async function compact(
  consumer: LogConsumer,
  machine: StateMachine,
  log: StreamsLog,
): Promise<void> {
  let [of, index] = [0, 0];
  let parts: Iterable<Buffer> = [];
  await consumer.write({ op: 'begin' }, undefined, (seq) => {
    [of, parts] = [seq, takeSnapshot(machine)];
  });
  for (const part of parts) {
    if ((await consumer.write({ op: 'part', of, index }, part)).result !== 'done') return;
    index += 1;
  }
  // Another gateway started a snapshot first.
  if (index === 0) return;
  await consumer.write({ op: 'end', of, index });
  log.info('streams-compacted', { seq: of, parts: index, streams: machine.streams.size });
}
