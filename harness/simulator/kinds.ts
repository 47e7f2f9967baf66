/** Both kinds of cluster, under the names that `make simulate` and `make mutants` use. */

import { simulate } from './simulate.ts';
import type { ClusterKind } from './world/cluster.ts';
import { ELECTED } from './world/elected-cluster.ts';
import { FIXED } from './world/fixed-cluster.ts';
import type { World } from './world/world.ts';

export type KindName = ClusterKind['name'];

export const KINDS: Readonly<Record<KindName, ClusterKind>> = { '': FIXED, elections: ELECTED };

/**
 * Runs one seed for this kind of cluster. `onWorld` is called before the first event.
 * @throws {Error} with the violated invariant and the command that replays the seed with a trace
 */
export function play(name: KindName, seed: number, onWorld?: (world: World) => void): World {
  try {
    return simulate(KINDS[name], seed, onWorld);
  } catch (error) {
    const replay = `make simulate SEED=${seed} TRACE=1${name === '' ? '' : ' ELECTIONS=1'}`;
    (error as Error).message += `\n  ${replay}`;
    throw error;
  }
}
