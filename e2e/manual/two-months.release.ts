/**
 * Runs each kind of application by docs/operate/production.md for 60 simulated days, with a daily backup. It then
 * restores the backup of day 50, and continues. An application must have all that the backup had, and lose only what
 * the manual states.
 */
import { describe, it } from 'node:test';
import { SERVICE_MS_MAX as timeout } from '../../harness/manual/production-machine.ts';
import { skipWithoutPostgres as skip } from '../../harness/support/postgres.ts';
import { runEntities } from './two-months/entities.ts';
import { runJobs } from './two-months/jobs.ts';
import { runStreams } from './two-months/streams.ts';

describe('two months in production', { concurrency: true }, () => {
  it('jobs with retention, schedules and an outbox', { skip, timeout }, runJobs);
  it('entities with a read model', { skip, timeout }, runEntities);
  it('streams', { timeout }, runStreams);
});
