/**
 * The `app.js` that the production page's worker imports. Its handler records each job that it finishes in the table `runs`.
 * With the argument `schedule`, it runs three schedules, which continue through a restore.
 */
import pg from 'pg';
import { PermanentError, ReplicatedLogClient, Snooze } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';

const DAY_MS = 86_400_000;
const { APPEND_TOKEN, DATABASE_URL, RARE_TICKS, REPLICATED_LOG_NODES, START_MS } = process.env;

const findDay = (ms) => Math.floor(ms / DAY_MS) - Math.floor(Number(START_MS) / DAY_MS);

export const pool = new pg.Pool({ connectionString: DATABASE_URL });

export const logger = console;

export const definitions = {
  'job-due': event(({ tenant }) => ['to:deliveries', `tenant:${tenant}`]),
  'job-done': event(),
};

export const handlers = {
  'job-due': async ({ event: { id, snoozeUntil = 0 }, idempotencyKey, emit }) => {
    if (snoozeUntil > Date.now()) throw new Snooze(snoozeUntil - Date.now());
    const { rowCount } = await pool.query('SELECT FROM broken WHERE id = $1', [id]);
    if (rowCount > 0) throw new PermanentError('the job is broken');
    const run = [id, findDay(Date.now()), idempotencyKey];
    await pool.query('INSERT INTO runs (id, day, key) VALUES ($1, $2, $3)', run);
    emit({ type: 'job-done', id });
  },
};

async function runSchedules() {
  const log = new ReplicatedLogClient({ nodes: [REPLICATED_LOG_NODES], token: APPEND_TOKEN });
  const events = new EventLog(log, definitions);
  const schedule = (name, options) =>
    events.schedule(name, { since: new Date(Number(START_MS)), ...options }, (at) => ({
      type: 'job-due',
      id: `${name}-${findDay(at.getTime())}`,
      tenant: name,
    }));
  const rareTicks = RARE_TICKS.split(',').map((time) => new Date(time));
  await Promise.all([
    schedule('latest', { everyMs: DAY_MS }),
    schedule('all', { everyMs: DAY_MS, missed: 'all' }),
    schedule('rare', { next: (after) => rareTicks.find((tick) => tick > after) ?? null }),
  ]);
}

if (process.argv[2] === 'schedule') await runSchedules();
