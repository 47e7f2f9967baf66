/**
 * The requests that change consumers, other than pulls. `runCommand` applies them. A metered command searches the
 * log first: while it throws `Paused` it has changed nothing, and must be run again in the next turn.
 */

import type { SettingsRequest, SortedFilter } from '../../protocol/consumers/settings.ts';
import type { TagFilter } from '../../protocol/tags/tags.ts';
import type { Rejection } from '../core/rejection.ts';
import { type Command, noSuchConsumer } from './access.ts';
import type { Consumer } from './consumer.ts';
import type { Coordinator } from './coordinator.ts';
import { ReplayPlan, type ReplayRequest } from './reset/replay.ts';
import type { ResetRequest } from './reset/reset.ts';
import type { Metered } from './search/metered-log.ts';
import { beginSelection } from './search/searches.ts';
import type { ConsumerState } from './table/state.ts';
import { DEAD, DELAYED, type OpenMessage } from './table/state.ts';

/** The outcome of a change of a consumer's definition. */
export interface Changed {
  readonly state: ConsumerState;
}

/** The outcome of a `PUT`. */
export interface Stored extends Changed {
  readonly isCreated: boolean;
}

/** @param id a random string, used if the consumer is new */
export function putConsumer({
  name,
  id,
  settings,
}: {
  name: string;
  id: string;
  settings: SettingsRequest;
}): Command<Stored> {
  return (coordinator, now) => {
    const outcome = coordinator.put(name, settings, id, now);
    if (typeof outcome !== 'string') return outcome;
    return { state: (coordinator.get(name) as Consumer).state, isCreated: outcome === 'created' };
  };
}

export function deleteConsumer(name: string): Command<null> {
  return (coordinator) => {
    const consumer = coordinator.get(name);
    if (consumer !== undefined) return coordinator.delete(consumer);
    return coordinator.ensureTable() ?? noSuchConsumer(name);
  };
}

/** A message is retried if it meets all conditions. */
export interface RetryRequest {
  /** Null for any seq. */
  readonly seqs: readonly number[] | null;
  readonly filter: TagFilter | null;
  /** Whether retrying and snoozed messages become due too. */
  readonly includesDelayed: boolean;
}

/**
 * Makes dead letters ready again, and perhaps delayed messages.
 * @param time the wall-clock time in ms since 1970
 */
export function retryMessages(
  name: string,
  request: RetryRequest,
  time: number,
): Metered<Command<{ readonly retried: number }>> {
  const { filter, includesDelayed } = request;
  const named = request.seqs && new Set(request.seqs);
  const isCandidate = ({ seq, status }: OpenMessage) =>
    (status === DEAD || (includesDelayed && status === DELAYED)) && (named?.has(seq) ?? true);
  let select: Metered<OpenMessage[]> | undefined;
  return (log) =>
    forConsumer(name, (consumer, coordinator, now) => {
      select ??= beginSelection([...consumer.state.open.values()].filter(isCandidate), filter);
      const seqs = select(log).map(({ seq }) => seq);
      coordinator.changed(consumer);
      const dead = consumer.retry(seqs, now);
      return { retried: dead + (includesDelayed ? consumer.expedite(seqs, now, time) : 0) };
    });
}

export function replayConsumer(name: string, request: ReplayRequest): Metered<Command<Changed>> {
  const plan = new ReplayPlan(request);
  return (log) =>
    forConsumer(
      name,
      (consumer, coordinator, now) =>
        coordinator.replay(consumer, plan, now, log) ?? { state: consumer.state },
    );
}

export function setFilter(name: string, tags: SortedFilter | null): Command<Changed> {
  return forConsumer(
    name,
    (consumer, coordinator, now) =>
      coordinator.setFilter(consumer, tags, now) ?? { state: consumer.state },
  );
}

export function setPaused(name: string, isPaused: boolean): Command<Changed> {
  return forConsumer(
    name,
    (consumer, coordinator, now) =>
      coordinator.setPaused(consumer, isPaused, now) ?? { state: consumer.state },
  );
}

export function resetConsumer(name: string, request: ResetRequest): Command<Changed> {
  return forConsumer(
    name,
    (consumer, coordinator, now) =>
      coordinator.reset(consumer, request, now) ?? { state: consumer.state },
  );
}

function forConsumer<Result>(
  name: string,
  apply: (consumer: Consumer, coordinator: Coordinator, now: number) => Result | Rejection,
): Command<Result> {
  return (coordinator, now) => {
    const consumer = coordinator.get(name);
    return consumer === undefined ? noSuchConsumer(name) : apply(consumer, coordinator, now);
  };
}
