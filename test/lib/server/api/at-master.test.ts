/** What becomes of a request for the master that has had to wait. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { fakeNode, json } from '../../../../harness/sdk/client/support.ts';
import { serve } from '../../../../harness/server/api/serve.ts';
import { openRaw } from '../../../../harness/support/http/raw.ts';
import { DEADLINE_MS, waitFor } from '../../../../harness/support/wait.ts';
import { HttpProblem } from '../../../../src/lib/protocol/problems.ts';
import {
  AtMaster,
  type RequestForMaster,
} from '../../../../src/lib/server/api/forward/at-master.ts';
import { membersRoutes } from '../../../../src/lib/server/api/members.ts';
import type { NodePort } from '../../../../src/lib/server/api/ports.ts';
import type { ConfirmEnd } from '../../../../src/lib/server/core/concerns/read-index.ts';
import {
  type RequestContext,
  sendJson,
} from '../../../../src/lib/server/http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../../../src/lib/server/http/inbound/server.ts';
import { Partition } from '../../../../src/lib/server/replication/partition.ts';
import { FORWARDED } from '../../../../src/lib/server/wire/forwarded.ts';

/** An elected master whose leadership checks the test ends. If it steps down, the next master is at this URL. */
function fakeMaster(url = '') {
  const checks: ((end: ConfirmEnd) => void)[] = [];
  const core = {
    activeMaster: {} as object | null,
    ...{ members: [], memberList: {}, logId: null, committed: 0, log: { start: 1 } },
    masterAt: () => ({ id: 'b', url, epoch: 2 }),
  };
  const port = {
    core,
    now: () => 0,
    stopping: new AbortController().signal,
    partition: new Partition(() => {}),
    whenMasterChanges: () => () => {},
    confirmMaster(_: number, onEnd: (end: ConfirmEnd) => void) {
      checks.push(onEnd);
      return null;
    },
  } as unknown as NodePort;
  return { port, core, checks, atMaster: new AtMaster(port, DEADLINE_MS) };
}

const putRoute = (handle: Route['handle']) => route('PUT', '/x', 'open', JSON_ONLY, handle);

/** Sends a PUT and disconnects. `ended` resolves when the route's handler has ended. */
async function abandon(t: TestContext, served: Route, path = '/x', header = '') {
  let seen: { context: RequestContext; ended: Promise<void> } | undefined;
  const handle = (context: RequestContext) => {
    seen = { context, ended: Promise.resolve(served.handle(context)).catch(() => {}) };
  };
  const raw = openRaw(t, { url: await serve(t, [{ ...served, handle }]) });
  raw.send(`PUT ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n${header}\r\n`);
  await waitFor('the request', () => seen !== undefined);
  const { context, ended } = seen as NonNullable<typeof seen>;
  raw.destroy();
  await once(context.res, 'close');
  return { ended };
}

describe('a request whose client has disconnected', () => {
  it('is not forwarded by a master that is deposed afterwards', async (t) => {
    const next = await fakeNode(t, (res) => json(res, 200, {}));
    const { atMaster, core } = fakeMaster(next.url);
    let fail = (_: Error) => {};
    const request: RequestForMaster = {
      kind: 'command',
      serve: () => new Promise((_, reject) => (fail = reject)),
    };
    const { ended } = await abandon(
      t,
      putRoute((context) => atMaster.serve(context, request)),
    );
    core.activeMaster = null;
    fail(new HttpProblem('fenced', ''));
    await ended;
    assert.deepEqual(next.seen, []);
  });

  for (const [origin, header] of [
    ['a client', ''],
    ['a member', `${FORWARDED}: 1\r\n`],
  ]) {
    it(`is not served after its leadership check, if it is from ${origin}`, async (t) => {
      const { atMaster, checks } = fakeMaster();
      const trim = t.mock.fn();
      const served = putRoute((context) => atMaster.serve(context, { kind: 'wait', serve: trim }));
      const { ended } = await abandon(t, served, '/x', header);
      checks[0]?.('confirmed');
      await ended;
      assert.equal(trim.mock.callCount(), 0);
    });
  }

  it('does not change the members after its leadership check', async (t) => {
    const { port, core, checks } = fakeMaster();
    const changeMembers = t.mock.fn(() => ({ kind: 'rejected', problem: 'fixed-members' }));
    core.activeMaster = { changeMembers, cancelChange() {} };
    const served = membersRoutes(port, false).find(({ method }) => method === 'PUT') as Route;
    const { ended } = await abandon(t, served, '/members/d');
    checks[0]?.('confirmed');
    await ended;
    assert.equal(changeMembers.mock.callCount(), 0);
  });
});

it('a forwarded request counts as called when it reached its first node', async (t) => {
  let nowMs = 1_000_000;
  t.mock.method(Date, 'now', () => nowMs);
  const next = await serve(t, [
    putRoute(({ res, calledAt }) => sendJson(res, 200, String(calledAt))),
  ]);
  const { atMaster, core } = fakeMaster(next);
  const stepDownLater = () => {
    nowMs += 5000;
    core.activeMaster = null;
    throw new HttpProblem('fenced', '');
  };
  const url = await serve(t, [
    putRoute((context) => {
      assert.equal(context.calledAt, nowMs);
      return atMaster.serve(context, { kind: 'command', serve: stepDownLater });
    }),
  ]);
  assert.equal(await (await fetch(`${url}/x`, { method: 'PUT' })).json(), 1_000_000);
});
