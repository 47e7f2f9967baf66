/** Appends with tags and conditions: alone, in bulk, forwarded, and across restarts and failovers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { SMALL_SEGMENTS } from '../../harness/support/disk/segment-files.ts';
import {
  append,
  assertStatus,
  type HasUrl,
  health,
  messages,
  mustAppend,
  post,
  request,
  setFaults,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { follow } from '../../harness/support/http/events.ts';
import {
  kill,
  startCluster,
  startElected,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

const NDJSON = 'application/x-ndjson';
const claim = (name: string) => ({ message: name, tags: [name], unless: { tags: [name] } });
const read = (node: HasUrl, query: string) => request(`${node.url}/messages?${query}`);
const linesOf = (text: string) =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));

/** The result of each append of a bulk response, such as `201 4` or `412 match 3`. */
function resultsOf(text: string): string[] {
  return linesOf(text)
    .toSorted((a, b) => a.at - b.at)
    .flatMap(({ count, status, body: { reason, seq } }) =>
      range(0, count - 1).map((i) => [status, reason, seq && seq + i].filter(Boolean).join(' ')),
    );
}

/** The tags of each entry, joined by commas. */
async function tagsAt({ url }: HasUrl, query = ''): Promise<string[]> {
  const { body } = await request(`${url}/messages?${query}`, { headers: { accept: NDJSON } });
  return linesOf(body).map(({ tags = [] }) => tags.join());
}

/** A bulk request in which each append has one tag and may have a condition. */
function bulkOf(prefix: string, ...appends: [tag: string, unless: object | null][]) {
  return {
    messages: appends.map(([tag]) => tag),
    keys: appends.map((_, index) => `${prefix}${index}`),
    tags: appends.map(([tag]) => [tag]),
    unless: appends.map(([, unless]) => unless),
  };
}

describe('an append with tags', () => {
  it('reaches every node with one list for all messages or one for each', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a', tags: ['x', 'é'] });
    await mustAppend(master, { messages: ['b', 'c'], tags: ['y'] });
    await mustAppend(master, { messages: ['d', 'e'], tags: [[], ['x']], w: 2 });
    for (const node of [master, s1]) {
      assert.deepEqual(await tagsAt(node), ['x,é', 'y', 'y', '', 'x']);
      assert.deepEqual((await read(node, 'tags=x')).body, ['a', 'e']);
    }
  });

  it('gets 400 and appends nothing if a tag or its condition is invalid', async (t) => {
    const master = await startRecovered(t, []);
    const batch = { messages: ['a', 'b'], tags: [['a'], ['b c']] };
    assert.equal((await assertStatus('400 bad-tag', append(master, batch))).tag, 'b c');
    await assertStatus('400 bad-request', append(master, { message: 'a', unless: { after: -1 } }));
    assert.deepEqual(await messages(master), []);
  });

  it('counts its tags towards MAX_LOG_BYTES', async (t) => {
    const master = await startRecovered(t, [], { MAX_LOG_BYTES: 4096 });
    const tags = range(10, 25).map((n) => `${n}`.repeat(127));
    await assertStatus('507 log-full', append(master, { message: 'a', tags }));
    await assertStatus('201 ok', append(master, { message: 'a' }));
  });

  it('may be a keyed batch of 10,000 messages with 16 tags each', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    const seqs = range(1, 10_000);
    const tags = seqs.map((seq) => range(1, 16).map((n) => `${n}:${seq}`));
    await mustAppend(master, { messages: seqs.map(String), tags, unless: {}, w: 2 });
    assert.deepEqual((await read(s1, 'tags=1:1&tags=16:10000')).body, ['1', '10000']);
  });
});

describe('unless', () => {
  it('gets 412 with the newest match, uses no seq, and is not evaluated for a retry', async (t) => {
    const master = await startRecovered(t, []);
    const key = { 'idempotency-key': '"k"' };
    await assertStatus('201 ok', append(master, claim('ann'), key));
    await mustAppend(master, { message: 'again', tags: ['ann'] });
    const { reason, seq } = await assertStatus('412 conflict', append(master, claim('ann')));
    assert.deepEqual([reason, seq], ['match', 2]);
    assert.equal((await append(master, claim('ann'), key)).body.duplicate, true);
    const retagged = append(master, { ...claim('ann'), tags: ['bob'] }, key);
    await assertStatus('422 idempotency-key-reused', retagged);
    assert.equal((await append(master, claim('bob'))).body.seq, 3);
  });

  it('takes a Log-Position or a seq as `after`, and names why it cannot use one', async (t) => {
    const [master, other] = [
      await startRecovered(t, [], { RETAIN_MESSAGES: 5, RETAIN_MS: 0 }),
      await startRecovered(t, []),
    ];
    const positionOf = async (node: HasUrl) =>
      (await read(node, 'tags=a')).headers.get('log-position');
    const tryAfter = async (after: unknown) => {
      const { body } = await append(master, { ...claim('a'), unless: { tags: ['a'], after } });
      return body.reason ?? 'ok';
    };
    const empty = await positionOf(master);
    assert.deepEqual([await tryAfter(empty), await tryAfter(empty)], ['ok', 'match']);
    const position = await positionOf(master);
    await mustAppend(master, { message: 'unrelated', tags: ['b'] });
    assert.deepEqual([await tryAfter(position), await tryAfter(position)], ['ok', 'match']);
    assert.deepEqual([await tryAfter(3), await tryAfter(9)], ['ok', 'cut']);
    await mustAppend(other, { message: 'a' });
    assert.equal(await tryAfter(await positionOf(other)), 'other-log');
    await mustAppend(master, { messages: range(1, 50).map(String) });
    await waitFor('a trim', async () => (await health(master)).start > 5);
    assert.deepEqual([await tryAfter(position), await tryAfter(3)], ['trimmed', 'trimmed']);
    assert.equal(await tryAfter(undefined), 'ok');
  });

  it('gives a batch a key, which makes it atomic across a crash', async (t) => {
    const cluster = processes.newDiskCluster(t);
    await mustAppend(await cluster.startRecovered(), { messages: ['a', 'b'], unless: {} });
    const records = linesOf(readFileSync(cluster.file('master'), 'utf8').replaceAll('\0', ''));
    const [first, second] = records.filter((record) => 'message' in record);
    assert.deepEqual([typeof first.key, first.more, second.key], ['string', true, first.key]);
  });

  it('in a bulk request is checked in order, and sees the appends before it', async (t) => {
    const master = await startRecovered(t, []);
    const send = async (body: object) =>
      resultsOf((await post(`${master.url}/appends`, body)).body);
    const [a, b, c] = [{ tags: ['a'] }, { tags: ['b'] }, { tags: ['c'] }];
    assert.deepEqual(await send(bulkOf('k', ['a', a], ['b', b])), ['201 1', '201 2']);
    assert.deepEqual(
      await send(
        bulkOf('l', ['c', c], ['c', c], ['d', null], ['e', { after: 4 }], ['f', { after: 9 }]),
      ),
      ['201 3', '412 match 3', '201 4', '201 5', '412 cut'],
    );
    assert.deepEqual(await send(bulkOf('m', ['g', null], ['a', a])), ['201 6', '412 match 1']);
    assert.deepEqual(await send(bulkOf('n', ['a', a])), ['412 match 1']);
    const batch = { messages: ['x', 'y'], key: 'o', tags: [['x']], unless: [a] };
    await assertStatus('412 conflict', post(`${master.url}/appends`, batch));
    assert.deepEqual(await tagsAt(master), [...'abcdeg']);
  });

  it('with a long search is not overtaken by later lines of a bulk stream', async (t) => {
    const master = await startRecovered(t, []);
    const tags = range(1, 10_000).map((n) => range(1, 8).map((i) => `${'ab'[n % 2]}${i}`));
    await mustAppend(master, { messages: tags.map(() => ''), tags });
    // Frequent tags that never meet.
    const slow = { tags: range(0, 31).map((n) => [`a${1 + (n % 8)}`, `b${1 + (n >> 3)}`]) };
    const lines = [
      bulkOf('k', ['x', slow], ['y', slow]),
      bulkOf('l', ['z', null]),
      bulkOf('m', ['z', { tags: ['z'] }]),
    ];
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
    const options = { method: 'POST', headers: { 'content-type': NDJSON }, body };
    const results = resultsOf((await request(`${master.url}/appends`, options)).body);
    assert.deepEqual(results, ['201 10001', '201 10002', '201 10003', '412 match 10003']);
  });
});

describe('a log in sealed segments', () => {
  it('serves filtered pages, tails, conditions and retries after a crash', async (t) => {
    const cluster = processes.newDiskCluster(t, SMALL_SEGMENTS);
    const batchAt = (first: number) => {
      const seqs = range(first, first + 49);
      const tags = seqs.map((seq) => [`id:${seq}`, `group:${seq % 400}`]);
      const batch = { messages: seqs.map((seq) => `${seq} ${'x'.repeat(1000)}`), tags };
      return [batch, { 'idempotency-key': `batch-${first}` }] as const;
    };
    const crashed = await cluster.startRecovered();
    for (let first = 1; first <= 1000; first += 50) await mustAppend(crashed, ...batchAt(first));
    await kill(crashed);
    const master = await cluster.startRecovered();
    const seqsOf = async (query: string) =>
      (await read(master, query)).body.map((text: string) => Number.parseInt(text, 10));
    assert.deepEqual(await seqsOf('tags=group:7&tags=id:1000'), [7, 407, 807, 1000]);
    assert.deepEqual(await seqsOf('tags=group:7&tags=id:9&last=3&limit=2'), [9, 407]);
    assert.deepEqual(await tagsAt(master, 'limit=1'), ['id:1,group:1']);
    assert.equal((await assertStatus('412 conflict', append(master, claim('id:3')))).seq, 3);
    assert.equal((await append(master, ...batchAt(51))).body.duplicate, true);
    const tail = await follow(t, master, '', '?tags=group:7&tags=new').until(3);
    await assertStatus('201 ok', append(master, claim('new')));
    assert.deepEqual((await tail.until(4)).seqs, [7, 407, 807, 1001]);
  });
});

describe('members', () => {
  it('forward tags and conditions, choose one winner, and keep both after a restart', async (t) => {
    const [members, , first, second] = await processes.startElected(t);
    const racers = range(0, 20).map((n) => append(members.nodes[n % 3] as HasUrl, claim('ann')));
    const plain = range(1, 5).map(() => mustAppend(first, { message: 'plain' }));
    const statuses = (await Promise.all(racers)).map(({ status }) => status);
    await Promise.all(plain);
    assert.deepEqual(statuses.toSorted(), [201, ...Array(20).fill(412)]);
    await mustAppend(first, { messages: ['a', 'b'], tags: ['x'], unless: { tags: ['x'] } });
    await mustAppend(first, { messages: ['c', 'd'], tags: [['y'], []] });
    await mustAppend(first, { messages: ['e'], tags: [['z']], expectedLength: 10 });
    const bulk = bulkOf('k', ['x', { tags: ['x'] }], ['v', null], ['w', { tags: ['w'] }]);
    const { body } = await post(`${second.url}/appends`, bulk);
    assert.deepEqual(resultsOf(body), ['412 match 8', '201 12', '201 13']);
    await Promise.all(members.nodes.map((member) => member.restart()));
    await members.waitUntilHealthy();
    for (const member of members.nodes) {
      assert.deepEqual(await tagsAt(member, 'from=7&minSeq=13'), [
        'x',
        'x',
        'y',
        '',
        'z',
        'v',
        'w',
      ]);
      await assertStatus('412 conflict', append(member, claim('ann')));
    }
  });

  it('respond to a conditional append only once it, or its match, is committed', async (t) => {
    const [, master, ...others] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    const setErrorRate = (errorRate: number) =>
      Promise.all(others.map((member) => setFaults(member, { errorRate })));
    await setErrorRate(1);
    const won = append(master, { ...claim('ann'), w: 1 });
    await untilHealth(master, { length: 1 });
    const [single, bulk] = await Promise.all([
      append(master, claim('ann')),
      post(`${master.url}/appends`, bulkOf('k', ['ann', { tags: ['ann'] }], ['ann', {}])),
    ]);
    await assertStatus('503 no-master', single);
    assert.deepEqual(
      linesOf(bulk.body).map(({ status }) => status),
      [503, 503],
    );
    await setErrorRate(0);
    assert.equal((await assertStatus('201 ok', won)).w, 2);
    await assertStatus('412 conflict', append(master, claim('ann')));
  });
});
