/** Logs in memory with and without tags: memory, reads, idle tails, and a version before tags. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MESSAGE } from '../large-log/disk-log.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { health } from '../measure/cluster.ts';
import { restingBytes } from '../measure/memory.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { Comparison, type Contender, type Part } from './compare.ts';
import { entityTag, type Layout, MATCHES, scatteredEntities } from './layout.ts';
import { Master, type TagsOf } from './master.ts';

const STEPS = settings.isQuick ? 200 : 2000;
const REST_MS = settings.isQuick ? 200 : 2000;
const TAILS = 1000;
/** How many tails connect at a time. */
const CONNECTING_MAX = 50;
/** The time for a master to finish setting up or closing the tails. */
const SETTLE_MS = 100;

interface FilledLog {
  readonly name: string;
  readonly master: Master;
  /** The growth of resident memory per message, since the start and since a fifth of the log. */
  readonly bytes: number;
  readonly marginalBytes: number;
}

export async function measureInMemory(layout: Layout): Promise<Part[]> {
  const { messages } = layout;
  const oldScript = extractMaster(settings.beforeTags);
  const [plain, tagged, old] = await Promise.all([
    filledLog('without tags', messages),
    filledLog('one tag', messages, (seq) => [layout.tagOf(seq)]),
    oldScript === null ? null : filledLog(settings.beforeTags, messages, undefined, oldScript),
  ]);
  const logs = old === null ? [plain, tagged] : [old, plain, tagged];
  const parts = [
    await reads(tagged.master, layout),
    await idleTails(tagged.master),
    memory(logs, plain, tagged),
    await withoutTags(plain, old, layout),
  ];
  await Promise.all(logs.map(({ master }) => master.stop()));
  return parts;
}

/** Returns the path of a commit's master script, or null if the checkout lacks the commit. */
function extractMaster(commit: string): string | null {
  const args = ['archive', commit, 'package.json', 'src'];
  const { status, stdout } = spawnSync('git', args, { maxBuffer: 2 ** 28 });
  if (status !== 0) return null;
  const directory = temporaryDirectory(tmpdir());
  execFileSync('tar', ['-x', '-C', directory], { input: stdout });
  return join(directory, 'src/master.ts');
}

async function filledLog(name: string, messages: number, tagsOf?: TagsOf, script?: string) {
  const master = await Master.start({}, [], script);
  const residentAt = async (length: number) => {
    await master.fillTo(length, tagsOf);
    // The first search builds the index.
    if (tagsOf !== undefined) await master.read('tags=absent', 0);
    return restingBytes(master.pid, REST_MS);
  };
  const fresh = await residentAt(0);
  const fifth = await residentAt(messages / 5);
  const full = await residentAt(messages);
  const marginalBytes = (full - fifth) / (messages - messages / 5);
  return { name, master, bytes: (full - fresh) / messages, marginalBytes };
}

function memory(logs: readonly FilledLog[], plain: FilledLog, tagged: FilledLog): Part {
  const extra = {
    total: tagged.bytes - plain.bytes,
    marginal: tagged.marginalBytes - plain.marginalBytes,
  };
  const rows = logs.map(({ name, bytes, marginalBytes }) => [name, bytes, marginalBytes]);
  return {
    aims: [['extra bytes per message with one tag', extra, '40']],
    tables: [{ title: 'resident bytes per message', columns: ['', 'total', 'marginal'], rows }],
  };
}

function unfilteredPage(name: string, master: Master, layout: Layout): Contender {
  const nextEntity = scatteredEntities();
  const step = () =>
    master.read(`from=${layout.seqsOf(nextEntity())[0]}&limit=${MATCHES}`, MATCHES);
  return { name, pid: master.pid, step };
}

async function reads(master: Master, layout: Layout): Promise<Part> {
  const nextEntity = scatteredEntities();
  const page = unfilteredPage('an unfiltered page', master, layout);
  const filtered = {
    name: 'all matches of a tag',
    pid: master.pid,
    step: () => master.read(`tags=${entityTag(nextEntity())}`, MATCHES),
  };
  const result = await Comparison.run([page, filtered], STEPS);
  return {
    aims: [['reading 10 matches, to an unfiltered page', result.ratio(filtered, page), '1.2']],
    tables: [result.table('reading 10 messages from memory')],
  };
}

async function idleTails(master: Master): Promise<Part> {
  const step = () => master.send('/messages', { message: MESSAGE, tags: [entityTag(0)], w: 1 });
  const alone = { name: 'without tails', pid: master.pid, step };
  const name = `beside ${numberText(TAILS)} idle filtered tails`;
  const beside = { ...alone, name, prepare: () => openTails(master) };
  const result = await Comparison.run([alone, beside], STEPS);
  return {
    aims: [[`an append ${name}, to one without`, result.ratio(beside, alone), '1.2']],
    tables: [result.table('one tagged append at a time')],
  };
}

/** Opens tails at the end of the log, each for its own tag. Returns a function that closes them. */
async function openTails({ process: node }: Master): Promise<() => Promise<void>> {
  const from = (await health(node)).length + 1;
  const open = async (number: number) => {
    const url = `http://127.0.0.1:${node.port}/messages?from=${from}&tags=idle.${number}`;
    const request = get(url, { agent: false, headers: { accept: 'text/event-stream' } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    if (response.statusCode !== 200) throw new Error(`a tail returned ${response.statusCode}`);
    return response.resume();
  };
  const tails: IncomingMessage[] = [];
  while (tails.length < TAILS) {
    const more = Array.from({ length: CONNECTING_MAX }, (_, i) => open(tails.length + i));
    tails.push(...(await Promise.all(more)));
  }
  await sleep(SETTLE_MS);
  return async () => {
    if (tails.some((tail) => tail.destroyed)) throw new Error('a tail ended during the appends');
    for (const tail of tails) tail.destroy();
    await sleep(SETTLE_MS);
  };
}

async function withoutTags(now: FilledLog, old: FilledLog | null, layout: Layout): Promise<Part> {
  const prefix = `without tags, to ${settings.beforeTags}`;
  if (old === null) return { aims: [[prefix, 'this checkout lacks the commit', '1']], tables: [] };
  const batch = { messages: new Array(100).fill(MESSAGE), w: 1 };
  const posting = (body: object) => (name: string, master: Master) => ({
    name,
    pid: master.pid,
    step: () => master.send('/messages', body),
  });
  const compare = async (
    operation: string,
    steps: number,
    contenderOf: (name: string, master: Master) => Contender,
  ): Promise<Part> => {
    const before = contenderOf(old.name, old.master);
    const after = contenderOf('this version', now.master);
    const result = await Comparison.run([before, after], steps);
    return {
      aims: [[`${prefix}: ${operation}`, result.ratio(after, before), '1']],
      tables: [result.table(`a log without tags: ${operation}`)],
    };
  };
  const parts = [
    await compare('a page of 10', STEPS, (name, master) => unfilteredPage(name, master, layout)),
    await compare('an append', STEPS, posting({ message: MESSAGE, w: 1 })),
    await compare('a batch of 100', STEPS / 4, posting(batch)),
  ];
  const size = { total: now.bytes / old.bytes, marginal: now.marginalBytes / old.marginalBytes };
  return {
    aims: [...parts.flatMap(({ aims }) => aims), [`${prefix}: bytes per message`, size, '1']],
    tables: parts.flatMap(({ tables }) => tables),
  };
}
