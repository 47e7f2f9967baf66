/** Every kind of read, to compare concurrent reads with single ones. It also runs in browsers, and beside the installed package. */
import type { ReplicatedLogClient } from '../../src/client.ts';

type Client = Pick<
  ReplicatedLogClient,
  'append' | 'trim' | 'read' | 'get' | 'readAll' | 'readCurrent'
>;

/** The length of the log after `fillForReads`. */
export const FILLED_LENGTH = 1005;

export async function fillForReads(log: Client): Promise<void> {
  await log.append(['trimmed', 'trimmed too', 'é\n"\\\u2028😀', 'z'], { tags: ['small'] });
  await log.append(Array<string>(1000).fill('x'.repeat(100)), { tags: ['many'] });
  await log.append('y'.repeat(100_000), { tags: ['large'], w: 'all' });
  await log.trim(3);
}

async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}

const READS: Record<string, (log: Client) => Promise<unknown>> = {
  'a filtered page': (log) => log.read({ tags: ['small'] }),
  'a local page': (log) => log.read({ from: 3, limit: 2, readConcern: 'local' }),
  'a majority page': (log) => log.read({ from: 3, limit: 2, readConcern: 'majority' }),
  'an empty page': (log) => log.read({ tags: ['none'] }),
  'the whole log': (log) => log.read(),
  'the last matches': (log) => log.read({ tags: ['many'], last: 2 }),
  'a trimmed page': (log) => log.read({ from: 1 }),
  'a page beyond the end': (log) => log.read({ minSeq: 9999, waitMs: 0, readConcern: 'local' }),
  'an entry': (log) => log.get(3),
  'a local entry': (log) => log.get(4, { readConcern: 'local' }),
  'a large entry': (log) => log.get(FILLED_LENGTH),
  'a trimmed entry': (log) => log.get(1),
  'a missing entry': (log) => log.get(9999),
  'a few entries': (log) => collect(log.readAll({ from: 3, limit: 9 })),
  'many matches': (log) => collect(log.readAll({ tags: ['many'] })),
  'a large match': (log) => collect(log.readAll({ tags: ['large'] })),
  'the current matches': (log) => collect(log.readCurrent({ tags: ['small'] })),
};

/** The result of a read, or the fields of its error that do not depend on the request. */
function settle(name: string, read: Promise<unknown>): Promise<[string, unknown]> {
  return read.then(
    (result) => [name, result],
    (error) => [name, [error.name, error.problem, error.status, error.start].join()],
  );
}

/** Sends each read from a new client, which has nothing to share a request with. */
export async function readSingly(connect: () => Client): Promise<Record<string, unknown>> {
  const outcomes: [string, unknown][] = [];
  for (const [name, read] of Object.entries(READS))
    outcomes.push(await settle(name, read(connect())));
  return Object.fromEntries(outcomes);
}

/** Sends all reads in one turn of the event loop. */
export async function readConcurrently(log: Client): Promise<Record<string, unknown>> {
  const outcomes = Object.entries(READS).map(([name, read]) => settle(name, read(log)));
  return Object.fromEntries(await Promise.all(outcomes));
}
