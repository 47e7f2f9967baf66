/** A handler that returns its own event, as the `save` of a database library does. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type } from 'arktype';
import { z } from 'zod';
import { type EventDefinition, EventLog, event } from '../../../src/events.ts';
import { drain, listEvents, setUp } from './support.ts';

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
}

/** Only the first two messages are handled, so that a worker without a guard ends too. */
async function run(t: TestContext, { handle, paid = event(z.object(FIELDS)), tags }: Case) {
  const { log } = await setUp(t);
  const events = new EventLog(log, { paid, mailed: event() });
  await events.append([PAID, PAID] as never, { tags });
  const warnings: string[] = [];
  const options = {
    types: ['paid'] as const,
    tags,
    onWarning: (text: string) => warnings.push(text),
  };
  await drain(log, (signal) =>
    events.consume('jobs', { ...options, signal }, ({ event, seq }) =>
      seq <= 2 ? (handle(event as Paid) as never) : null,
    ),
  );
  assert.deepEqual(await log.deadLetters('jobs'), []);
  return { appended: await listEvents(events.readAll({ from: 3 })), warnings };
}

const save = (row: object) => Object.assign(row, { id: 7, createdAt: new Date() });
const saveCopy = (row: object) => save({ ...row });

const IGNORED: Record<string, Case> = {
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

const APPENDED: Record<string, Case> = {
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

  it('appends the other events of an array that has the input', async (t) => {
    const { appended } = await run(t, { handle: (paid) => [save(paid), MAILED] });
    assert.deepEqual(appended, [MAILED, MAILED]);
  });
});
