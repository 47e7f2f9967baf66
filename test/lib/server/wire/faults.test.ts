import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { each, formatValue, itRejects } from '../../../../harness/server/wire/rejection-tables.ts';
import { FAULT_DELAY_MS_MAX, parseFaults } from '../../../../src/lib/server/wire/faults.ts';

describe('parseFaults', () => {
  const good = each({ delayMs: [0, FAULT_DELAY_MS_MAX], reorder: [true, false] });
  for (const body of [{}, ...good, { delayMs: 10, errorRate: 0.5, errorAfterApplyRate: 1 }]) {
    it(`accepts ${formatValue(body)}`, () => assert.deepEqual(parseFaults(body), body));
  }

  const delays = each({ delayMs: [1.5, -1, FAULT_DELAY_MS_MAX + 1, '5'] });
  itRejects<unknown>(parseFaults, 'bad-request', [
    [/'delayMs' must be an integer from 0 to 2147483647/, ...delays],
    [/'errorRate' must be a number from 0 to 1/, { errorRate: 1.1 }],
    [/'errorAfterApplyRate' must be a number from 0 to 1/, { errorAfterApplyRate: null }],
    [/'reorder' must be true or false/, ...each({ reorder: [1, 'true', null] })],
    [/unknown field 'delay'/, { delay: 5 }],
    [/not a list/, []],
  ]);
});
