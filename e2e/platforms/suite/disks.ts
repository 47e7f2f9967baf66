/** Data directories and backups. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import {
  damageEntry,
  indexedSegments,
  type SealedSegment,
} from '../../../harness/support/disk/segment-files.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import {
  appendAll,
  assertMessages,
  buildMessages,
  check,
  chooseDirectory,
  runCommand,
  start,
  startCommand,
} from './support.ts';

/** More than one segment. */
const MESSAGES = buildMessages(2200, 8192);

check('a disk keeps sealed segments, keys, consumers and a trim through kills', async (t) => {
  const DATA_DIR = chooseDirectory();
  const log = await start(t, { env: { DATA_DIR } });
  const { client } = log;
  const restart = async () => {
    const node = await log.master();
    await node.kill();
    await node.start();
    await log.master();
  };
  await appendAll(client, MESSAGES);
  await client.append('keyed', { key: 'once' });
  await client.createConsumer('jobs', { tags: ['job'] });
  const [sealed] = (await indexedSegments(DATA_DIR)) as [SealedSegment];
  await restart();
  assertMessages((await client.read({ tags: ['job'] })).messages.join(), MESSAGES);
  assert.equal((await client.append('keyed', { key: 'once' })).isDuplicate, true);
  assert.equal((await client.consumer('jobs')).backlog, MESSAGES.length);
  await client.trim(sealed.to + 1);
  await waitFor('the removal of the segment', () => !fs.existsSync(sealed.path));
  await restart();
  assertMessages((await client.read()).messages.join(), MESSAGES.slice(sealed.to));
});

check('a second node on the same directory exits with 75', async (t) => {
  const DATA_DIR = chooseDirectory();
  const { client } = await start(t, { env: { DATA_DIR } });
  const second = startCommand(t, ['master'], { DATA_DIR, PORT: '0' });
  assert.equal(await second.code, 75, second.output);
  assert.equal((await client.append('still served')).seq, 1);
});

check('a member repairs a damaged segment', async (t) => {
  const DATA_DIR = chooseDirectory();
  const { client, url } = await start(t, { nodes: 2, env: { DATA_DIR } });
  await appendAll(client, MESSAGES);
  const [sealed] = (await indexedSegments(join(DATA_DIR, 'a'))) as [SealedSegment];
  damageEntry(sealed, 1);
  const read = async () => (await fetch(`${url}/messages/1`)).text();
  await waitFor('the damage to be found', async () => (await read()).includes('log-damaged'));
  await waitFor('the repair', async () => (await read()).includes(MESSAGES[0] as string));
});

check('a cluster with FSYNC=never elects a master after a restart of all nodes', async (t) => {
  const log = await start(t, { nodes: 3, env: { FSYNC: 'never' } });
  await log.client.append('before', { w: 'all' });
  await Promise.all(log.nodes.map((node) => node.kill()));
  await Promise.all(log.nodes.map((node) => node.start()));
  const warnings = (await log.master()).logs().match(/fsync-never-ignored/g) ?? [];
  assert.equal(warnings.length, process.platform === 'linux' ? 0 : 1);
  await log.client.append('after', { w: 'all' });
  assert.deepEqual((await log.client.read()).messages, ['before', 'after']);
});

check('a backup is taken, continued, verified and restored', async (t) => {
  const { client, url } = await start(t);
  const backup = chooseDirectory();
  for (const part of [MESSAGES.slice(0, 100), MESSAGES.slice(100)]) {
    await appendAll(client, part);
    const { added } = JSON.parse(await runCommand(t, 'backup', backup, '--nodes', url, '--json'));
    assert.equal(added, part.length);
  }
  const { ok, length } = JSON.parse(await runCommand(t, 'verify', backup, '--json'));
  assert.deepEqual([ok, length], [true, MESSAGES.length]);
  const DATA_DIR = chooseDirectory();
  await runCommand(t, 'restore', backup, DATA_DIR);
  const restored = await start(t, { env: { DATA_DIR } });
  assertMessages((await restored.client.read()).messages.join(), MESSAGES);
});
