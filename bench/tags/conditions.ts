/** Conditional appends, compared with plain appends and with NATS JetStream. */

import { freePort } from '../../harness/support/nodes/port.ts';
import { newKey } from '../../src/lib/sdk/client/append/idempotency-key.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { callOnce, DAY_NS, parse } from '../large-log/jetstream.ts';
import { NatsConnection } from '../load/nats-connection.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { Comparison, type Contender } from '../measure/compare.ts';
import { MeasuredProcess, until } from '../measure/processes.ts';
import { MEMORY_DIRECTORY } from '../peers/peers.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import { entityTag } from './layout.ts';
import { Master } from './master.ts';

const AT_ONCE = 64;
/** Few, because every step makes the log longer. */
const STEPS = settings.isQuick ? 20 : 100;

/** Cycles through the entities, and remembers the seq of each entity's newest message. */
class Entities {
  readonly #lastSeqs: Uint32Array;
  #turn = 0;

  constructor(count: number) {
    this.#lastSeqs = new Uint32Array(count);
  }

  /** The next entities, whose messages will get consecutive seqs after `length`. */
  next(length: number): { tag: string; lastSeq: number }[] {
    return Array.from({ length: AT_ONCE }, (_, i) => {
      const entity = this.#turn++ % this.#lastSeqs.length;
      const lastSeq = this.#lastSeqs[entity] as number;
      this.#lastSeqs[entity] = length + i + 1;
      return { tag: entityTag(entity), lastSeq };
    });
  }
}

export async function measureConditions(
  messages: number,
  entities: number,
  withNats: boolean,
): Promise<Table> {
  const master = await Master.start();
  const { plain, tagged, recent, perEntity, unique } = createContenders(master, entities);
  const nats = withNats ? await startNats(entities) : null;
  // Filling the logs with the measured requests also warms up the servers.
  const fill = async (contender: Contender) => {
    for (let length = 0; length < messages; length += AT_ONCE) await contender.step();
  };
  await Promise.all([fill(perEntity), nats && fill(nats)]);
  const ours = [plain, tagged, recent, perEntity, unique];
  const result = await Comparison.run(nats === null ? ours : [...ours, nats], STEPS, AT_ONCE);
  await master.stop();
  await nats?.stop();
  return result.table('an append in memory');
}

function createContenders(master: Master, entityCount: number) {
  const entities = new Entities(entityCount);
  const messages: string[] = new Array(AT_ONCE).fill(MESSAGE);
  let length = 0;
  const appending = (name: string, fields: () => object): Contender => ({
    name,
    pid: master.pid,
    async step() {
      const body = { messages, keys: messages.map(() => newKey()), w: 1, ...fields() };
      for (const line of (await master.send('/appends', body)).split('\n')) {
        if (line === '') continue;
        if (JSON.parse(line).status !== 201) throw new Error(`an append was rejected: ${line}`);
      }
      length += AT_ONCE;
    },
  });
  const conditional = (appends: readonly { tag: string; after?: number }[]) => ({
    tags: appends.map(({ tag }) => [tag]),
    unless: appends.map(({ tag, after }) => ({ tags: [tag], after })),
  });
  return {
    plain: appending('plain', () => ({})),
    tagged: appending('one tag', () => ({ tags: entities.next(length).map(({ tag }) => [tag]) })),
    recent: appending('unless, after the end of the log', () =>
      conditional(entities.next(length).map(({ tag }) => ({ tag, after: length }))),
    ),
    perEntity: appending("unless, after the entity's last message", () =>
      conditional(entities.next(length).map(({ tag, lastSeq }) => ({ tag, after: lastSeq }))),
    ),
    unique: appending('unless, a new tag in the whole log', () =>
      conditional(messages.map((_, i) => ({ tag: `name.${length + i}` }))),
    ),
  };
}

/** One server with a stream in memory, and a subject per entity. */
async function startNats(entityCount: number): Promise<Contender & { stop(): Promise<void> }> {
  const port = await freePort();
  const store = ['-js', '-sd', temporaryDirectory(MEMORY_DIRECTORY)];
  const server = new MeasuredProcess('nats-server', ['-a', '127.0.0.1', '-p', `${port}`, ...store]);
  const stream = { name: 'log', subjects: ['order.*'], storage: 'memory' };
  await until('a NATS stream', () =>
    callOnce(port, 'STREAM.CREATE.log', { ...stream, duplicate_window: DAY_NS }),
  );
  const connection = new NatsConnection(port);
  const entities = new Entities(entityCount);
  let length = 0;
  return {
    name: 'NATS, expected subject sequence',
    pid: server.pid,
    async step() {
      const acks = entities
        .next(length)
        .map(({ tag, lastSeq }) => connection.request(tag, MESSAGE, newKey(), lastSeq));
      for (const ack of await Promise.all(acks)) parse(ack);
      length += AT_ONCE;
    },
    stop() {
      connection.close();
      return server.kill();
    },
  };
}
