/** How every kind of worker handles delays, snoozes and permanent failures. */
import assert from 'node:assert/strict';
import { waitFor } from '../../../harness/support/wait.ts';
import { JOBS } from './fixture.ts';
import type { Scenario } from './scenarios.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export const DELAY_SCENARIOS: readonly Scenario[] = [
  {
    name: 'sets delayMs and retryMs, keeps them if it omits them, and ends a delay with 0',
    messages: ['succeed'],
    async run(f) {
      const settings = { delayMs: HOUR_MS, retryMs: 0 };
      f.start({ ...settings, maxAttempts: 2 });
      await f.waitForStatus({ ...settings, maxAttempts: 2, delayed: 1 });
      f.start({ maxAttempts: 3 });
      await f.waitForStatus({ ...settings, maxAttempts: 3, delayed: 1 });
      assert.deepEqual(f.started, []);
      f.start({ delayMs: 0 });
      await f.waitForStatus({ delayMs: 0, retryMs: 0, acked: 1 });
    },
  },
  {
    name: 'snoozes without an attempt or a warning, and continues with other messages',
    settings: { maxAttempts: 1 },
    messages: [`snooze ${2 * DAY_MS}`, 'snooze 20.5', 'snooze -5', 'succeed'],
    async run(f) {
      const worker = f.start();
      const countStarts = (seq: number) => f.started.filter((one) => one === seq).length;
      await waitFor('redeliveries', () => countStarts(2) > 1 && countStarts(3) > 1);
      await f.waitForStatus({ acked: 1 });
      assert.equal(await f.stop(worker), '');
      await f.waitForStatus({ backlog: 3, inFlight: 0, dead: 0 });
      assert.equal(countStarts(1), 1);
    },
  },
  {
    name: 'makes a dead letter of a permanent failure at once',
    messages: ['fail-permanently', 'succeed'],
    async run(f) {
      assert.match(await f.drain(), /attempt 1 of message 1 failed.*no such user/s);
      assert.deepEqual([f.started, await f.listDead()], [[1, 2], [[1, 1]]]);
      assert.match((await f.client.deadLetters(JOBS))[0]?.error ?? '', /no such user/);
    },
  },
];
