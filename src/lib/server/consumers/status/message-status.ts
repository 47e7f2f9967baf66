/**
 * The status of one message in one consumer. No state is kept for a finished message: a match is finished
 * if it is before the position, is not open, and does not wait for its order key; see `state.ts`.
 *
 * Only the master can conclude that, because a copy of the table may predate a replay. The result is valid
 * once `runRead` has confirmed it.
 */

import type { PendingState } from '../../../protocol/consumers/pending-states.ts';
import type { Rejection } from '../../core/rejection.ts';
import { type Command, noSuchConsumer } from '../access.ts';
import type { Consumer } from '../consumer.ts';
import { findKeyTag } from '../search/key-filter.ts';
import type { Metered, MeteredLog } from '../search/metered-log.ts';
import { describeOpen } from './pending.ts';

export interface MessageStatus {
  readonly seq: number;
  readonly state: PendingState | 'waiting' | 'finished';
  /** Absent if it is finished, because its attempts are not kept. */
  readonly attempt?: number;
  readonly key?: string | undefined;
  /** In ms since 1970. */
  readonly dueAt?: number | undefined;
  readonly error?: string | undefined;
}

/**
 * Reads at most the message's own entry. With `orderBy`, a new master first reads the keys of the open messages,
 * once for all requests. May throw `Paused` or a `DamagedError`.
 * @param time the wall-clock time in ms since 1970
 */
export function readMessageStatus(
  name: string,
  seq: number,
  time: number,
): Metered<Command<MessageStatus>> {
  return (log) => (coordinator) => {
    const consumer = coordinator.get(name);
    if (consumer === undefined) return noSuchConsumer(name);
    const { start, length } = log.log;
    if (seq < start) return { kind: 'rejected', problem: 'trimmed', start };
    if (seq > length) return { kind: 'rejected', problem: 'no-such-message', length };
    const open = consumer.state.open.get(seq);
    if (open === undefined) return describeNotOpen(consumer, seq, time, log);
    // After a new filter, an open message need not be a match.
    const { serial: _, ...pending } = describeOpen(open, time);
    return { ...pending, key: consumer.matches.orderKeys?.readTag(seq, log) };
  };
}

function describeNotOpen(
  { state, matches }: Consumer,
  seq: number,
  time: number,
  log: MeteredLog,
): MessageStatus | Rejection {
  const { orderBy, delayMs } = state.settings;
  // This read keeps its progress, so it comes first. It could otherwise evict the block of `seq` in every turn.
  matches.orderKeys?.readAllKeys(log);
  const entries = log.access(seq);
  const tags = entries.tagsAt(seq);
  if (matches.filter?.matches(tags) === false)
    return { kind: 'rejected', problem: 'not-matched', name: state.name };
  const key = orderBy === null ? undefined : findKeyTag(tags, orderBy);
  const openSeq = key === undefined ? undefined : matches.findOpenSeq(key, log);
  // As in the list of pending messages, it does not matter whether the cursor has passed the message.
  if (openSeq !== undefined && openSeq < seq) return { seq, state: 'blocked', attempt: 0, key };
  if (seq < state.next) return { seq, state: 'finished', key };
  const dueAt = entries.timeAt(seq) + delayMs;
  const isEarly = delayMs > 0 && dueAt > time;
  return { seq, state: 'waiting', attempt: 0, key, dueAt: isEarly ? dueAt : undefined };
}
