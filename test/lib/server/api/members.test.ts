/** `/members` and `POST /readers`: validation, calls to the core, and responses. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/api/serve.ts';
import { request } from '../../../../harness/support/http/client.ts';
import { membersRoutes } from '../../../../src/lib/server/api/members.ts';
import type { NodePort } from '../../../../src/lib/server/api/ports.ts';
import type { ChangeRequest } from '../../../../src/lib/server/core/election/member-changes.ts';

const A = { id: 'a', url: 'http://a:1', epoch: 4 };
const LIST = { epoch: 4, version: 2, members: [{ id: 'a', url: 'http://a:1', disk: 'first:a' }] };
const READER = { id: 'r', url: 'http://r:1' };

/** A fake node that records the calls to it. It is the master unless `core` overrides that. */
function fakePort(calls: unknown[][], core: object = {}) {
  const activeMaster = {
    changeMembers: ({ id, isMember, onEnd }: ChangeRequest) => {
      calls.push([id, isMember]);
      onEnd({ ...LIST, logId: 'L', writer: 'w' });
      return null;
    },
    cancelChange: () => null,
    join: () => null,
  };
  return {
    core: {
      ...{ activeMaster, memberList: LIST, members: LIST.members, hasSeenMaster: true },
      ...{ epoch: 4, fixedMembers: [], masterAt: () => A },
      notMasterRejection: () => ({ kind: 'rejected', problem: 'not-master', master: A }),
      ...core,
    },
    now: () => 0,
    confirmMaster: (_: number, onEnd: (end: string) => void) => {
      onEnd('confirmed');
      return null;
    },
    checkCluster: () => null,
    readers: async () => [{ ...READER, status: 'Healthy' }],
    identify: async (url: string) => {
      calls.push([url]);
      return { nodeId: 'r-1', bootId: 'B' };
    },
    responseTimeoutMs: 1000,
    tick: () => {},
  } as unknown as NodePort;
}

interface Fake {
  readonly core?: object;
  readonly clusterToken?: string;
}

/** Serves the membership routes of a fake node, and returns functions that call them. */
async function serveMembers(t: TestContext, { core, clusterToken }: Fake = {}) {
  const calls: unknown[][] = [];
  const hasToken = clusterToken !== undefined;
  const url = await serve(t, membersRoutes(fakePort(calls, core), hasToken), {
    apiToken: 'of clients',
    clusterToken: clusterToken ?? null,
  });
  const call = (method: string, path: string, headers = {}, body?: string) =>
    request(url + path, { method, headers, ...(body ? { body } : {}) });
  const postJoin = (body: object | string, headers = {}) => {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    return call('POST', '/readers', { 'content-type': 'application/json', ...headers }, text);
  };
  return { ask: call, announce: postJoin, calls };
}

describe('/members', () => {
  it('requires the client token for GET', async (t) => {
    const { ask: call } = await serveMembers(t);
    const headers = { authorization: 'Bearer of clients' };
    assert.deepEqual((await call('GET', '/members', headers)).body, { ...LIST, readers: [READER] });
    assert.equal((await call('GET', '/members')).status, 401);
  });

  it('returns 421 for a change at a read replica that has found no master', async (t) => {
    const core = { members: null, activeMaster: null, hasSeenMaster: false };
    const { ask: call, calls } = await serveMembers(t, { core });
    const { body } = await call('PUT', '/members/d');
    assert.deepEqual([body.type, calls], ['/problems/not-master', []]);
  });

  it('requires the cluster token for a change, and returns 403 to cross-site pages', async (t) => {
    const { ask: call, calls } = await serveMembers(t, { clusterToken: 'of nodes' });
    const rejected = await call('PUT', '/members/d', { authorization: 'Bearer of clients' });
    assert.equal(rejected.status, 401);
    const open = await serveMembers(t);
    const page = { origin: 'http://elsewhere.example', 'sec-fetch-site': 'cross-site' };
    assert.equal((await open.ask('DELETE', '/members/d', page)).status, 403);
    assert.deepEqual([calls, open.calls], [[], []]);
    const headers = { authorization: 'Bearer of nodes' };
    assert.equal((await call('PUT', '/members/d%3A1', headers)).status, 200);
    assert.deepEqual(calls, [['d:1', true]]);
  });
});

describe('POST /readers', () => {
  const joinRequest = { id: 'r-1', bootId: 'B', port: 8081 };

  it('uses the source address, or the given url', async (t) => {
    const { announce: postJoin, calls } = await serveMembers(t);
    const { status, body } = await postJoin({ ...joinRequest, later: true });
    const reader = { id: 'r-1', url: 'http://127.0.0.1:8081' };
    assert.deepEqual(
      [status, body],
      [200, { joined: true, master: { id: 'a', epoch: 4 }, reader }],
    );
    await postJoin({ ...joinRequest, secure: true });
    await postJoin({ id: 'r-1', bootId: 'B', url: 'HTTP://LocalHost:80/' });
    assert.deepEqual(calls.flat(), [
      'http://127.0.0.1:8081',
      'https://127.0.0.1:8081',
      'http://localhost',
    ]);
  });

  it('works without a token only on loopback', async (t) => {
    const remote = { id: 'r-1', bootId: 'B', url: 'http://10.0.0.7:8081' };
    const open = await serveMembers(t);
    const { status, headers, body } = await open.announce(remote);
    assert.deepEqual([status, open.calls], [401, []]);
    assert.match(headers.get('www-authenticate') ?? '', /^Bearer /);
    assert.match(body.detail, /set CLUSTER_TOKEN on all nodes/);
    // Anyone can register such a name and point it anywhere.
    const named = await open.announce({ ...remote, url: 'http://127.example.com:8081' });
    assert.deepEqual([named.status, open.calls], [401, []]);
    const page = { origin: 'http://elsewhere.example', 'sec-fetch-site': 'cross-site' };
    assert.equal((await open.announce(joinRequest, page)).status, 403);
    const closed = await serveMembers(t, { clusterToken: 'of nodes' });
    assert.equal((await closed.announce(joinRequest)).status, 401);
    const token = { authorization: 'Bearer of nodes' };
    assert.equal((await closed.announce(remote, token)).status, 200);
  });

  const invalidBodies: (object | string)[] = [
    ...['', '{', '[]', '"r"', 'null'],
    ...['', 'a b', 'ä', 'a/b', 'a'.repeat(101), 1, null].map((id) => ({ ...joinRequest, id })),
    ...['', 1, undefined].map((bootId) => ({ ...joinRequest, bootId })),
    ...[0, -1, 65_536, 1.5, '8081', null, undefined].map((port) => ({ ...joinRequest, port })),
    ...['', 'r:1', 'ftp://r:1', 'http://', 'http://r:x', 'http://r:1/path', 'http://u@r:1', 1].map(
      (url) => ({ ...joinRequest, url }),
    ),
  ];
  it('returns 400 for an invalid id or address, 415 for another type, and 413 for a large body', async (t) => {
    const { announce: postJoin, calls } = await serveMembers(t);
    for (const body of invalidBodies) {
      const { status } = await postJoin(body);
      assert.deepEqual([status, calls], [400, []], JSON.stringify(body));
    }
    assert.equal((await postJoin(joinRequest, { 'content-type': 'text/plain' })).status, 415);
    assert.equal((await postJoin({ ...joinRequest, more: 'x'.repeat(20_000) })).status, 413);
  });
});
