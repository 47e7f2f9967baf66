/** What docs/build/streams.md states about the AI SDK's transport, against a real gateway. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { runIn } from '../../harness/deploy/shop.ts';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { startGateway } from '../../harness/streams/gateway.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { LOSSES, startLossyProxy } from './official-proxy.ts';

const APP = 'e2e/streams/official-app';
/** The first POST starts the text, and each later POST has one token. */
const POST_OF_SECOND_TOKEN = 3;

it('the lock file of the AI SDK app names no registry', () => {
  assert.doesNotMatch(textOf(`${APP}/package-lock.json`), /"resolved": "\w+:\/\//);
});

it('the AI SDK transport', async (suite) => {
  const project = newDirectory(suite);
  cpSync(join(ROOT, APP), project, { recursive: true });
  await runIn(project, 'npm ci --ignore-scripts');
  const { master } = await startCluster(suite, { count: 1 });
  const gateway = await startGateway(suite, [master]);
  const chat = [process.execPath, join(project, 'chat.mjs')];

  await suite.test('delivers each token once if no response is lost', async (t) => {
    const url = `${gateway.url}/replies/intact`;
    const run = new CommandRun(t, [...chat, url, url], {});

    assert.equal(await run.succeeded(), 'one two three\n');
  });

  for (const [index, [loss, lose]] of Object.entries(LOSSES).entries()) {
    await suite.test(`delivers a token twice after ${loss}`, async (t) => {
      const proxy = await startLossyProxy(t, gateway, lose, POST_OF_SECOND_TOKEN);
      const path = `/replies/${index}`;
      const run = new CommandRun(t, [...chat, proxy.url + path, gateway.url + path], {});

      assert.equal(await run.succeeded(), 'one two two three\n');
      assert.deepEqual(new Set(proxy.producerIds), new Set([undefined]));
    });
  }
});
