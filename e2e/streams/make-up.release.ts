/** What `make up STREAMS=1` starts and prints, with local processes. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { Checkout } from '../../harness/deploy/checkout.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';

const ORIGIN = 'http://127.0.0.1:8000';
const SUGGESTS_APPEND = /\/messages|self-check|acceptance/;

async function checkout(t: TestContext) {
  const base = await freePorts(11);
  const created = new Checkout();
  t.after(() => created.remove());
  const options = { cwd: created.path, env: { ...created.env, PORT_BASE: `${base}` } };
  const shell = async (command: string) =>
    (await promisify(execFile)('sh', ['-c', command], options)).stdout;
  return { shell, node: `http://127.0.0.1:${base}`, gateway: `http://127.0.0.1:${base + 10}` };
}

/** Runs the printed requests to the gateway twice, and checks their output. */
async function runSuggestions(printed: string, shell: (command: string) => Promise<string>) {
  assert.doesNotMatch(printed, SUGGESTS_APPEND);
  const commands = printed.match(/curl .*\/hello.*/g) ?? [];
  assert.equal(await shell(commands.join(' && ')), '["Hello"]');
  assert.equal(await shell(commands.join(' && ')), '["Hello","Hello"]');
}

describe('make up STREAMS=1', { skip: process.platform === 'win32' }, () => {
  if (isInDepth) {
    it('marks an empty log, passes STREAMS_CORS, and suggests requests that work twice', async (t) => {
      const { shell, node, gateway } = await checkout(t);
      const printed = await shell(`make up STREAMS=1 STREAMS_CORS=${ORIGIN}`);
      const [first = ''] = (await (await fetch(`${node}/messages`)).json()) as string[];
      assert.match(first, /^streams\/\d+ /, 'the web UI can recognize the log');
      await runSuggestions(printed, shell);
      await shell('make stop NODE=streams && make start NODE=streams');
      const { headers } = await fetch(`${gateway}/livez`, { headers: { origin: ORIGIN } });
      assert.equal(headers.get('access-control-allow-origin'), ORIGIN);
    });

    it("uses the gateway's token, and suggests no append when the log is resumed without STREAMS", async (t) => {
      const { shell } = await checkout(t);
      const up = 'make up FAILOVER=1 API_TOKEN=secret-of-the-nodes';
      const printed = await shell(`${up} STREAMS=1 STREAMS_TOKEN=secret-of-the-gateway`);
      assert.doesNotMatch(printed, /secret/);
      await runSuggestions(printed, shell);
      const resumed = await shell(`make down && ${up}`);
      assert.doesNotMatch(resumed, SUGGESTS_APPEND);
      assert.match(resumed, /This log stores streams; to serve them, add STREAMS=1/);
    });
  }

  for (const file of ['docker-compose.yml', 'docker-compose.failover.yml']) {
    it(`passes STREAMS_CORS to the gateway of ${file}`, () => {
      const { services } = parse(readFileSync(file, 'utf8'), { merge: true });
      // Compose takes a variable without a value from its own environment.
      assert.equal(services.streams.environment.STREAMS_CORS, null);
    });
  }
});
