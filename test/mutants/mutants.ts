/** All planted bugs, by the simulator that looks for them. */
import type { KindName } from '../simulator/kinds.ts';
import type { Bugs, Mutant } from './mutant.ts';
import { ON_COMPLETENESS } from './on-completeness.ts';
import { ON_ELECTIONS } from './on-elections.ts';
import { ON_MASTERS } from './on-masters.ts';
import { ON_MEMBERS } from './on-members.ts';
import { ON_RECOVERY } from './on-recovery.ts';
import { ON_RETENTION } from './on-retention.ts';
import { ON_SECONDARIES } from './on-secondaries.ts';
import { ON_TAILS } from './on-tails.ts';

export const MUTANTS: readonly Mutant[] = [
  ...mutantsFor('', ON_SECONDARIES, ON_MASTERS, ON_RECOVERY, ON_COMPLETENESS, ON_TAILS),
  ...mutantsFor('elections', ON_ELECTIONS, ON_MEMBERS, ON_RETENTION),
];

function mutantsFor(simulator: KindName, ...lists: readonly Bugs[]): Mutant[] {
  const files = lists.flatMap((bugs) => Object.entries(bugs));
  return files.flatMap(([file, bugs]) =>
    Object.entries(bugs).flatMap(([name, bug]): Mutant[] => {
      const mutant = { ...bug, name, file, simulator };
      const { breaksInSmallWorlds: breaks } = bug;
      if (breaks === undefined) return [mutant];
      const again = {
        name: `${name} (small worlds)`,
        simulator: 'elections/small',
        seed: 1,
        breaks,
      } as const;
      return [mutant, { ...mutant, ...again }];
    }),
  );
}
