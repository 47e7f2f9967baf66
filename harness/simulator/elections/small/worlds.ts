/** The small worlds: the initial state and the bounds of each exhaustive search. */
import { must } from '../../checks/invariant-ids.ts';
import { type Bounds, Cluster, NONE, type State } from './cluster.ts';
import type { Transition } from './invariants.ts';
import { type SearchResult, search } from './search.ts';

export interface World extends Partial<Bounds> {
  readonly name: string;
  readonly hasSlowDisks?: boolean;
  /** Starts before any log exists. By default a world starts with a master and one entry. */
  readonly isNew?: boolean;
  /** The other worlds are searched only in depth. */
  readonly isInGate?: boolean;
}

/** The worlds that the tests search. */
export const WORLDS: readonly World[] = [
  { name: 'two members crash', candidacies: 2, restarts: 2, ms: 300 },
  { name: 'a disk is lost', candidacies: 2, restarts: 1, wipes: 1, ms: 300 },
  {
    name: 'an append is retried',
    isInGate: true,
    candidacies: 2,
    restarts: 1,
    appends: 2,
    ms: 300,
  },
  {
    name: 'a member is partitioned',
    isInGate: true,
    candidacies: 1,
    cuts: 1,
    appends: 1,
    ms: 1100,
  },
  { name: 'a linearizable read', candidacies: 2, restarts: 1, appends: 1, reads: 1, ms: 300 },
  {
    name: 'a leadership transfer',
    isInGate: true,
    candidacies: 2,
    restarts: 1,
    handovers: 1,
    ms: 300,
  },
  { name: 'disks are slow', hasSlowDisks: true, candidacies: 1, restarts: 1, appends: 1, ms: 300 },
  { name: 'the bootstrap of a log', isNew: true, candidacies: 2, wipes: 1, appends: 1, ms: 300 },
];

/**
 * Searches one world exhaustively. `number` counts from 1, and takes the place of the other
 * simulators' seed.
 */
export function simulate(number: number, onStep?: (transition: Transition) => void): SearchResult {
  const { cluster, begin } = prepare(WORLDS[number - 1] as World);
  const found = search(cluster, begin, onStep);
  if (found.problem !== null) throw new Error(found.problem);
  return found;
}

/** Creates the cluster and the initial state of this world. */
export function prepare({ name, hasSlowDisks = false, isNew, isInGate, ...bounds }: World) {
  const cluster = new Cluster(['old', 'x', 'x'], hasSlowDisks);
  const budget = { ...NONE, ...bounds };
  if (isNew) return { cluster, begin: cluster.begin(budget) };
  const started = settle(cluster, cluster.begin({ ...NONE, candidacies: 9, appends: 3, ms: 9000 }));
  const appended = cluster.next(started).find(({ transition }) => {
    return typeof transition !== 'string' && transition.event.kind === 'append';
  });
  return { cluster, begin: { ...settle(cluster, (appended as { state: State }).state), budget } };
}

/**
 * Runs without faults until there is a master, all members are complete and in sync, and no message
 * is in flight.
 */
function settle(cluster: Cluster, state: State): State {
  let settled = state;
  for (let steps = 0; ; steps += 1) {
    const views = cluster.views(settled);
    const { length } = views.find(({ role }) => role === 'master')?.log ?? { length: -1 };
    const agree = views.every(({ isUp, isComplete, committed, wakesInMs }) => {
      return isUp && isComplete && committed === length && wakesInMs > 0;
    });
    if (agree && settled.inFlight.length === 0) return settled;
    const [outcome] = steps < 1000 ? cluster.next(settled) : [];
    must('available-after-faults', outcome, 'the members do not converge, even without faults');
    settled = outcome.state;
  }
}
