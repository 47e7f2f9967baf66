/** The reference's examples for ORMs, as programs for orm-app/. Each applies one event, and prints its table. */
import { findExcerpt } from '../../../harness/manual/excerpts.ts';

export const PAGE = 'docs/reference/read-models.md';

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

const DRIZZLE = buildProgram(
  findExcerpt(PAGE, 'Drizzle and Kysely', 'drizzle('),
  `import { integer, pgTable, text } from 'drizzle-orm/pg-core';
const charges = pgTable('charges', { wallet: text(), cents: integer() });`,
);

/** By path. */
export const EXAMPLES = {
  'drizzle-example.ts': DRIZZLE,
  'drizzle-1/example.ts': DRIZZLE,
  'kysely-example.ts': buildProgram(
    findExcerpt(PAGE, 'Drizzle and Kysely', 'new Kysely'),
    'type Database = { charges: { wallet: string; cents: number } };',
  ),
  'prisma-example.ts': buildProgram(
    findExcerpt(PAGE, 'follow'),
    `import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from './prisma-client/client.js';
const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString }) });`,
    'fromPrisma(prisma)',
  ),
};
