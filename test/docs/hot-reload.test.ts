/** Runs the example of docs/build/workers.md twice, as a development server does at a hot reload. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ConsumeOptions, Handler } from '../../src/client.ts';
import { clientOf } from '../client/support.ts';
import { startMaster } from '../support/nodes/local.ts';
import { waitFor } from '../support/wait.ts';
import { textOf } from './pages.ts';

const [, EXAMPLE = ''] =
  /## Hot reloads\n.*?```ts\n(.*?)```/s.exec(textOf('docs/build/workers.md')) ?? [];

it('only the new handler gets messages after a hot reload', async (t) => {
  const log = clientOf([await startMaster(t, [])], { signal: t.signal });
  const global: { mailWorker?: AbortController } = {};
  const handled: string[] = [];
  const workers: Promise<void>[] = [];
  const consume = (name: string, options: ConsumeOptions, handler: Handler) => {
    workers.push(log.consume(name, options, handler));
    return Promise.resolve();
  };
  for (const version of ['old', 'new']) {
    const handler = () => void handled.push(version);
    new Function('globalThis', 'log', 'handler', EXAMPLE)(global, { consume }, handler);
    if (version === 'new') await workers[0];
    await log.append(['a', 'b'], { tags: ['mail'] });
    await waitFor(`the ${version} handler`, () => handled.length === 2 * workers.length);
  }
  global.mailWorker?.abort();
  await workers[1];
  assert.deepEqual(handled, ['old', 'old', 'new', 'new']);
});
