/** Breadth-first search over all reachable states, checking the invariants at every step. */
import type { Cluster, Outcome, State } from './cluster.ts';
import { checkInvariants, EMPTY_HISTORY, type History, type Transition } from './invariants.ts';

export interface SearchResult {
  readonly states: number;
  /** The violated invariant and the shortest path to it; null if there is no violation. */
  readonly problem: string | null;
  /** Whether all states were visited. */
  readonly isExhaustive: boolean;
}

/** A state with its predecessor. */
interface Visited {
  readonly state: State;
  readonly history: History;
  readonly from: Visited | null;
  readonly by: Outcome['transition'];
}

/**
 * @param statesMax the search gives up after this many states
 * @param onStep is called for every member transition
 */
export function search(
  cluster: Cluster,
  begin: State,
  onStep: (transition: Transition) => void = () => {},
  statesMax = Number.POSITIVE_INFINITY,
): SearchResult {
  const keys = new Set<string>();
  let frontier: Visited[] = [{ state: begin, history: EMPTY_HISTORY, from: null, by: 'begin' }];
  while (frontier.length > 0) {
    const next: Visited[] = [];
    for (const from of frontier) {
      for (const { state, transition: by } of cluster.next(from.state)) {
        let { history } = from;
        if (typeof by !== 'string') {
          try {
            history = checkInvariants(history, by);
          } catch (error) {
            const path = pathTo({ state, history, from, by });
            const problem = [(error as Error).message, ...path].join('\n  ');
            return { states: keys.size, problem, isExhaustive: false };
          }
          onStep(by);
        }
        const key = JSON.stringify([state, history]);
        if (keys.has(key)) continue;
        keys.add(key);
        next.push({ state, history, from, by });
      }
      if (keys.size > statesMax) return { states: keys.size, problem: null, isExhaustive: false };
    }
    frontier = next;
  }
  return { states: keys.size, problem: null, isExhaustive: true };
}

function pathTo({ from, by }: Visited): string[] {
  const step = typeof by === 'string' ? by : `${by.id}: ${JSON.stringify(by.event)}`;
  return from === null ? [] : [...pathTo(from), step];
}
