/**
 * Reclaims memory. Every gateway sweeps expired streams. When most of the log is garbage, one
 * gateway writes a snapshot of the live streams, and the log is trimmed up to the snapshot's start.
 * Appends and reads continue meanwhile.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Follower } from './follower.ts';
import type { Machine } from './machine.ts';
import type { Replay } from './replay.ts';
import { snapshotOf } from './snapshot.ts';
import { isExpired } from './stream.ts';

type Tell = (event: string, fields: Readonly<Record<string, unknown>>) => void;
export type StreamsLog = Record<'debug' | 'info' | 'warn' | 'error', Tell>;

export interface UpkeepOptions {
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
const LOOK_MS = 500;
const FOREIGN =
  'the log contains a message that no gateway wrote, so it is not trimmed; give the streams their own cluster, or use --drop-foreign';

/** Sweeps, snapshots and trims until the consumer is closed. */
export async function keepUp(follower: Follower, machine: Machine, options: UpkeepOptions) {
  const { garbageBytes, dropsForeign, log } = options;
  const [replay, { facts }] = [follower.replay as Replay, machine];
  const foreign = () => (dropsForeign ? Number.POSITIVE_INFINITY : replay.firstForeign);
  let [start, isTold] = [0, false];
  while (!follower.isOver) {
    try {
      // Every gateway requests the trim, because the one that wrote the snapshot may have died.
      if (facts.floor > start && facts.floor < foreign())
        start = await follower.client.trim(facts.floor);
      const now = Date.now();
      if (hasExpired(machine, now)) await follower.write({ op: 'sweep' });
      const isDue = facts.logBytes > 2 * machine.size + garbageBytes && machine.mayBegin(now);
      if (isDue && foreign() > replay.seq) await compact(follower, machine, log);
      else if (isDue && !isTold) {
        log.warn('streams-foreign-message', { seq: foreign(), reason: FOREIGN });
        isTold = true;
      }
    } catch (error) {
      log.warn('streams-upkeep-failed', { reason: (error as Error).message });
      await sleep(10 * LOOK_MS);
    }
    await sleep(LOOK_MS * (0.5 + Math.random()));
  }
}

function hasExpired({ streams }: Machine, now: number): boolean {
  for (const stream of streams.values()) if (isExpired(stream, now)) return true;
  return false;
}

async function compact(follower: Follower, machine: Machine, log: StreamsLog): Promise<void> {
  let [of, index] = [0, 0];
  let parts: Iterable<Buffer> = [];
  await follower.write({ op: 'begin' }, undefined, (seq) => {
    [of, parts] = [seq, snapshotOf(machine)];
  });
  for (const part of parts) {
    if ((await follower.write({ op: 'part', of, index }, part)).result !== 'done') return;
    index += 1;
  }
  // Another gateway started a snapshot first.
  if (index === 0) return;
  await follower.write({ op: 'end', of, index });
  log.info('streams-compacted', { seq: of, parts: index, streams: machine.streams.size });
}
