/**
 * The model checker's cluster: three members, the messages in flight, and all transitions allowed
 * within the bounds.
 *
 * The schedule is delay-bounded (Emmi, Qadeer and Rakamaric, "Delay-bounded scheduling", POPL
 * 2011). Messages arrive in the order sent, and then due timers fire. A bounded number of messages
 * is exempt: these are slow, and arrive at any later time or never. Faults can occur at any time.
 * Repairs and client requests occur only when all messages in flight are slow ones.
 */
import type { Transition } from './invariants.ts';
import type { View } from './member.ts';
import { Events, MemberStates } from './member-states.ts';
import { type Event, IDS, type Message } from './messages.ts';

/** The bounds: how often each kind of event may occur. All are zero here. */
export const NONE = {
  /** Election campaigns. */
  candidacies: 0,
  /** Crashes followed by a restart with the same disk. */
  restarts: 0,
  /** Crashes followed by a restart with an empty disk. */
  wipes: 0,
  /** Slow messages. */
  slow: 0,
  /** Partitions, each of which isolates one member; only one at a time. */
  cuts: 0,
  appends: 0,
  reads: 0,
  handovers: 0,
  /** Elapsed time, in ms. */
  ms: 0,
};

export type Bounds = Readonly<typeof NONE>;

export interface State {
  /** By member: the id of its state. */
  readonly members: readonly number[];
  /** The ids of the messages in flight, in order. */
  readonly inFlight: readonly number[];
  /** The ids of the slow messages, ascending. */
  readonly slow: readonly number[];
  readonly budget: Bounds;
  /** The index of the isolated member; -1 if there is none. */
  readonly isolated: number;
}

export interface Outcome {
  /** The transition of a member, or a description if only the network or the time changed. */
  readonly transition: Transition | string;
  readonly state: State;
}

export class Cluster {
  readonly events = new Events();
  readonly members: readonly MemberStates[];
  readonly #texts: readonly string[];

  /**
   * @param texts the messages that clients append, in order. Each is its own idempotency key, so a
   *   repeated text is a retry
   * @param hasSlowDisks whether a sync is a separate step, so that a member can crash before it
   *   completes
   */
  constructor(texts: readonly string[], hasSlowDisks: boolean) {
    this.members = IDS.map((id) => new MemberStates(this.events, id, hasSlowDisks));
    this.#texts = texts;
  }

  /** The initial state: no member is running and all disks are empty. */
  begin(budget: Bounds): State {
    return { members: IDS.map(() => 0), inFlight: [], slow: [], budget, isolated: -1 };
  }

  views({ members }: State): readonly View[] {
    return this.members.map((states, i) => states.view(members[i] as number));
  }

  /** All successors of this state. The fault-free successor comes first. */
  next(state: State): Outcome[] {
    const views = this.views(state);
    return [
      ...this.#proceed(state, views),
      ...state.slow.flatMap((message, i) => {
        const slow = state.slow.toSpliced(i, 1);
        return this.#passes(state, message) ? this.#deliver({ ...state, slow }, message) : [];
      }),
      ...views.flatMap((view, member) =>
        this.#choices(state, view).flatMap(([bound, event]) => {
          const after = { ...state, budget: spend(state.budget, bound) };
          return this.#apply(after, member, this.events.intern(event));
        }),
      ),
      ...this.#partitions(state),
    ];
  }

  /**
   * Delivers the first message. If there is none, runs the due steps in any order; if there are
   * none, advances time.
   */
  #proceed(state: State, views: readonly View[]): Outcome[] {
    const { budget } = state;
    const [first, ...inFlight] = state.inFlight;
    if (first !== undefined) {
      const outcomes = this.#deliver({ ...state, inFlight }, first);
      if (budget.slow === 0) return outcomes;
      const slow = [...state.slow, first].sort((a, b) => a - b);
      const transition = `slow: ${JSON.stringify(this.events.at(first))}`;
      const delayed = { ...state, inFlight, slow, budget: spend(budget, 'slow') };
      return [...outcomes, { transition, state: delayed }];
    }
    const due = views.flatMap(({ isUp, wakesInMs, isSyncing }, member) => {
      const kinds = isUp
        ? ([isSyncing && 'sync', wakesInMs <= 0 && 'tick'] as const)
        : ['start' as const];
      return kinds.flatMap((kind) => {
        return kind ? this.#apply(state, member, this.events.intern({ kind })) : [];
      });
    });
    const ms = Math.ceil(Math.min(...views.map(({ wakesInMs }) => wakesInMs)));
    // The branch ends here if a member is due to campaign but the bound is used up.
    if (due.length > 0 || ms === 0 || ms > budget.ms) return due;
    const event = this.events.intern({ kind: 'pass', ms });
    const members = this.members.map((states, i) => {
      return states.step(state.members[i] as number, event).next;
    });
    const passed = { ...state, members, budget: spend(budget, 'ms', ms) };
    return [{ transition: `${ms} ms pass`, state: passed }];
  }

  /** The client requests and faults possible at this member, each with the bound that it uses. */
  #choices({ budget, inFlight }: State, view: View): (readonly [keyof Bounds, Event])[] {
    const { isUp, role, isSyncing } = view;
    const crash = { kind: 'crash', isWiped: false, isTorn: false } as const;
    const text = this.#texts.at(-budget.appends) ?? 'another';
    const clientActions = [
      ['appends', { kind: 'append', text }],
      ['reads', { kind: 'read', read: budget.reads }],
      ['handovers', { kind: 'handover' }],
    ] as const;
    const choices = [
      ...(role === 'master' && inFlight.length === 0 ? clientActions : []),
      ['restarts', crash] as const,
      ...(isSyncing ? [['restarts', { ...crash, isTorn: true }] as const] : []),
      ['wipes', { ...crash, isWiped: true }] as const,
    ];
    return choices.filter(([bound]) => isUp && budget[bound] > 0);
  }

  #partitions(state: State): Outcome[] {
    const { isolated, budget, inFlight } = state;
    if (isolated >= 0) {
      const joined = { ...state, isolated: -1 };
      return inFlight.length > 0 ? [] : [{ transition: 'the partition heals', state: joined }];
    }
    if (budget.cuts === 0) return [];
    return IDS.map((id, member) => {
      const cut = { ...state, isolated: member, budget: spend(budget, 'cuts') };
      const arriving = inFlight.filter((message) => this.#passes(cut, message));
      return { transition: `${id} is isolated`, state: { ...cut, inFlight: arriving } };
    });
  }

  #deliver(state: State, message: number): Outcome[] {
    const { to } = this.events.at(message) as Message;
    return this.#apply(state, IDS.indexOf(to), message);
  }

  /**
   * Applies an event to a member. There is no successor if it would exceed the bound on campaigns.
   */
  #apply(state: State, member: number, number: number): Outcome[] {
    const states = this.members[member] as MemberStates;
    const before = state.members[member] as number;
    const { next, sent, outputs } = states.step(before, number);
    const candidacies = outputs.filter(({ kind }) => kind === 'campaigns').length;
    if (candidacies > state.budget.candidacies) return [];
    const after = {
      ...state,
      members: state.members.with(member, next),
      inFlight: [...state.inFlight, ...sent.filter((message) => this.#passes(state, message))],
      budget: spend(state.budget, 'candidacies', candidacies),
    };
    const transition = {
      id: states.id,
      event: this.events.at(number),
      before: states.view(before),
      after: states.view(next),
      outputs,
      others: this.views(state).toSpliced(member, 1),
    };
    return [{ transition, state: after }];
  }

  /** Whether the sender and the receiver of a message are on the same side of the partition. */
  #passes({ isolated }: State, message: number): boolean {
    const { from, to } = this.events.at(message) as Message;
    return isolated < 0 || (IDS[isolated] !== from && IDS[isolated] !== to);
  }
}

function spend(budget: Bounds, bound: keyof Bounds, count = 1): Bounds {
  return count === 0 ? budget : { ...budget, [bound]: budget[bound] - count };
}
