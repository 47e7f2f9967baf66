/**
 * Gives memory back. Every front end frees what has expired. When most of the log is garbage, one of them writes the living
 * streams again as a snapshot, and the log is trimmed up to its beginning. Appends and reads go on meanwhile.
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
  /** A snapshot is written when the log has so many bytes more than twice those of the streams. */
  readonly garbageBytes: number;
  /** Whether messages that no front end has written may be trimmed. */
  readonly dropsForeign: boolean;
  readonly log: StreamsLog;
}

/** The mean pause between two looks, in ms. It is drawn, so that front ends do not all write the same. */
const LOOK_MS = 500;
const FOREIGN = 'the log is not trimmed; give the streams a log of their own, or --drop-foreign';

/** Runs for as long as the follower does. */
export async function keepUp(follower: Follower, machine: Machine, options: UpkeepOptions) {
  const { garbageBytes, dropsForeign, log } = options;
  const [replay, { facts }] = [follower.replay as Replay, machine];
  const foreign = () => (dropsForeign ? Number.POSITIVE_INFINITY : replay.firstForeign);
  let [start, isTold] = [0, false];
  while (!follower.isOver) {
    try {
      // Every front end asks, for the one that wrote the snapshot may have died.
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
  // Another front end was quicker.
  if (index === 0) return;
  await follower.write({ op: 'end', of, index });
  log.info('streams-compacted', { seq: of, parts: index, streams: machine.streams.size });
}
