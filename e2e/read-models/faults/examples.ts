/** The reference's examples for ORMs, as programs for orm-app/. Each applies one event, and prints its table. */
import { findExcerpt } from '../../../harness/manual/excerpts.ts';
import { readSection } from '../../../harness/manual/pages.ts';

const PAGE = 'docs/reference/read-models.md';

/** @param setup declares what the example takes from the application */
function buildProgram(example: string, setup: string, pool = 'pool'): string {
  return `import pg from 'pg';
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { ReadModel } from 'replicated-log/postgres';

const [, name, node, connectionString] = process.argv;
const pool = new pg.Pool({ connectionString });
${setup}
const tags = [crypto.randomUUID()];
const log = new ReplicatedLogClient({ nodes: [node] });
const events = new EventLog(log, { charged: event<{ wallet: string; cents: number }>(() => tags) });
const model = new ReadModel(${pool}, log, { name, tags });
await model.migrate();
await pool.query('DROP TABLE IF EXISTS charges; CREATE TABLE charges (wallet text, cents int)');
await events.append({ type: 'charged', wallet: 'a', cents: 5 });
const stop = new AbortController();
const { signal } = stop;
model.caughtUp().then(() => stop.abort());
${example}
process.stdout.write(JSON.stringify((await pool.query('TABLE charges')).rows), () => process.exit());
`;
}

/** @param write uses the `db` that the reference's line for this ORM creates */
function buildWrapping(orm: string, setup: string, write: string): string {
  const [, line] =
    new RegExp(`^\\| ${orm}\\b.*?\\| \`(.+?)\``, 'm').exec(readSection(PAGE, 'Other ORMs')) ?? [];
  const handler = `async ({ event: { wallet, cents } }, tx) => { const db = ${line}; await ${write}; }`;
  return buildProgram(`await model.project(events, { signal }, ${handler});`, setup);
}

const DRIZZLE_TABLE = `import { integer, pgTable, text } from 'drizzle-orm/pg-core';
const charges = pgTable('charges', { wallet: text(), cents: integer() });`;
const DRIZZLE = buildWrapping(
  'Drizzle',
  `import { drizzle } from 'drizzle-orm/node-postgres';\n${DRIZZLE_TABLE}`,
  'db.transaction((inner) => inner.insert(charges).values({ wallet, cents }))',
);

/** By path. */
export const EXAMPLES = {
  'wrapping-example.ts': buildProgram(findExcerpt(PAGE, 'Other ORMs'), DRIZZLE_TABLE),
  'drizzle-example.ts': DRIZZLE,
  'drizzle-1/example.ts': DRIZZLE,
  'kysely-example.ts': buildWrapping(
    'Kysely',
    `import { Kysely, PostgresDialect } from 'kysely';
type Database = { charges: { wallet: string; cents: number } };`,
    "db.insertInto('charges').values({ wallet, cents }).execute()",
  ),
  'typeorm-example.ts': buildWrapping(
    'TypeORM',
    `import { DataSource, EntitySchema } from 'typeorm';
const charges = new EntitySchema({ name: 'charges', columns: { wallet: { type: 'text', primary: true }, cents: { type: 'int' } } });
const dataSource = await new DataSource({ type: 'postgres', url: connectionString, entities: [charges] }).initialize();`,
    'db.getRepository(charges).save({ wallet, cents })',
  ),
  'prisma-8-example.ts': buildWrapping(
    'Prisma 8',
    `import { defineContract, postgres15, postgresDriver } from '@prisma/orm-postgres/contract-builder';
import postgres from '@prisma/orm-postgres/runtime';
const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] }, ({ field, model, type }) => ({
  models: { charges: model('charges', { fields: { wallet: field.column(type.String()).id(), cents: field.column(type.Int()) } }) },
}));`,
    'db.transaction((inner) => inner.orm.public.charges.create({ wallet, cents }))',
  ),
  'prisma-example.ts': buildProgram(
    findExcerpt(PAGE, "The handler's tx"),
    `import { PrismaPg } from '@prisma/adapter-pg';
import { fromPrisma } from 'replicated-log/postgres';
import { PrismaClient } from './prisma-client/client.js';
const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString }) });`,
    'fromPrisma(prisma)',
  ),
  'batches-example.ts': buildProgram(findExcerpt(PAGE, 'projectBatches'), ''),
};
