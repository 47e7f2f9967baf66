/** How the `entities` scenario counts commands and verifies balances. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { runCommands } from '../../bench/entities/commands.ts';
import { openWallet, verifyBalance } from '../../bench/entities/wallets.ts';

for (const limit of [{ ms: 100 }, { commands: 2 }]) {
  test(`a result after the limit in ${Object.keys(limit)} counts as a wait and a charge, but not in the rate`, async () => {
    const resultTimesMs = [50, 100, 5000];
    let nowMs = 0;
    const charge = async () => {
      await nextTurn();
      nowMs = resultTimesMs.shift() ?? assert.fail('a command was sent after the limit');
    };
    const counts = await runCommands(charge, { ids: ['a', 'b'], callers: 2, limit }, () => nowMs);
    assert.deepEqual(counts, { perSecond: 20, longestWaitMs: 4950, charges: { a: 2, b: 1 } });
  });
}

test('a lost or duplicated charge fails the verification', async () => {
  const wallets = { readCents: async () => openWallet().cents - 5 };
  await verifyBalance(wallets, 'a', 5);
  await assert.rejects(verifyBalance(wallets, 'a', 6), /has 5 charges, not 6/);
  await assert.rejects(verifyBalance(wallets, 'a', 4), /has 5 charges, not 4/);
});
