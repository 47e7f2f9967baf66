/** The application's transactions beside a relay: order, names, and who waits for whom. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('transactions with an outbox', { skip: skipWithoutPostgres, concurrency: 4 }, () => {
  const postgres = sharePostgres();

  test('a transaction that commits late neither holds up later rows nor is skipped', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const tx = await rig.begin();
    await rig.add('late', {}, tx);
    assert.deepEqual(await rig.relayAll(['early']), ['early']);
    await tx.query('COMMIT');
    assert.deepEqual(await rig.relayAll(), ['early', 'late']);
  });

  test('an old transaction, a past runAt and a replacement all come after an earlier commit', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const tx = await rig.begin();
    await rig.add('replaced', { name: 'a' });
    await rig.add('first');
    await rig.add('old transaction', {}, tx);
    await tx.query('COMMIT');
    await rig.add('past', { runAt: new Date(-8.64e15) });
    await rig.add('replacement', { name: 'a' });
    assert.deepEqual(await rig.relayAll(), ['first', 'old transaction', 'past', 'replacement']);
  });

  test('a scheduled row takes its place when it becomes due', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('before');
    await rig.add('scheduled', { runAt: new Date(Date.now() + 300) });
    await rig.add('never', { runAt: new Date(8.64e15) });
    await waitFor('the time', async () => (await rig.outbox.status()).due === 2);
    assert.deepEqual(await rig.relayAll(['after']), ['before', 'scheduled', 'after']);
  });

  for (const [end, expected] of [
    ['ROLLBACK', ['before', 'locked', 'after']],
    ['COMMIT', ['before', 'after']],
  ] as const) {
    test(`rows behind a due row that is being cancelled wait for the ${end}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      await rig.add('before');
      await rig.add('locked', { name: 'a' });
      await rig.add('after');
      const tx = await rig.begin();
      assert.equal(await rig.outbox.cancel(tx, 'a'), true);
      rig.startRelay();
      await waitFor('the first row', async () => (await rig.countRows('seq IS NOT NULL')) > 0);
      assert.deepEqual(await rig.read(), ['before']);
      await tx.query(end);
      assert.deepEqual(await rig.drain(), expected);
    });
  }

  test('warns when an open transaction holds up the due rows for 10 s', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('locked', { name: 'a' });
    await rig.add('replacement', { name: 'a' }, await rig.begin());
    rig.startRelay();
    assert.match(await waitFor('the warning', () => rig.warnings[0]), /open transaction.* row 1$/);
    assert.deepEqual(rig.errors, []);
  });

  test('cancel deletes the row that a concurrent transaction has cancelled and added again', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('scheduled', { name: 'a' });
    const tx = await rig.begin();
    await rig.outbox.cancel(tx, 'a');
    await rig.add('moved', { name: 'a' }, tx);
    const cancelled = rig.outbox.cancel(rig.pool, 'a');
    await waitFor('its wait for the lock', async () => (await rig.countLockWaits()) > 0);
    await tx.query('COMMIT');
    assert.deepEqual([await cancelled, await rig.relayAll(['other'])], [true, ['other']]);
  });

  test('an open transaction that has moved a scheduled row holds up no other', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('scheduled', { name: 'a', runAt: new Date(Date.now() + 86_400_000) });
    await rig.add('moved', { name: 'a' }, await rig.begin());
    assert.deepEqual(await rig.relayAll(['other']), ['other']);
  });

  test('a claimed row is neither cancelled nor replaced, and no call waits for its relay', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { pool: { lock_timeout: 1 } });
    await rig.add('claimed', { name: 'a' });
    const relay = rig.freezeAppends();
    await relay.frozen;
    assert.equal(await rig.outbox.cancel(rig.pool, 'a'), false);
    await rig.add('new', { name: 'a' });
    await relay.thaw();
    assert.deepEqual(await rig.drain(), ['claimed', 'new']);
  });

  test('a row can be cancelled while the log is down', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.server.nodes[0]?.kill();
    await rig.add('cancelled', { name: 'a' });
    rig.startRelay();
    await waitFor('an error', () => rig.errors.length > 0);
    assert.equal(await rig.outbox.cancel(rig.pool, 'a'), true);
  });

  test('of two concurrent adds of one name, the later commit wins', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const tx = await rig.begin();
    await rig.add('first', { name: 'a' }, tx);
    const second = rig.add('second', { name: 'a' });
    await waitFor('the second add', async () => (await rig.countLockWaits()) > 0);
    await tx.query('COMMIT');
    await second;
    assert.deepEqual(await rig.relayAll(), ['second']);
  });

  test('under REPEATABLE READ, add makes a new row after a claim that its snapshot lacks', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('sent', { name: 'a' });
    const tx = await rig.begin('ISOLATION LEVEL REPEATABLE READ; SELECT');
    await rig.relayAll();
    await rig.add('new', { name: 'a' }, tx);
    await tx.query('COMMIT');
    assert.deepEqual(await rig.relayAll(), ['sent', 'new']);
  });

  test('under REPEATABLE READ, cancel gets 40001 after a claim that its snapshot lacks', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('sent', { name: 'a' });
    const tx = await rig.begin('ISOLATION LEVEL REPEATABLE READ; SELECT');
    await rig.relayAll();
    await assert.rejects(rig.outbox.cancel(tx, 'a'), { code: '40001' });
  });

  test('a cancel that races with claims is true exactly if its row is never appended', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    rig.startRelay();
    const kept: string[] = [];
    const write = async (writer: number) => {
      for (let index = 0; index < 100 || kept.length < 40; index += 1) {
        const name = `${writer}:${index}`;
        await rig.add(name, { name });
        await rig.pool.query('SELECT pg_sleep($1)', [(index % 8) / 1000]);
        if (!(await rig.outbox.cancel(rig.pool, name))) kept.push(name);
      }
    };
    await Promise.all(range(1, 4).map(write));
    assert.deepEqual((await rig.drain()).sort(), kept.sort());
    assert.deepEqual(rig.errors, []);
  });
});
