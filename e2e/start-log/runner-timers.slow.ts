/** Runs the advice of docs/build/testing.md on Vitest's fake timers. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { ROOT, readSection } from '../../harness/manual/pages.ts';
import { PLATFORMS, type PlatformName } from '../../harness/platforms/platforms.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';

/** The gate uses only pinned versions. */
const VERSIONS: PlatformName[] = isInDepth ? ['node-26.0', 'node-26'] : ['node-26.0'];

const quote = (heading: string, pattern: RegExp) =>
  pattern.exec(readSection('docs/build/testing.md', heading))?.[1] ?? assert.fail(heading);

const FAKE_TIMERS = quote('Use fake timers', /`(vi\.useFakeTimers.*?)`/);
const SPEC = `${quote("Run a schedule's tick", /```ts\n(.*?)```/s)}
test('appends', async () => {
  ${FAKE_TIMERS};
  const server = await startLog();
  onTestFinished(server.stop);
  for (const seq of [1, 2, 3]) expect((await server.client.append('Hello')).seq).toBe(seq);
});
test('keeps a Date in a state, also after the timers are real again', async () => {
  const { EventLog, event } = await import('replicated-log/events');
  const server = await startLog();
  onTestFinished(server.stop);
  const payments = new EventLog(server.client, { paid: event() }).entity({
    tags: () => ['paid'],
    initial: () => [],
    evolve: (dates, { at }) => [...dates, new Date(at)],
  });
  ${FAKE_TIMERS};
  await payments.decide('a', () => ({ type: 'paid', at: 1 }));
  vi.useRealTimers();
  await payments.decide('a', () => ({ type: 'paid', at: 2 }));
  expect((await payments.load('a')).state).toEqual([new Date(1), new Date(2)]);
});
`;

for (const version of VERSIONS) {
  it(`appends, and runs a schedule's tick and an entity's commands, under Vitest's fake timers on ${version}`, async (t) => {
    const project = await copyProject(newDirectory(t));
    const vitest = join(ROOT, 'node_modules/vitest');
    fs.symlinkSync(vitest, join(project, 'node_modules/vitest'));
    fs.writeFileSync(join(project, 'timers.spec.ts'), SPEC);
    const [node = ''] = (await PLATFORMS[version]()).command;
    const options = ['--root', project, '--testTimeout', String(DEADLINE_MS)];
    const command = [node, join(vitest, 'vitest.mjs'), 'run', ...options];
    const { code, output, errors } = await new CommandRun(t, command, { NO_COLOR: '1' }).ended;
    assert.equal(code, 0, output + errors);
    assert.match(output, /3 passed/);
  });
}
