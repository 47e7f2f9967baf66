/**
 * Runs steps 1 to 5 of docs/operate/remove-a-secret.md on three elected members, beside an application
 * with a real Postgres. `remove-a-secret.release.ts` runs the rest of the page.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, describe, it, type TestContext } from 'node:test';
import pg from 'pg';
import { type Members, startMembers } from '../../harness/support/nodes/local.ts';
import { runTool, skipWithoutPostgres, startPostgres } from '../../harness/support/postgres.ts';
import { isInstalled } from '../../harness/support/server-directory.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ConflictError, PermanentError, ReplicatedLogClient, Snooze } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';
import { Outbox, ReadModel } from '../../src/postgres.ts';
import {
  DEBUG,
  findBlock,
  MASK,
  Operator,
  PAGE,
  readFiles,
  SECRET,
} from './remove-a-secret-operator.ts';

const OPTIONS = { timeout: 4 * DEADLINE_MS };
const BOB = 'bob@example.org';

const customerEvent = event<{ id: string; email?: string }>(({ id }) => [
  'of:customers',
  `customer:${id}`,
]);
const DEFINITIONS = {
  registered: customerEvent,
  welcomed: customerEvent,
  'logged-in': customerEvent,
  ordered: customerEvent,
  'invoice-requested': customerEvent,
  'charge-requested': customerEvent,
};

const postgres = skipWithoutPostgres ? undefined : await startPostgres({ after });

/** One process of the application, from its start to its stop. */
class Shop {
  readonly log;
  readonly events;
  readonly customers;
  readonly outbox;
  readonly model;
  /** The addresses to which this process has sent each kind of mail. */
  readonly mails = { welcome: [] as unknown[], invoice: [] as unknown[] };
  readonly #writing = new AbortController();
  readonly #following = new AbortController();
  readonly #writers: Promise<void>[] = [];
  #follower: Promise<void> | undefined;

  constructor(t: TestContext, cluster: Members, pool: pg.Pool) {
    this.log = new ReplicatedLogClient({ nodes: cluster.urls, signal: t.signal, onRetry() {} });
    this.events = new EventLog(this.log, DEFINITIONS);
    this.customers = this.events.entity({
      tags: (id) => [`customer:${id}`],
      initial: () => ({ email: '', logins: 0 }),
      evolve: ({ email, logins }, event) => ({
        email: event.email ?? email,
        logins: logins + (event.type === 'logged-in' ? 1 : 0),
      }),
    });
    this.outbox = new Outbox(pool, this.log);
    this.model = new ReadModel(pool, this.log, { name: 'customers-v1', tags: ['of:customers'] });
    t.after(() => this.stop());
  }

  /** @param canInvoice false leaves those jobs unfinished */
  start({ canInvoice }: { canInvoice: boolean }): void {
    const { events, mails } = this;
    const options = { signal: this.#writing.signal, onError() {} };
    this.#writers.push(
      this.outbox.relay(options),
      events.work(
        'welcomes',
        { ...options, types: ['registered'] },
        {
          registered({ event, emit }) {
            mails.welcome.push(event.email);
            emit({ ...event, type: 'welcomed' });
          },
        },
      ),
      events.work(
        'invoices',
        { ...options, types: ['invoice-requested'] },
        {
          'invoice-requested'({ event }) {
            if (!canInvoice) throw new Snooze(500);
            mails.invoice.push(event.email);
          },
        },
      ),
      events.work(
        'charges',
        { ...options, types: ['charge-requested'] },
        {
          'charge-requested'({ event }) {
            throw new PermanentError(`the card of ${event.id} belongs to ${SECRET}`);
          },
        },
      ),
    );
    this.#follower = this.model.project(
      events,
      { signal: this.#following.signal, onError() {} },
      ({ seq, event }, tx) =>
        tx.query('INSERT INTO customers VALUES ($1, $2)', [seq, event.email ?? null]),
    );
  }

  async stopWriters(): Promise<void> {
    this.#writing.abort();
    await Promise.all(this.#writers);
  }

  async stop(): Promise<void> {
    this.#following.abort();
    await Promise.all([this.stopWriters(), this.#follower]);
  }

  register(id: string, email: string, name: string) {
    const tags = [`name:${name}`];
    return this.events.append(
      { type: 'registered', id, email },
      { tags, unless: { tags, after: 0 } },
    );
  }

  logIn(id: string, commandId: string) {
    return this.customers.decide(id, () => ({ type: 'logged-in', id }), { commandId });
  }

  caughtUp(): Promise<void> {
    return this.model.caughtUp({ signal: AbortSignal.timeout(DEADLINE_MS) });
  }

  readLog() {
    return Array.fromAsync(this.log.readAll({ readConcern: 'linearizable' }));
  }
}

/** Starts a cluster and a shop, which puts the address of the customer c1 into each of its parts. */
async function setUp(t: TestContext) {
  const database = `shop_${randomUUID().slice(0, 8)}`;
  await runTool('psql', [`${postgres?.url}`, '-Xc', `CREATE DATABASE ${database}`]);
  const url = new URL(database, postgres?.url).href;
  const pool = new pg.Pool({ connectionString: url }).on('error', () => {});
  t.after(() => pool.end());
  const cluster = await startMembers(t, 3, DEBUG);
  const operator = new Operator(t, cluster);
  const createShop = () => new Shop(t, cluster, pool);
  const shop = createShop();
  const order = async ({ outbox, events }: Shop, id: string, email: string) =>
    outbox.add(pool, await events.encode({ type: 'ordered', id, email }));

  await shop.outbox.migrate();
  await shop.model.migrate();
  await pool.query('CREATE TABLE customers (seq int, email text)');
  shop.start({ canInvoice: false });
  await shop.register('c1', SECRET, 'ann');
  await shop.register('c2', BOB, 'bob');
  const login = await shop.logIn('c1', 'login-1');
  await shop.events.append({ type: 'invoice-requested', id: 'c1', email: SECRET });
  const charge = await shop.events.append({ type: 'charge-requested', id: 'c1', email: SECRET });
  await order(shop, 'c1', SECRET);
  await order(shop, 'c2', BOB);
  await waitFor('the orders, the results and the dead letter', async () => {
    const appended = await Array.fromAsync(shop.events.readAll({ types: ['ordered', 'welcomed'] }));
    const consumers = await shop.log.consumers();
    const isSent = (await shop.outbox.status()).due === 0;
    return (
      isSent &&
      appended.length === 4 &&
      consumers.length === 3 &&
      consumers.some(({ dead }) => dead === 1)
    );
  });
  await shop.caughtUp();
  await operator.takeOldBackup(/log-/, /consumers\.json/);

  return {
    cluster,
    operator,
    shop,
    createShop,
    order,
    /** Pastes the SQL of step 5 into psql. */
    runSql: () => runTool('psql', [url, '-X', '--set=ON_ERROR_STOP=1'], findBlock('5.', 'outbox')),

    /**
     * Checks the restarted shop, and then all files and tables.
     * @param before the log before the restore
     * @param expected the addresses of all orders, and the seqs of all dead letters but that of c1
     */
    async assertMasked(
      restarted: Shop,
      before: Awaited<ReturnType<Shop['readLog']>>,
      expected: { orders: string[]; deadSeqs: number[] },
    ) {
      const { log, events, customers, outbox, mails } = restarted;
      const masked = before.map((entry) => ({
        ...entry,
        message: entry.message.replaceAll(SECRET, MASK),
      }));
      assert.deepEqual((await restarted.readLog()).slice(0, before.length), masked);

      assert.deepEqual(await restarted.logIn('c1', 'login-1'), { ...login, isDuplicate: true });
      assert.deepEqual((await customers.load('c1')).state, { email: MASK, logins: 1 });
      await assert.rejects(restarted.register('c3', BOB, 'ann'), ConflictError);

      await restarted.register('c3', 'eve@example.org', 'eve');
      await waitFor('the jobs', async () => {
        const results = await Array.fromAsync(events.readAll({ types: ['welcomed'] }));
        return results.length === 3 && mails.invoice.length > 0;
      });
      assert.deepEqual(mails, { welcome: ['eve@example.org'], invoice: [MASK] });
      assert.deepEqual(
        (await log.deadLetters('charges')).map(({ seq, error }) => [seq, error]),
        [charge.seq, ...expected.deadSeqs].map((seq) => [seq, 'the message was replaced']),
      );

      await order(restarted, 'c3', 'eve@example.org');
      await waitFor('the outbox', async () => (await outbox.status()).due === 0);
      assert.equal((await outbox.status()).failed, 0);
      await restarted.caughtUp();
      const all = await Array.fromAsync(
        events.readAll({ tags: ['of:customers'], readConcern: 'linearizable' }),
      );
      assert.deepEqual(
        all.filter(({ event }) => event.type === 'ordered').map(({ event }) => event.email),
        [...expected.orders, 'eve@example.org'],
      );
      assert.deepEqual(
        (await pool.query('SELECT * FROM customers ORDER BY seq')).rows,
        all.map(({ seq, event }) => ({ seq, email: event.email ?? null })),
      );

      await restarted.stop();
      await operator.replaceOldBackup();
      await operator.assertSecretIsGone();
      const dump = await runTool('pg_dump', [url]);
      assert(dump.includes(BOB) && !dump.includes(SECRET), dump);
    },
  };
}

describe(PAGE, { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  it(
    'removes a text from all files and tables, and loses no append of a writer that was not stopped',
    OPTIONS,
    async (t) => {
      const { cluster, operator, shop, createShop, order, runSql, assertMasked } = await setUp(t);
      const restore = () => operator.run(findBlock('4.', '--over'));
      await operator.exportAndEdit();
      await operator.backUp();
      await shop.logIn('c2', 'after step 2');
      await shop.stop();

      // The outbox keeps two unsent rows with the text: a relay has claimed the first, and the second waits.
      const failing = createShop();
      const append = t.mock.method(failing.log, 'append', () => Promise.reject(new Error('down')));
      await order(failing, 'c1', SECRET);
      const stopRelay = new AbortController();
      await failing.outbox.relay({ signal: stopRelay.signal, onError: () => stopRelay.abort() });
      assert.equal(append.mock.callCount(), 1);
      await order(failing, 'c1', SECRET);

      assert.equal(await operator.completeBackup(), '');
      const late = await shop.log.append('from a forgotten writer');
      const before = await shop.readLog();
      assert.equal(before.at(-1)?.seq, late.seq);
      await cluster.stop();
      const files = readFiles(cluster.directory(''));
      await assert.rejects(restore(), /exits with 1: .*which the backup lacks/);
      assert.deepEqual(readFiles(cluster.directory('')), files);

      await operator.startNodes();
      assert.equal(await operator.completeBackup(), '');
      await cluster.stop();
      await restore();
      await operator.startNodes();
      await operator.searchNodes();
      await runSql();
      const restarted = createShop();
      restarted.start({ canInvoice: true });

      await assertMasked(restarted, before, { orders: [MASK, BOB, MASK, MASK], deadSeqs: [] });
    },
  );

  it("masks one person's events, and drops the error of a message that is added unchanged", {
    ...OPTIONS,
    skip: !isInstalled('jq') && 'jq is not installed',
  }, async (t) => {
    const { cluster, operator, shop, createShop, runSql, assertMasked } = await setUp(t);
    const other = await shop.events.append({ type: 'charge-requested', id: 'c2' });
    await waitFor('its dead letter', async () => (await shop.log.consumer('charges')).dead === 2);
    await operator.run(findBlock('1.', 'jq'));
    await operator.backUp();
    await shop.stopWriters();
    assert.equal(await operator.completeBackup(), 'clean/consumers.json\n');

    const line = await operator.run(`replicated-log read --json --from ${other.seq} --limit 1`);
    operator.edit((text) => text + line);
    await operator.run('rm -r clean');
    await operator.backUp();
    assert.equal(await operator.completeBackup(), '');
    const before = await shop.readLog();
    await cluster.stop();
    await operator.run(findBlock('4.', '--over'));
    await operator.startNodes();
    await operator.searchNodes();

    // Here the read model has kept running, and a relay has sent the old text again.
    const stopRelay = new AbortController();
    const relaying = shop.outbox.relay({ signal: stopRelay.signal, onError() {} });
    await waitFor('the failed row', async () => (await shop.outbox.status()).failed === 1);
    stopRelay.abort();
    await relaying;
    await assert.rejects(shop.caughtUp(), { reason: 'log-replaced' });
    await runSql();
    await shop.caughtUp();
    await shop.stop();
    const restarted = createShop();
    restarted.start({ canInvoice: true });

    await assertMasked(restarted, before, { orders: [MASK, BOB], deadSeqs: [other.seq] });
  });
});
