/** A handler that returns its own event, as the `save` of a database library does. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type } from 'arktype';
import { z } from 'zod';
import { drain, listEvents, setUp } from '../../../../harness/sdk/events/support.ts';
import { type EventDefinition, EventLog, event } from '../../../../src/events.ts';

const FIELDS = {
  order: z.string(),
  at: z.string(),
  lines: z.array(z.object({ cents: z.number() })),
  cursor: z.string().nullish(),
};
const PAID = { type: 'paid', order: 'o1', at: '2026-01-01T00:00:00Z', lines: [{ cents: 450 }] };
const MAILED = { type: 'mailed' };
const ARKTYPE = event(type({ order: 'string', 'cursor?': 'string' }));

type Paid = typeof PAID;
interface Case {
  readonly handle: (event: Paid) => unknown;
  readonly paid?: EventDefinition;
  /** The consumer's filter, and the tags that the input has besides those of its definition. */
  readonly tags?: string[];
  /** The worker's option. */
  readonly delayMs?: number;
  /** The consumer's delay before the worker starts. */
  readonly keptDelayMs?: number;
  readonly deadLetters?: number;
}

/** Only the first two messages are handled, so that a worker without a guard ends too. */
async function run(t: TestContext, given: Case) {
  const { handle, paid = event(z.object(FIELDS)), tags, delayMs, keptDelayMs } = given;
  const { log } = await setUp(t);
  if (keptDelayMs) await log.createConsumer('jobs', { tags: ['paid'], delayMs: keptDelayMs });
  const events = new EventLog(log, { paid, mailed: event() });
  await events.append([PAID, PAID] as never, { tags });
  const warnings: string[] = [];
  const options = {
    types: ['paid'] as const,
    tags,
    delayMs,
    onWarning: (text: string) => warnings.push(text),
  };
  await drain(log, (signal) =>
    events.consume('jobs', { ...options, signal }, ({ event, seq }) =>
      seq <= 2 ? (handle(event as Paid) as never) : null,
    ),
  );
  assert.equal((await log.deadLetters('jobs')).length, given.deadLetters ?? 0);
  return { appended: await listEvents(events.readAll({ from: 3 })), warnings };
}

const save = (row: object) => Object.assign(row, { id: 7, createdAt: new Date() });
const saveCopy = (row: object) => save({ ...row });
const copy = (paid: Paid) => ({ ...paid });
class Row {}

const IGNORED: Record<string, Case> = {
  'its event, with a delay': { handle: (paid) => paid, delayMs: 1 },
  'a copy of another class': { handle: (paid) => Object.assign(new Row(), paid) },
  'a copy without a prototype': { handle: (paid) => Object.assign(Object.create(null), paid) },
  'a copy with a further Date': { handle: (paid) => ({ ...paid, savedOn: new Date() }) },
  'its event': { handle: (paid) => paid },
  'its event with an id': { handle: save },
  'its event with a field of the schema': {
    handle: (paid) => Object.assign(paid, { cursor: 'a' }),
  },
  'a copy with an id': { handle: saveCopy },
  'an array of copies': { handle: (paid) => [saveCopy(paid), saveCopy(paid)] },
  'a copy with ids in nested rows': {
    handle: (paid) => ({ ...paid, lines: paid.lines.map(saveCopy) }),
  },
  'a copy with an id that the schema declares': {
    handle: saveCopy,
    paid: event(z.object({ ...FIELDS, id: z.number().optional() })),
  },
  'a copy with a string for a number, which the schema converts': {
    handle: (paid) => ({ ...paid, lines: [{ cents: '450.00' }] }),
    paid: event(z.object({ lines: z.array(z.object({ cents: z.coerce.number() })) })),
  },
  'a copy with an empty column': { handle: (paid) => ({ ...paid, cursor: null }) },
  'a copy with a Date for a string': { handle: (paid) => ({ ...paid, at: new Date(paid.at) }) },
  'a copy without a JSON form': { handle: (paid) => ({ ...paid, id: 7n }) },
  'a copy, without a schema': { handle: saveCopy, paid: event() },
  'a copy that fails a strict schema': { handle: saveCopy, paid: event(z.strictObject(FIELDS)) },
  'a copy whose id the schema keeps': { handle: saveCopy, paid: ARKTYPE },
  'a copy of a transformed event': {
    handle: saveCopy,
    paid: event(
      z.object({ order: z.string().transform(async (id) => `#${id}`), at: z.coerce.date() }),
    ),
  },
  'a copy whose own tag matches the filter': {
    handle: saveCopy,
    paid: event<Paid>(({ order }) => [order]),
    tags: ['o1'],
  },
};

const WITH_DATE = event(z.object({ ...FIELDS, at: z.coerce.date() }));
const EXACT_COPIES: Record<string, Case> = {
  'a plain copy': { handle: copy },
  'a deep copy, without a schema': { handle: (paid) => structuredClone(paid), paid: event() },
  'a copy with an undefined id': { handle: (paid) => ({ ...paid, id: undefined }) },
  'a copy with a field that the schema strips': { handle: (paid) => ({ ...paid, version: 1 }) },
  'a copy with the Date of its schema': { handle: copy, paid: WITH_DATE },
  'a copy with that Date as it was appended': { handle: () => PAID, paid: WITH_DATE },
  'a copy with that Date in JSON form': {
    handle: (paid) => JSON.parse(JSON.stringify(paid)),
    paid: WITH_DATE,
  },
  'a copy with an array for the Set of its schema': {
    handle: () => PAID,
    paid: event(z.object({ lines: FIELDS.lines.transform((lines) => new Set(lines)) })),
  },
};

const APPENDED: Record<string, Case> = {
  'a plain copy, with a delay': { handle: copy, delayMs: 1 },
  'a copy with a first cursor, without a schema': {
    handle: (paid) => ({ ...paid, cursor: 'a' }),
    paid: event(),
  },
  'a copy with an opaque cursor': {
    handle: (paid) => ({ ...paid, cursor: { id: 1 } }),
    paid: event(z.object({ ...FIELDS, cursor: z.unknown().optional() })),
  },
  'a copy with a first cursor and a null': {
    handle: (paid) => ({ ...paid, cursor: 'a', error: null }),
  },
  'a changed copy': { handle: (paid) => ({ ...paid, order: 'o2' }) },
  'its event after changing it': { handle: (paid) => Object.assign(paid, { order: 'o2' }) },
  'its event after changing a nested value': {
    handle: (paid) => Object.assign(paid.lines[0] ?? {}, { cents: 1 }) && paid,
  },
  'its event with a longer array': { handle: (paid) => paid.lines.push({ cents: 1 }) && paid },
  'its event with another type': { handle: (paid) => Object.assign(paid, MAILED) },
  'a copy with a first cursor': { handle: (paid) => ({ ...paid, cursor: 'a' }) },
  'a copy with a first cursor, in ArkType': {
    handle: (paid) => ({ ...paid, cursor: 'a' }),
    paid: ARKTYPE,
  },
  'a copy that changes a default': {
    handle: (paid) => ({ ...paid, page: 2 }),
    paid: event(z.object({ page: z.number().default(1) })),
  },
  'a copy that changes a URL': {
    handle: (paid) => ({ ...paid, order: new URL('page:2') }),
    paid: event(z.object({ order: z.string().transform((id) => new URL(id, 'page:/')) })),
  },
  'a copy that changes a Set': {
    handle: (paid) => ({ ...paid, lines: [] }),
    paid: event(z.object({ lines: FIELDS.lines.transform((lines) => new Set(lines)) })),
  },
  'its event, which does not match the filter': { handle: save, tags: ['inbox'] },
};

describe('a worker', { concurrency: 4 }, () => {
  for (const [name, given] of Object.entries(IGNORED)) {
    it(`appends nothing and warns once if its handler returns ${name}`, async (t) => {
      const { appended, warnings } = await run(t, given);
      assert.deepEqual(appended, []);
      assert.match(warnings.join('\n'), /^the handler of message 1 returned its own 'paid'.*$/);
    });
  }

  for (const [name, given] of Object.entries(APPENDED)) {
    it(`appends the result if its handler returns ${name}`, async (t) => {
      const { appended, warnings } = await run(t, given);
      assert.deepEqual([appended.length, warnings], [2, []]);
    });
  }

  for (const [name, given] of Object.entries(EXACT_COPIES)) {
    it(`appends the result and warns once if its handler returns ${name}`, async (t) => {
      const { appended, warnings } = await run(t, given);
      assert.equal(appended.length, 2);
      assert.match(warnings.join('\n'), /^the handler of message 1 returned an exact copy.*$/);
    });
  }

  it('does not warn of a plain copy if the consumer already had a delay', async (t) => {
    const { appended, warnings } = await run(t, { handle: copy, keptDelayMs: 1 });
    assert.equal(appended.length, 2);
    assert.doesNotMatch(warnings.join(), /copy/);
  });

  it('makes a dead letter if a copy has an invalid cursor', async (t) => {
    await run(t, { handle: (paid) => ({ ...paid, cursor: 2 }), deadLetters: 2 });
  });

  it('appends the other events of an array that has the input', async (t) => {
    const { appended } = await run(t, { handle: (paid) => [save(paid), MAILED] });
    assert.deepEqual(appended, [MAILED, MAILED]);
  });
});
