/** The instant that a time typed in the web UI resolves to. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';

// The clocks go forward on 29 March 2026, and back on 25 October 2026.
process.env.TZ = 'Europe/Berlin';
const load = openPage({});
const { parseTypedTime } = await load('data/typed-time.js');
const { zonedTime } = await load('views/format.js');

const JANUARY = '2026-01-05T12:00Z';
const resolve = (text: string, now = JANUARY) => parseTypedTime(text, Date.parse(now));

const INSTANTS: [text: string, expected: string, now?: string][] = [
  ['2026-10-20 10:00', '2026-10-20T08:00Z'],
  ['2026-01-02 10:00', '2026-01-02T09:00Z', '2026-07-01T12:00Z'],
  ['2026-07', '2026-06-30T22:00Z'],
  ['yesterday', '2026-10-23T22:00Z', '2026-10-25T12:00Z'],
  ['Yesterday 17:30', '2026-03-28T16:30Z', '2026-03-29T12:00Z'],
  ['today', '2026-03-28T23:00Z', '2026-03-29T12:00Z'],
  ['17:30', '2026-10-24T15:30Z', '2026-10-25T12:00Z'],
  ['2026-10-25 01:59:59', '2026-10-24T23:59:59Z'],
  ['2026-10-25 03:00', '2026-10-25T02:00Z'],
  ['2026-03-29 03:00', '2026-03-29T01:00Z'],
  ['2026-10-25 02:30 CEST', '2026-10-25T00:30Z'],
  ['2026-10-25 02:30 CET', '2026-10-25T01:30Z'],
  ['2026-10-25 02:30 +01:00', '2026-10-25T01:30Z'],
  ['2026-03-29 02:30 UTC', '2026-03-29T02:30Z'],
  ['2026-03-29T02:30:00.250Z', '2026-03-29T02:30:00.250Z'],
  ['500ms', '2026-01-05T11:59:59.500Z'],
  ['1h30m', '2026-01-05T10:30Z'],
  ['1 day ago', '2026-10-24T12:00Z', '2026-10-25T12:00Z'],
  ['10 min', '2026-01-05T11:50Z'],
  ['1798000000', '2026-12-23T04:26:40Z'],
  ['12:03:59', '2026-01-05T11:03:59Z'],
  ['20 Oct 10:00', '2026-10-20T08:00Z'],
  ['3 Sept 10:00', '2026-09-03T08:00Z'],
  ['24 Dec 2025', '2025-12-23T23:00Z'],
  ['03/10/2026, 10:00:05', '2026-10-03T08:00:05Z'],
  ['20 Oct 2026 at 10:00:05 CEST', '2026-10-20T08:00:05Z'],
];

const PROBLEMS: [text: string, problem: RegExp, now?: string][] = [
  ['2026-03-29 02:30', /does not exist/],
  ['2:30', /does not exist/, '2026-03-29T12:00Z'],
  ['2026-10-25 02:00', /occurs twice.* CEST for the first, or CET for the second/],
  ['yesterday 2:30', /occurs twice/, '2026-10-26T12:00Z'],
  ['02:45', /occurs twice/, '2026-10-25T01:15Z'],
  ['20 Oct 2026, 10:00:00 CET', /zone is CEST at that time/],
];

describe('a time typed in the web UI in Berlin', () => {
  for (const [text, expected, now] of INSTANTS)
    it(`resolves ${text} to ${expected}`, () =>
      assert.deepEqual(resolve(text, now), new Date(expected)));

  for (const [text, problem, now] of PROBLEMS)
    it(`rejects ${text} with a reason`, () => assert.throws(() => resolve(text, now), problem));

  for (const text of ['', 'never', '1M', '30 Feb 10:00', '3 Foo 2026', '10/20/2026', '10:00Z CET'])
    it(`returns null for "${text}"`, () => assert.equal(resolve(text), null));

  it('resolves each displayed instant of a year to itself', () => {
    const start = Date.parse('2026-01-01T00:30Z');
    for (let day = 0; day < 365; day += 1) {
      for (const hour of [0, 1]) {
        const at = new Date(start + (24 * day + hour) * 3_600_000);
        assert.deepEqual(resolve(zonedTime.format(at)), at);
      }
    }
  });
});
