/** The adapters, with fakes. e2e/outbox/orms.release.ts runs the real libraries. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ReplicatedLogClient } from '../../../../src/client.ts';
import { findSqlState } from '../../../../src/lib/sdk/postgres/database.ts';
import {
  fromDrizzle,
  fromKysely,
  fromPostgresJs,
  fromPrisma,
  Outbox,
  type Queryable,
} from '../../../../src/postgres.ts';

type Run = (text: string, values: unknown[]) => Promise<object[]>;
type Statement = { sql: string; params: unknown[] };

const TEXT = 'SELECT $2, $1 FROM "a $1"';
/** No test calls it. */
const log = new ReplicatedLogClient({ nodes: ['8080'] });

const fakePrisma7 = (run: Run) => ({
  $queryRawUnsafe: (text: string, ...values: unknown[]) => run(text, values),
});
const fakePrisma8 = (run: Run) => ({
  raw: { sql: () => ({ affectedCount: () => ({ build: () => ({}) }) }) },
  query: ({ sql, params }: Statement) => run(sql, params),
  execute() {},
});
const fakeDrizzle = (run: Run) => ({
  query: {},
  select() {},
  execute(query: { getSQL(): { toQuery(): Statement } }) {
    const { sql, params } = query.getSQL().toQuery();
    return run(sql, params);
  },
});
const fakeKysely = (run: Run) => ({
  withoutPlugins: () => ({
    async executeQuery({ sql, parameters }: { sql: string; parameters: unknown[] }) {
      return { rows: await run(sql, parameters) };
    },
  }),
});
const fakePostgresJs = (run: Run) => Object.assign(() => {}, { unsafe: run });

const LIBRARIES: [string, (client: never) => Queryable, (run: Run) => object][] = [
  ['Prisma 7', fromPrisma, fakePrisma7],
  ['Prisma 8', fromPrisma, fakePrisma8],
  ['Drizzle', fromDrizzle, fakeDrizzle],
  ['Kysely', fromKysely, fakeKysely],
  ['postgres.js', fromPostgresJs, fakePostgresJs],
];

const echo: Run = async (text, values) => [{ text, values }];
const rejectWith = (error: unknown) => () => Promise.reject(error);

for (const [name, adapt, fake] of LIBRARIES)
  describe(`the adapter of ${name}`, () => {
    test('passes the text and the values unchanged, and resolves with { rows }', async () => {
      const result = await adapt(fake(echo) as never).query(TEXT, ['a', null]);
      assert.deepEqual(result, { rows: [{ text: TEXT, values: ['a', null] }] });
    });

    test("rejects with the library's error", async () => {
      const error = new Error('deadlock detected');
      const db = adapt(fake(rejectWith(error)) as never);
      await assert.rejects(
        async () => db.query(TEXT, []),
        (thrown) => thrown === error,
      );
    });

    test('throws a TypeError for any other argument', () => {
      const others = LIBRARIES.flatMap(([, other, create]) =>
        other === adapt ? [] : create(echo),
      );
      const expected = { name: 'TypeError', message: /^from\w+\(\) takes a client or a/ };
      for (const value of [undefined, null, 'postgres://', { query: echo }, ...others])
        assert.throws(() => adapt(value as never), expected);
    });

    test('is named in the TypeError for a client without it', async () => {
      const client = fake(echo) as never;
      const expected = { name: 'TypeError', message: new RegExp(adapt.name) };
      assert.throws(() => new Outbox(client, log), expected);
      await assert.rejects(
        new Outbox({ query: echo }, log).add(client, { message: 'a' }),
        expected,
      );
    });
  });

test('fromPostgresJs undoes transforms of case and of null', async () => {
  const db = fromPostgresJs(fakePostgresJs(async () => [{ Turn: '1', Log: undefined }]));
  assert.deepEqual(await db.query(TEXT, []), { rows: [{ turn: '1', log: null }] });
});

test("an error of Drizzle keeps its cause, and gets the cause's message", async () => {
  const cause = new Error('disk full');
  const error = Object.assign(new Error(`Failed query: ${TEXT}`, { cause }), { query: TEXT });
  const db = fromDrizzle(fakeDrizzle(rejectWith(error)));
  await assert.rejects(async () => db.query(TEXT, []), { message: 'disk full', cause });
});

describe('a relay on an adapter', { concurrency: true }, () => {
  const CASES = [
    ['stops', { cause: { message: 'Cannot use a pool after calling end on the pool' } }],
    ['stops', { code: 'CONNECTION_ENDED' }],
    ['stops', { message: 'driver has already been destroyed' }],
    ['stops', { code: 'DRIVER.NOT_CONNECTED', message: 'Postgres client is closed' }],
    ['retries', { code: 'DRIVER.NOT_CONNECTED' }],
    ['retries', { code: 'CONNECTION_CLOSED' }],
    ['retries', { code: 'ERR_POSTGRES_CONNECTION_CLOSED' }],
  ] as const;
  for (const [outcome, error] of CASES)
    test(`${outcome} after ${JSON.stringify(error)}`, async () => {
      const outbox = new Outbox(fromPostgresJs(fakePostgresJs(rejectWith(error))), log);
      const retried = new AbortController();
      let failures = 0;
      await outbox.relay({
        signal: retried.signal,
        onError: () => ++failures > 1 && retried.abort(),
      });
      assert.equal(retried.signal.aborted, outcome === 'retries');
    });
});

describe('findSqlState', () => {
  const cycle = new Error();
  cycle.cause = cycle;
  const driverAdapterError = { cause: { originalCode: '40001' } };
  const CASES = [
    ['pg', { code: '42P01' }, '42P01'],
    ['RAISE', { code: 'P0001' }, 'P0001'],
    ['Drizzle', { cause: { code: '40001' } }, '40001'],
    ['Prisma 7', { code: 'P2010', meta: { driverAdapterError } }, '40001'],
    ["Prisma's own engine", { code: 'P2010', meta: { code: '40001' } }, '40001'],
    ['Bun', { code: 'ERR_POSTGRES_SERVER_ERROR', errno: '40001' }, '40001'],
    ['a broken pipe', { code: 'EPIPE', errno: -32 }, undefined],
    ['a cycle of causes', cycle, undefined],
    ['null', null, undefined],
  ] as const;
  for (const [name, error, expected] of CASES)
    test(`returns ${expected} for ${name}`, () => assert.equal(findSqlState(error), expected));
});
