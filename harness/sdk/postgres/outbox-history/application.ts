/**
 * One copy of the application: seeded writers and a relay, which share a pool. It uses only the outbox's
 * public API. The history controls it over IPC.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { ReplicatedLogClient } from '../../../../src/client.ts';
import { Outbox, type Queryable } from '../../../../src/postgres.ts';
import { Dice } from '../../../server/support.ts';
import { splitReads } from '../../../support/split-reads.ts';
import { type Call, NAMES, NEVER_MS, NOW_MS, WRITER } from './record.ts';

export interface Setup {
  /** Unique in the history. It is the `application_name` of the relay's connections. */
  readonly id: string;
  readonly seed: number;
  readonly databaseUrl: string;
  readonly nodes: readonly string[];
}

/** Where a relay can be held: before it sends an append, or before it gets the receipt. */
export type HoldPoint = 'request' | 'receipt';

export type Command =
  | { readonly type: 'hold'; readonly point: HoldPoint }
  | { readonly type: 'release' | 'freeze' | 'pause' | 'write' }
  | { readonly type: 'split-reads'; readonly replicaUrl: string }
  | { readonly type: 'add'; readonly message: string };

export type Report =
  | { readonly type: 'started' | 'held' | 'paused' | 'frozen' | 'woken' | 'rolled-back' }
  | { readonly type: 'failed' | 'relay-error'; readonly error: string };

const WRITERS = 3;

const { id, seed, databaseUrl, nodes }: Setup = JSON.parse(process.argv[2] as string);
const report = (message: Report, then = () => {}) => process.send?.(message, then);

let holdPoint: HoldPoint | null = null;
let hold: Promise<void> | null = null;
let endHold = () => {};

function release(): void {
  holdPoint = null;
  hold = null;
  endHold();
}

/** From the first append of a named row on, appends take until `release`, as if the log were that slow. */
function pass(point: HoldPoint, messages: string | readonly string[]): Promise<void> | null {
  if (point !== holdPoint) return null;
  if (hold === null && String(messages).includes('name=')) {
    hold = new Promise((resolve) => {
      endHold = resolve;
    });
    report({ type: 'held' });
  }
  return hold;
}

class HoldingClient extends ReplicatedLogClient {
  override async append(...args: Parameters<ReplicatedLogClient['append']>) {
    await pass('request', args[0]);
    const receipt = await super.append(...args);
    await pass('receipt', args[0]);
    return receipt;
  }
}

const pool = new pg.Pool({ connectionString: databaseUrl, application_name: id, max: WRITERS + 2 });
pool.on('error', () => {});
let route: Queryable = pool;
const pooler = {
  query: (text: string, values: unknown[]) => route.query(text, values),
  // For a planted bug.
  connect: () => pool.connect(),
};
const outbox = new Outbox(pooler, new HoldingClient({ nodes, backoffMaxMs: 200, onRetry() {} }));
let messageCount = 0;

type Plan = Pick<Call, 'messages' | 'name'> & { readonly delayMs: number | null };

/** An `add`, or without messages a `cancel`. */
function planCall(dice: Dice, name: string | null): Plan {
  if (name !== null && dice.chance(0.3)) return { messages: [], name, delayMs: null };
  const suffix = name === null ? '' : ` name=${name}`;
  const messages = dice.list(dice.pick([1, 1, 1, 3]), () => `${id}#${++messageCount}${suffix}`);
  const delays = [null, null, null, null, -dice.integer(1, 2000), dice.integer(1, 800), NEVER_MS];
  return { messages, name, delayMs: dice.pick(delays) };
}

async function call(tx: pg.PoolClient, { messages, name, delayMs }: Plan): Promise<void> {
  const lockName = 'UPDATE names SET version = version + 1 WHERE name = $1 RETURNING version';
  const version = name === null ? null : (await tx.query(lockName, [name])).rows[0].version;
  const { rows } = await tx.query(`SELECT ${NOW_MS} AS "calledAt",
    pg_current_xact_id()::text::float8 AS xid, pg_current_snapshot()::text AS snapshot`);
  const runAt = delayMs === null ? null : rows[0].calledAt + delayMs;
  let isCancelled: boolean | null = null;
  if (messages.length === 0) isCancelled = await outbox.cancel(tx, name as string);
  else {
    const content = messages.length === 1 ? { message: messages[0] as string } : { messages };
    const options = { ...(name !== null && { name }), ...(runAt && { runAt: new Date(runAt) }) };
    await outbox.add(tx, { ...content, tags: ['job'] }, options);
  }
  const record: Call = { ...rows[0], messages, name, version, isCancelled, runAt };
  await tx.query('INSERT INTO calls VALUES ($1)', [record]);
}

async function transact(plans: readonly Plan[], openMs: number, end: 'COMMIT' | 'ROLLBACK') {
  const tx = await pool.connect();
  const ignore = () => {};
  tx.on('error', ignore);
  try {
    await tx.query(`BEGIN; SET LOCAL application_name = '${WRITER}'`);
    for (const plan of plans) await call(tx, plan);
    await sleep(openMs);
    await tx.query(end);
  } catch (error) {
    tx.release(true);
    throw error;
  }
  tx.off('error', ignore).release();
  if (end === 'ROLLBACK') report({ type: 'rolled-back' });
}

/** The errors of a Postgres that is down or restarting. */
function isOutage({ code, message }: Error & { code?: string }): boolean {
  return (
    /^(57P0[123]|ECONN|EPIPE)/.test(code ?? '') || /connection (terminated|error)/i.test(message)
  );
}

let isWriting = false;
let writing: Promise<unknown> = Promise.resolve();
const dices = Array.from({ length: WRITERS }, (_, index) => new Dice(seed * WRITERS + index));

async function write(dice: Dice): Promise<void> {
  while (isWriting) {
    // The names are in a fixed order, so writers never deadlock with each other.
    const names = NAMES.filter(() => dice.chance(0.15));
    const plans = [...names, ...dice.list(dice.integer(0, 1), () => null)].map((name) =>
      planCall(dice, name),
    );
    // Other transactions overtake a late one, and the relay sends their rows.
    const openMs = dice.chance(0.05) ? dice.integer(100, 400) : 0;
    await transact(plans, openMs, dice.chance(0.2) ? 'ROLLBACK' : 'COMMIT').catch((error) => {
      if (!isOutage(error)) report({ type: 'failed', error: String(error) });
    });
    await sleep(dice.integer(0, 60));
  }
}

async function execute(command: Command): Promise<unknown> {
  switch (command.type) {
    case 'hold':
      holdPoint = command.point;
      return;
    case 'split-reads':
      route = splitReads(
        pool,
        new pg.Pool({ connectionString: command.replicaUrl }).on('error', () => {}),
      );
      return;
    case 'release':
      return release();
    case 'freeze':
      // The held append continues before any timer of the relay can fire.
      return report({ type: 'frozen' }, () => {
        process.kill(process.pid, 'SIGSTOP');
        release();
        report({ type: 'woken' });
      });
    case 'write':
      isWriting = true;
      writing = Promise.all(dices.map(write));
      return;
    case 'pause':
      isWriting = false;
      await writing;
      return report({ type: 'paused' });
    case 'add':
      return transact([{ messages: [command.message], name: null, delayMs: null }], 0, 'COMMIT');
  }
}

process.on('disconnect', () => process.exit());
await outbox.migrate();
process.on('message', execute);
await execute({ type: 'write' });
report({ type: 'started' });
await outbox.relay({
  signal: new AbortController().signal,
  onError: (error) => report({ type: 'relay-error', error: String(error) }),
});
throw new Error('the relay has ended without an abort');
