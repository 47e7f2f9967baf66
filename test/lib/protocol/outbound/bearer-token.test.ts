/** The fallback between the quoted and unquoted forms of a bearer token. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sendWithToken } from '../../../../src/lib/protocol/outbound/bearer-token.ts';

const FORMS = ['secret', '"secret"', "'secret'"] as const;
const PAIRS = [...FORMS.map((form) => ['secret', form] as const), ['"secret"', 'secret'] as const];
let nodes = 0;

/** A fake node that accepts only this token. `sent` records the `Authorization` headers. */
function nodeWith(expected: string) {
  nodes += 1;
  const url = `http://node-${nodes}/messages`;
  const sent: (string | undefined)[] = [];
  const send = async (authorization?: string, isOneShot = false) => {
    const request = async (headers: Readonly<Record<string, string>>) => {
      sent.push(headers.authorization);
      return new Response('', {
        status: headers.authorization === `Bearer ${expected}` ? 200 : 401,
      });
    };
    const headers = authorization === undefined ? {} : { authorization };
    return (await sendWithToken(url, headers, request, isOneShot)).status;
  };
  return { sent, send };
}

for (const [given, expected] of PAIRS) {
  it(`authenticates with ${given} at a node that expects ${expected}`, async () => {
    const { sent, send } = nodeWith(expected);
    assert.equal(await send(`Bearer ${given}`), 200);
    sent.length = 0;
    assert.equal(await send(`Bearer ${given}`, true), 200);
    assert.deepEqual(sent, [`Bearer ${expected}`], 'the accepted form is remembered');
  });
}

it('tries a wrong token once in each form, and only once for a one-shot request', async () => {
  const { sent, send } = nodeWith('another');
  assert.equal(await send('Bearer secret'), 401);
  assert.deepEqual(
    sent,
    FORMS.map((form) => `Bearer ${form}`),
  );
  assert.equal(await send('Bearer secret', true), 401);
  assert.deepEqual(sent.slice(3), ['Bearer secret']);
  assert.equal(await send(), 401);
  assert.deepEqual(sent.slice(4), [undefined], 'a request without a token is sent once');
});
