/** Helpers for the tables that test each option at each call, because any call may drop an option that it forwards. */
import type { ReplicatedLogClient } from '../../../../src/client.ts';
import { EventLog } from '../../../../src/events.ts';
import { DEADLINE_MS, waitFor } from '../../../support/wait.ts';
import { DEFINITIONS } from '../../events/support.ts';

/** For a test whose call would wait for ever without its option. */
export const DEADLINE = { timeout: DEADLINE_MS };

export const createEvents = (log: ReplicatedLogClient) => new EventLog(log, DEFINITIONS);

/** Returns a time that is after all earlier appends, and not after any later append. */
export async function markTime(): Promise<Date> {
  const time = Date.now() + 2;
  await waitFor('the clock to advance', () => Date.now() > time + 1);
  return new Date(time);
}
