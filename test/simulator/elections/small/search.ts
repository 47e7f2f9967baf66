/** Breadth-first search over all reachable states, checking the invariants at every step. */
import type { Cluster, Outcome, State } from './cluster.ts';
import { type Happened, type History, judge, NOTHING_TOLD } from './judge.ts';

export interface Found {
  readonly states: number;
  /** The violated invariant and the shortest path to it; null if there is no violation. */
  readonly problem: string | null;
  /** Whether all states were visited. */
  readonly isWhole: boolean;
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
  onStep: (happened: Happened) => void = () => {},
  statesMax = Number.POSITIVE_INFINITY,
): Found {
  const keys = new Set<string>();
  let nearest: Visited[] = [{ state: begin, history: NOTHING_TOLD, from: null, by: 'begin' }];
  while (nearest.length > 0) {
    const next: Visited[] = [];
    for (const from of nearest) {
      for (const { state, happened: by } of cluster.next(from.state)) {
        let { history } = from;
        if (typeof by !== 'string') {
          try {
            history = judge(history, by);
          } catch (error) {
            const way = wayTo({ state, history, from, by });
            const problem = [(error as Error).message, ...way].join('\n  ');
            return { states: keys.size, problem, isWhole: false };
          }
          onStep(by);
        }
        const key = JSON.stringify([state, history]);
        if (keys.has(key)) continue;
        keys.add(key);
        next.push({ state, history, from, by });
      }
      if (keys.size > statesMax) return { states: keys.size, problem: null, isWhole: false };
    }
    nearest = next;
  }
  return { states: keys.size, problem: null, isWhole: true };
}

function wayTo({ from, by }: Visited): string[] {
  const step = typeof by === 'string' ? by : `${by.id}: ${JSON.stringify(by.event)}`;
  return from === null ? [] : [...wayTo(from), step];
}
