/** Clients that use tags: writers with conditions, and readers with filters. */
import type { Dice } from '../../server/support.ts';
import type { Condition, Filter, ReadConcern, TaggedEntry } from '../history.ts';
import { callWith, sleep } from '../http.ts';
import type { Workload } from './workload.ts';
import { append, ORDERS, randomW } from './writers.ts';

/** Few accounts, so that conditions on them conflict. */
const ACCOUNTS = 3;
/** Writers race for the same unique name for this long, in ms. */
const NAME_MS = 300;
/** The most entries that an unfiltered read fetches to verify a filtered read. */
const VERIFIED_MAX = 1000;

interface Page {
  readonly entries: readonly TaggedEntry[];
  /** The `Log-Position` header, and its seq. */
  readonly position: string;
  readonly to: number;
  readonly start: number;
}

/** Appends with conditions until the run is closing: to accounts, and to claim unique names. */
export async function writeConditionally(run: Workload, client: string, dice: Dice): Promise<void> {
  for (let number = 1; !run.isClosing; number += 1) {
    await sleep(dice.integer(0, 60));
    const decision = dice.chance(0.3) ? claimName(run) : await readAccounts(run, dice);
    while (run.isPaused && !run.isClosing) await sleep(10);
    if (decision === null || run.isClosing) continue;
    const key = `${client}-${number}`;
    const texts = dice.chance(0.1) ? [`${key}.1`, `${key}.2`] : [key];
    const { tag, unless } = decision;
    const request = { key, texts, w: randomW(run, dice), tags: texts.map(() => [tag]), unless };
    await append(run, { ...request, firstSentAt: run.now(), receipts: [], outcome: 'open' }, dice);
  }
}

interface Decision {
  readonly tag: string;
  readonly unless: Condition;
}

function claimName({ now }: Workload): Decision {
  const tag = `name:${Math.floor(now() / NAME_MS)}`;
  return { tag, unless: { tags: [[tag]] } };
}

/** Reads the newest message of one or two accounts at any node. Null if the read fails. */
async function readAccounts(run: Workload, dice: Dice): Promise<Decision | null> {
  const account = () => `account:${dice.integer(1, ACCOUNTS)}`;
  const tag = account();
  const tags = dice.chance(0.3) ? [[tag], [account()]] : [[tag]];
  const concern = dice.pick(['local', 'majority'] as const);
  const page = await readPage(run, dice.pick(run.cluster.nodes), concern, { last: 1 }, tags);
  if (page === null) return null;
  if (concern === 'majority' && dice.chance(0.5)) return { tag, unless: { tags, after: page.to } };
  return { tag, unless: { tags, after: page.position, seen: page.entries[0] } };
}

/** Reads filtered pages from one node until the run ends, and the same range without the filter. */
export async function readFiltered(run: Workload, node: string, dice: Dice): Promise<void> {
  let known = { start: 1, to: 0 };
  while (!run.isOver) {
    await sleep(dice.integer(50, 700));
    const filter = randomFilter(dice);
    const concern = dice.pick(['local', 'majority'] as const);
    const count = dice.pick([1, 5, 50, 100_000]);
    const isLast = known.to < known.start || dice.chance(0.3);
    const first = isLast ? 1 : dice.integer(known.start, known.to);
    const range = isLast ? { last: count } : { from: first, limit: count };
    const page = await readPage(run, node, concern, range, filter);
    known = page ?? { start: 1, to: 0 };
    if (page === null) continue;
    const from = Math.max(first, page.start, page.to + 1 - VERIFIED_MAX);
    if (from > page.to) continue;
    const full = await readPage(run, node, concern, { from, limit: page.to + 1 - from }, []);
    // Two logs with the same position agree up to it, whatever has happened between the reads.
    if (full?.position !== page.position) continue;
    const found = page.entries.filter(({ seq }) => seq >= from);
    run.history.filteredReads.push({ node, filter, isLast, count, found, all: full.entries });
  }
}

function randomFilter(dice: Dice): Filter {
  const order = () => `order:${dice.integer(1, ORDERS)}`;
  const alternatives = [
    () => [order()],
    () => [order(), 'paid'],
    () => ['paid', 'job'],
    () => ['result'],
    () => [`account:${dice.integer(1, ACCOUNTS)}`],
    () => ['paid', 'never-used'],
  ];
  return dice.list(dice.integer(1, 3), () => dice.pick(alternatives)());
}

/** One page as NDJSON; an empty filter reads all entries. Null if the read fails. */
async function readPage(
  { cluster, history, texts }: Workload,
  node: string,
  readConcern: ReadConcern,
  range: { last: number } | { from: number; limit: number },
  filter: Filter,
): Promise<Page | null> {
  const query = new URLSearchParams({ readConcern });
  for (const [name, value] of Object.entries(range)) query.set(name, String(value));
  for (const tags of filter) query.append('tags', tags.join());
  const options = { headers: { accept: 'application/x-ndjson', prefer: 'wait=1' } };
  return callWith(`${cluster.url(node)}/messages?${query}`, options, async (response) => {
    const body = Buffer.concat(await response.toArray()).toString();
    if (response.statusCode === 400)
      history.findings.push({ name: 'bad response', detail: `HTTP 400 for ?${query}: ${body}` });
    if (response.statusCode !== 200) return null;
    const lines = body.split('\n').slice(0, -1);
    const entries = lines.map((line): TaggedEntry => {
      const { seq, message, tags = [] } = JSON.parse(line);
      return { seq, text: texts.get(message) ?? message, tags };
    });
    const position = response.headers['log-position'] as string;
    const start = Number(response.headers['log-start']);
    return { entries, position, to: Number.parseInt(position, 10), start };
  }).catch(() => null);
}
