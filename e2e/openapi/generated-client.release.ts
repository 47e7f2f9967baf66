/** Generates a client from openapi.yaml as docs/reference/http-api.md says, and compiles and runs a program that uses it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { ROOT } from '../../harness/manual/pages.ts';
import { compile } from '../../harness/releases/compiler.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';

const GENERATOR = 'tools/client-generator/node_modules/openapi-typescript/bin/cli.js';
/** Inside `node_modules`, so that the program can resolve its packages. */
const OUT = join(ROOT, 'node_modules/.cache/generated-client');

/** Compiles only while every member has its exact type. */
const PROGRAM = `
import createClient from 'openapi-fetch';
import type { paths } from './api.ts';

export async function useApi(baseUrl: string) {
  const client = createClient<paths>({ baseUrl });
  const health = await client.GET('/health');
  const status: 'ok' | 'degraded' | 'read-only' | 'recovering' | undefined = health.data?.status;

  const key = { header: { 'Idempotency-Key': 'order-17' } };
  const append = () => client.POST('/messages', { params: key, body: { message: 'Hello', w: 'all' } });
  const { data: first } = await append();
  // @ts-expect-error Responses may get new fields, but a misspelt field is still an error.
  void first?.aked;
  const { data: second } = await append();
  const duplicate: true | undefined = second && 'duplicate' in second ? second.duplicate : undefined;

  const { error } = await client.POST('/messages', { body: { message: 'Hello', w: 9 } });
  const nodes: number | undefined = error?.type === '/problems/w-exceeds-cluster' ? error.n : undefined;

  const json = createClient<paths, 'application/json'>({ baseUrl });
  const { data: messages } = await json.GET('/messages', { params: { query: { from: 1 } } });
  const texts: string[] | undefined = messages?.map((message) => message.toUpperCase());
  return { status, acked: first?.acked, duplicate, nodes, texts };
}
`;

it('a client generated from openapi.yaml compiles and can call a node', async (t) => {
  rmSync(OUT, { recursive: true, force: true });
  mkdirSync(OUT, { recursive: true });
  writeFileSync(join(OUT, 'package.json'), '{"type":"module"}');
  writeFileSync(join(OUT, 'program.ts'), PROGRAM);
  const args = [GENERATOR, 'openapi.yaml', '--output', join(OUT, 'api.d.ts')];
  await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  assert.deepEqual(compile(OUT, ['program.ts'], {}), []);

  const { master } = await startCluster(t, { count: 1 });
  const { useApi } = await import(pathToFileURL(join(OUT, 'program.js')).href);
  assert.deepEqual(await useApi(master.url), {
    status: 'ok',
    acked: ['master', 's1'],
    duplicate: true,
    nodes: 2,
    texts: ['HELLO'],
  });
});
