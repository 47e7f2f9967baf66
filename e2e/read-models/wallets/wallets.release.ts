/**
 * Runs the wallet service of `examples/sql/` from the tarball: two copies, the three nodes of
 * docs/operate/production.md, and a real Postgres. Each step runs under load, and ends with a
 * comparison of all balances with the oracle's.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it, type TestContext } from 'node:test';
import pg from 'pg';
import { runIn } from '../../../harness/deploy/shop.ts';
import { copyProject } from '../../../harness/deploy/tarball.ts';
import {
  findBlock,
  growToThree,
  Machine,
  SERVICE_MS_MAX,
} from '../../../harness/manual/production-machine.ts';
import {
  type Copy,
  call,
  post,
  Service,
  scrapeLag,
} from '../../../harness/sdk/postgres/wallets/service.ts';
import {
  addBonuses,
  addReadModel,
  switchReadModel,
} from '../../../harness/sdk/postgres/wallets/versions.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../../../harness/support/postgres.ts';
import { explainWith, waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { Load } from './load.ts';

/** The delay of node `c`, which is several rounds of a client. */
const LAG_MS = 150;

const folder = fs.mkdtempSync(join(tmpdir(), 'wallets-'));
after(() => fs.rmSync(folder, { recursive: true, maxRetries: 5 }));

/** Installs the example, and returns its directory. */
async function install(): Promise<string> {
  const project = await copyProject(join(folder, 'app'));
  await runIn(project, 'cp -R node_modules/replicated-log/examples/sql sql; cd sql; npm install');
  return join(project, 'sql');
}

async function startMachines(t: TestContext) {
  const machines = await Machine.create(t, folder);
  const [a, , c] = machines;
  c.serviceEnv = { FAULT_INJECTION: 'true', FAULT_DELAY_MS: `${LAG_MS}` };
  await a.complete(findBlock('mkdir'));
  a.start();
  await growToThree(...machines);
  return machines;
}

/** Replaces the files of the stopped nodes with the backup of `source`, and returns its last seq. */
async function restore(machines: readonly Machine[], source: Machine): Promise<number> {
  let restored: { logId: string; length: number } | undefined;
  for (const machine of machines) {
    if (machine !== source)
      fs.cpSync(join(source.root, 'mnt'), join(machine.root, 'mnt'), { recursive: true });
    await machine.complete(findBlock('mktemp').replace(/^systemctl .*/, ''));
    const flags = restored ? `--json --log-id ${restored.logId}` : '--json';
    const command = `${findBlock('replicated-log restore')} ${flags}`;
    restored = JSON.parse(await machine.complete(command));
  }
  return restored?.length ?? assert.fail('no machine was restored');
}

it('the wallet service, as two copies on three nodes and Postgres', {
  skip,
  timeout: SERVICE_MS_MAX,
}, async (t) => {
  const [directory, machines, postgres] = await Promise.all([
    install(),
    startMachines(t),
    startPostgres(t),
  ]);
  const [a, b, c] = machines;
  const nodes = [c.url, a.url, b.url];
  const log = new ReplicatedLogClient({ nodes, token: a.settings.READ_TOKEN as string });
  const pool = new pg.Pool({ connectionString: postgres.url }).on('error', () => {});
  t.after(() => pool.end());
  const service = new Service(t, directory, {
    REPLICATED_LOG_NODES: nodes.join(),
    APPEND_TOKEN: a.settings.APPEND_TOKEN,
    DATABASE_URL: postgres.url,
  });
  await Promise.all([service.start(), service.start()]);
  const load = new Load(service, t.signal);
  await load.fundWallets();

  const describe = async () => ({
    counts: load.counts,
    errors: service.runs.map(({ errors }) => errors.replace(/^job .*payout\n/gm, '').slice(-1000)),
  });

  async function compareBalances(): Promise<void> {
    await waitFor('the payouts to end', async () => {
      const { backlog, inFlight, retrying = 0 } = await log.consumer('payouts');
      return backlog + inFlight + retrying === 0;
    });
    assert.equal((await log.consumer('payouts')).dead, 0);
    for (const turn of service.copies.keys())
      assert.deepEqual(await load.query(turn), load.oracle.computeBalances());
  }

  /** Each step needs the one before, so a failure ends the test. */
  async function step(name: string, action: () => Promise<void>): Promise<void> {
    const outcome = load.runDuring(action).then(compareBalances).catch(explainWith(describe));
    await Promise.all([t.test(name, () => outcome), outcome]);
  }

  await step('keeps every balance through a SIGKILL of a copy', async () => {
    await service.stopOldest('SIGKILL');
    await service.start();
  });

  // The manual advises two deploys. With one, the old copy meets the unknown type.
  await step('skips no event of a new type while the old version still runs', async () => {
    addBonuses(directory);
    const next = await service.replaceOldest();
    const old = service.copies[0] as Copy;
    for (let cents = 1; cents <= 20; cents++) {
      const bonus = { wallet: 'winner', operation: 'bonuses', cents } as const;
      load.oracle.record(bonus, await post(next, bonus, `${cents}`));
      const { winner } = await load.query(service.copies.indexOf(old));
      assert.equal(winner, load.oracle.computeBalances().winner);
    }
    const command = { wallet: 'winner', operation: 'payouts', account: 'open', cents: 1 } as const;
    assert.equal((await post(old, command, 'at-old-version')).status, 503);
    await service.replaceOldest();
  });

  await step('rebuilds under a new name without a 503', async () => {
    const { unavailable } = load.counts;
    addReadModel(directory, 'v2');
    await service.deploy();
    for (const copy of service.copies)
      await waitFor('a small lag', async () => Number(await scrapeLag(copy, 'balances-v2')) < 1);
    switchReadModel(directory, 'v2');
    await service.deploy();
    await pool.query(`DROP TABLE example_balances_v1;
      DELETE FROM example_read_models WHERE name = 'balances-v1'`);
    await load.awaitProgress();
    assert.equal(load.counts.unavailable, unavailable);
  });

  await step('continues after a SIGKILL of the master', async () => {
    const health = await a.call('health');
    const master = machines.find(({ id }) => new RegExp(`^${id} +master `, 'm').test(health));
    assert(master !== undefined, health);
    await master.stop('SIGKILL');
    await load.awaitProgress();
    master.start();
  });

  await step('reports a restore, keeps the old table, and recovers with a rebuild', async () => {
    const readOldTable = async () =>
      (await pool.query('SELECT * FROM example_balances_v2 ORDER BY wallet')).rows;
    await a.complete(findBlock('#!/bin/sh'));
    await load.awaitProgress();
    await Promise.all(machines.map((machine) => machine.stop('SIGKILL')));
    const lastSeq = await restore(machines, a);
    assert(load.oracle.dropAfter(lastSeq) > 0);
    const oldRows = await readOldTable();
    const checkpoints = await pool.query('SELECT seq::int FROM example_read_models');
    for (const machine of machines) machine.start();

    // From then on, seqs alone cannot show that this is another log.
    await waitFor('the new log to pass the checkpoint', () =>
      load.oracle.accepted.some(({ seq }) => seq > checkpoints.rows[0].seq),
    );
    const report = /project\(\).*balances-v2: the log was restored.*rebuild it under a new name/;
    for (const copy of service.copies) {
      await waitFor('the cause and the remedy', () => report.test(copy.run.errors));
      assert.equal(await scrapeLag(copy, 'balances-v2'), '+Inf');
      assert.equal((await call(copy, '/balances')).status, 503);
    }

    // The old table serves no queries, so one deploy has both steps.
    addReadModel(directory, 'v3');
    switchReadModel(directory, 'v3');
    await service.deploy();
    assert.deepEqual(await readOldTable(), oldRows);
  });

  for (const copy of service.copies) assert.equal(await scrapeLag(copy, 'balances-v3'), '0');
  assert(load.counts.rejected > 0, 'no transfer has exceeded its funds');
  t.diagnostic(JSON.stringify(load.counts));
  await Promise.all([service.stopOldest(), service.stopOldest()]);
});
