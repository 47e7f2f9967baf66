/** Two applications, a Postgres and a cluster, and the faults that happen to them while they work. */
import type { TestContext } from 'node:test';
import pg from 'pg';
import { type Entry, ReplicatedLogClient } from '../../../../src/client.ts';
import { backUp, newBackupPath, runRestore } from '../../../backup/support.ts';
import { Dice } from '../../../server/support.ts';
import { type Members, processes } from '../../../support/nodes/processes.ts';
import { type Postgres, startPostgres, startReplica } from '../../../support/postgres.ts';
import { waitFor } from '../../../support/wait.ts';
import type { Command, HoldPoint } from './application.ts';
import { Application, buildApplication } from './applications.ts';
import { checkHistory, type Violation } from './checks.ts';
import type { Edit } from './edits.ts';
import { type Call, CREATE_RECORD, NEVER_MS, NOW_MS, WRITER } from './record.ts';

export type Fault = (history: History) => Promise<void>;

interface Variant {
  readonly edits?: readonly Edit[];
}

export interface Outcome {
  readonly violations: readonly Violation[];
  readonly calls: readonly Call[];
  /** The log just before each restore, and last the final log. */
  readonly logs: readonly Entry[][];
  readonly applications: readonly Application[];
}

/** How many messages the relays append between two faults, at least. */
const PROGRESS = 40;
const LAST_MESSAGE = 'last';

/** Ends a history that cannot continue. */
class Blocked extends Error {}

export class History {
  readonly dice: Dice;
  readonly postgres: Postgres;
  readonly #t: TestContext;
  readonly #bundle: string;
  readonly #cluster: Members;
  readonly #pool: pg.Pool;
  /** All that have run; `#running` has the two current ones. */
  readonly #applications: Application[] = [];
  readonly #running = new Set<Application>();
  readonly #logs: Entry[][] = [];
  readonly #backups: string[] = [];
  #splitReads: Command | null = null;

  /** The seed decides the calls and the faults, but not how the processes interleave. */
  static async run(
    t: TestContext,
    seed: number,
    faults: readonly Fault[],
    { edits = [] }: Variant = {},
  ): Promise<Outcome> {
    const [postgres, [cluster], bundle] = await Promise.all([
      startPostgres(t),
      processes.startElected(t),
      buildApplication(t, edits),
    ]);
    return new History(t, seed, postgres, cluster, bundle).#run(faults);
  }

  private constructor(
    t: TestContext,
    seed: number,
    postgres: Postgres,
    cluster: Members,
    bundle: string,
  ) {
    this.#t = t;
    this.#bundle = bundle;
    this.dice = new Dice(seed);
    this.postgres = postgres;
    this.#cluster = cluster;
    this.#pool = new pg.Pool({ connectionString: postgres.url }).on('error', () => {});
    t.after(() => this.#pool.end());
  }

  async #run(faults: readonly Fault[]): Promise<Outcome> {
    await this.#pool.query(CREATE_RECORD);
    await Promise.all([this.#startApplication(), this.#startApplication()]);
    const applications = this.#applications;
    try {
      for (const fault of faults) {
        await this.waitForRelay();
        await fault(this);
      }
    } catch (error) {
      if (!(error instanceof Blocked)) throw error;
      const violations = [{ check: 'waited', detail: error.message } as const];
      return { violations, calls: [], logs: [], applications };
    }
    await this.waitForRelay();
    await this.#drain();
    const logs = [...this.#logs, await this.#readLog()];
    const calls = await this.#readCalls();
    const violations = [...checkHistory(calls, logs)];
    for (const report of applications.flatMap(({ reports }) => reports))
      if (report.type === 'failed')
        violations.push({ check: 'failed-transaction', detail: report.error });
    return { violations, calls, logs, applications };
  }

  /** Waits until the log has grown. After a relay's death, that needs a takeover. */
  async waitForRelay(messages = PROGRESS): Promise<void> {
    const readLength = async () =>
      (await this.#newClient().read({ last: 0, readConcern: 'linearizable', waitMs: 9000 })).length;
    const before = await readLength();
    await this.#waitFor('a relay to append', async () => (await readLength()) >= before + messages);
  }

  /** Holds the working relay in an append, shows that the writers continue, and returns its application. */
  async holdRelay(point: HoldPoint): Promise<Application> {
    const running = [...this.#running];
    const before = running.map((each) => each.count('held'));
    for (const each of running) each.send({ type: 'hold', point });
    const held = await this.#waitFor('an append of a named row', () =>
      running.find((each, index) => each.count('held') !== before[index]),
    );
    for (const each of running) if (each !== held) each.send({ type: 'release' });
    await this.#waitForWriters(() => this.#assertNotBlocking(held));
    return held;
  }

  /** Kills an application with its open transactions, and starts another. */
  async replace(application: Application): Promise<void> {
    application.assertRunning();
    this.#running.delete(application);
    await application.kill();
    await this.#startApplication();
  }

  /** Sends the plain SELECTs of all relays, also of later ones, to a replica that lags. */
  async splitReads(): Promise<void> {
    const { url } = await startReplica(
      this.#t,
      this.postgres.url,
      this.dice.pick(['50ms', '2s', '1h']),
    );
    this.#splitReads = { type: 'split-reads', replicaUrl: url };
    for (const application of this.#running) application.send(this.#splitReads);
  }

  async killMaster(): Promise<void> {
    const master = await this.#cluster.waitUntilHealthy();
    await master.kill();
    await this.#cluster.master();
    await this.waitForRelay();
    await master.start();
  }

  /** Takes a backup, and waits until the log has messages that it lacks. */
  async backUp(): Promise<void> {
    const path = newBackupPath(this.#t);
    await backUp(this.#t, this.#cluster.nodes, path);
    this.#backups.push(path);
    await this.waitForRelay();
  }

  /** Loses all nodes, shows that the writers continue, and restores any earlier backup, even of an older log. */
  async restore(): Promise<void> {
    const { nodes } = this.#cluster;
    this.#logs.push(await this.#readLog());
    await Promise.all(nodes.map((node) => node.kill()));
    await this.#waitForWriters();
    for (const node of nodes) node.wipe();
    await runRestore(
      this.#t,
      this.dice.pick(this.#backups),
      ...nodes.map(({ directory }) => directory),
    );
    await Promise.all(nodes.map((node) => node.start()));
    await this.#cluster.master();
  }

  async #startApplication(): Promise<void> {
    const application = new Application(this.#t, this.#bundle, {
      id: `app${this.#applications.length + 1}`,
      seed: this.dice.integer(1, 1e8),
      databaseUrl: this.postgres.url,
      nodes: this.#cluster.urls,
    });
    this.#applications.push(application);
    this.#running.add(application);
    await application.expect('started');
    if (this.#splitReads !== null) application.send(this.#splitReads);
  }

  /** Waits until the writers have replaced or cancelled every name, and so also those of an append in progress. */
  async #waitForWriters(check = async () => {}): Promise<void> {
    const readVersions = async (): Promise<number[]> =>
      (await this.#pool.query('SELECT version FROM names ORDER BY name')).rows.map(
        ({ version }) => version,
      );
    const before = await readVersions();
    await this.#waitFor('the writers to commit without the log', async () => {
      await check();
      // The first commit of a name may have made its call before this wait.
      return (await readVersions()).every(
        (version, index) => version > (before[index] as number) + 1,
      );
    });
  }

  /** A held relay waits for the log, so a writer must not wait for its open transaction. */
  async #assertNotBlocking({ id }: Application): Promise<void> {
    const { rows } = await this.#pool.query(
      `SELECT writer.query FROM pg_stat_activity writer
       JOIN pg_stat_activity relay ON relay.pid = ANY (pg_blocking_pids(writer.pid))
       WHERE writer.application_name = $1 AND relay.application_name = $2 AND relay.state = 'idle in transaction'`,
      [WRITER, id],
    );
    if (rows.length > 0) throw new Blocked(`the relay of ${id} blocks ${rows[0].query}`);
  }

  /** Stops the writers, and adds a last row when all others are due. The order puts it behind them. */
  async #drain(): Promise<void> {
    const running = [...this.#running];
    await Promise.all(running.map((each) => each.pause()));
    const calls = await this.#readCalls();
    const times = calls.map(({ runAt, calledAt }) =>
      runAt === null || runAt === calledAt + NEVER_MS ? 0 : runAt,
    );
    await this.#waitFor('the scheduled rows to be due', async () => {
      const { rows } = await this.#pool.query(`SELECT ${NOW_MS} AS now`);
      return times.every((time) => time < rows[0].now);
    });
    running[0]?.send({ type: 'add', message: LAST_MESSAGE });
    await this.#waitFor('the last row', async () =>
      (await this.#readLog()).some(({ message }) => message === LAST_MESSAGE),
    );
  }

  async #readCalls(): Promise<Call[]> {
    return (await this.#pool.query('TABLE calls')).rows.map(({ call }) => call);
  }

  async #readLog(): Promise<Entry[]> {
    const entries: Entry[] = [];
    for await (const entry of this.#newClient().readAll({
      readConcern: 'linearizable',
      waitMs: 9000,
    }))
      entries.push(entry);
    return entries;
  }

  #newClient(): ReplicatedLogClient {
    return new ReplicatedLogClient({ nodes: this.#cluster.urls, onRetry() {} });
  }

  #waitFor<Value>(what: string, probe: () => Value | Promise<Value>) {
    return waitFor(what, () => {
      for (const application of this.#running) application.assertRunning();
      return probe();
    });
  }
}
