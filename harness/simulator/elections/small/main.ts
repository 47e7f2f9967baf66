/**
 * `make worlds`: exhaustively model-checks a three-member cluster within the given bounds.
 *   CANDIDACIES=2 RESTARTS=2 WIPES=1 MS=300   the defaults
 *   SLOW=1 CUTS=1 APPENDS=1 READS=1 HANDOVERS=1 SLOW_DISKS=1 NEW=1   further events to allow
 *   STATES=1000000   gives up after this many states
 */
import { integerIn, isOn } from '../../../support/settings.ts';
import { NONE } from './cluster.ts';
import { search } from './search.ts';
import { SITUATIONS } from './situations.ts';
import { prepare } from './worlds.ts';

const defaults = { ...NONE, candidacies: 2, restarts: 2, wipes: 1, ms: 300 };
const bounds = Object.entries(defaults).map(([name, count]) => {
  return [name, integerIn(name.toUpperCase(), count, 0)] as const;
});
const { cluster, begin } = prepare({
  name: 'from the command line',
  hasSlowDisks: isOn('SLOW_DISKS'),
  isNew: isOn('NEW'),
  ...Object.fromEntries(bounds),
});
const reached = new Map(Object.keys(SITUATIONS).map((name) => [name, 0]));
const since = performance.now();
const onStep: Parameters<typeof search>[2] = (transition) => {
  for (const [name, matches] of Object.entries(SITUATIONS)) {
    if (matches(transition)) reached.set(name, (reached.get(name) as number) + 1);
  }
};
const { states, problem, isExhaustive } = search(
  cluster,
  begin,
  onStep,
  integerIn('STATES', 1_000_000),
);
for (const [name, times] of reached) console.log(`${String(times).padStart(8)}  ${name}`);
const seconds = ((performance.now() - since) / 1000).toFixed(1);
console.log(`${states} states in ${seconds} s`);
if (problem !== null) console.log(`FAILED: ${problem}`);
else
  console.log(
    isExhaustive
      ? 'every state was visited, and all invariants hold'
      : 'the search stopped at the STATES limit; raise it or lower the bounds',
  );
process.exitCode = problem === null && isExhaustive ? 0 : 1;
