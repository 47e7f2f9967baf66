/** The encodings, media types and syntax errors of request bodies. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { messages, request } from '../../../../harness/support/http/client.ts';
import { startRecovered } from '../../../../harness/support/nodes/local.ts';
import { NOT_TEXT } from '../../../../harness/support/not-text.ts';

const JSON_TYPE = 'application/json';
const NDJSON = 'application/x-ndjson';
const FORM = 'application/x-www-form-urlencoded';

/** Starts a single master, and returns a function that sends a body to it. */
async function start(t: TestContext) {
  const master = await startRecovered(t, [], { FAULT_INJECTION: 'true' });
  const send = (type: string, body: string | Uint8Array, route = 'POST /messages') => {
    const [method, path] = route.split(' ') as [string, string];
    return request(master.url + path, { method, headers: { 'content-type': type }, body });
  };
  return { master, send };
}

describe('a body', () => {
  it('gets 400 on every route if it is not UTF-8 text, and nothing is stored', async (t) => {
    const { master, send } = await start(t);
    await send(JSON_TYPE, '{}', 'PUT /consumers/jobs');
    for (const [route, type, json] of [
      ['POST /messages', JSON_TYPE, '{"message":"a"}'],
      ['POST /messages', JSON_TYPE, '{"messages":["a"]}'],
      ['POST /appends', JSON_TYPE, '{"messages":["a"],"keys":["1"]}'],
      ['POST /appends', NDJSON, '{"messages":["a"],"keys":["1"]}\n'],
      ['PUT /consumers/other', JSON_TYPE, '{"tags":["a"]}'],
      ['POST /consumers/jobs/pull', JSON_TYPE, '{"max":1}'],
      ['POST /consumers/jobs/pull-stream', NDJSON, '{"pull":{"max":1}}\n'],
      ['PUT /faults', JSON_TYPE, '{"partitionMs":0}'],
    ] as const) {
      for (const [name, encode] of Object.entries(NOT_TEXT)) {
        const { status, body } = await send(type, encode(json), route);
        assert.deepEqual([status, body.type], [400, '/problems/bad-json'], `${route}, ${name}`);
        assert.match(body.detail, /save it as UTF-8/);
      }
    }
    assert.deepEqual(await messages(master), []);
  });

  for (const [name, body, stored] of [
    ['a byte order mark', '\ufeff{"message":"é漢"}', 'é漢'],
    ['any line ends', '{\r\n"message":\r"a"\n}\r', 'a'],
    ['an escaped NUL', '{"message":"a\\u0000"}', 'a\0'],
    ['a replacement character', '{"message":"\ufffd"}', '\ufffd'],
  ] as const) {
    it(`may have ${name}`, async (t) => {
      const { master, send } = await start(t);
      await send(JSON_TYPE, body);
      assert.deepEqual(await messages(master), [stored]);
    });
  }

  it('without its double quotes gets 400 with a sentence on Windows shells', async (t) => {
    const { send } = await start(t);
    const { status, body } = await send(JSON_TYPE, '{message:Hello,w:2}');
    assert.equal(status, 400);
    assert.match(body.detail, /^the body is not valid JSON: .+\. Windows shells can remove/);
  });

  it('of another type gets 415 with the curl option that sets the type', async (t) => {
    const { send } = await start(t);
    for (const type of [FORM, 'text/plain']) {
      const { status, body } = await send(type, '{"message":"Hello"}');
      assert.equal(status, 415);
      assert.match(body.detail, /\(curl: -H content-type:application\/json\)$/);
    }
    assert.equal((await send(FORM, "'".repeat(20_000))).status, 415, 'a large body gets 415 too');
  });
});
