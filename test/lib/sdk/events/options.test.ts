/** A module's namespace as an options object. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { EventLog, event } from '../../../../src/events.ts';

const signal = AbortSignal.abort();
const log = { append: assert.fail, read: assert.fail } as never;
const DEFINITIONS = { tick: event() };
const MODULE: object = { [Symbol.toStringTag]: 'Module' };

it('EventLog accepts a module as its options', () => {
  assert.doesNotThrow(() => new EventLog(log, DEFINITIONS, MODULE));
});

it('schedule accepts a module as its options', async () => {
  const options = { ...MODULE, everyMs: 1000, since: new Date(0), signal };
  const events = new EventLog(log, DEFINITIONS);
  await assert.doesNotReject(events.schedule('s', options, () => ({ type: 'tick' })));
});
