/** `backup --replace` stores exactly what its file says, or fails before it writes anything. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import {
  appendBatches,
  assertRejected,
  backUp,
  findText,
  newBackupPath,
  readEntries,
  restore,
  saveEdits,
  startBackup,
} from '../../harness/backup/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { append, type HasUrl, mustAppend, request } from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import type { Entry } from '../../src/client.ts';

const SECRET = 'sk-live-Zq7hunter2';
const EVENT = JSON.stringify({ type: 'noted', note: SECRET });
const MIB = 1024 * 1024;
const NODE_OPTIONS = `--import=${new URL('faulty-disk.mjs', import.meta.url).href}`;

async function exportEntries(node: HasUrl): Promise<Entry[]> {
  return (await readEntries(node)).map((line) => JSON.parse(line));
}

function mask(entry: Entry): Entry {
  return { ...entry, message: entry.message.replace(SECRET, '[é removed]') };
}

/** Starts a node with a trimmed message, an event that has the secret, a text and a gateway's message. */
async function startSource(t: TestContext) {
  const { master } = await startCluster(t, { count: 0 });
  await mustAppend(master, { message: SECRET });
  await mustAppend(master, { message: EVENT, tags: ['noted'] }, { 'idempotency-key': 'k' });
  await mustAppend(master, { messages: ['plain', 'streams/4 ["id",0]'] });
  const entries = (await exportEntries(master)) as [Entry, Entry, Entry, Entry];
  const [trimmed, event, plain, gateway] = entries;
  await request(`${master.url}/messages?before=2`, { method: 'DELETE' });
  return { master, trimmed, event, plain, gateway, edited: mask(event) };
}

describe('backup --replace', { concurrency: 2 }, () => {
  it('changes only the texts of its messages, wherever they are in a frame', async (t) => {
    const { master } = await startSource(t);
    await appendBatches(master, 'batch', 25);
    const entries = await exportEntries(master);
    const edit = (entry: Entry) => ({ ...entry, message: 'é"\n'.repeat((entry.seq % 5) * 1000) });
    const isEdited = ({ seq }: Entry) => seq > 4 && (seq % 7 < 2 || seq > 100);
    const expected = entries.map((entry) => (isEdited(entry) ? edit(entry) : mask(entry)));
    const file = saveEdits(
      t,
      expected.filter((entry) => entry.seq < 4 || isEdited(entry)).reverse(),
    );
    const path = newBackupPath(t);
    await backUp(t, [master], path, '--replace', file);

    assert.deepEqual(findText(path, SECRET), []);
    const { master: restored } = await restore(t, path, ['master']);
    assert.deepEqual(await exportEntries(restored), expected);
    const retry = (message: string) =>
      append(restored, { message, tags: ['noted'] }, { 'idempotency-key': 'k' });
    assert.equal((await retry(EVENT)).status, 422);
    assert.equal((await retry(expected[0]?.message as string)).body.duplicate, true);
  });

  it("drops the consumers' errors of its messages in each run, and keeps the others", async (t) => {
    const { master, edited, plain } = await startSource(t);
    const consumer = await new ConsumerAt(master).create({ maxAttempts: 1 });
    const args = [newBackupPath(t), '--replace', saveEdits(t, [edited, plain])] as const;
    await backUp(t, [master], ...args);
    const nack = (await consumer.take({ max: 3 })).map(({ id, seq }) => ({
      id,
      error: seq < 4 ? `cannot send ${SECRET}` : 'harmless',
    }));
    await consumer.take({ max: 0, nack });
    await backUp(t, [master], ...args);

    assert.deepEqual(findText(args[0], SECRET), []);
    const { master: restored } = await restore(t, args[0], ['master']);
    assert.deepEqual(
      (await clientOf([restored]).deadLetters('mailer')).map(({ error }) => error),
      ['the message was replaced', 'the message was replaced', 'harmless'],
    );
  });

  it('counts the lines, and takes a file as editors save it for the same file', async (t) => {
    const { master, trimmed, edited, plain } = await startSource(t);
    const lines = [trimmed, edited, plain].map((entry) => JSON.stringify(entry));
    const path = newBackupPath(t);
    const saved = saveEdits(t, `\ufeff${lines.join('\r\n \r\n')}`);
    const { code, errors } = await startBackup(t, [master], [path, '--replace', saved]).ended;
    assert.match(errors, /: 1 changed, 1 unchanged, 1 trimmed\n$/);
    assert.deepEqual([code, findText(path, SECRET)], [0, []]);
    await backUp(t, [master], path, '--replace', saveEdits(t, `${lines.join('\n')}\n\n`));
  });

  it('accepts a file whose changed messages are trimmed, alone or since the first run', async (t) => {
    const { master, trimmed, edited, plain } = await startSource(t);
    await backUp(t, [master], newBackupPath(t), '--replace', saveEdits(t, [mask(trimmed)]));
    const args = [newBackupPath(t), '--replace', saveEdits(t, [edited, plain])];
    await backUp(t, [master], ...args);
    await request(`${master.url}/messages?before=3`, { method: 'DELETE' });
    assert.equal((await backUp(t, [master], ...args)).start, 2);
  });

  it('exits with 65 for an invalid file, writes nothing, and quotes no line', async (t) => {
    const { master, trimmed, event, plain, gateway, edited } = await startSource(t);
    const line = JSON.stringify(event);
    const withText = (message: unknown, entry = event) => [{ ...entry, message }];
    const rows: [RegExp, Parameters<typeof saveEdits>[1]][] = [
      [/has no lines/, '\n'],
      [/changes no message/, [event]],
      [/changes no message/, [trimmed, event]],
      [/line 1 is not valid UTF-8/, Buffer.from(JSON.stringify(edited), 'latin1')],
      [/line 1 has a NUL byte/, Buffer.from(line, 'utf16le')],
      [/line 3 is not a line of read --json/, `${line}\n\n${line.slice(0, -1)}`],
      [/line 1 is not a line/, 'null'],
      [/line 1 is not a line/, [{ ...edited, seq: '2' }]],
      [/line 1 is not a line/, [{ ...edited, seq: 0 }]],
      [/line 1 is not a line/, withText(JSON.parse(EVENT))],
      [/line 2 repeats seq 2/, [edited, event]],
      [/seq 5 is not in the log/, [edited, { ...plain, seq: 5 }]],
      [/seq 2 has another time/, [{ ...edited, time: undefined }]],
      [/seq 2 has other tags/, [{ ...edited, tags: [SECRET] }]],
      [/seq 2 has another writer/, [{ ...edited, by: SECRET }]],
      [/seq 3 has half of a surrogate pair/, withText('\ud83d', plain)],
      [/seq 3 would be larger than 1 MiB/, withText('é'.repeat(MIB / 2 + 1), plain)],
      [/seq 2 is JSON in the log/, withText('[removed]')],
      [/seq 2 must keep the type/, withText('{}')],
      [/seq 4 is a message of a streams gateway/, withText('removed', gateway)],
      [/seq 3 is a message of a streams gateway/, withText(gateway.message, plain)],
    ];
    const path = newBackupPath(t);
    const assertInvalid = (reason: RegExp, file: string) =>
      assertRejected(t, [master], path, 65, reason, '--replace', file);
    for (const [reason, content] of rows)
      assert.doesNotMatch(await assertInvalid(reason, saveEdits(t, content)), /sk-live/);
    await assertInvalid(/cannot be read: ENOENT/, path);
    if (isInDepth)
      await assertInvalid(/more than 256 MiB/, saveEdits(t, `${' '.repeat(MIB)}\n`.repeat(256)));
  });

  it('lets a text keep a size above 1 MiB', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: { MAX_MESSAGE_BYTES: 2 * MIB } });
    await mustAppend(master, { message: SECRET.padEnd(2 * MIB) });
    const path = newBackupPath(t);
    const file = saveEdits(t, (await exportEntries(master)).map(mask));
    await backUp(t, [master], path, '--replace', file);
    assert.deepEqual(findText(path, SECRET), []);
  });

  it('needs the same file in every run into a directory', async (t) => {
    const { master, edited, plain } = await startSource(t);
    const [replaced, original] = [newBackupPath(t), newBackupPath(t)];
    const same = ['--replace', saveEdits(t, [edited])];
    await backUp(t, [master], replaced, ...same);
    await backUp(t, [master], original);
    await mustAppend(master, { message: 'later' });

    const other = ['--replace', saveEdits(t, [edited, plain])];
    await assertRejected(t, [master], replaced, 1, /was made with --replace/);
    await assertRejected(t, [master], replaced, 1, /was made with another file/, ...other);
    await assertRejected(t, [master], original, 1, /was made without --replace/, ...same);
    assert.equal((await backUp(t, [master], replaced, ...same)).added, 1);
  });

  it('never lets a run without the file continue a killed one', async (t) => {
    const { master, edited } = await startSource(t);
    const option = ['--replace', saveEdits(t, [edited])];
    const run = (path: string, variables = {}) =>
      startBackup(t, [master], [path, ...option], { NODE_OPTIONS, ...variables }).ended;
    const calls = Number((await run(newBackupPath(t))).errors.split('\n').at(-1));
    assert(calls > 10);
    for (let FAULT_AT = 1; FAULT_AT <= calls; FAULT_AT += isInDepth ? 1 : 4) {
      const path = newBackupPath(t);
      await run(path, { FAULT_AT });
      if (fs.readdirSync(path).some((name) => name.startsWith('log-')))
        assert.match((await startBackup(t, [master], [path]).ended).errors, /same file/);
      await backUp(t, [master], path, ...option);
      assert.deepEqual([findText(path, SECRET), findText(path, 'removed').length], [[], 1]);
    }
  });
});
