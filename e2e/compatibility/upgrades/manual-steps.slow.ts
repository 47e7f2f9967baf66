/** Runs the manual's code for the upgrade from 0.5.0, and for the downgrade to it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { readSection } from '../../../harness/manual/pages.ts';
import { missingHistory } from '../../../harness/releases/history.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { listEvents, setUp } from '../../../harness/sdk/events/support.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { EventLog, event, InvalidEventError } from '../../../src/events.ts';
import { pickSettings, type SettingName } from '../../../src/lib/protocol/consumers/settings.ts';

/** None is a default, so a command that resets a setting fails. */
const SETTINGS = {
  tags: ['job'],
  from: 'end',
  orderBy: 'key:',
  ackTimeoutMs: 3_600_000,
  maxAttempts: 7,
  maxInFlight: 9,
  holdRetention: true,
  delayMs: 5,
  retryMs: 6,
  maxPerMinute: 2,
  maxPerKeyPerMinute: 1,
} as const satisfies Record<SettingName, unknown>;
const lacksTools = ['curl', 'jq'].some((tool) => spawnSync(tool, ['--version']).status !== 0);
const skip = missingHistory || (lacksTools && 'needs curl and jq');

function readCode(page: string, heading: string): string {
  const section = readSection(page, heading);
  return section.match(/```\w+\n([^`]+)```/)?.[1] ?? assert.fail(`${heading} has no code`);
}

it('the downgrade to 0.5.0 keeps the backlog and all settings but the rate limits', {
  skip,
}, async (t) => {
  const release = await OldRelease.of(t, '0.5.0');
  const members = await processes.startMembers(t, 1, { RETAIN_MESSAGES: '10' });
  const master = await members.master();
  const log = clientOf([master], { signal: t.signal });
  await log.createConsumer('held', SETTINGS);
  await log.createConsumer('plain', { maxPerMinute: 1 });
  await log.append(Array(100).fill('job'), { tags: ['job'] });
  await log.pauseConsumer('held');
  await log.setConsumerFilter('held', [['job'], ['mail']]);
  const listSettings = async () =>
    (await log.consumers()).map((one) => pickSettings(one, () => true));
  const expected = (await listSettings()).map((one) => ({
    ...one,
    maxPerMinute: 0,
    maxPerKeyPerMinute: 0,
  }));

  const commands = readCode('docs/operate/upgrading-older-releases.md', 'Downgrade to 0.5.0');
  for (const name of ['held', 'plain']) {
    const env = { M: master.url, NAME: name };
    await new CommandRun(t, ['sh', '-c', commands], env).succeeded();
  }
  assert.deepEqual(await listSettings(), expected);

  await master.stop();
  await master.start({}, release);
  assert.deepEqual(await listSettings(), expected);
  const { backlog, paused } = await log.consumer('held');
  assert.deepEqual({ backlog, paused }, { backlog: 100, paused: true });
});

it('reads and decide throw the exception of a schema once its cause is rethrown', async (t) => {
  const recipe = readCode('docs/build/events.md', 'A schema that throws');
  const code = `${recipe}; return { onInvalid, rethrowCause };`;
  const { onInvalid, rethrowCause } = new Function('InvalidEventError', code)(InvalidEventError);
  const outage = new Error('the lookup has timed out');
  const schema = { '~standard': { validate: () => Promise.reject(outage) } };
  const { log } = await setUp(t);
  await log.append('{"type":"paid"}', { tags: ['paid'] });
  const events = new EventLog(log, { paid: event(schema) });
  await assert.rejects(listEvents(events.readAll({ onInvalid })), outage);
  await assert.rejects(events.decide({ types: ['paid'] }, () => null).catch(rethrowCause), outage);
});
