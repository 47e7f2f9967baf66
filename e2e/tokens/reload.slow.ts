/** Changes of `TOKENS_FILE` at running nodes, and an invalid file at their start. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { problemsOf } from '../../harness/server/runtime/config/problems.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { mustAppend, put, request, untilHealth } from '../../harness/support/http/client.ts';
import { watch } from '../../harness/support/http/events.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import { startElected, startSecondary } from '../../harness/support/nodes/local.ts';
import { bearer, SHARED_TOKENS, TestTokensFile } from '../../harness/support/tokens-file.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { readMasterConfig } from '../../src/lib/server/runtime/config/config.ts';
import { TOKENS_FILE_BYTES_MAX } from '../../src/lib/server/wire/named-tokens.ts';

const ADMIN = bearer(SHARED_TOKENS.API_TOKEN);

async function readStatus({ url }: { url: string }, token: string): Promise<number> {
  return (await request(`${url}/messages`, { headers: bearer(token) })).status;
}

/** The start of a request whose body of lines stays open. */
function formatStream(path: string, token: string, line: object): string {
  const chunk = `${JSON.stringify(line)}\n`;
  const headers = [
    'Host: localhost',
    `Authorization: Bearer ${token}`,
    'Content-Type: application/x-ndjson',
    'Transfer-Encoding: chunked',
  ];
  return `POST ${path} HTTP/1.1\r\n${headers.join('\r\n')}\r\n\r\n${chunk.length.toString(16)}\r\n${chunk}\r\n`;
}

describe('a change of TOKENS_FILE', { concurrency: true }, () => {
  it('ends the open requests of a token that is removed or has other rights, and no others', async (t) => {
    const file = new TestTokensFile(t, {
      gone: { role: 'append' },
      narrowed: { role: 'read' },
      kept: { role: 'read', reads: ['a', 'late'] },
    });
    const [members, master, follower] = await startElected(t, file.environment);
    await put(`${master.url}/consumers/c`, { tags: ['late'] }, ADMIN);
    const tailAll = (token: string) =>
      [master, follower].map(({ url }) => watch(t, `${url}/messages?tags=late`, bearer(token)));
    const ended = [...tailAll('gone'), ...tailAll('narrowed')];
    const kept = [...tailAll('kept'), ...tailAll(SHARED_TOKENS.APPEND_TOKEN)];
    const streams = [
      openRaw(t, master).send(
        formatStream('/consumers/c/pull-stream', 'gone', { pull: { max: 0 } }),
      ),
      ...[master, follower].flatMap((node) => [
        openRaw(t, node).send(
          formatStream('/appends', 'gone', { messages: ['m'], keys: [node.id] }),
        ),
        openRaw(t, node).send(formatStream('/reads', 'gone', { path: '/messages' })),
      ]),
    ];
    for (const stream of streams) await stream.until('"at":0');
    await waitFor('the tails', () => [...ended, ...kept].every(({ status }) => status === 200));

    file.save({
      narrowed: { role: 'read', reads: ['late'] },
      kept: { role: 'read', reads: ['late', 'a'], tokens: ['next', 'kept'] },
      added: { role: 'read' },
    });
    await file.untilLoaded(members.nodes);
    await mustAppend(master, { message: 'private', tags: ['late'] }, ADMIN);
    for (const tail of kept) assert.deepEqual((await tail.until(1)).messages, ['private']);
    for (const tail of ended) assert.deepEqual((await tail.closed()).messages, []);
    for (const stream of streams) await stream.closed();
    for (const node of members.nodes)
      assert.deepEqual(
        [await readStatus(node, 'gone'), await readStatus(node, 'added')],
        [401, 200],
      );
  });

  for (const [name, spoil, reason] of [
    ['is invalid', (file: TestTokensFile) => file.replace('{"kim"'), /is not valid JSON/],
    ['is deleted', (file: TestTokensFile) => rmSync(file.path), /cannot be read \(ENOENT\)/],
    [
      'is too large',
      (file: TestTokensFile) => file.replace('{}'.padEnd(TOKENS_FILE_BYTES_MAX + 1)),
      /exceeds the limit of 1048576 bytes/,
    ],
  ] as const) {
    it(`is reported and keeps the earlier tokens while the file ${name}`, async (t) => {
      const entries = { kim: { role: 'read' } } as const;
      const file = new TestTokensFile(t, entries);
      const node = await startSecondary(t, file.environment);
      spoil(file);
      await untilHealth(node, { tokensFile: { version: file.version, refused: true } });
      assert.equal(await readStatus(node, 'kim'), 200);
      const refusal = await waitFor('the error', () => node.events('tokens-refused')[0]);
      assert.match(String(refusal.reason), reason);

      file.save(entries);
      await file.untilLoaded([node]);
      assert.equal(node.events('tokens-refused').length, 1);
    });
  }

  it('takes effect if a symlink to its directory is replaced, as in a mounted ConfigMap', async (t) => {
    const before = new TestTokensFile(t, { kim: { role: 'read' } });
    const after = new TestTokensFile(t, {});
    const link = join(newDirectory(t), 'data');
    symlinkSync(join(before.path, '..'), link);
    const node = await startSecondary(t, {
      ...SHARED_TOKENS,
      TOKENS_FILE: join(link, 'tokens.json'),
    });
    rmSync(link);
    symlinkSync(join(after.path, '..'), link);
    await after.untilLoaded([node]);
    assert.equal(await readStatus(node, 'kim'), 401);
  });
});

it('a node does not start with an invalid TOKENS_FILE, or without API_TOKEN', (t) => {
  const path = join(newDirectory(t), 'tokens.json');
  const findProblems = (tokens: object = SHARED_TOKENS) =>
    problemsOf((given) => readMasterConfig(given, false), { ...tokens, TOKENS_FILE: path }).join();
  assert.match(findProblems(), /^TOKENS_FILE cannot be read \(ENOENT\)/);
  mkdirSync(path);
  assert.match(findProblems(), /^TOKENS_FILE is not a regular file/);
  rmSync(path, { recursive: true });
  writeFileSync(path, '{}'.padEnd(TOKENS_FILE_BYTES_MAX + 1));
  assert.match(findProblems(), /^TOKENS_FILE exceeds the limit/);
  writeFileSync(path, '{"kim":{}}');
  assert.match(findProblems(), /^TOKENS_FILE has an invalid entry: "kim" needs the "role"/);
  writeFileSync(path, '{}'.padEnd(TOKENS_FILE_BYTES_MAX));
  assert.match(findProblems({}), /^TOKENS_FILE needs API_TOKEN[^,]*, every request is allowed$/);
});
