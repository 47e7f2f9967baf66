/**
 * `openapi.yaml` is valid, matches the routes and problems in the sources, and is served by every
 * node.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { lint, loadConfig } from '@redocly/openapi-core';
import { Ajv2020 } from 'ajv/dist/2020.js';
import {
  DOCUMENT,
  escapeSegment,
  lookUp,
  objects,
  type Pointer,
  type Schema,
} from '../../harness/openapi/document.ts';
import { checkContent, checkValue } from '../../harness/openapi/responses.ts';
import { generateJson } from '../../harness/openapi/source.ts';
import { MASTER } from '../../harness/server/api/served-routes.ts';
import { request } from '../../harness/support/http/client.ts';
import { startCluster, startMembers } from '../../harness/support/nodes/local.ts';
import { PROBLEMS } from '../../src/lib/protocol/problems.ts';
import { DESCRIPTION_FILE } from '../../src/lib/server/api/openapi.ts';
import type { NodePort } from '../../src/lib/server/api/ports.ts';
import { nodeRoutes } from '../../src/lib/server/api/routes.ts';
import type { Route } from '../../src/lib/server/http/inbound/server.ts';
import { readSourceFile } from '../../src/lib/server/http/inbound/static-response.ts';

const ROOT = join(import.meta.dirname, '../../');

/** The operations with this tag, formatted for comparison with the implemented routes. */
function documentedRoutes(node: string): string[] {
  return Object.entries(DOCUMENT.paths).flatMap(([path, item]) =>
    Object.entries(item)
      .filter(([, { tags }]) => tags?.includes(node))
      .map(([method]) => {
        const at: Pointer = `#/paths/${escapeSegment(path)}/${method}`;
        const { value: operation } = lookUp(at);
        const tokens: string[] = (operation.security ?? []).flatMap(Object.keys);
        const types = Object.keys(lookUp(`${at}/responses/200`).value.content);
        return formatRoute(method, path.replaceAll(/\{\w+\}/g, '{}'), tokens, types);
      }),
  );
}

function implementedRoutes(routes: readonly Route[]): string[] {
  const tokens = { open: [], client: ['apiToken'], cluster: ['clusterToken'] };
  return routes.map(({ method, path, access, produces }) =>
    formatRoute(method, path, tokens[access], produces),
  );
}

function formatRoute(
  method: string,
  path: string,
  tokens: string[],
  types: readonly string[],
): string {
  const plain = types.map((type) => type.replace(/;.*/, ''));
  return `${method.toUpperCase()} ${path} (${tokens}) -> ${plain}`;
}

describe('openapi.yaml', () => {
  it('matches the generated JSON that nodes serve', () => {
    const isSame = readSourceFile(DESCRIPTION_FILE) === generateJson();
    assert(isSame, 'openapi.yaml has changed: run `npm run openapi`');
  });

  it('passes the linter and has the version of package.json', async () => {
    const config = await loadConfig({ configPath: join(ROOT, 'redocly.yaml') });
    const problems = await lint({ ref: join(ROOT, 'openapi.yaml'), config });
    const lines = problems.map((problem) => `${problem.location[0]?.pointer}: ${problem.message}`);
    assert.deepEqual(lines, []);
    const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
    assert.equal(DOCUMENT.info.version, manifest.version);
  });

  it('has no `$ref` with siblings other than `description`, which client generators would drop', () => {
    for (const [place, { $ref, description: _, ...more }] of objects(DOCUMENT)) {
      if (typeof $ref === 'string') assert.deepEqual(more, {}, place);
    }
  });

  it('has no unused components and no dangling references', () => {
    const all = [...objects(DOCUMENT)];
    const targets = new Set(all.map(([, value]) => value.$ref).filter(Boolean));
    for (const target of targets) assert.doesNotThrow(() => lookUp(target), target);
    const part = /^#\/components\/(?!securitySchemes)\w+\/\w+$/;
    const parts = all.map(([place]) => place).filter((place) => part.test(place));
    assert(parts.length > 100);
    for (const place of parts) assert(targets.has(place), place);
  });

  /** All objects reachable from this part of the operations, with their pointers. */
  const reachableFrom = (part: 'requestBody' | 'responses') => {
    const found = new Map<Pointer, Schema>();
    const follow = (place: Pointer) => {
      const { pointer, value } = lookUp(place);
      if (found.has(pointer)) return;
      for (const [at, schema] of objects(value, pointer)) {
        found.set(at, schema);
        if (typeof schema.$ref === 'string') follow(schema.$ref);
      }
    };
    for (const [place, operation] of objects(DOCUMENT.paths, '#/paths')) {
      if (operation[part] !== undefined) follow(`${place}/${part}`);
    }
    return [...found];
  };
  const isClosed = ({ additionalProperties, unevaluatedProperties }: Schema) =>
    additionalProperties === false || unevaluatedProperties === false;
  const nameOf = ([place]: readonly [Pointer, Schema]) => place.split('/').at(-1);

  it('allows unknown fields in responses, so that current clients accept later versions', () => {
    const responseObjects = reachableFrom('responses');
    assert(responseObjects.length > 1000, `${responseObjects.length}`);
    assert.deepEqual(responseObjects.filter(([, schema]) => isClosed(schema)).map(nameOf), []);
    // With added fields a response may match two schemas, so only the mutually exclusive event
    // types may use `oneOf`.
    const choices = responseObjects.filter(([, { oneOf }]) => oneOf !== undefined);
    assert.deepEqual(choices.map(nameOf), ['LogEvent']);

    const client = new Ajv2020({ strict: false });
    client.addSchema(DOCUMENT, 'served');
    const addField = (_: string, value: unknown) =>
      typeof value === 'object' && value !== null && !Array.isArray(value)
        ? { ...value, later: 1 }
        : value;
    let count = 0;
    for (const [place, { schema, example, examples = {} }] of responseObjects) {
      const named: { value: unknown }[] = schema === undefined ? [] : Object.values(examples);
      for (const value of [example, ...named.map((entry) => entry.value)]) {
        if (schema === undefined || typeof value !== 'object') continue;
        count += 1;
        const validate = client.compile({ $ref: `served${place}/schema` });
        assert(
          validate(JSON.parse(JSON.stringify(value, addField))),
          client.errorsText(validate.errors),
        );
      }
    }
    assert(count > 25, `${count}`);
  });

  it('forbids unknown fields in request bodies, except in those that nodes send to each other', () => {
    const open = reachableFrom('requestBody').filter(([place, schema]) => {
      const isObjectSchema = schema.type === 'object' && schema.properties !== undefined;
      return isObjectSchema && !isClosed(schema) && place !== '#/components/schemas/FaultSettings';
    });
    const names = ['Announcement', 'Frame', 'MemberList', 'items', 'x-item-schema'];
    assert.deepEqual(open.map(nameOf).sort(), names);
  });

  it('has examples that match their schemas', () => {
    let count = 0;
    for (const [place, value] of objects(DOCUMENT)) {
      if (value.schema === undefined) continue;
      const { example, examples = {} } = value;
      const named: { value: unknown }[] = Object.values(examples);
      const all = example === undefined ? named.map((entry) => entry.value) : [example];
      for (const sample of all) {
        count += 1;
        const isText = value['x-item-schema'] !== undefined && typeof sample === 'string';
        if (isText) checkContent(place, sample, place);
        else checkValue(`${place}/schema`, sample, place);
      }
    }
    assert(count > 25, `${count}`);
  });

  const masterLength = () => Promise.resolve(0);
  const kinds = [
    ['a master', ['master'], { master: MASTER, masterLength: null }],
    ['a secondary', ['secondary'], { master: null, masterLength: null }],
    ['a member', ['master', 'secondary', 'member'], { master: MASTER, masterLength }],
  ] as const;
  for (const [kind, tags, options] of kinds) {
    it(`lists exactly the routes of ${kind}`, () => {
      const node = { nodeId: 'a', faultInjection: true, ...options };
      const routes = nodeRoutes({} as NodePort, node);
      const all = new Set(tags.flatMap(documentedRoutes));
      assert.deepEqual([...all].sort(), implementedRoutes(routes).sort());
    });
  }

  it('lists exactly the implemented problems, with their statuses and titles', () => {
    const constants = Object.values(DOCUMENT.components.schemas).flatMap(({ properties }) => {
      const [, name] = /^\/problems\/(.*)$/.exec(properties?.type?.const) ?? [];
      return name === undefined
        ? []
        : [[name, [properties.status.const, properties.title.examples[0]]] as const];
    });
    const sorted = (problems: object) => Object.entries(problems).sort();
    // A problem may have two schemas, with and without route-specific fields.
    assert.deepEqual(sorted(Object.fromEntries(constants)), sorted(PROBLEMS));
    for (const [name, documented] of constants) {
      assert.deepEqual(documented, [...PROBLEMS[name as keyof typeof PROBLEMS]], name);
    }
  });
});

describe('the query parameters of openapi.yaml', () => {
  it('are exactly those that nodes accept', async (t) => {
    const settings = { FAULT_INJECTION: true };
    const { master, secondaries } = await startCluster(t, { count: 1, master: settings });
    const [member] = (await startMembers(t)).nodes;
    const byTag = { master, secondary: secondaries[0], member };
    let count = 0;
    for (const [path, item] of Object.entries(DOCUMENT.paths)) {
      for (const [method, { tags, parameters = [] }] of Object.entries(item)) {
        // These internal requests allow unknown fields, for forward compatibility.
        const isOpen = path === '/heartbeat' || `${method} ${path}` === 'post /replicate';
        if (tags === undefined || isOpen) continue;
        count += 1;
        const all = parameters.map(({ $ref, ...inline }) => ($ref ? lookUp($ref).value : inline));
        const names = all
          .filter((parameter) => parameter.in === 'query')
          .map((parameter) => parameter.name);
        const { url } = byTag[tags[0] as keyof typeof byTag] as { url: string };
        const target = `${path.replace('{seq}', '1').replace(/\{\w+\}/, 's1')}?nothing=1`;
        const { body } = await request(url + target, { method: method.toUpperCase() });
        const known =
          names.length === 0 ? 'this route has none' : `known parameters: ${names.join(', ')}`;
        assert.equal(body.detail, `unknown query parameter 'nothing'; ${known}`, target);
      }
    }
    assert(count > 15, `${count} routes`);
  });
});

describe('GET /openapi.json', () => {
  it('returns the same document on every node without a token, and 304 for a matching ETag', async (t) => {
    const environment = { API_TOKEN: 'sesame', CLUSTER_TOKEN: 'open'.repeat(4) };
    const settings = { master: environment, secondary: environment };
    const { master, secondaries } = await startCluster(t, { count: 1, ...settings });
    let headers = {};
    for (const { url } of [master, ...secondaries]) {
      const whole = await request(`${url}/openapi.json`);
      assert.deepEqual(whole.body, DOCUMENT);
      headers = { 'if-none-match': `"x", ${whole.headers.get('etag')}` };
    }
    assert.equal((await request(`${master.url}/openapi.json`, { headers })).status, 304);
  });
});
