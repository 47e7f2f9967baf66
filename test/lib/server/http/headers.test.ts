import assert from 'node:assert/strict';
import crypto from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { describe, it } from 'node:test';
import type { HttpProblem } from '../../../../src/lib/protocol/problems.ts';
import {
  hasBearerToken,
  matchesEtag,
  parseIdempotencyKey,
  parsePrefer,
  preferredType,
  requireContentType,
} from '../../../../src/lib/server/http/headers.ts';

function request(headers: Record<string, string | string[]>): IncomingMessage {
  const headersDistinct = Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, [value].flat()]),
  );
  return { headers, headersDistinct } as unknown as IncomingMessage;
}

describe('requireContentType', () => {
  const table: [headers: Record<string, string>, accepted: boolean][] = [
    [{ 'content-type': 'application/json' }, true],
    [{ 'content-type': 'Application/JSON; Charset="UTF-8"' }, true],
    [{ 'content-type': 'application/json;charset=utf8;x=y' }, true],
    [{ 'content-type': 'application/json', 'content-encoding': 'Identity' }, true],
    [{ 'content-type': 'application/json', 'content-encoding': 'gzip' }, false],
    [{ 'content-type': 'application/json; charset=latin1' }, false],
    [{ 'content-type': 'application/jsonp' }, false],
    [{ 'content-type': 'text/plain' }, false],
    [{}, false],
  ];
  for (const [headers, accepted] of table) {
    it(`${accepted ? 'accepts' : 'rejects'} ${JSON.stringify(headers)} for JSON`, () => {
      const check = () => requireContentType(request(headers), 'application/json');
      if (accepted) check();
      else assert.throws(check, { problem: 'unsupported-media-type' });
    });
  }

  it('reports the expected and the received type', () => {
    const check = (headers = {}) => requireContentType(request(headers), 'application/json');
    assert.throws(check, /no content-type/);
    assert.throws(
      () => check({ 'content-type': 'text/plain' }),
      (error: HttpProblem) => {
        assert.match(error.message, /application\/json.*'text\/plain'/);
        return error.allHeaders('r1').Accept === 'application/json';
      },
    );
  });
});

describe('preferredType', () => {
  const json = 'application/json';
  const lines = 'application/x-ndjson';
  const events = 'text/event-stream';
  const table: [accept: string | undefined, type: string | null][] = [
    [undefined, json],
    ['', json],
    [' ', json],
    ['*/*', json],
    ['application/*', json],
    ['APPLICATION/JSON;q=0.1', json],
    ['application/json; charset=utf-8; q=1', json],
    ['text/html, application/json', json],
    ['text/event-stream, application/json', json],
    ['application/*;q=0, application/json;q=0.5', json],
    ['*/*, application/json;q=0', lines],
    ['application/json;q=0, */*', lines],
    ['application/x-ndjson, */*;q=0.5', lines],
    ['application/json;q=0.4, application/x-ndjson;q=0.5', lines],
    ['text/event-stream', events],
    ['text/*', events],
    ['text/html', null],
    ['application/json;q=0', null],
    ['application/json;q=nonsense', null],
    ['*/*;q=0', null],
    [';', null],
  ];
  for (const [accept, type] of table) {
    it(`chooses ${type} for 'Accept: ${accept}'`, () => {
      assert.equal(preferredType(accept, [json, lines, events]), type);
    });
  }
});

describe('parsePrefer', () => {
  const wait = (seconds: number, text = `${seconds}`) => ({
    waitMs: seconds * 1000,
    applied: `wait=${text}`,
  });
  const table: [header: string | string[] | undefined, preference: object | null][] = [
    [undefined, null],
    ['', null],
    ['wait=5', wait(5)],
    ['wait=0', wait(0)],
    ['Wait = "7"', wait(7)],
    ['wait=5; foo=bar', wait(5)],
    ['return=minimal, wait=5', wait(5)],
    ['wait=5, wait=9', wait(5)],
    [['return=minimal', 'wait=3'], wait(3)],
    ['respond-async', { waitMs: 0, applied: 'respond-async' }],
    ['respond-async, wait=2', wait(2)],
    ['foo="a, wait=9; \\"b\\"", wait=5', wait(5)],
    ['foo; bar="wait=9"', null],
    ['return=minimal; wait=5', wait(5)],
    ['wait=1.5', wait(1.5)],
    ['wait=5s', wait(5)],
    ['wait=5000ms', wait(5)],
    ['wait="0.25 s"', wait(0.25)],
    ['wait=0.0701', wait(0.07)],
    [`wait=${Number.MAX_SAFE_INTEGER}`, wait(10 ** 12)],
    [`wait=${Number.POSITIVE_INFINITY}`, null],
    ['waiting=5, wait-for=6, wait.ms=7', null],
  ];
  for (const [header, preference] of table) {
    it(`parses ${JSON.stringify(header)} as ${JSON.stringify(preference)}`, () => {
      assert.deepEqual(parsePrefer(header), preference);
    });
  }

  const unreadable = ['wait=-1', 'wait=soon', 'wait', 'wait=', 'wait="5', 'wait:5', 'wait=5m'];
  for (const header of [...unreadable, 'respond-async, wait=x, wait=5']) {
    it(`rejects '${header}' instead of waiting forever`, () => {
      assert.throws(() => parsePrefer(header), {
        problem: 'bad-request',
        message: /number of seconds, such as wait=5/,
      });
    });
  }
});

describe('parseIdempotencyKey', () => {
  const table: [value: string, key: string][] = [
    ['abc', 'abc'],
    ['"abc"', 'abc'],
    ['"a \\"b\\" \\\\"', 'a "b" \\'],
    ['8e03978e-40d5-43dd-bc93-6894a57f9324', '8e03978e-40d5-43dd-bc93-6894a57f9324'],
    ['x'.repeat(255), 'x'.repeat(255)],
    [`"${'x'.repeat(255)}"`, 'x'.repeat(255)],
  ];
  for (const [value, key] of table) {
    it(`parses ${value.slice(0, 40)} as the key ${key.slice(0, 40)}`, () => {
      assert.equal(parseIdempotencyKey(request({ 'idempotency-key': value })), key);
    });
  }

  it('returns null without the header', () => {
    assert.equal(parseIdempotencyKey(request({})), null);
  });

  const invalid = [
    '',
    '""',
    '"abc',
    '"a"b"',
    '"a\\b"',
    'é',
    'a\tb',
    'x'.repeat(256),
    ['a', 'b'],
    [],
  ];
  for (const value of invalid) {
    it(`rejects ${JSON.stringify(value).slice(0, 40)}`, () => {
      assert.throws(() => parseIdempotencyKey(request({ 'idempotency-key': value })), {
        problem: 'bad-idempotency-key',
        status: 400,
      });
    });
  }
});

describe('matchesEtag', () => {
  const table: [header: string | undefined, matches: boolean][] = [
    [undefined, false],
    ['*', true],
    ['"L.1.3"', true],
    ['W/"L.1.3"', true],
    ['"other", "L.1.3"', true],
    ['"other"', false],
    ['L.1.3', false],
    ['', false],
  ];
  for (const [header, matches] of table) {
    it(`returns ${matches} for "L.1.3" with 'If-None-Match: ${header}'`, () => {
      assert.equal(matchesEtag(header, '"L.1.3"'), matches);
    });
  }
});

describe('hasBearerToken', () => {
  const table: [authorization: string | undefined, admitted: boolean][] = [
    ['Bearer secret', true],
    ['bearer  secret', true],
    ['Bearer "secret"', true],
    ["Bearer 'secret'", true],
    [`Bearer "secret'`, false],
    ['Bearer "secre"', false],
    ['Bearer ""', false],
    ['Bearer secre', false],
    ['Bearer secret ', false],
    ['Basic secret', false],
    ['secret', false],
    ['Bearer ', false],
    [undefined, false],
  ];
  for (const [authorization, admitted] of table) {
    it(`${admitted ? 'accepts' : 'rejects'} 'Authorization: ${authorization}'`, () => {
      const headers: Record<string, string> = authorization === undefined ? {} : { authorization };
      assert.equal(hasBearerToken(request(headers), 'secret'), admitted);
    });
  }

  it('requires the quotes of a token that is configured with quotes', () => {
    for (const [sent, admitted] of [
      [`'"secret"'`, true],
      ['"secret"', true],
      ['secret', false],
    ] as const) {
      const authorization = `Bearer ${sent}`;
      assert.equal(hasBearerToken(request({ authorization }), '"secret"'), admitted, sent);
    }
  });

  it('compares digests of equal length in constant time, for any input', (t) => {
    const compare = t.mock.method(crypto, 'timingSafeEqual');
    syncBuiltinESMExports();
    t.after(() => syncBuiltinESMExports());
    const sent = ['', 'Bearer s', 'Bearer secret', `Bearer ${'x'.repeat(10_000)}`, 'Basic secret'];
    for (const authorization of sent) hasBearerToken(request({ authorization }), 'secret');
    const lengths = compare.mock.calls.map(({ arguments: [a, b] }) => [a.byteLength, b.byteLength]);
    assert.ok(lengths.length >= sent.length);
    assert.deepEqual(lengths, Array(lengths.length).fill([32, 32]));
  });
});
