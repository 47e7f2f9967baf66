/** The outbox's guarantees under all faults. `SEED=7` selects one history instead of five. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { decideFates } from '../../../harness/sdk/postgres/outbox-history/checks.ts';
import * as faults from '../../../harness/sdk/postgres/outbox-history/faults.ts';
import {
  type Fault,
  History,
  type Outcome,
} from '../../../harness/sdk/postgres/outbox-history/history.ts';
import { Dice } from '../../../harness/server/support.ts';
import { skipWithoutPostgres as skip } from '../../../harness/support/postgres.ts';
import { range } from '../../../harness/support/range.ts';
import { integerIn } from '../../../harness/support/settings.ts';

const firstSeed = integerIn('SEED', 1);
const seeds = process.env.SEED === undefined ? range(1, 5) : [firstSeed];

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

for (const seed of seeds) {
  it(`appends each committed row once and in order, and blocks no transaction (SEED=${seed})`, {
    skip,
  }, async (t) => {
    checkOutcome(
      t,
      await History.run(t, seed, [faults.staleSelects, ...planFaults(new Dice(seed))]),
    );
  });
}

function checkOutcome(t: TestContext, { violations, calls, logs, applications }: Outcome): void {
  assert.deepEqual(violations.slice(0, 10), []);

  // Without these cases, the checks would pass too easily.
  const fates = new Set(decideFates(calls).values());
  for (const fate of ['sent', 'cancelled', 'replaced', 'either'] as const)
    assert(fates.has(fate), `no row is ${fate}`);
  assert(applications.some((each) => each.count('rolled-back') > 0));
  t.diagnostic(
    `${calls.length} calls; logs of ${logs.map(({ length }) => length).join(', ')} messages`,
  );
}
