/** Two months of the wallet service: entities with command ids, a worker and a read model, without retention. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { runIn } from '../../../harness/deploy/shop.ts';
import { copyProject } from '../../../harness/deploy/tarball.ts';
import { findBlock } from '../../../harness/manual/production-machine.ts';
import { Oracle } from '../../../harness/sdk/postgres/wallets/oracle.ts';
import {
  type Command,
  call,
  post,
  Service,
  scrapeLag,
} from '../../../harness/sdk/postgres/wallets/service.ts';
import { addReadModel, switchReadModel } from '../../../harness/sdk/postgres/wallets/versions.ts';
import { range } from '../../../harness/support/range.ts';
import { explainWith, waitFor } from '../../../harness/support/wait.ts';
import { BACKUP_DAY, RESTORE_DAY } from './calendar.ts';
import { startDatabase } from './database.ts';
import { Site } from './site.ts';

const CONSUMER = 'payouts';
const LAST_DAY = 62;
const SAVINGS: Command = { wallet: 'saver', operation: 'top-ups', cents: 500 };

/** The commands of a day, by their idempotency keys. */
function listCommands(day: number): [string, Command][] {
  const wallet = `wallet-${day % 3}`;
  const account = day % 10 === 0 ? 'closed' : 'open';
  return [
    [`top-up-${day}`, { wallet, operation: 'top-ups', cents: 1000 + day }],
    [`transfer-${day}`, { wallet, operation: 'transfers', to: `new-${day}`, cents: day }],
    [`payout-${day}`, { wallet, operation: 'payouts', account: 'open', cents: 100 }],
    [`second-payout-${day}`, { wallet, operation: 'payouts', account, cents: 7 }],
  ];
}

/** Installs the example, and returns its directory. */
async function installService(folder: string): Promise<string> {
  const project = await copyProject(folder);
  await runIn(project, 'cp -R node_modules/replicated-log/examples/sql sql; cd sql; npm install');
  return join(project, 'sql');
}

export async function runEntities(t: TestContext): Promise<void> {
  const site = await Site.start(t, findBlock('#!/bin/sh'));
  const [directory, { url, pool, syncClock }] = await Promise.all([
    installService(join(site.machine.root, 'app')),
    startDatabase(t, site.calendar),
  ]);
  const service = new Service(t, directory, { ...site.appEnv, DATABASE_URL: url });
  let copy = await service.start();
  await waitFor('the consumer', async () => (await site.log.consumers()).length > 0);
  const oracle = new Oracle();
  /** The seq of each accepted command, by its key. */
  const seqs = new Map<string, number>();

  const explain = explainWith(async () => ({
    day: site.calendar.day,
    consumer: await site.log.consumer(CONSUMER),
    errors: copy.run.errors.slice(-2000),
  }));
  const readOldTable = async () =>
    (await pool.query('SELECT * FROM example_balances_v1 ORDER BY wallet')).rows;
  const countPayments = (key: string) =>
    service.runs
      .flatMap(({ output }) => output.split('\n'))
      .filter((line) => line.endsWith(`:${key}`)).length;

  /** Retries a 503, as the service asks. */
  function send(command: Command, key: string) {
    return waitFor(`a response to ${key}`, async () => {
      const response = await post(copy, command, key);
      return response.status !== 503 && response;
    }).catch(explain);
  }

  async function runCommands(day: number): Promise<void> {
    for (const [key, command] of listCommands(day))
      seqs.set(key, oracle.record(command, await send(command, key)).seq);
  }

  async function expectDuplicates(day: number): Promise<void> {
    for (const [key, command] of listCommands(day))
      assert.deepEqual(JSON.parse((await send(command, key)).text), { seq: seqs.get(key) }, key);
  }

  async function compareBalances(): Promise<void> {
    await waitFor('the payouts to end', async () => {
      const { backlog, inFlight, retrying = 0 } = await site.log.consumer(CONSUMER);
      return backlog + inFlight + retrying === 0;
    }).catch(explain);
    const { text } = await waitFor('the balances', async () => {
      const response = await call(copy, '/balances');
      return response.status === 200 && response;
    }).catch(explain);
    const rows: { wallet: string; cents: number }[] = JSON.parse(text);
    const balances = Object.fromEntries(rows.map(({ wallet, cents }) => [wallet, cents]));
    assert.deepEqual(balances, oracle.computeBalances());
  }

  async function work(day: number): Promise<void> {
    await syncClock();
    await runCommands(day);
    await compareBalances();
  }

  await site.step('keeps every balance, and backs up, for 50 days', async () => {
    await site.liveUntil(BACKUP_DAY - 1, work);
    // The backup then has unfinished payouts.
    await site.log.pauseConsumer(CONSUMER);
    await site.liveUntil(BACKUP_DAY, runCommands);
  });
  await site.keepBackup();
  const backedUp = await site.readLog();

  await site.step('trims nothing, and recognizes a command id after 59 days', async () => {
    await site.log.resumeConsumer(CONSUMER);
    await compareBalances();
    oracle.record(SAVINGS, await send(SAVINGS, 'savings'));
    await site.liveUntil(RESTORE_DAY, work);
    await expectDuplicates(1);
    assert.deepEqual(await site.verify(), { start: 1, length: (await site.readLog()).length });
  });
  const oldRows = await readOldTable();

  await site.step('restores every event of day 50, and the pause of that day', async () => {
    await site.restore();
    assert.deepEqual(await site.readLog(), backedUp);
    const lost = range(BACKUP_DAY + 1, RESTORE_DAY).flatMap(listCommands);
    assert.equal(oracle.dropAfter(backedUp.length), [SAVINGS, ...lost].length);
    const { paused, backlog } = await site.log.consumer(CONSUMER);
    assert.deepEqual({ paused, backlog }, { paused: true, backlog: 2 });
    await site.log.resumeConsumer(CONSUMER);
  });

  await site.step(
    'decides on the restored events in a process that has cached later ones',
    async () => {
      const spending = { ...SAVINGS, operation: 'transfers', to: 'shop' } as const;
      assert.equal((await send(spending, 'spending')).status, 409);
      await expectDuplicates(1);
      await expectDuplicates(BACKUP_DAY);
      // The ids of lost commands are free again.
      await runCommands(BACKUP_DAY + 1);
      await expectDuplicates(BACKUP_DAY + 1);
    },
  );

  await site.step('stops the read model, and rebuilds it beside its old table', async () => {
    await waitFor('the report', () => /balances-v1: the log was restored/.test(copy.run.errors));
    assert.equal((await call(copy, '/balances')).status, 503);
    assert.equal(await scrapeLag(copy, 'balances-v1'), '+Inf');
    addReadModel(directory, 'v2');
    switchReadModel(directory, 'v2');
    copy = await service.replaceOldest();
    await compareBalances();
    assert.deepEqual(await readOldTable(), oldRows);
  });

  await site.step('repeats the unfinished payout, and cannot undo a lost one', async () => {
    const days = [BACKUP_DAY - 1, BACKUP_DAY, RESTORE_DAY];
    const payments = days.map((day) => countPayments(`payout-${day}`));
    assert.deepEqual(payments, [1, 2, 1]);
  });

  await site.step('continues with new commands, and backs up again', async () => {
    await site.run(findBlock('mv /mnt/backup'));
    await site.liveUntil(LAST_DAY, work);
    await expectDuplicates(1);
    assert.equal(await scrapeLag(copy, 'balances-v2'), '0');
    assert.deepEqual(await site.verify(), { start: 1, length: (await site.readLog()).length });
    await service.stopOldest();
  });
}
