/** A second fixed master that lists other nodes, such as a test copy with a production address. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import {
  health,
  messages,
  mustAppend,
  untilHealth,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

const FOLLOWS_PRODUCTION = /s2 follows a live master: master; check that SECONDARIES/;

/**
 * Production with two messages, and a copy of its master's disk with the first. The long heartbeat
 * interval keeps the production master live even on a busy machine.
 */
async function startProductionAndCopy(t: TestContext, HEARTBEAT_INTERVAL_MS = 5000) {
  const [disk, copy] = [newDirectory(t), newDirectory(t)];
  const [s1, s2, t1] = await Promise.all([
    processes.startSecondary(t, { NODE_ID: 's1' }),
    processes.startSecondary(t, { NODE_ID: 's2' }),
    processes.startSecondary(t, { NODE_ID: 's1' }),
  ]);
  const ports = [s1.port, s2.port];
  const first = await processes.startRecovered(t, ports, { ...FAST, DATA_DIR: disk });
  await mustAppend(first, { message: 'order 1', w: 3 });
  await first.stop();
  cpSync(disk, copy, { recursive: true });
  const start = () => processes.startRecovered(t, ports, { HEARTBEAT_INTERVAL_MS, DATA_DIR: disk });
  let master = await start();
  await mustAppend(master, { message: 'order 2', w: 3 });
  const startCopy = (copyPorts: number[], more = {}) =>
    processes.startMaster(t, copyPorts, { ...FAST, NODE_ID: 'test', DATA_DIR: copy, ...more });
  const assertUntouched = async () => {
    await mustAppend(master, { message: 'order 3', w: 3 });
    for (const node of [master, s1, s2])
      assert.deepEqual(await messages(node), ['order 1', 'order 2', 'order 3']);
  };
  const restart = async () => {
    await master.stop();
    master = await start();
  };
  return { s2, t1, startCopy, restart, assertUntouched };
}

describe('a second fixed master with other SECONDARIES', () => {
  it('stays recovering while a listed node has a live master, and both log it', async (t) => {
    const { s2, t1, startCopy, assertUntouched } = await startProductionAndCopy(t);
    // Even a master that may recover from any responders must not go ahead.
    const copy = await startCopy([t1.port, s2.port], { QUORUM_APPEND: false });
    const [warning] = await waitFor('s2 to log it', () => {
      const events = s2.events('other-cluster');
      return events.length > 0 && events;
    });
    assert.deepEqual([warning?.level, warning?.asker], ['warn', 'test']);
    const { status, reason } = await health(copy);
    assert.equal(status, 'recovering');
    assert.match(reason, FOLLOWS_PRODUCTION);
    const logged = copy.events('recovery-unfinished').filter(({ level }) => level === 'warn');
    assert.ok(logged.some((line) => FOLLOWS_PRODUCTION.test(String(line.reason))));
    await assertUntouched();
    assert.equal(s2.events('other-cluster').length, 1);
  });

  it('cannot replicate to such a node that becomes reachable after the recovery', async (t) => {
    const { s2, t1, startCopy, assertUntouched } = await startProductionAndCopy(t, 30_000);
    // Two starts give the copy a higher epoch than production has.
    const env = { QUORUM_APPEND: false, RECOVERY_TIMEOUT_MS: 300 };
    const earlier = await startCopy([t1.port, await freePort()], env);
    await waitFor('the copy to recover', () => earlier.events('recovered')[0]);
    await earlier.stop();
    s2.pause();
    const copy = await startCopy([t1.port, s2.port], env);
    await waitFor('the copy to recover again', () => copy.events('recovered')[0]);
    s2.resume();
    await mustAppend(copy, { message: 'test data', w: 2 });
    await waitFor('the copy to report why', async () =>
      FOLLOWS_PRODUCTION.test((await health(copy)).secondaries[1].lastError),
    );
    await assertUntouched();
  });

  it('takes over with the whole log once the first master has crashed', async (t) => {
    const s1 = await processes.startSecondary(t, { NODE_ID: 's1' });
    const s2 = await processes.startSecondary(t, { NODE_ID: 's2' });
    const first = await processes.startRecovered(t, [s1.port, s2.port], FAST);
    await mustAppend(first, { message: 'kept', w: 3 });
    await first.stop('SIGKILL');
    const scaled = await processes.startMaster(t, [s1.port], { ...FAST, QUORUM_APPEND: false });
    await untilHealth(scaled, { status: 'ok' });
    await waitForMessages([scaled, s1], ['kept']);
    assert.deepEqual(s1.events('other-cluster'), []);
  });

  it('stays ignored while production restarts', async (t) => {
    const { s2, t1, startCopy, restart, assertUntouched } = await startProductionAndCopy(t, 30_000);
    const copy = await startCopy([t1.port, s2.port], { QUORUM_APPEND: false });
    const isIgnored = async () => FOLLOWS_PRODUCTION.test((await health(copy)).reason);
    await waitFor('the copy to be ignored', isIgnored);
    await restart();
    await assertUntouched();
    assert.equal((await health(copy)).status, 'recovering');
  });
});
