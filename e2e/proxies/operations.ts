/** Every kind of call through a proxy. Each checks that its result is whole. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { python } from '../../harness/python/support.ts';
import { collected, seqsOf } from '../../harness/sdk/client/support.ts';
import { senderTo, startGateway } from '../../harness/streams/gateway.ts';
import { runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import type { Entry, ReadOptions, ReplicatedLogClient } from '../../src/client.ts';

export interface Context {
  readonly t: TestContext;
  readonly proxy: { readonly url: string };
  /** A client of the proxy. */
  readonly log: ReplicatedLogClient;
  /** A client of the master. */
  readonly direct: ReplicatedLogClient;
  /** A new name for a tag or a consumer. */
  readonly name: string;
}

export interface Operation {
  /** The request whose response is cut. */
  readonly request: RegExp;
  /** Whether the call tries each node only once, so that it may fail after a cut. */
  readonly mayFail?: boolean;
  run(context: Context): Promise<void>;
}

const tags = ['hall'];
/** The seqs of 2 MB of matches, which a node sends without a `Content-Length`. */
const MATCHES = range(1, 200);
const TEXT = 'x'.repeat(10_000);
const READ = /^GET \/messages/;
const APPEND = /^POST \/(messages|appends)/;
const PULL = /^POST \/consumers\/[^/]+\/pull/;

export async function fillLog(direct: ReplicatedLogClient): Promise<void> {
  await direct.append(
    MATCHES.map(() => TEXT),
    { tags },
  );
  await direct.append('no match');
}

function readingAll(options: ReadOptions): Operation {
  return {
    request: READ,
    async run({ log, direct }) {
      const expected = seqsOf(await collected(direct.readAll(options)));
      assert.ok(expected.length > 1);
      const minSeq = expected.at(-1);
      assert.deepEqual(seqsOf(await collected(log.readAll({ ...options, minSeq }))), expected);
    },
  };
}

function readingPage(options: ReadOptions): Operation {
  return {
    request: READ,
    mayFail: true,
    run: async ({ log }) => assert.equal((await log.read(options)).messages.length, MATCHES.length),
  };
}

function tailing(
  follow: (log: ReplicatedLogClient) => AsyncIterable<Entry | { entries: Entry[] }>,
): Operation {
  return {
    request: READ,
    async run({ log }) {
      const seqs: number[] = [];
      for await (const item of follow(log)) {
        if (seqs.push(...seqsOf('entries' in item ? item.entries : [item])) >= MATCHES.length)
          break;
      }
      assert.deepEqual(seqs, MATCHES);
    },
  };
}

function appending(count: number): Operation {
  return {
    request: APPEND,
    async run({ log, direct, name }) {
      const messages = range(1, count).map(String);
      await Promise.all(messages.map((message) => log.append(message, { tags: [name] })));
      assert.deepEqual((await direct.read({ tags: [name] })).messages, messages);
    },
  };
}

/** @param start starts a worker that copies its messages to the tag `<name>-done`, and returns a function that stops it */
function working(request: RegExp, start: (context: Context) => () => Promise<unknown>): Operation {
  return {
    request,
    async run(context) {
      const { direct, name } = context;
      const jobs = ['a', 'b', 'c'];
      await direct.append(jobs, { tags: [name] });
      await direct.createConsumer(name, { tags: [name] });
      const stop = start(context);
      const isDone = async () => (await direct.consumer(name)).acked === jobs.length;
      await waitFor('all acks', isDone).finally(stop);
      assert.deepEqual((await direct.read({ tags: [`${name}-done`] })).messages.sort(), jobs);
    },
  };
}

function startWorker({ log, name }: Context) {
  const stop = new AbortController();
  const options = { tags: [name], ackTimeoutMs: 1000, signal: stop.signal };
  const done = log.consume(name, options, ({ message }) => ({ message, tags: [`${name}-done`] }));
  return () => {
    stop.abort();
    return done;
  };
}

function startPythonWorker({ t, proxy, name }: Context) {
  const program = `
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
copy = lambda entry: {"message": entry["message"], "tags": ["${name}-done"]}
Log(*nodes).consume("${name}", copy, tags=["${name}"], ackTimeoutMs=1000, stop=stop)`;
  const run = python(t, [proxy], program);
  return () => {
    run.child.kill('SIGTERM');
    return run.succeeded();
  };
}

function readingInPython(program: string, expected: unknown): Operation {
  return {
    request: READ,
    async run({ t, proxy }) {
      assert.deepEqual(JSON.parse(await python(t, [proxy], program).succeeded()), expected);
    },
  };
}

export const OPERATIONS: Record<string, Operation> = {
  'an append': appending(1),
  'concurrent appends': appending(50),
  read: readingPage({ limit: MATCHES.length }),
  'a filtered read': readingPage({ tags }),
  get: {
    request: READ,
    mayFail: true,
    run: async ({ log }) => assert.equal((await log.get(1)).message, TEXT),
  },
  'concurrent reads': {
    request: /^POST \/reads/,
    async run({ log, direct }) {
      const getAll = (client: ReplicatedLogClient) =>
        Promise.all(range(1, 5).map((seq) => client.get(seq)));
      // A client shares requests only after a response from a node.
      await log.get(1);
      assert.deepEqual(await getAll(log), await getAll(direct));
    },
  },
  readAll: readingAll({}),
  'readAll with last': readingAll({ last: 150 }),
  'readAll with since and until': readingAll({ since: new Date(0), until: new Date(4e12) }),
  'a filtered readAll': readingAll({ tags }),
  'a filtered readAll with last': readingAll({ tags, last: 150 }),
  'a small filtered readAll': readingAll({ tags, limit: 4 }),
  'a linearizable readAll': readingAll({ tags, readConcern: 'linearizable' }),
  tail: tailing((log) => log.tail()),
  'a filtered tail with last': tailing((log) => log.tail({ tags, last: MATCHES.length })),
  tailBatches: tailing((log) => log.tailBatches({ tags })),
  decide: {
    request: READ,
    async run({ log, direct, name }) {
      await log.decide({ tags: [tags, [name]] }, ({ length }) => ({
        message: `${length}`,
        tags: [name],
      }));
      assert.deepEqual((await direct.read({ tags: [name] })).messages, [`${MATCHES.length}`]);
    },
  },
  "a worker's pull": working(PULL, startWorker),
  "a worker's result": working(APPEND, startWorker),
  consumers: {
    request: /^GET \/consumers/,
    mayFail: true,
    async run({ log, direct }) {
      assert.equal((await log.consumers()).length, (await direct.consumers()).length);
    },
  },
  "a Python worker's pull": working(PULL, startPythonWorker),
  "Python's read": readingInPython('print(len(Log(*nodes).read(tags=["hall"])))', MATCHES.length),
  "Python's decide": readingInPython(
    'Log(*nodes).decide(["hall"], lambda all: print([entry["seq"] for entry in all]))',
    MATCHES,
  ),
  "Python's follow": readingInPython(
    `tail = Log(*nodes).follow(tags=["hall"])\nprint([next(tail)["seq"] for _ in range(${MATCHES.length})])`,
    MATCHES,
  ),
  'the command read': {
    request: READ,
    async run({ t, proxy }) {
      const output = await runCommand(t, [proxy], ['read', '--tags', 'hall']).succeeded();
      assert.equal(output.trim().split('\n').length, MATCHES.length);
    },
  },
  'a backup': {
    request: /^GET \/backup/,
    async run({ t, proxy, direct }) {
      const directory = newDirectory(t);
      const output = await runCommand(t, [proxy], ['backup', directory, '--json']).succeeded();
      assert.equal(JSON.parse(output).length, (await direct.health()).length);
      await runCommand(t, [], ['verify', directory]).succeeded();
    },
  },
};

/** It needs a log of its own. */
export const LOADING_STREAMS: Operation = {
  request: /^GET \/messages.*text\/event-stream/s,
  async run({ t, proxy, direct, name }) {
    const write = senderTo(
      await startGateway(
        t,
        direct.nodes.map((url) => ({ url })),
      ),
    );
    await write('PUT', `/${name}`, TEXT);
    await write('POST', `/${name}`, 'end');
    const read = senderTo(await startGateway(t, [proxy]));
    assert.equal((await read('GET', `/${name}`)).text, `${TEXT}end`);
  },
};
