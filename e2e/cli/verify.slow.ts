/** `replicated-log verify`: its output and exit codes. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { flipBit } from '../../harness/server/storage/sealed-support.ts';
import { logFiles } from '../../harness/server/storage/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { health, mustAppend } from '../../harness/support/http/client.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';

async function verify(t: TestContext, ...args: string[]) {
  const { code, output, errors } = await runCommand(t, [], ['verify', ...args]).ended;
  return [code, output, errors] as const;
}

it('exits with 75 while the node runs, with 0 after a kill, and with 65 after damage', async (t) => {
  const cluster = processes.newDiskCluster(t);
  await cluster.start('s1');
  const master = await cluster.startRecovered();
  await mustAppend(master, { messages: ['a', 'b', 'c'] });
  const { time } = (await (await fetch(`${master.url}/messages/3`)).json()) as { time: string };
  const { logId } = await health(master);
  const path = cluster.directory('master');
  const inUse =
    'is in use by a node or a backup; stop the node or wait for the backup, and try again';
  assert.deepEqual(await verify(t, path), [75, '', `replicated-log: ${path}: ${inUse}\n`]);

  await kill(master);
  const summary = `ok: seq 1 to 3, 1 segment, 0 consumers, log ${logId}\n`;
  assert.deepEqual(await verify(t, path), [0, summary, '']);
  const withTime = summary.replace('\n', `, last message at ${time}\n`);
  assert.deepEqual(await verify(t, path, '--show-time'), [0, withTime, '']);
  const [file] = logFiles(path) as [string];
  fs.appendFileSync(join(path, file), '{"seq":4');
  const torn = 'the last 8 bytes are an incomplete write, which a node drops';
  assert.deepEqual(await verify(t, path), [
    0,
    summary,
    `replicated-log: note: ${join(path, file)}: ${torn}\n`,
  ]);

  flipBit(join(path, file), fs.readFileSync(join(path, file)).indexOf('"b"') + 1);
  const [code, output, errors] = await verify(t, path);
  assert.deepEqual([code, output], [65, `damaged: ${file}\n`]);
  assert.match(
    errors,
    /ndjson: damaged at line \d+, byte \d+, where seq 2 should follow: the checksum/,
  );
  const [jsonCode, json, jsonErrors] = await verify(t, path, '--json');
  const { ok, damaged } = JSON.parse(json);
  assert.deepEqual([jsonCode, ok, damaged[0].file], [65, false, file]);
  assert.deepEqual(JSON.parse(jsonErrors), { error: `${path}: damaged: ${file}` });
});

it('exits with 64 without a directory, 66 for another path, and 65 without a log', async (t) => {
  const path = newDirectory(t);
  const expectError = async (operand: string, code: number, problem: string) =>
    assert.deepEqual(await verify(t, operand), [
      code,
      '',
      `replicated-log: ${operand}: ${problem}\n`,
    ]);
  assert.equal((await verify(t))[0], 64);
  await expectError(path, 65, 'contains no log');
  await expectError(join(path, 's1'), 66, 'does not exist');
  fs.mkdirSync(join(path, 's1'));
  fs.writeFileSync(join(path, 's1', 'log.ndjson'), '');
  await expectError(join(path, 's1', 'log.ndjson'), 66, 'is not a directory');
  await expectError(path, 65, `contains no log; verify each directory in it, such as ${path}/s1`);
});
