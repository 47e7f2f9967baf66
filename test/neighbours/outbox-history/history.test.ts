/** The outbox's guarantees under all faults. `SEED=7` selects another history. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Dice } from '../../lib/support.ts';
import { skipWithoutPostgres as skip } from '../../support/postgres.ts';
import { integerIn } from '../../support/settings.ts';
import { decideFates } from './checks.ts';
import * as faults from './faults.ts';
import { type Fault, History } from './history.ts';

const seed = integerIn('SEED', 1);

function planFaults(dice: Dice): Fault[] {
  const pickPoint = () => dice.pick(['request', 'receipt'] as const);
  const all = [
    faults.killRelay(pickPoint()),
    faults.freezeRelay(pickPoint()),
    faults.killMaster,
    faults.restartPostgres,
    faults.crashPostgres,
    faults.restore,
    faults.restoreBehindRelay(pickPoint(), dice.pick(['at once', 'after a takeover'] as const)),
  ];
  return dice.list(all.length, () => all.splice(dice.integer(0, all.length - 1), 1)).flat();
}

it(`appends each committed row once and in order, and blocks no transaction (SEED=${seed})`, {
  skip,
}, async (t) => {
  const { violations, calls, logs, applications } = await History.run(
    t,
    seed,
    planFaults(new Dice(seed)),
  );
  assert.deepEqual(violations.slice(0, 10), []);

  // Without these cases, the checks would pass too easily.
  const fates = new Set(decideFates(calls).values());
  for (const fate of ['sent', 'cancelled', 'replaced', 'either'] as const)
    assert(fates.has(fate), `no row is ${fate}`);
  assert(applications.some((each) => each.count('rolled-back') > 0));
  t.diagnostic(
    `${calls.length} calls; logs of ${logs.map(({ length }) => length).join(', ')} messages`,
  );
});
