/** The relay under faults of the log, of the database and of other relays. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import pg from 'pg';
import { createTokensFile } from '../../harness/sdk/client/named-tokens.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startDegraded } from '../../harness/support/nodes/local.ts';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import {
  skipWithoutPgBouncer,
  skipWithoutPostgres,
  startPgBouncer,
  startPostgres,
} from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ProblemError, type ReplicatedLogClient } from '../../src/client.ts';
import { Outbox, type Queryable } from '../../src/postgres.ts';

const listMessages = (count: number) => range(1, count).map((index) => `m${index}`);

/** Waits until the relays have reported a response with this status. */
function waitForStatus(rig: OutboxRig, status: number) {
  return waitFor(`a ${status}`, () =>
    rig.errors.some(({ error }) => error instanceof ProblemError && error.status === status),
  );
}

describe('a relay', { skip: skipWithoutPostgres, concurrency: 4 }, () => {
  const postgres = sharePostgres();

  test('keeps and reports the rows that the log rejects, and appends the others in order', async (t) => {
    const log = { env: { MAX_MESSAGE_BYTES: 100 } };
    const rig = await OutboxRig.start(t, postgres.url, { log });
    const messages = ['a', 'x'.repeat(101), 'b', '\ud800', 'c', 'x'.repeat(17_000_000), 'd'];
    assert.deepEqual(await rig.relayAll(messages), ['a', 'b', 'c', 'd']);
    const reported = rig.errors.map(({ error, id }) => `${id} ${(error as ProblemError).status}`);
    assert.deepEqual(reported, ['2 413', '4 400', '6 413']);
    assert.equal((await rig.outbox.status()).failed, 3);
    assert.equal(await rig.countRows("error LIKE '413 content-too-large%'"), 2);
  });

  test('fails a row whose body has been damaged, and appends it once it is repaired', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('a');
    await rig.pool.query(`UPDATE ${rig.table} SET body = body || '!'`);
    assert.deepEqual(await rig.relayAll(['b']), ['b']);
    const repair = "waiting = true, body = rtrim(body, '!')";
    await rig.pool.query(`UPDATE ${rig.table} SET ${repair} WHERE error IS NOT NULL`);
    assert.deepEqual(await rig.relayAll(), ['b', 'a']);
    assert.equal((await rig.outbox.status()).failed, 0);
  });

  test('lets no small row overtake a large one in a nearly full log, and fails neither', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, {
      log: { env: { MAX_LOG_BYTES: 100_000 } },
    });
    await rig.log.append('x'.repeat(90_000));
    const messages = ['a', 'y'.repeat(20_000), ...listMessages(20)];
    await rig.add('first');
    rig.startRelay();
    await rig.drain();
    const tx = await rig.begin();
    for (const message of messages) await rig.add(message, {}, tx);
    await tx.query('COMMIT');
    await waitForStatus(rig, 507);
    await waitFor('a retry', () => rig.errors.length > 1);
    assert.equal((await rig.read()).length, 3);
    await rig.log.trim(3);
    assert.deepEqual(await rig.drain(), messages);
  });

  test('fails a row that is larger than the whole log, and appends the later ones', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { log: { env: { MAX_LOG_BYTES: 10_000 } } });
    assert.deepEqual(await rig.relayAll(['a', 'x'.repeat(10_001), 'b']), ['a', 'b']);
    assert.equal((await rig.outbox.status()).failed, 1);
  });

  test('resolves when its pool is ended', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const pool = new pg.Pool({ connectionString: postgres.url });
    const outbox = new Outbox(pool, rig.log, { table: rig.table });
    const relay = outbox.relay({ onError() {} });
    await outbox.add(pool, { message: 'a' });
    assert.deepEqual(await rig.drain(), ['a']);
    await Promise.all([pool.end(), relay]);
  });

  test('coalesces its rows once it knows that the log has no size limit', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const append = t.mock.method(rig.server.client, 'append');
    rig.startRelay();
    await waitFor('an append of a plain string', async () => {
      await rig.add('a');
      return append.mock.calls.some((call) => call.arguments[0] === 'a');
    });
    const tx = await rig.begin();
    for (const message of ['b', 'x'.repeat(2_000_000), 'c']) await rig.add(message, {}, tx);
    await tx.query('COMMIT');
    assert.deepEqual((await rig.drain()).slice(-3), ['a', 'b', 'c']);
  });

  for (const [status, token] of [
    [401, 'wrong-token-0123456789'],
    [403, 'read-token-0123456789'],
  ] as const) {
    test(`fails no row after a ${status}, and leaves the work to another relay`, async (t) => {
      const env = { API_TOKEN: 'api-token-0123456789', READ_TOKEN: 'read-token-0123456789' };
      const rig = await OutboxRig.start(t, postgres.url, { log: { env } });
      await rig.addEach(['a', 'b']);
      rig.startRelay({ log: rig.connect(rig.server.urls, token) });
      await waitForStatus(rig, status);
      assert.deepEqual(await rig.relayAll(), ['a', 'b']);
    });
  }

  test('with a named token is the writer, and keeps and reports a row with 16 tags', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { log: { env: createTokensFile(t).env } });
    await rig.outbox.add(rig.pool, { message: 'a', tags: range(1, 16).map(String) });
    await rig.add('b');
    rig.startRelay({ log: rig.connect(rig.server.urls, 'mail') });
    assert.deepEqual(await rig.drain(), ['b']);
    assert.equal((await rig.log.get(1)).by, 'mail');
    const { error, id } = await waitFor('a report', () => rig.errors[0]);
    assert.match(`${id} ${error.message}`, /^1 .*at most 15 tags/);
  });

  test("fails no row after a proxy's 400", async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const proxy = await startProxy(t, (path, res) => {
      if (res.req.method === 'GET') return rig.server.url + path;
      res.writeHead(400).end();
      return null;
    });
    await rig.add('a');
    const stop = rig.startRelay({ log: rig.connect([proxy.url]) });
    await waitForStatus(rig, 400);
    await stop();
    assert.deepEqual(await rig.relayAll(), ['a']);
  });

  test('records a row as sent once a majority has stored it', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const { master } = await startDegraded(t);
    const log = rig.connect([master.url]);
    const append = t.mock.method(log, 'append');
    await rig.add('a');
    rig.startRelay({ log });
    await waitFor('the record', async () => (await rig.countRows('seq = 1')) === 1);
    const receipt = await append.mock.calls.at(-1)?.result;
    assert.deepEqual([receipt?.w, receipt?.acked, receipt?.pending], [2, ['master', 's1'], ['s2']]);
  });

  test('repeats nothing that a dead relay has appended but not recorded', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.addEach(['a', 'b']);
    await rig.freezeAppends(1).frozen;
    await waitFor('the first append', async () => (await rig.read()).length === 1);
    await rig.expireLease();
    assert.deepEqual(await rig.relayAll(), ['a', 'b']);
  });

  test('appends each row once and in order through a failover', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { log: { nodes: 3 } });
    const messages = listMessages(3000);
    await rig.addEach(messages);
    const master = await rig.server.master();
    rig.startRelay();
    rig.startRelay();
    await waitFor('the first batch', () => rig.server.client.lastWritten > 0);
    await master.kill();
    const later = range(1, 20).map((index) => `later ${index}`);
    await Promise.all([rig.server.master(), rig.addEach(later)]);
    assert.deepEqual(await rig.drain(), [...messages, ...later]);
  });

  test('appends each row once although retention overtakes its batches', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, {
      log: { env: { RETAIN_MESSAGES: 10, RETAIN_MS: 0 } },
    });
    assert.equal((await rig.relayAll(listMessages(1200))).at(-1), 'm1200');
    assert.equal((await rig.log.read({ last: 0 })).length, 1200);
  });

  test('takes over when the lease of a dead relay ends', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const query: Queryable['query'] = (text, values) =>
      rig.server.client.lastWritten > 0
        ? Promise.reject(new Error('dead'))
        : rig.pool.query(text, values);
    await rig.add('a');
    rig.startRelay({ pool: { query } });
    await waitFor('its death', () => rig.errors.length > 0);
    assert.deepEqual(await rig.relayAll(['b']), ['a', 'b']);
  });

  test('returns its connection while another transaction locks a claimed row', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('a');
    const relay = rig.freezeAppends();
    await relay.frozen;
    const tx = await rig.begin(`; SELECT FROM ${rig.table} FOR UPDATE`);
    await relay.thaw();
    assert.match(`${(await waitFor('an error', () => rig.errors[0])).error}`, /lock timeout/);
    await tx.query('COMMIT');
    assert.deepEqual(await rig.drain(), ['a']);
  });

  for (const [place, start] of [
    ['in the application', 'startRelay'],
    ['in a process of its own', 'startSeparateRelay'],
  ] as const) {
    test(`works ${place} beside concurrent writers if the default isolation level is SERIALIZABLE`, async (t) => {
      const pool = { options: '-c default_transaction_isolation=serializable' };
      const rig = await OutboxRig.start(t, postgres.url, { pool });
      rig[start]();
      rig[start]();
      await Promise.all(range(1, 4).map(() => rig.addEach(listMessages(300))));
      assert.equal((await rig.drain()).length, 1200);
      assert.deepEqual(rig.errors, []);
    });

    test(`appends each row once and in order ${place}, beside two other relays, although responses are lost`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const { append } = rig.log;
      const losses = new Set(['m4', 'm8']);
      t.mock.method(rig.server.client, 'append', async (...args: Parameters<typeof append>) => {
        const receipt = await append(...args);
        if (losses.delete(`${args[0]}`)) throw new Error('the response is lost');
        return receipt;
      });
      for (const _ of range(1, 3)) rig[start]();
      const messages = listMessages(12);
      // A backlog would keep the lease with one relay.
      for (const [index, message] of messages.entries()) {
        await rig.add(message);
        await waitFor('the append', () => rig.server.client.lastWritten > index);
      }
      assert.deepEqual([await rig.drain(), [...losses]], [messages, []]);
    });
  }

  test('pauses for a second after a failure, however many rows are added', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const times: number[] = [];
    const query = () => {
      times.push(performance.now());
      return Promise.reject(new Error('down'));
    };
    rig.startRelay({ pool: { query } });
    await waitFor('a retry', () => rig.add('a').then(() => times.length > 1));
    const [failedAt = 0, retriedAt = 0] = times;
    assert(retriedAt - failedAt > 500, `a retry after ${retriedAt - failedAt} ms`);
  });

  test('repeats nothing when it wakes up after a takeover', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.addEach(['a', 'b', 'c']);
    const relay = rig.freezeAppends(1);
    await relay.frozen;
    await rig.expireLease();
    assert.deepEqual(await rig.relayAll(['d']), ['a', 'b', 'c', 'd']);
    await relay.thaw();
    assert.deepEqual(await rig.drain(), ['a', 'b', 'c', 'd']);
  });

  test('repeats nothing when it wakes up after a trim has removed its keys', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('a');
    const relay = rig.freezeAppends();
    await relay.frozen;
    await rig.expireLease();
    await rig.relayAll();
    await rig.log.trim(2);
    await relay.thaw();
    assert.deepEqual(await rig.relayAll(['b']), ['b']);
  });

  test('takes over from a relay whose appends get no response', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const proxy = await startProxy(t, (path, res) =>
      res.req.method === 'GET' ? rig.server.url + path : null,
    );
    await rig.add('a');
    rig.startRelay({ log: rig.connect([proxy.url]) });
    await waitFor('an append', () => proxy.requests.some(({ method }) => method === 'POST'));
    assert.deepEqual(await rig.relayAll(), ['a']);
    const { error } = await waitFor('the timeout', () => rig.errors[0]);
    assert.match(error.message, /a call to the log timed out/);
  });

  test('keeps its lease while it is idle, and releases it when it stops', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const readLease = async () =>
      (await rig.pool.query(`SELECT holder, lease_until::text AS until FROM ${rig.relayTable}`))
        .rows[0];
    const stop = rig.startRelay();
    await rig.drain();
    const first = await readLease();
    const stopStandby = rig.startRelay();
    await waitFor('a renewal', async () => (await readLease()).until !== first.until);
    assert.equal((await readLease()).holder, first.holder);
    await stopStandby();
    await stop();
    assert.equal((await readLease()).holder, null);
  });

  test('does not write on each poll', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const texts: string[] = [];
    const query: Queryable['query'] = (text, values) => {
      texts.push(text);
      return rig.pool.query(text, values);
    };
    rig.startRelay({ pool: { query } });
    await waitFor('30 statements', () => texts.length >= 30);
    assert(texts.filter((text) => text.includes('UPDATE')).length < 15);
  });

  test('records its receipts after an outage of the database, although their keys are trimmed', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    let hasTrimmed = false;
    const query: Queryable['query'] = async (text, values) => {
      if (rig.server.client.lastWritten > 0 && !hasTrimmed) throw new Error('down');
      return rig.pool.query(text, values);
    };
    await rig.add('a');
    rig.startRelay({ pool: { query } });
    await waitFor('the outage', () => rig.errors.length > 0);
    await rig.log.trim(2);
    hasTrimmed = true;
    assert.deepEqual(await rig.drain(), []);
  });

  test('claims at most 500 rows, or 4 MiB', async (t) => {
    for (const [messages, claimed] of [
      [listMessages(501), 500],
      [listMessages(6).map((message) => message.padEnd(1_000_000)), 4],
    ] as const) {
      const rig = await OutboxRig.start(t, postgres.url);
      await rig.addEach(messages);
      const relay = rig.freezeAppends();
      await relay.frozen;
      assert.equal(await rig.countRows('NOT waiting'), claimed);
      assert.equal((await rig.outbox.status()).due, messages.length);
      await relay.thaw();
      assert.deepEqual(await rig.drain(), messages);
    }
  });

  test('deletes the sent rows after keepMs, and no others', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { keepMs: 3_600_000 });
    await rig.add('scheduled', { runAt: new Date(8.64e15) });
    await rig.relayAll(['\ud800', ...listMessages(1100)]);
    await rig.pool.query(
      `UPDATE ${rig.table} SET sent_at = now() - interval '61 min' WHERE seq < 1100`,
    );
    rig.startRelay();
    await waitFor('the deletion', async () => (await rig.countRows()) <= 3);
    assert.equal(await rig.countRows('waiting OR error IS NOT NULL OR seq = 1100'), 3);
  });

  test('warns once for each outage', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    let failuresLeft = 0;
    const query: Queryable['query'] = (text, values) =>
      failuresLeft-- > 0 ? Promise.reject(new Error('down')) : rig.pool.query(text, values);
    const controller = new AbortController();
    t.after(() => controller.abort());
    const ended = new Outbox({ query }, rig.log, { table: rig.table }).relay({
      signal: controller.signal,
    });
    for (const outage of [1, 2]) {
      failuresLeft = 3;
      await rig.add('a');
      await rig.drain();
      assert.equal(rig.warnings.length, outage);
    }
    controller.abort();
    await ended;
  });

  test('continues after an onError that throws', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.addEach(['\ud800', 'a']);
    const controller = new AbortController();
    const onError = () => Promise.reject(new Error('broken'));
    const ended = rig.outbox.relay({ signal: controller.signal, onError });
    await waitFor('the warning', () => rig.warnings.some((text) => text.includes('broken')));
    await rig.add('b');
    assert.deepEqual(await rig.drain().finally(() => controller.abort()), ['a', 'b']);
    await ended;
  });

  test('stops although the database does not respond', async () => {
    const controller = new AbortController();
    const query = () => new Promise<never>(() => controller.abort());
    const log = { append() {}, read() {} } as unknown as ReplicatedLogClient;
    const ended = new Outbox({ query }, log).relay({ signal: controller.signal });
    assert.equal(await ended, undefined);
  });

  test('outlasts a crash of Postgres, with a pool that has no error listener', async (t) => {
    const own = await startPostgres(t);
    const rig = await OutboxRig.start(t, own.url);
    rig.startRelay();
    await Promise.all(range(1, 4).map(() => rig.pool.query('SELECT pg_sleep(0.01)')));
    await rig.add('a');
    await own.crash();
    await waitFor('an error', () => rig.errors.length > 0);
    await own.start();
    await rig.add('b');
    assert.deepEqual(await rig.drain(), ['a', 'b']);
  });

  test('appends no row that a crash of Postgres can undo, with synchronous_commit=off', async (t) => {
    const own = await startPostgres(t, { synchronous_commit: 'off', wal_writer_delay: '10s' });
    const rig = await OutboxRig.start(t, own.url);
    rig.startRelay();
    await rig.add('a', { name: 'a' });
    await rig.drain();
    await own.crash();
    await own.start();
    assert.equal(await rig.countRows('NOT waiting'), 1);
  });

  test('works behind PgBouncer, with pools of two', { skip: skipWithoutPgBouncer }, async (t) => {
    const bouncer = await startPgBouncer(t, await startPostgres(t), { default_pool_size: '2' });
    const rig = await OutboxRig.start(t, bouncer.url, { pool: { max: 2 } });
    const tx = await rig.begin();
    await rig.add('late', { name: 'a' }, tx);
    const stop = rig.startRelay();
    await rig.addEach(listMessages(50));
    rig.startRelay();
    await stop();
    assert.deepEqual(await rig.drain(), listMessages(50));
    await tx.query('COMMIT');
    assert.deepEqual(await rig.drain(), [...listMessages(50), 'late']);
    assert.deepEqual(rig.errors, []);
  });
});
