/** The manual's read model in SQLite, from the installed package, with kills and retention. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { EventLog, event } from '../../src/events.ts';

const OPEN = `import { DatabaseSync } from 'node:sqlite';
const db = new DatabaseSync(import.meta.dirname + '/model.db');`;
const [, EXAMPLE = ''] =
  /```ts\n([^`]*)```/.exec(readSection('docs/build/events.md', 'Read models')) ??
  assert.fail('the page has no read model');
const MODEL = `${OPEN}
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
const log = new ReplicatedLogClient({ nodes: [process.argv[2]] });
const events = new EventLog(log, { 'seat-booked': event() });
${EXAMPLE.replace('saved = position;', "$& console.log('saved', position);")}`;
const DUMP = `${OPEN} console.log(db.prepare('SELECT group_concat(cents) AS list FROM sales').get().list);`;

it('applies each event once despite kills, and restarts after retention has passed its last match', async (t) => {
  const project = await copyProject(newDirectory(t));
  writeFileSync(join(project, 'model.js'), MODEL);
  writeFileSync(join(project, 'dump.js'), DUMP);
  const master = await processes.startMaster(t, []);
  const log = clientOf([master]);
  const events = new EventLog(log, { 'seat-booked': event<{ seat: string; cents: number }>() });
  let booked = 0;
  const book = () => events.append({ type: 'seat-booked', seat: 'a', cents: ++booked });
  const runUntil = async (output: string, extraMs = 0) => {
    const run = new CommandRun(t, [process.execPath, join(project, 'model.js'), master.url], {});
    await waitFor(output, () => run.output.includes(output), 15_000 + DEADLINE_MS);
    await sleep(extraMs);
    run.child.kill('SIGKILL');
    await once(run.child, 'exit');
  };

  let isWriting = true;
  const write = async () => {
    while (isWriting) await Promise.all([book(), log.append('other'), book(), sleep(1)]);
  };
  const kill = async () => {
    for (const ms of await fc.sample(fc.nat(50), { seed: 1, numRuns: 20 }))
      await runUntil('saved', ms);
  };
  await Promise.all([
    write(),
    kill().finally(() => {
      isWriting = false;
    }),
  ]);

  const { seq } = await log.append(['other', 'other', 'other']);
  await runUntil(`saved ${seq + 2}-`);
  assert.equal(await log.trim(seq + 2), seq + 2);
  await runUntil(`saved ${(await book()).seq}-`);
  const dump = execFileSync(process.execPath, ['--no-warnings', join(project, 'dump.js')], {
    encoding: 'utf8',
  });
  assert.equal(dump.trim(), range(1, booked).join());
});
