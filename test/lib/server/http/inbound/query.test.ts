import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serve } from '../../../../../harness/server/api/serve.ts';
import { HttpProblem } from '../../../../../src/lib/protocol/problems.ts';
import {
  parsePosition,
  parseQuery,
  positiveParameter,
  timeParameter,
} from '../../../../../src/lib/server/http/inbound/query.ts';
import { sendJson } from '../../../../../src/lib/server/http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../../../../src/lib/server/http/inbound/server.ts';

describe('the router', () => {
  const echo = route('GET', '/', 'open', JSON_ONLY, ({ res, queryValues }) =>
    sendJson(res, 200, JSON.stringify([...queryValues])),
  );
  const prepare = () => {
    throw new HttpProblem('not-found', 'no such secondary');
  };
  const table: [
    name: string,
    declared: Partial<Route>,
    query: string,
    status: number,
    body: RegExp,
  ][] = [
    ['any parameter by default', {}, 'a=1', 400, /'a'; this route has none/],
    ['a declared parameter', { query: ['a'] }, 'a=1', 200, /\["a","1"\]/],
    ['an undeclared parameter', { query: ['a'] }, 'b=1', 400, /known parameters: a/],
    ['a repeated parameter', { query: ['a'] }, 'a=1&a=2', 400, /given twice/],
    ['an unchecked query', { query: 'unchecked' }, 'a=1&a=2', 200, /^\[\]/],
    [
      'a missing token, before it checks the query',
      { access: 'client' },
      'a=1',
      401,
      /Authorization: Bearer/,
    ],
    ['a problem of `prepare`, before it checks the query', { prepare }, 'a=1', 404, /secondary/],
  ];
  for (const [name, declared, query, status, body] of table) {
    it(`returns ${status} for ${name}`, async (t) => {
      const url = await serve(t, [{ ...echo, ...declared }], { apiToken: 'secret' });
      const response = await fetch(`${url}/?${query}`);
      assert.equal(response.status, status);
      assert.match(await response.text(), body);
    });
  }
});

describe('parseQuery', () => {
  const invalid: [query: string, known: string[], detail: RegExp][] = [
    ['form=3', ['from', 'limit'], /unknown query parameter 'form'; known parameters: from, limit/],
    ['from=3', [], /unknown query parameter 'from'; this route has none/],
    ['w=2', [], /this route has none; an append takes 'w' in its body/],
    ['from=3&from=3', ['from'], /'from' is given twice/],
  ];
  for (const [query, known, message] of invalid) {
    it(`rejects '${query}' if the known parameters are [${known}]`, () => {
      assert.throws(() => parseQuery(query, known), { problem: 'bad-request', message });
    });
  }
});

describe('positiveParameter', () => {
  const values = new Map(Object.entries({ from: '3', limit: '0' }));

  it('rejects 0, and names the parameter', () => {
    assert.throws(() => positiveParameter(values, 'limit', 9), {
      problem: 'bad-range',
      message: /'limit' must be an integer from 1/,
    });
  });
});

describe('timeParameter', () => {
  const table: [text: string, time: string | null][] = [
    ['2028-02-29T01:00:00.5+01:00', '2028-02-29T00:00:00.500Z'],
    ['2016-12-31T23:59:60Z', '2017-01-01T00:00:00.000Z'],
    ['2026-02-29T00:00:00Z', null],
    ['2026-04-31t00:00:00z', null],
    ['2026-04-30T23:60:00Z', null],
    ['2026-04-30T23:60Z', null],
    ['2026-13-24T18:00:00Z', null],
    ['2026-12-24', null],
    ['yesterday', null],
    ['1798135200', '2026-12-24T18:00:00.000Z'],
  ];
  for (const [text, time] of table) {
    it(`parses ${text} as ${time}`, () => {
      const read = () => timeParameter(new Map([['since', text]]), 'since');
      if (time === null) assert.throws(read, { problem: 'bad-range' });
      else assert.equal(read(), Date.parse(time));
    });
  }
});

it('timeParameter rejects a time without a zone, and suggests its UTC form', () => {
  const read = () => timeParameter(new Map([['since', '2026-12-22 10:00']]), 'since');
  const message = "'since' must include a time zone; in UTC it would be 2026-12-22T10:00:00.000Z";
  assert.throws(read, { problem: 'bad-range', message });
});

describe('parsePosition', () => {
  const table: [text: string, position: number | null][] = [
    ['1', 1],
    ['42', 42],
    ['9007199254740991', Number.MAX_SAFE_INTEGER],
    ['9007199254740992', null],
    ['9'.repeat(400), null],
    ['0', null],
    ['01', null],
    ['-1', null],
    ['1.0', null],
    ['1e3', null],
    [' 1', null],
    ['', null],
  ];
  for (const [text, position] of table) {
    it(`parses '${text.slice(0, 20)}' as ${position}`, () => {
      assert.equal(parsePosition(text), position);
    });
  }
});
