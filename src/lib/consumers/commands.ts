/** The requests that change consumers, other than pulls. `runCommand` applies them. */

import type { Rejection } from '../core/rejection.ts';
import { type Command, noSuchConsumer } from './access.ts';
import type { Consumer } from './consumer.ts';
import type { Coordinator } from './coordinator.ts';
import type { ResetRequest } from './reset.ts';
import type { SettingsRequest } from './settings.ts';
import type { ConsumerState } from './state.ts';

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

/** Makes dead letters ready again: those at `seqs`, or all for null. */
export function retryDead(
  name: string,
  seqs: readonly number[] | null,
): Command<{ readonly retried: number }> {
  return forConsumer(name, (consumer, coordinator, now) => {
    coordinator.changed(consumer);
    return { retried: consumer.retry(seqs, now) };
  });
}

export function setPaused(name: string, isPaused: boolean): Command<Changed> {
  return forConsumer(
    name,
    (consumer, coordinator) =>
      coordinator.setPaused(consumer, isPaused) ?? { state: consumer.state },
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
