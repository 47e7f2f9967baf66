/** Entities with `beginsWith` through a trim during their read, a failover and a restore. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { backUp, newBackupPath, runRestore } from '../../harness/backup/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import {
  DEFINITIONS,
  EXPIRED,
  edit,
  loaded,
  openDocuments,
  override,
  upload,
} from '../../harness/sdk/entities/documents.ts';
import { setFaults } from '../../harness/support/http/client.ts';
import { newDiskCluster, startElected, startRecovered } from '../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { EventLog } from '../../src/events.ts';

describe('a trim that overtakes a read', () => {
  for (const storage of ['memory', 'disk']) {
    it(`leaves one state initial and another whole, with the log in ${storage}`, async (t) => {
      const starting =
        storage === 'disk' ? newDiskCluster(t).startRecovered() : startRecovered(t, []);
      const log = clientOf([await starting], { signal: t.signal });
      const events = new EventLog(log, DEFINITIONS);
      // The response must exceed the buffers of its connection.
      const large = range(1, 30).map(() => ({ ...edit('e'), padding: 'x'.repeat(100_000) }));
      await events.append(upload('u'));
      for (const _ of range(1, 10)) await events.append(large);
      const { seq } = await events.append([
        edit('last'),
        upload('u', ['b']),
        edit('e', ['a', 'b']),
      ]);
      let reads = 0;
      const documents = openDocuments(
        override(log, {
          async *readCurrent(options) {
            reads += 1;
            for await (const batch of log.readCurrent(options)) {
              await log.trim(seq);
              yield batch;
            }
          },
        }),
      );
      let seen: unknown;
      await documents.decideAcross(['a', 'b'], (states) => {
        seen = states;
        return null;
      });
      assert.deepEqual([seen, reads], [[[], ['u', 'e']], 2]);
    });
  }
});

it('no process sees a part of a state, through retention, a lagging secondary and a failover', async (t) => {
  const environment = { ...SHORT_ELECTION_TIMEOUT, RETAIN_MESSAGES: 20, RETAIN_MS: 0 };
  const [, master, lagging, inSync] = await startElected(t, environment);
  await setFaults(lagging, { delayMs: 15 });
  const nodes = [lagging, inSync, master];
  const stored: string[] = [];
  const states: string[][] = [];
  let isRunning = true;

  // Each event is named after the life and the version that its decider saw.
  async function runProcess(process: number) {
    const documents = openDocuments(clientOf(nodes, { signal: t.signal, onRetry() {} }));
    for (let step = 0; isRunning; step += 1) {
      const id = `${step % 2}`;
      const commandId = `${process}-${step}`;
      let name = '';
      const decide = ([first]: string[], version: number) => {
        name = `${first?.split('.')[0] ?? commandId}.${version}`;
        return (version === 0 ? upload : edit)(name, [id]);
      };
      await documents.decide(id, decide, { commandId });
      stored.push(name);
      states.push((await documents.load(id)).state);
    }
  }
  const running = Promise.all(range(1, 3).map(runProcess));
  const countLives = () => stored.filter((name) => name.endsWith('.0')).length;
  const awaitExpiries = () => {
    const count = countLives() + 5;
    return Promise.race([running, waitFor('expiries', () => countLives() >= count)]);
  };
  await awaitExpiries();
  await master.kill();
  await awaitExpiries();
  isRunning = false;
  await running;

  assert.deepEqual(stored, [...new Set(stored)], 'two commands saw the same state');
  for (const state of states) {
    const life = state[0]?.split('.')[0];
    assert.deepEqual(
      state,
      state.map((_, version) => `${life}.${version}`),
    );
  }
});

it('a restore gives cached and new processes the states of the backup', async (t) => {
  const cluster = newDiskCluster(t);
  const log = clientOf([await cluster.startRecovered()], { signal: t.signal });
  const events = new EventLog(log, DEFINITIONS);
  const master = cluster.node('master');
  await events.append([upload('u'), upload('u', ['b']), edit('e', ['a', 'b'])]);
  await log.trim(2);
  const backup = newBackupPath(t);
  await backUp(t, [master], backup);
  await events.append(upload('u', ['c']));
  await log.trim(4);
  const cached = openDocuments(log);
  const loadAll = (documents: typeof cached) =>
    Promise.all([...'abc'].map((id) => documents.load(id)));
  assert.deepEqual(await loadAll(cached), [EXPIRED, EXPIRED, loaded('u')]);

  await master.stop();
  master.wipe();
  await runRestore(t, backup, master.directory);
  await cluster.startRecovered();
  for (const documents of [cached, openDocuments(log)])
    assert.deepEqual(await loadAll(documents), [EXPIRED, loaded('u', 'e'), EXPIRED]);
  await assert.rejects(
    cached.decide('c', () => edit('e', ['c'])),
    /has expired/,
  );
  await cached.decide('b', () => edit('later', ['b']));
  assert.deepEqual(await openDocuments(log).load('b'), loaded('u', 'e', 'later'));
});
