/** Runs the commands of docs/operate/remove-a-secret.md, and searches all files for the secret. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { examplesOf } from '../../harness/manual/examples.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { type Members, processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { PermanentError, ReplicatedLogClient } from '../../src/client.ts';

const SECRET = 'sk-live-Zq7hunter2';
const OPTIONS = { timeout: 3 * DEADLINE_MS };
/** At this level the nodes log the most about each message. */
const DEBUG = { LOG_LEVEL: 'debug' };

/** The code blocks under the heading that starts with this text. */
function listBlocks(heading: string): string[] {
  const section = readSection('docs/operate/remove-a-secret.md', heading);
  return examplesOf(section).map(({ text }) => text);
}

/** The names of the files below a directory that have the secret. Independent of the page's `grep`. */
function findSecret(directory: string): string[] {
  return fs.readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => {
    const path = join(directory, name);
    try {
      return fs.statSync(path).isFile() && fs.readFileSync(path).includes(SECRET);
    } catch (error) {
      // A running node renames its temporary files.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
      throw error;
    }
  });
}

/** Follows the page in a working directory of its own. */
class Operator {
  readonly directory: string;
  readonly #t: TestContext;
  readonly #cluster: Members;

  constructor(t: TestContext, cluster: Members) {
    this.#t = t;
    this.#cluster = cluster;
    this.directory = newDirectory(t);
    fs.writeFileSync(join(this.directory, 'secret.txt'), `${SECRET}\n`);
  }

  /** Runs each line, and returns the last output. A `grep` must find nothing, and other commands must succeed. */
  async run(blocks: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<string> {
    const { command, env } = programOf('cli');
    const cli = command.map((word) => `'${word}'`).join(' ');
    const all = { ...env, ...variables, REPLICATED_LOG_NODES: this.#cluster.urls.join() };
    let last = '';
    for (const line of blocks.flatMap((block) => block.split('\n'))) {
      const script = `cd '${this.directory}' && ${line.replace(/^replicated-log/, cli)}`;
      const { code, output, errors } = await new CommandRun(this.#t, ['sh', '-c', script], all)
        .ended;
      // The exit code of `grep` is 2 if a running node renames a file meanwhile.
      if (line.startsWith('grep ')) assert.equal(output, '', line);
      else assert.equal(code, 0, `${line}\n${errors}`);
      last = output;
    }
    return last;
  }

  async findLastCopy(): Promise<number> {
    return Number(/\{"seq":(\d+)\n$/.exec(await this.run(listBlocks('1.')))?.[1]);
  }

  async trim(seq: number): Promise<void> {
    await this.run(listBlocks('2.'), { SEQ: `${seq}` });
  }

  async emptyEachNode(): Promise<void> {
    const blocks = listBlocks('4.');
    const master = await this.#cluster.waitUntilHealthy();
    for (const node of [...this.#cluster.others(master), master]) {
      const readHealth = () => runCommand(this.#t, this.#cluster.nodes, ['health']).ended;
      await waitFor('health to report ok', async () => /^ok: /m.test((await readHealth()).output));
      const variables = { DATA_DIR: node.directory, NODE: node.url };
      await node.stop();
      await this.run(blocks.slice(0, 1), variables);
      await node.start();
      await this.run(blocks.slice(1), variables);
    }
  }
}

function connect(t: TestContext, nodes: readonly string[]): ReplicatedLogClient {
  return new ReplicatedLogClient({ nodes, signal: t.signal });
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
  await client.append(`password ${SECRET}`, { tags, key: `key-${SECRET}` });
  const result = await waitFor('the result', async () => {
    for await (const entry of client.readAll({ tags: ['result'] })) return entry;
    return null;
  });
  const harmless = await client.append('harmless', { tags: ['job', 'user:ann'] });
  await waitFor('two dead letters', async () =>
    (await client.consumers()).some(({ dead }) => dead === 2),
  );
  abort.abort();
  await Promise.all(workers);
  return { resultSeq: result.seq, harmlessSeq: harmless.seq };
}

async function startGateway(t: TestContext, cluster: Members) {
  const port = await freePorts(1);
  const run = runCommand(t, cluster.nodes, ['streams', '--port', `${port}`]);
  const url = `http://127.0.0.1:${port}`;
  await waitFor('the gateway', async () => (await fetch(`${url}/readyz`).catch(() => null))?.ok);
  return { run, streams: `${url}/v1/stream` };
}

describe('docs/operate/remove-a-secret.md', () => {
  const starters = {
    'a fixed': startFixed,
    'an elected': (t: TestContext) => processes.startMembers(t, 3, DEBUG),
  };
  for (const [kind, start] of Object.entries(starters)) {
    it(
      `leaves the secret in no file, and keeps all later messages, with ${kind} master`,
      OPTIONS,
      async (t) => {
        const cluster = await start(t);
        const operator = new Operator(t, cluster);
        const client = connect(t, cluster.urls);
        const stopWriters = startWriters(client);
        const { resultSeq, harmlessSeq } = await leakSecret(client);
        await operator.run(['replicated-log backup backup']);
        const disks = cluster.nodes.map(({ directory }) => directory);
        const copies = [...disks, join(operator.directory, 'backup')];
        const isInAll = (file: RegExp) =>
          copies.every((path) => file.test(findSecret(path).join()));
        await waitFor(
          'the secret on all disks',
          () => isInAll(/log-/) && isInAll(/consumers\.json/),
        );

        assert.equal(await operator.findLastCopy(), resultSeq);
        await operator.trim(resultSeq);
        await operator.run(['replicated-log backup backup --trim']);
        assert(isInAll(/log-/), 'a trim alone removes the secret, so the page can be simpler');
        await operator.run(listBlocks('3.'));
        await operator.emptyEachNode();
        await operator.run([...listBlocks('5.'), 'replicated-log backup backup']);

        const written = (await stopWriters()).set(harmlessSeq, 'harmless');
        const { seq: lastSeq } = await client.append('last', { w: 3 });
        written.set(lastSeq, 'last');
        const later = new Map([...written].filter(([seq]) => seq > resultSeq));
        for (const { url } of cluster.nodes) {
          const stored = new Map<number, string>();
          for await (const { seq, message } of connect(t, [url]).readAll({ readConcern: 'local' }))
            stored.set(seq, message);
          assert.deepEqual(stored, later);
        }
        assert.deepEqual(
          (await client.deadLetters('failing')).map(({ seq }) => seq),
          [harmlessSeq],
        );
        assert.equal((await client.consumer('failing')).skipped, 1);
        await Promise.all(cluster.nodes.map((node) => node.kill()));
        assert.deepEqual([...disks, operator.directory].flatMap(findSecret), []);
        const logged = cluster.nodes.flatMap((node) => node.incarnations).flatMap(({ log }) => log);
        assert.deepEqual(
          logged.filter((line) => JSON.stringify(line).includes(SECRET)),
          [],
        );
      },
    );
  }

  it(
    'finds it in a later idempotency key, and removes it from a single node',
    OPTIONS,
    async (t) => {
      const cluster = await startFixed(t, 1);
      const node = cluster.node('master');
      const operator = new Operator(t, cluster);
      const client = connect(t, cluster.urls);
      await client.append(SECRET);
      const keyed = await client.append('keyed', { key: SECRET });
      await client.append('later');

      await operator.trim(await operator.findLastCopy());
      await assert.rejects(operator.run(listBlocks('3.')), { actual: /^new-backup\/log-/ });
      await operator.trim(keyed.seq);
      await operator.run(['rm -r new-backup', ...listBlocks('3.')]);
      await node.stop();
      assert.notDeepEqual(findSecret(node.directory), []);
      await operator.run(listBlocks('One or two nodes'), { DATA_DIR: node.directory });
      await cluster.startRecovered();

      assert.deepEqual(findSecret(node.directory), []);
      assert.equal(await operator.run(['replicated-log read']), 'later\n');
    },
  );

  it('removes a deleted stream from the log, and keeps the other streams', OPTIONS, async (t) => {
    const cluster = await startFixed(t, 1);
    const operator = new Operator(t, cluster);
    const { run, streams } = await startGateway(t, cluster);
    for (const [name, body] of Object.entries({ kept: 'older', leaked: SECRET }))
      assert((await fetch(`${streams}/${name}`, { method: 'PUT', body })).ok);
    assert.notDeepEqual(findSecret(cluster.directory('master')), []);

    assert((await fetch(`${streams}/leaked`, { method: 'DELETE' })).ok);
    await operator.trim((await connect(t, cluster.urls).health()).length);
    await waitFor('the snapshot', () => (run.output + run.errors).includes('streams-compacted'));
    run.child.kill();
    await run.ended;
    const restarted = await startGateway(t, cluster);
    await operator.run(listBlocks('3.'));

    assert.equal(await (await fetch(`${restarted.streams}/kept`)).text(), 'older');
  });
});
