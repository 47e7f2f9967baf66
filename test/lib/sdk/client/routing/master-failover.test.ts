/**
 * How the client follows an elected master: by id, only at its configured URLs, and to the highest
 * epoch.
 */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import {
  accept,
  clientOf,
  type FakeNode,
  fakeNode,
  json,
  problem,
  RECEIPT,
  rejectWith,
  SHORT_TIMEOUT,
} from '../../../../../harness/sdk/client/support.ts';
import { DEADLINE_MS, waitFor } from '../../../../../harness/support/wait.ts';
import type { Retry } from '../../../../../src/client.ts';

/** What a fake member reports in `/health`, and how it responds to an append. */
interface Fake {
  role?: string;
  status?: string;
  /** The id and epoch of the master that it reports; null for none. */
  master: readonly [id: string, epoch: number] | null;
  onAppend?: (res: ServerResponse, index: number) => void;
  /** Whether `/health` hangs. */
  hangs?: boolean;
}

const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}.invalid:8080` }));

function masterOf(names: Fake['master']): object | null {
  return names && { id: names[0], url: `http://${names[0]}.invalid:8080`, epoch: names[1] };
}

/** Rejects with 421 and a master hint, or with 503 if the member knows of no master. */
function rejectAppend(res: ServerResponse, names: Fake['master']): void {
  if (names === null) {
    json(res, 503, problem(503, 'no-master', { reason: null }), { 'retry-after': '60' });
  } else json(res, 421, problem(421, 'not-master', { master: masterOf(names) }));
}

/** A member that behaves as `fake` describes. A test may change `fake` at any time. */
function fakeMember(t: TestContext, id: string, fake: Fake): Promise<FakeNode> {
  let appends = 0;
  return fakeNode(t, async (res, { url, method }) => {
    const { role = 'secondary', status = 'ok', master: names } = fake;
    if (url === '/health') {
      if (fake.hangs) return;
      const body = { status, nodeId: id, role, master: masterOf(names), members: MEMBERS };
      const more = role === 'master' ? { secondaries: [] } : { held: 0 };
      json(res, 200, { ...body, epoch: names?.[1] ?? 0, length: 0, ...more });
    } else if (method === 'POST') {
      if (fake.onAppend !== undefined) fake.onAppend(res, appends++);
      else if (role === 'master') accept(res);
      else rejectAppend(res, names);
    }
  });
}

function appendsAt({ seen }: FakeNode): string[] {
  return seen.filter(({ method }) => method === 'POST').map(({ headers }) => keyIn(headers));
}

function keyIn(headers: NodeJS.Dict<string | string[]>): string {
  return String(headers['idempotency-key']).replace(/"/g, '');
}

/** A client of up to three fake members, named a, b and c. */
async function clientOfMembers(t: TestContext, fakes: Fake[], options = {}) {
  const ids = MEMBERS.map(({ id }) => id);
  const nodes = await Promise.all(fakes.map((fake, i) => fakeMember(t, ids[i] as string, fake)));
  // Aborts the remaining calls, even if the test fails.
  const end = new AbortController();
  t.after(() => end.abort());
  const client = clientOf(nodes, { signal: end.signal, ...options });
  return { client, nodes: nodes as [FakeNode, FakeNode, FakeNode] };
}

/** Members whose master is b, at epoch 1. */
function followersOfB(): [Fake, Fake, Fake] {
  return [{ master: ['b', 1] }, { role: 'master', master: ['b', 1] }, { master: ['b', 1] }];
}

describe('a client of a cluster with elections', () => {
  it('follows the master hint of a 421 at once, with the same key', async (t) => {
    const fakes = followersOfB();
    const { client, nodes } = await clientOfMembers(t, fakes);
    for (const { url } of nodes) await client.health(url);
    await client.append('one');
    Object.assign(fakes[1], { role: 'secondary', master: ['c', 2] });
    fakes[2].onAppend = accept;
    const requests = nodes.flatMap(({ seen }) => seen).length;
    await client.append('two', { key: 'k' });
    assert.deepEqual([appendsAt(nodes[1]).at(-1), appendsAt(nodes[2])], ['k', ['k']]);
    assert.equal(
      nodes.flatMap(({ seen }) => seen).length,
      requests + 2,
      'no health requests were sent',
    );
  });

  it('resolves handOver() when other nodes report the new master before the old one responds', async (t) => {
    const fakes = followersOfB();
    const { client } = await clientOfMembers(t, fakes);
    // The master transfers leadership but never responds.
    fakes[1].onAppend = () => {
      fakes[0].master = ['a', 2];
      fakes[2].master = ['a', 2];
    };
    assert.deepEqual(await client.handOver({ to: 'a' }), { master: 'a', epoch: 2 });
  });

  it('follows a master hint for handOver(), and sends it to no node twice', async (t) => {
    const fakes = followersOfB();
    const { client, nodes } = await clientOfMembers(t, fakes);
    for (const { url } of nodes) await client.health(url);
    await client.append('one');
    Object.assign(fakes[1], { role: 'secondary', master: ['c', 2] });
    fakes[2].onAppend = (res) => json(res, 200, { master: 'a', epoch: 3 });
    const successor = await client.handOver({ to: 'a', clusterToken: 'secret' });
    assert.deepEqual(successor, { master: 'a', epoch: 3 });
    const requests = nodes.map(({ seen }) => seen.filter(({ url }) => url === '/handover'));
    assert.deepEqual(
      requests.map((requests) => requests.map(({ body }) => body)),
      [[], ['{"to":"a"}'], ['{"to":"a"}']],
    );
    assert.equal(requests[2]?.[0]?.headers.authorization, 'Bearer secret');
  });

  it('follows a hint to a configured URL whose node id is still unknown', async (t) => {
    const late = await fakeMember(t, 'c', { master: ['c', 2], hangs: true, onAppend: accept });
    const hint = { id: 'c', url: `${late.url}/`, epoch: 2 };
    const first = await fakeMember(t, 'a', {
      role: 'master',
      master: ['a', 1],
      onAppend: rejectWith(421, 'not-master', { master: hint }),
    });
    const client = clientOf([first, late]);
    await client.append('one', { key: 'k' });
    assert.deepEqual([appendsAt(first), appendsAt(late)], [['k'], ['k']]);
  });

  it('retries with the same key until a new master is elected, after any kind of failure', async (t) => {
    const appended = { ...RECEIPT, appended: true };
    const retry = { 'retry-after': '60' };
    const failures: Record<string, (res: ServerResponse) => void> = {
      'no master': (res) => rejectAppend(res, null),
      'maybe appended': rejectWith(504, 'maybe-appended', {}, retry),
      fenced: rejectWith(503, 'fenced', appended, retry),
      stopping: rejectWith(503, 'shutting-down', appended, retry),
      reset: (res) => res.socket?.resetAndDestroy(),
      silence: () => {},
    };
    for (const [name, respond] of Object.entries(failures)) {
      const fakes = followersOfB();
      const { client, nodes } = await clientOfMembers(t, fakes);
      fakes[1].onAppend = (res) => {
        for (const fake of fakes) Object.assign(fake, { role: 'secondary', master: null });
        respond(res);
      };
      const appending = client.append('one', { key: 'k' });
      const searched = () => (nodes[0] as FakeNode).seen.length > 2;
      await waitFor(`a search after ${name}`, searched);
      for (const fake of fakes) fake.master = ['c', 2];
      fakes[2].role = 'master';
      const receipt = await appending;
      assert.deepEqual([name, receipt.key, appendsAt(nodes[2])], [name, 'k', ['k']]);
    }
  });

  it('backs off at most 250 ms during an election', async (t) => {
    const fakes: Fake[] = [{ master: null }, { master: null }, { master: null, hangs: true }];
    const pauses: number[] = [];
    const onRetry = ({ pauseMs }: Retry) => pauses.push(pauseMs);
    const hour = 3_600_000;
    const long = { ...SHORT_TIMEOUT, backoffBaseMs: hour, backoffMaxMs: hour, onRetry };
    const { client } = await clientOfMembers(t, fakes, long);
    const appending = client.append('one', { signal: AbortSignal.timeout(DEADLINE_MS) });
    await waitFor('several attempts', () => pauses.length > 1);
    Object.assign(fakes[0] as Fake, { role: 'master', master: ['a', 1] });
    await appending;
    assert(Math.max(...pauses) <= 250, `${pauses}`);
  });

  it('does not loop between two nodes whose hints point at each other', async (t) => {
    const fakes = followersOfB();
    // With a short timeout, the client would soon conclude that the master is not among its nodes.
    const { client, nodes } = await clientOfMembers(t, fakes, { backoffBaseMs: 20 });
    fakes[1].onAppend = (res) => rejectAppend(res, ['c', 1]);
    fakes[2].onAppend = (res) => rejectAppend(res, ['b', 1]);
    const appending = client.append('one', { signal: AbortSignal.timeout(DEADLINE_MS) });
    await waitFor('several appends', () => appendsAt(nodes[1]).length > 3);
    assert(
      appendsAt(nodes[2]).length <= 1,
      'the client searches instead of following the hint again',
    );
    delete fakes[1].onAppend;
    await appending;
  });

  it('abandons a hanging master when the other members report a new one', async (t) => {
    const fakes = followersOfB();
    // The request timeout alone would take a minute.
    const { client, nodes } = await clientOfMembers(t, fakes);
    fakes[1].onAppend = () => {
      fakes[1].hangs = true;
      Object.assign(fakes[0], { role: 'master', master: ['a', 2] });
      fakes[2].master = ['a', 2];
    };
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const texts = ['one', 'two', 'three'];
    await Promise.all(texts.map((text) => client.append(text, { key: text, signal })));
    assert.deepEqual(appendsAt(nodes[0]).sort(), [...texts].sort());
    const healthOf = ({ seen }: FakeNode) => seen.filter(({ url }) => url === '/health');
    assert(healthOf(nodes[2]).length < 6, 'the pending appends share their health requests');
  });

  it('throws 421 after 2 * timeoutMs if the master is not among its nodes', async (t) => {
    const unlisted: Fake = { master: ['z', 4] };
    const { client } = await clientOfMembers(t, [unlisted, unlisted, unlisted], SHORT_TIMEOUT);
    const begin = performance.now();
    await assert.rejects(client.append('one'), {
      problem: 'not-master',
      status: 421,
      fields: { master: masterOf(['z', 4]) },
    });
    assert(performance.now() - begin >= 2 * SHORT_TIMEOUT.timeoutMs);
    const balanced = await clientOfMembers(t, [unlisted]);
    const appending = balanced.client.append('one', { signal: AbortSignal.timeout(DEADLINE_MS) });
    await waitFor('several rejections', () => appendsAt(balanced.nodes[0]).length > 2);
    // Simulates a load balancer that now routes to the master.
    unlisted.role = 'master';
    await appending;
  });

  it('does not retry a 421 without a master hint', async (t) => {
    const { client } = await fakeNode(t, rejectWith(421, 'not-master'));
    await assert.rejects(client.append('one'), { problem: 'not-master' });
  });

  it('returns the role, the master and the members from health()', async (t) => {
    const candidate: Fake = { role: 'candidate', status: 'recovering', master: null };
    const { client, nodes } = await clientOfMembers(t, [candidate, ...followersOfB().slice(1)]);
    const [a, b, c] = await Promise.all(nodes.map(({ url }) => client.health(url)));
    assert(a?.role === 'candidate' && b?.role === 'master' && c?.role === 'secondary');
    assert.deepEqual([a.master, c.master?.id, c.master?.epoch], [null, 'b', 1]);
    assert.deepEqual([b.secondaries, b.members], [[], MEMBERS]);
  });
});
