/**
 * Interns the states of one member and memoizes its transitions, so that the core runs once per
 * state and event. A cluster has many states, but they are combinations of few member states.
 */

import { Member } from './inspectable-core.ts';
import type { View } from './member.ts';
import type { Event, Output } from './messages.ts';
import { restore, type Snapshot, takeSnapshot } from './snapshot.ts';

/** The result of an event in a state. */
export interface Step {
  readonly next: number;
  /** The ids of the messages sent. */
  readonly sent: readonly number[];
  readonly outputs: readonly Output[];
}

/** Interns events: equal events get the same id. */
export class Events {
  readonly #events: Event[] = [];
  readonly #numbers = new Map<string, number>();

  intern(event: Event): number {
    const text = JSON.stringify(event);
    let number = this.#numbers.get(text);
    if (number === undefined) {
      number = this.#events.length;
      this.#numbers.set(text, number);
      this.#events.push(JSON.parse(text));
    }
    return number;
  }

  at(number: number): Event {
    return this.#events[number] as Event;
  }
}

export class MemberStates {
  readonly id: string;
  readonly #events: Events;
  readonly #hasSlowDisk: boolean;
  readonly #member: InstanceType<typeof Member>;
  readonly #snapshots: Snapshot[] = [];
  readonly #views: View[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #steps: Map<number, Step>[] = [];

  constructor(events: Events, id: string, hasSlowDisk: boolean) {
    this.id = id;
    this.#events = events;
    this.#hasSlowDisk = hasSlowDisk;
    this.#member = new Member(id);
    this.#intern();
  }

  view(state: number): View {
    return this.#views[state] as View;
  }

  /** Applies an event to a state. */
  step(state: number, event: number): Step {
    const steps = this.#steps[state] as Map<number, Step>;
    let step = steps.get(event);
    if (step === undefined) {
      step = this.#run(state, this.#events.at(event));
      steps.set(event, step);
    }
    return step;
  }

  #run(state: number, event: Event): Step {
    restore(this.#snapshots[state] as Snapshot, event.kind === 'pass' ? event.ms : 0);
    const done = [this.#member.apply(event)];
    while (!this.#hasSlowDisk && this.#member.isSyncing) {
      done.push(this.#member.apply({ kind: 'sync' }));
    }
    const sent = done.flatMap((result) =>
      result.sent.map((message) => this.#events.intern(message)),
    );
    return { next: this.#intern(), sent, outputs: done.flatMap(({ outputs }) => outputs) };
  }

  /** The id of the member's current state. */
  #intern(): number {
    const snapshot = takeSnapshot(this.#member);
    let number = this.#numbers.get(snapshot.fingerprint);
    if (number === undefined) {
      number = this.#snapshots.length;
      this.#numbers.set(snapshot.fingerprint, number);
      this.#snapshots.push(snapshot);
      this.#views.push(this.#member.view());
      this.#steps.push(new Map());
    }
    return number;
  }
}
