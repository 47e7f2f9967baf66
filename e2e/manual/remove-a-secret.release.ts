/** Runs the parts of docs/operate/remove-a-secret.md that `remove-a-secret.slow.ts` omits: several machines, trims and streams. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { runCommand } from '../../harness/support/command.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { type Members, processes } from '../../harness/support/nodes/processes.ts';
import { skipWithoutPostgres, startPostgres } from '../../harness/support/postgres.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { PermanentError, ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';
import { ReadModel } from '../../src/postgres.ts';
import {
  DEBUG,
  findBlock,
  findSecret,
  MASK,
  Operator,
  PAGE,
  readFiles,
  SECRET,
} from './remove-a-secret-operator.ts';

const OPTIONS = { timeout: 4 * DEADLINE_MS };
const TRIM_SECTION = 'A secret in a tag or a key';

function connect(t: TestContext, nodes: readonly string[]): ReplicatedLogClient {
  return new ReplicatedLogClient({ nodes, signal: t.signal, onRetry() {} });
}

async function startFixed(t: TestContext, count = 3): Promise<Members> {
  const cluster = await processes.newDiskCluster(t, DEBUG).launch(count);
  await cluster.waitUntilHealthy();
  return cluster;
}

/** Starts two writers. The returned function stops them, and returns their messages by seq. */
function startWriters(client: ReplicatedLogClient) {
  const written = new Map<number, string>();
  let isStopped = false;
  const writers = ['a', 'b'].map(async (name) => {
    for (let count = 0; !isStopped; count += 1) {
      const message = `${name}${count}`;
      written.set((await client.append(message, { w: 'majority' })).seq, message);
      await sleep(20);
    }
  });
  const ended = Promise.all(writers);
  // A failed test aborts the writers.
  ended.catch(() => {});
  return async () => {
    isStopped = true;
    await ended;
    return written;
  };
}

/** Appends a last message, and asserts that each node has exactly these messages before it. */
async function assertStored(
  t: TestContext,
  cluster: Members,
  messages: Iterable<[number, string]>,
) {
  const last = await connect(t, cluster.urls).append('last', { w: cluster.nodes.length });
  const expected = new Map(messages).set(last.seq, 'last');
  for (const url of cluster.urls) {
    const stored = await Array.fromAsync(connect(t, [url]).readAll({ readConcern: 'local' }));
    assert.deepEqual(new Map(stored.map(({ seq, message }) => [seq, message])), expected);
  }
}

/**
 * Puts the secret into a text, a tag, an idempotency key, an order key, an error and a result, and then adds
 * a harmless dead letter. Returns the seqs of the last two.
 */
async function leakSecret(client: ReplicatedLogClient) {
  const abort = new AbortController();
  const options = { signal: abort.signal, onError: () => {} };
  const workers = [
    client.consume('failing', { ...options, tags: ['job'], orderBy: 'user:' }, ({ message }) => {
      throw new PermanentError(`cannot handle ${message}`);
    }),
    client.consume('quoting', { ...options, tags: ['login'] }, ({ message }) => {
      return { message: `handled ${message}`, tags: ['result'] };
    }),
  ];
  const tags = ['job', 'login', `user:${SECRET}`];
  await client.append(`login of ${SECRET}`, { tags, key: `key-${SECRET}` });
  const result = await waitFor('the result', async () => {
    for await (const entry of client.readAll({ tags: ['result'] })) return entry;
    return null;
  });
  const harmless = await client.append('harmless', { tags: ['job', 'user:bob'] });
  await waitFor('two dead letters', async () =>
    (await client.consumers()).some(({ dead }) => dead === 2),
  );
  abort.abort();
  await Promise.all(workers);
  return { resultSeq: result.seq, harmlessSeq: harmless.seq };
}

async function findLastCopy(operator: Operator): Promise<number> {
  const output = await operator.run(findBlock(TRIM_SECTION, 'grep'));
  return Number(/(\d+)\n$/.exec(output)?.[1]);
}

async function trim(operator: Operator, seq: number): Promise<void> {
  await operator.run(findBlock(TRIM_SECTION, '--dry-run'), { SEQ: `${seq}` });
}

/** Step 3 without `--replace`, into a new directory. Returns what `grep` has printed. */
async function searchNewBackup(operator: Operator): Promise<string> {
  await operator.run('rm -rf clean');
  return operator.run(findBlock('3.', 'grep').replace(' --replace edits.ndjson', ''));
}

async function replaceEachNode(operator: Operator, cluster: Members): Promise<void> {
  const master = await cluster.waitUntilHealthy();
  for (const node of [...cluster.others(master), master]) {
    await node.stop();
    node.wipe();
    await node.start();
    await cluster.waitUntilHealthy();
    await operator.waitForOk();
  }
}

/** Steps 4 and 5 for a single node. */
async function restoreSingleNode(operator: Operator, cluster: Members): Promise<void> {
  await cluster.stop();
  assert.notDeepEqual(findSecret(cluster.directory('master')), []);
  await operator.run(findBlock('4.', '--over').replace('data/a data/b data/c', 'data/master'));
  await operator.startNodes();
  await operator.searchNodes();
  await operator.replaceOldBackup();
}

async function startGateway(t: TestContext, cluster: Members) {
  const port = await freePorts(1);
  const run = runCommand(t, cluster.nodes, ['streams', '--port', `${port}`]);
  const url = `http://127.0.0.1:${port}`;
  await waitFor('the gateway', async () => (await fetch(`${url}/readyz`).catch(() => null))?.ok);
  const stop = () => {
    run.child.kill();
    return run.ended;
  };
  return { run, stop, streams: `${url}/v1/stream` };
}

describe(PAGE, () => {
  it(
    'replaces a text with a fixed master, and the commands for several machines',
    OPTIONS,
    async (t) => {
      const cluster = await startFixed(t);
      const operator = new Operator(t, cluster);
      const client = connect(t, cluster.urls);
      const findCommand = (flag: string) =>
        findBlock('Restore over the nodes', flag, 'docs/operate/backups.md');
      const check = (DATA_DIR: string) => operator.run(findCommand('--dry-run'), { DATA_DIR });
      const stopWriters = startWriters(client);
      const leaked = await client.append(`login of ${SECRET}`);
      await operator.takeOldBackup(/log-/);

      await operator.exportAndEdit();
      await operator.backUp();
      const written = await stopWriters();
      assert.equal(await operator.completeBackup(), '');
      // Only the other machines can notice this append.
      await cluster.node('s2').stop();
      written.set((await client.append('late', { w: 2 })).seq, 'late');
      await cluster.stop();
      const files = readFiles(cluster.directory(''));
      await check(cluster.directory('s2'));
      for (const id of ['master', 's1'])
        await assert.rejects(
          check(cluster.directory(id)),
          /exits with 1: .*which the backup lacks/,
        );
      assert.deepEqual(readFiles(cluster.directory('')), files);

      await operator.startNodes();
      assert.equal(await operator.completeBackup(), '');
      await cluster.stop();
      const LOG_ID = 'restored-1798135200';
      for (const { directory } of cluster.nodes) await check(directory);
      for (const { directory } of cluster.nodes)
        await operator.run(findCommand('--log-id'), { DATA_DIR: directory, LOG_ID });
      await operator.startNodes();
      await operator.searchNodes();
      await operator.replaceOldBackup();

      assert.equal((await client.read({ last: 0 })).logId, LOG_ID);
      await assertStored(t, cluster, written.set(leaked.seq, `login of ${MASK}`));
      await operator.assertSecretIsGone();
    },
  );

  const starters = {
    'a fixed': startFixed,
    'an elected': (t: TestContext) => processes.startMembers(t, 3, DEBUG),
  };
  for (const [kind, start] of Object.entries(starters)) {
    it(
      `trims a secret in a tag, and keeps all later messages, with ${kind} master`,
      OPTIONS,
      async (t) => {
        const cluster = await start(t);
        const operator = new Operator(t, cluster);
        const client = connect(t, cluster.urls);
        const stopWriters = startWriters(client);
        const { resultSeq, harmlessSeq } = await leakSecret(client);
        await operator.takeOldBackup(/log-/, /consumers\.json/);

        assert.equal(await findLastCopy(operator), resultSeq);
        await trim(operator, resultSeq);
        assert.equal(await searchNewBackup(operator), '');
        for (const { directory } of cluster.nodes)
          assert.match(
            findSecret(directory).join(),
            /log-/,
            'a trim alone suffices, so the page can be simpler',
          );
        await replaceEachNode(operator, cluster);
        await operator.searchNodes();
        await operator.replaceOldBackup();

        const written = (await stopWriters()).set(harmlessSeq, 'harmless');
        await assertStored(
          t,
          cluster,
          [...written].filter(([seq]) => seq > resultSeq),
        );
        assert.deepEqual(
          (await client.deadLetters('failing')).map(({ seq }) => seq),
          [harmlessSeq],
        );
        assert.equal((await client.consumer('failing')).skipped, 1);
        await operator.assertSecretIsGone();
      },
    );
  }

  it(
    'finds it in a later idempotency key and a later error, and removes it from a single node',
    OPTIONS,
    async (t) => {
      const cluster = await startFixed(t, 1);
      const operator = new Operator(t, cluster);
      const client = connect(t, cluster.urls);
      await client.append('tagged', { tags: [SECRET] });
      const keyed = await client.append('keyed', { key: SECRET });
      const later = await client.append('later', { tags: ['job'] });
      const abort = new AbortController();
      const worker = client.consume(
        'failing',
        { tags: ['job'], signal: abort.signal, onError() {} },
        () => {
          throw new PermanentError(SECRET);
        },
      );
      await waitFor('the dead letter', async () => (await client.consumer('failing')).dead === 1);
      abort.abort();
      await worker;
      await operator.takeOldBackup(/log-/, /consumers\.json/);

      await trim(operator, await findLastCopy(operator));
      assert.match(await searchNewBackup(operator), /^clean\/log-/m);
      const line = await operator.run('grep -hFf secret.txt clean/log-*');
      assert.match(line, new RegExp(`^\\W*(?:seq\\W+)?${keyed.seq}\\b`));
      await trim(operator, keyed.seq);
      assert.equal(await searchNewBackup(operator), 'clean/consumers.json\n');
      await client.discardDeadLetters('failing', await client.deadLetters('failing'));
      assert.equal(await searchNewBackup(operator), '');
      await restoreSingleNode(operator, cluster);

      await assertStored(t, cluster, [[later.seq, 'later']]);
      await operator.assertSecretIsGone();
    },
  );

  it('lets a read model keep its tables through the trim and the restore of a single node', {
    ...OPTIONS,
    skip: skipWithoutPostgres,
  }, async (t) => {
    const cluster = await startFixed(t, 1);
    const operator = new Operator(t, cluster);
    const client = connect(t, cluster.urls);
    const events = new EventLog(client, { paid: event() });
    const pool = new pg.Pool({ connectionString: (await startPostgres(t)).url }).on(
      'error',
      () => {},
    );
    t.after(() => pool.end());
    await pool.query('CREATE TABLE applied (seq int)');
    const catchUp = async (from: number) => {
      const model = new ReadModel(pool, client, { name: 'payments', tags: ['paid'], from });
      await model.migrate();
      const abort = new AbortController();
      const following = model.project(
        events,
        { signal: abort.signal, onError() {} },
        ({ seq }, tx) => tx.query('INSERT INTO applied VALUES ($1)', [seq]),
      );
      await model.caughtUp({ signal: AbortSignal.timeout(DEADLINE_MS) }).finally(() => {
        abort.abort();
        return following;
      });
    };
    for (const tags of [[], [SECRET], []]) await events.append({ type: 'paid' }, { tags });
    await catchUp(1);

    await trim(operator, await findLastCopy(operator));
    assert.equal(await searchNewBackup(operator), '');
    await restoreSingleNode(operator, cluster);
    await events.append({ type: 'paid' });
    await assert.rejects(catchUp(1), { reason: 'log-replaced' });
    const { rows } = await pool.query(
      "DELETE FROM read_models WHERE name = 'payments' RETURNING seq",
    );
    await catchUp(Number(rows[0].seq) + 1);

    const applied = await pool.query('SELECT seq FROM applied ORDER BY seq');
    assert.deepEqual(
      applied.rows.map(({ seq }) => seq),
      [1, 2, 3, 4],
    );
  });

  it('removes a deleted stream from all files, and keeps the other streams', OPTIONS, async (t) => {
    const cluster = await startFixed(t);
    const operator = new Operator(t, cluster);
    const { run, stop, streams } = await startGateway(t, cluster);
    for (const [name, body] of Object.entries({ kept: 'older', leaked: SECRET }))
      assert((await fetch(`${streams}/${name}`, { method: 'PUT', body })).ok);
    await operator.takeOldBackup(/log-/);

    assert((await fetch(`${streams}/leaked`, { method: 'DELETE' })).ok);
    await trim(operator, (await connect(t, cluster.urls).health()).length);
    await waitFor('the snapshot', () => (run.output + run.errors).includes('streams-compacted'));
    await stop();
    const restarted = await startGateway(t, cluster);
    assert.equal(await searchNewBackup(operator), '');
    await replaceEachNode(operator, cluster);
    await operator.searchNodes();
    await operator.replaceOldBackup();

    for (const gateway of [restarted, await startGateway(t, cluster)]) {
      assert.equal(await (await fetch(`${gateway.streams}/kept`)).text(), 'older');
      await gateway.stop();
    }
    await operator.assertSecretIsGone();
  });
});
