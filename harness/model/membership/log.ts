/**
 * Logs in the membership model. Each epoch has at most one master, so the epoch and the seq of its
 * last entry identify a log, as in Raft. An epoch start marker is an entry here, but only the other
 * entries are acknowledged to clients.
 */
import type { State } from './state.ts';

/** The epoch, followed by 3 bits for the length. So the greater number is the better log. */
export type Log = number;

export const NO_LOG: Log = 0;
export const LENGTH_MAX = 7;

export function makeLog(lastEpoch: number, length: number): Log {
  return (lastEpoch << 3) | length;
}

export function lengthOf(log: Log): number {
  return log & 7;
}

function lastEpochOf(log: Log): number {
  return log >> 3;
}

/** The epoch that wrote the entry at this seq, which must be in the log. */
export function epochAt(state: State, log: Log, seq: number): number {
  let epoch = lastEpochOf(log);
  while (epoch !== 0) {
    const { adoptedLog } = state.epoch(epoch);
    if (seq > lengthOf(adoptedLog)) break;
    epoch = lastEpochOf(adoptedLog);
  }
  return epoch;
}

export function hasEntry(state: State, log: Log, seq: number, epoch: number): boolean {
  return lengthOf(log) >= seq && epochAt(state, log, seq) === epoch;
}

export function prefixOf(state: State, log: Log, length: number): Log {
  return length === 0 ? NO_LOG : makeLog(epochAt(state, log, length), length);
}

export function sharedLength(state: State, a: Log, b: Log): number {
  let seq = Math.min(lengthOf(a), lengthOf(b));
  while (seq > 0 && epochAt(state, a, seq) !== epochAt(state, b, seq)) seq -= 1;
  return seq;
}
