/**
 * Errors for bodies and headers that a shell has mangled include a command that works in that
 * shell.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { messages, request } from '../../../../harness/support/http/client.ts';
import { startRecovered } from '../../../../harness/support/nodes/local.ts';

const JSON_TYPE = 'application/json';
const FORM = 'application/x-www-form-urlencoded';

/** Starts a single master, and returns a function that posts a body to it. */
async function start(t: TestContext) {
  const master = await startRecovered(t, []);
  const url = `${master.url}/messages`;
  const send = (type: string, body: string | Uint8Array) =>
    request(url, { method: 'POST', headers: { 'content-type': type }, body });
  /** The PowerShell command that the error suggests. */
  const line =
    `irm ${url} -Method POST -ContentType 'application/json;charset=utf-8' ` +
    "-Body (ConvertTo-Json @{message='Hello'; w=2})";
  return { master, line, send };
}

describe('a body without its double quotes', () => {
  it('gets 400 with a PowerShell command that has no double quotes', async (t) => {
    const { line, send } = await start(t);
    for (const sent of ['{message:Hello,w:2}', '{message:Hello', "'{message:Hello world,w:2}'"]) {
      const { status, body } = await send(JSON_TYPE, sent);
      assert.equal(status, 400);
      assert.match(body.detail, /shell has removed its double quotes/);
      assert(body.detail.endsWith(line) && !body.detail.includes('"'), body.detail);
    }
  });

  it('gets 415 with that command if the shell has also split the Content-Type argument', async (t) => {
    const { line, send } = await start(t);
    const { status, body } = await send(FORM, "'{message:Hello,w:2}'");
    assert.equal(status, 415);
    assert.match(body.detail, /application\/json.*shell has removed quotes/);
    assert(body.detail.endsWith(line), body.detail);
  });
});

describe('a body', () => {
  it('may be in UTF-16', async (t) => {
    const { master, send } = await start(t);
    await send(JSON_TYPE, Buffer.from('\ufeff{"message":"é漢"}', 'utf16le'));
    assert.deepEqual(await messages(master), ['é漢']);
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
