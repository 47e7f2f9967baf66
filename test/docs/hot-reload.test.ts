/** Runs the example of docs/build/jobs.md twice, as a development server does at a hot reload. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { EventLog, event } from '../../src/events.ts';

const [, EXAMPLE = ''] =
  /## Hot reloads\n.*?```ts\n(.*?)```/s.exec(textOf('docs/build/jobs.md')) ?? [];

it('only the new handler gets jobs after a hot reload', async (t) => {
  const log = clientOf([await startMaster(t, [])], { signal: t.signal });
  const events = new EventLog(log, { sent: event(() => ['to:hooks']) });
  const global: { hooksWorker?: AbortController } = {};
  const handled: string[] = [];
  const workers: Promise<void>[] = [];
  const work = (...args: Parameters<typeof events.work>) => {
    workers.push(events.work(...args));
    return Promise.resolve();
  };
  for (const version of ['old', 'new']) {
    const handlers = { sent: () => void handled.push(version) };
    new Function('globalThis', 'events', 'handlers', EXAMPLE)(global, { work }, handlers);
    if (version === 'new') await workers[0];
    await events.append([{ type: 'sent' }, { type: 'sent' }]);
    await waitFor(`the ${version} handler`, () => handled.length === 2 * workers.length);
  }
  global.hooksWorker?.abort();
  await workers[1];
  assert.deepEqual(handled, ['old', 'old', 'new', 'new']);
});
