/** Each check of the history fails for a bug in a copy of the outbox. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { History } from '../../../harness/sdk/postgres/outbox-history/history.ts';
import { BUGS } from '../../../harness/sdk/postgres/outbox-history/planted-bugs.ts';
import { skipWithoutPostgres as skip } from '../../../harness/support/postgres.ts';

describe('the history of the outbox', { skip }, () => {
  for (const [check, bugs] of Object.entries(BUGS)) {
    for (const bug of bugs) {
      it(`reports '${check}' for ${bug.name}`, async (t) => {
        const { violations } = await History.run(t, 1, bug.faults, bug);
        const failed = violations.map((violation) => violation.check as string);
        assert(failed.includes(check), `the failed checks are: ${[...new Set(failed)]}`);
      });
    }
  }
});
