/**
 * Generates a client from the openapi.yaml of each release, and compiles and runs programs that use
 * it.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { compile } from '../../harness/releases/compiler.ts';
import { missingHistory, RELEASES, releasedText } from '../../harness/releases/history.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { assertCompatible } from './guard.ts';
import { type OpenApiNode, resolved } from './requests.ts';

const GENERATOR = 'tools/client-generator/node_modules/openapi-typescript/bin/cli.js';
/** Inside `node_modules`, so that the programs can resolve their packages. */
const OUT = join(ROOT, 'node_modules/.cache/generated-clients');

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

/** One program for each request and response type of each operation, addressed by `operationId`. */
function usesOf(document: OpenApiNode): [does: string, text: string][] {
  const operations = Object.values<OpenApiNode>(document.paths).flatMap(Object.values<OpenApiNode>);
  return operations.flatMap(({ operationId: id, requestBody, responses }) => {
    if (id === undefined) return [];
    const requestParts = ['parameters', ...(requestBody ? ['requestBody'] : [])];
    // Error responses are left out: new ones may be added at any time.
    const successStatuses = Object.keys(responses).filter((status) => status < '400');
    const responseParts = successStatuses.flatMap((status) => {
      const types = Object.keys(resolved(document, responses[status]).content ?? {});
      return types.map((type) => `responses'][${status}]['content']['${type}`);
    });
    const typed = (when: string, part: string) => `${when}.operations['${id}']['${part}']`;
    return [
      ...requestParts.map((part): [string, string] => [
        `${id}, request ${part}`,
        `(it: ${typed('old', part)}): ${typed('now', part)} => it`,
      ]),
      ...responseParts.map((part): [string, string] => [
        `${id}, response`,
        `(it: ${typed('now', part)}): ${typed('old', part)} => it`,
      ]),
    ];
  });
}

describe('a client generated from openapi.yaml', () => {
  const releases = missingHistory ? [] : RELEASES;
  const texts = new Map(releases.map((one) => [one as string, releasedText(one, 'openapi.yaml')]));
  texts.set('today', textOf('openapi.yaml'));

  before(async () => {
    const apis: Record<string, object> = {};
    for (const [release, text] of texts) {
      const folder = join(OUT, release);
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
      writeFileSync(join(folder, 'openapi.yaml'), text);
      writeFileSync(join(folder, 'program.ts'), PROGRAM);
      const output = `${release}/api.d.ts`;
      rmSync(join(OUT, output), { force: true });
      apis[release] = { root: `${release}/openapi.yaml`, 'x-openapi-ts': { output } };
    }
    // One process generates all clients, because loading the generator takes most of its time.
    const config = join(OUT, 'redocly.yaml');
    writeFileSync(config, JSON.stringify({ apis }));
    await promisify(execFile)(process.execPath, [GENERATOR, '--redocly', config], { cwd: ROOT });
  });

  for (const release of texts.keys()) {
    it(`of ${release} compiles and can call a current node`, async (t) => {
      const folder = join(OUT, release);
      assert.deepEqual(compile(folder, ['program.ts'], {}), []);
      const { master } = await startCluster(t, { count: 1 });
      const { useApi } = await import(pathToFileURL(join(folder, 'program.js')).href);
      assert.deepEqual(await useApi(master.url), {
        status: 'ok',
        acked: ['master', 's1'],
        duplicate: true,
        nodes: 2,
        texts: ['HELLO'],
      });
    });
  }

  for (const release of releases) {
    it(`of the current version is type-compatible with programs for ${release}`, () => {
      const programs = usesOf(parse(texts.get(release) as string));
      const lines = programs.map(([, text], index) => `export const program${index} = ${text};`);
      const imports = `import type * as old from './api.ts'; import type * as now from '../today/api.ts';`;
      writeFileSync(join(OUT, release, 'programs.ts'), [...lines, imports].join('\n'));
      const failures = compile(join(OUT, release), ['programs.ts'], { noEmit: true });
      const broken = failures.map(({ line, message, cause }) => {
        return { what: `${programs[line - 1]?.[0]}`, how: cause, detail: message };
      });
      assertCompatible(release, 'generated clients', broken);
    });
  }
});
