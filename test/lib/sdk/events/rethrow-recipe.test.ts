/** Runs the recipe "A schema that throws" of docs/build/events.md. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readSection } from '../../../../harness/manual/pages.ts';
import { listEvents, setUp } from '../../../../harness/sdk/events/support.ts';
import { EventLog, event, InvalidEventError } from '../../../../src/events.ts';

it('reads and decide throw the exception of a schema once its cause is rethrown', async (t) => {
  const section = readSection('docs/build/events.md', 'A schema that throws');
  const [, recipe] = /```ts\n([^`]+)```/.exec(section) ?? assert.fail('the section has no code');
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
