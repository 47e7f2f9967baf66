/** Which rows a relay sends again when the log is restored or replaced. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { removeMark } from '../../harness/backup/support.ts';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('an outbox at another log', { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  const postgres = sharePostgres();

  test('an idle relay notices a restore, and appends what the backup lacks', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    rig.startRelay();
    await rig.add('a', { name: 'reused' });
    await rig.drain();
    const backup = await rig.backUp();
    await rig.add('b', { name: 'reused' });
    await rig.drain();
    await rig.add('scheduled', { name: 'reused', runAt: new Date(8.64e15) });
    await rig.restore(backup);
    assert.deepEqual(await rig.drain(), ['a', 'b']);
    assert.equal(await rig.outbox.cancel(rig.pool, 'reused'), true);
  });

  test('keeps the order of the first appends through restores of a newer and an older backup', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const older = await rig.backUp();
    const tx = await rig.begin();
    await rig.add('b', {}, tx);
    await rig.relayAll(['a']);
    const newer = await rig.backUp();
    await tx.query('COMMIT');
    await rig.relayAll();
    await rig.restore(newer);
    assert.deepEqual(await rig.relayAll(['c']), ['a', 'b', 'c']);
    await rig.restore(older);
    assert.deepEqual(await rig.relayAll(['d']), ['a', 'b', 'c', 'd']);
    await rig.restore(newer);
    assert.deepEqual(await rig.relayAll(), ['a', 'b', 'c', 'd']);
  });

  test('skips the rows that the backup had trimmed, until an older backup lacks them', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['a']);
    const older = await rig.backUp();
    await rig.relayAll(['b', 'c']);
    await rig.log.trim(3);
    const newer = await rig.backUp();
    await rig.relayAll(['d']);
    await rig.restore(newer);
    assert.deepEqual(await rig.relayAll(), ['c', 'd']);
    await rig.restore(older);
    assert.deepEqual(await rig.relayAll(), ['a', 'b', 'c', 'd']);
  });

  test('a frozen relay cannot put its claimed row before the lost ones', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const backup = await rig.backUp();
    await rig.relayAll(['lost']);
    await rig.add('claimed');
    const relay = rig.freezeAppends();
    await relay.frozen;
    await rig.restore(backup);
    await relay.thaw();
    assert.deepEqual(await rig.drain(), ['lost', 'claimed']);
  });

  test('a second restore in the middle of resending loses and repeats nothing', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const backup = await rig.backUp();
    const messages = range(1, 700).map(String);
    await rig.relayAll(messages);
    await rig.restore(backup);
    await rig.freezeAppends(600).frozen;
    await rig.restore(await rig.backUp());
    await rig.expireLease();
    assert.deepEqual(await rig.relayAll(['new']), [...messages, 'new']);
  });

  for (const before of [2, 3]) {
    test(`a trim to seq ${before} during the resending repeats no trimmed row`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const messages = ['a', 'b', 'c', 'lost'];
      await rig.relayAll(messages.slice(0, 3));
      const backup = await rig.backUp();
      await rig.relayAll(['lost']);
      await rig.restore(backup);
      const relay = rig.freezeAppends();
      await relay.frozen;
      await rig.log.trim(before);
      await relay.thaw();
      assert.deepEqual(await rig.drain(), messages.slice(before - 1));
    });
  }

  test('a lost row is sent again although the restored log is then trimmed beyond its seq', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const backup = await rig.backUp();
    await rig.relayAll(['lost']);
    await rig.restore(backup);
    const relay = rig.freezeAppends();
    await relay.frozen;
    await rig.log.append(['other', 'other']);
    await rig.log.trim(3);
    await relay.thaw();
    assert.deepEqual(await rig.drain(), ['lost']);
  });

  test('sends a lost row again before it deletes it for its age', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const backup = await rig.backUp();
    await rig.relayAll(['lost']);
    await rig.pool.query(`UPDATE ${rig.table} SET sent_at = now() - interval '8 days'`);
    await rig.restore(backup);
    assert.deepEqual(await rig.relayAll(), ['lost']);
  });

  test('recognizes a restore with any log id by a row that the backup has', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['a']);
    const backup = await rig.backUp();
    await rig.relayAll(['b']);
    await rig.restore(backup, '--log-id', 'second');
    assert.deepEqual(await rig.relayAll(), ['a', 'b']);
  });

  test('warns at an unrelated log, and repeats nothing, also after a restore of that log', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['old']);
    await rig.replaceLog();
    assert.deepEqual(await rig.relayAll(['new']), ['new']);
    assert.match(await waitFor('the warning', () => rig.warnings[0]), /unrelated/);
    await rig.restore(await rig.backUp());
    assert.deepEqual(await rig.relayAll(), ['new']);
    assert.deepEqual(rig.errors, []);
  });

  test('loses no row if the nodes ran with an empty log before the restore', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['trimmed', 'a']);
    await rig.log.trim(2);
    const backup = await rig.backUp();
    await rig.relayAll(['b']);
    await rig.replaceLog();
    await rig.relayAll(['c']);
    await rig.restore(backup);
    assert.deepEqual(await rig.relayAll(), ['a', 'b', 'c']);
  });

  test('repeats all kept rows if a backup has none that shows which log it is of', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const backup = await rig.backUp();
    await rig.relayAll(['a']);
    await rig.replaceLog();
    await rig.relayAll(['b']);
    await rig.restore(backup);
    assert.deepEqual(await rig.relayAll(), ['a', 'b']);
  });

  test('notices an older copy with the same log id while the log is shorter than before', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['a']);
    const DATA_DIR = removeMark(await rig.backUp());
    await rig.relayAll(['b', 'c']);
    await rig.replaceLog({ env: { DATA_DIR } });
    assert.deepEqual(await rig.relayAll(['d']), ['a', 'b', 'c', 'd']);
  });

  test('sends all kept rows again after an operator has reset done_turn', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['a']);
    await rig.replaceLog();
    await rig.relayAll(['b']);
    await rig.pool.query(`UPDATE ${rig.relayTable} SET done_turn = 0, unrelated_turn = 0`);
    assert.deepEqual(await rig.relayAll(), ['b', 'a']);
  });
});
