/** The rows that need Postgres: `caughtUp` and the outbox. Each session has its own database. */
import pg from 'pg';
import { Outbox } from '../../src/postgres.ts';
import { runUntilStopped } from '../consumers/queue.ts';
import { startPostgres } from '../peers/postgres.ts';
import { connectProjectedLog } from '../read-models/replicated-log.ts';
import { SCHEMA, verifySpending } from '../read-models/spending.ts';
import { relayOrFail } from '../transactions/outbox.ts';
import { commitOrder, createOrders } from '../transactions/transactional-queue.ts';
import { openDelivery } from './arrivals.ts';
import { connect, type Deployment } from './deployments.ts';
import { CALLERS_MAX, createTag, type Feature, type Session } from './feature.ts';
import { runCallers, time } from './slices.ts';
import { ChargeCounts } from './wallets.ts';

const through = 'JavaScript';

export async function startPostgresFeatures(): Promise<Feature[]> {
  const url = await startPostgres();
  return [
    { name: 'caughtUp', through, open: async (each) => openModel(each, await createDatabase(url)) },
    { name: 'outbox', through, open: async (each) => openOutbox(each, await createDatabase(url)) },
  ];
}

/**
 * Returns two pools of a new database. The callers have their own pool, so that the follower or the
 * relay never waits for a connection behind them.
 */
async function createDatabase(serverUrl: string) {
  const name = createTag();
  const server = new pg.Client({ connectionString: serverUrl });
  await server.connect();
  await server.query(`CREATE DATABASE ${server.escapeIdentifier(name)}`);
  await server.end();
  const url = new URL(serverUrl);
  url.pathname = name;
  const createPool = () => new pg.Pool({ connectionString: url.href, idleTimeoutMillis: 0 });
  const callers = createPool();
  const library = createPool();
  return { callers, library, close: () => Promise.all([callers.end(), library.end()]) };
}

type Database = Awaited<ReturnType<typeof createDatabase>>;

async function openModel({ nodes }: Deployment, database: Database): Promise<Session> {
  await database.callers.query(SCHEMA);
  const wallets = await connectProjectedLog(nodes, database.library, true);
  const counts = new ChargeCounts();
  const catchUp = async (caller: number) => {
    const { id, charges } = counts.add(caller);
    await wallets.charge(id);
    const ms = await time(wallets.caughtUp);
    await verifySpending(database.callers, [id], charges);
    return ms;
  };
  return {
    runSlice: (slice) => runCallers(catchUp, slice),
    async close() {
      await wallets.stopFollowing();
      await database.close();
    },
  };
}

async function openOutbox(deployment: Deployment, database: Database): Promise<Session> {
  const outbox = new Outbox(database.library, connect(deployment));
  await outbox.migrate();
  await createOrders(database.callers);
  const tag = createTag();
  const tags = [tag];
  const delivery = openDelivery(
    (message) => commitOrder(database.callers, { add: (tx) => outbox.add(tx, { message, tags }) }),
    (onMessage) =>
      runUntilStopped((signal) => {
        const options = { tags, concurrency: CALLERS_MAX, signal };
        const worker = connect(deployment).consume(tag, options, async ({ message }) =>
          onMessage(message),
        );
        return Promise.all([worker, relayOrFail(outbox, signal)]);
      }),
  );
  return {
    runSlice: delivery.runSlice,
    async close(calls) {
      await delivery.close?.(calls);
      await database.close();
    },
  };
}
