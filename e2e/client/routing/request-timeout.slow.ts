/** A node returns 408 if the client's process pauses in the middle of a request, as in a handler that blocks. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../../harness/python/support.ts';
import { clientOf, json } from '../../../harness/sdk/client/support.ts';
import { messages } from '../../../harness/support/http/client.ts';
import { startProxy } from '../../../harness/support/http/http-proxy.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';

const TIMED_OUT = { type: '/problems/request-timeout', status: 408, detail: 'too slow' };

/** Starts a master behind a proxy that returns 408 for the first two requests to each path of a worker. */
async function startTimingOut(t: TestContext) {
  const { master } = await startCluster(t, { count: 0 });
  await clientOf([master]).append('job', { tags: ['job'] });
  const paths = ['/consumers/jobs', '/consumers/jobs/pull', '/messages'].flatMap((path) => [
    path,
    path,
  ]);
  const proxy = await startProxy(t, (path, res) => {
    if (!paths.includes(path)) return master.url + path;
    paths.splice(paths.indexOf(path), 1);
    json(res, 408, TIMED_OUT);
    return null;
  });
  const verify = async () => {
    assert.deepEqual([await messages(master), paths], [['job', 'attempt 1'], []]);
  };
  return { proxy, verify };
}

describe('a worker retries a 408, and loses no attempt', () => {
  it('in TypeScript', async (t) => {
    const { proxy, verify } = await startTimingOut(t);
    const stop = new AbortController();
    await clientOf([proxy]).consume('jobs', { tags: ['job'], signal: stop.signal }, (entry) => {
      stop.abort();
      return { message: `attempt ${entry.attempt}`, tags: [] };
    });
    await verify();
  });

  it('in Python', { skip }, async (t) => {
    const { proxy, verify } = await startTimingOut(t);
    const program = `
stop = threading.Event()
def handle(entry):
    stop.set()
    return {"message": f"attempt {entry['attempt']}", "tags": []}
Log(*nodes).consume("jobs", handle, tags=["job"], stop=stop)`;
    await python(t, [proxy], program).succeeded();
    await verify();
  });
});

it('a call without retries is resent once after a 408', async (t) => {
  const { master } = await startCluster(t, { count: 0 });
  let timeouts = 1;
  const proxy = await startProxy(t, (path, res) => {
    if (timeouts === 0) return master.url + path;
    timeouts -= 1;
    json(res, 408, TIMED_OUT);
    return null;
  });
  const client = clientOf([proxy]);
  assert.deepEqual((await client.read({ readConcern: 'local' })).messages, []);
  timeouts = 2;
  await assert.rejects(client.read({ readConcern: 'local' }), { status: 408 });
});
