/** An outbox in a table of its own, with a real pool and a real log. */
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, mock, type TestContext } from 'node:test';
import pg from 'pg';
import { ReplicatedLogClient } from '../../src/client.ts';
import { type AddOptions, Outbox, type OutboxOptions, type Queryable } from '../../src/postgres.ts';
import { type StartLogOptions, startLog, type TestLog } from '../../src/testing.ts';
import { runCommand } from './command.ts';
import { newDirectory } from './directory.ts';
import { Postgres } from './postgres.ts';
import { waitFor } from './wait.ts';

interface RigOptions extends OutboxOptions {
  readonly log?: StartLogOptions;
  readonly pool?: pg.PoolConfig;
}

/** What one relay uses instead of the rig's own. */
interface RelayParts {
  readonly pool?: Queryable;
  readonly log?: ReplicatedLogClient;
  /** Replaces both. */
  readonly outbox?: Outbox;
}

/** The warnings of all rigs, whose tests may overlap. */
const warnings: string[] = [];

export class OutboxRig {
  readonly pool: pg.Pool;
  readonly table: string;
  /** Always has the rig's own pool. Use the rig's `add` to wake the relays of `startRelay`. */
  readonly outbox: Outbox;
  /** What the relays have passed to `onError`. */
  readonly errors: { error: Error; id: string | undefined }[] = [];
  /** Always calls the current `server`, as a client does whose cluster is replaced. */
  readonly log: ReplicatedLogClient;
  server: TestLog;
  readonly #t: TestContext;
  readonly #options: OutboxOptions;
  readonly #cleanups: (() => unknown)[] = [];
  /** The outboxes that `startRelay` runs. */
  readonly #copies = new Set<Outbox>();
  #addCount = 0;

  static async start(t: TestContext, url: string, options: RigOptions = {}): Promise<OutboxRig> {
    const rig = new OutboxRig(t, url, await startLog(options.log), options);
    await rig.outbox.migrate();
    return rig;
  }

  private constructor(t: TestContext, url: string, server: TestLog, options: RigOptions) {
    const { table = `outbox_${randomUUID().slice(0, 8)}`, keepMs } = options;
    this.#t = t;
    this.#options = { table, keepMs };
    this.table = table;
    this.server = server;
    this.log = new Proxy({} as ReplicatedLogClient, {
      get: (_, name: keyof ReplicatedLogClient) => {
        const value = this.server.client[name];
        return typeof value === 'function' ? value.bind(this.server.client) : value;
      },
    });
    this.pool = new pg.Pool({ connectionString: url, application_name: table, ...options.pool });
    this.outbox = this.#createOutbox({});
    t.after(async () => {
      for (const cleanup of this.#cleanups.reverse()) await cleanup();
      await this.pool.on('error', () => {}).end();
      await this.server.stop();
    });
  }

  /**
   * Starts a copy of the application as the manual recommends: `add` and `relay` share an `Outbox`,
   * so an `add` wakes the relay. Returns a function that stops it.
   */
  startRelay(parts: RelayParts = {}): () => Promise<void> {
    const outbox = this.#createOutbox(parts);
    const stop = this.#runRelay(outbox);
    this.#copies.add(outbox);
    return () => {
      this.#copies.delete(outbox);
      return stop();
    };
  }

  /** Starts a relay that no `add` wakes, as in a process of its own. Returns a function that stops it. */
  startSeparateRelay(parts: RelayParts = {}): () => Promise<void> {
    return this.#runRelay(this.#createOutbox(parts));
  }

  #createOutbox({ pool = this.pool, log = this.log, outbox }: RelayParts): Outbox {
    return outbox ?? new Outbox(pool, log, this.#options);
  }

  #runRelay(outbox: Outbox): () => Promise<void> {
    const controller = new AbortController();
    const ended = outbox.relay({
      signal: controller.signal,
      onError: (error, row) => this.errors.push({ error, id: row?.id }),
    });
    const stop = () => {
      controller.abort();
      return ended;
    };
    this.#cleanups.push(stop);
    return stop;
  }

  /** Another pool with the settings of the rig's own, and these. */
  openPool(config: pg.PoolConfig): pg.Pool {
    const pool = new pg.Pool({ ...this.pool.options, ...config }).on('error', () => {});
    // Last, because it waits for statements that an open transaction may block.
    this.#cleanups.unshift(() => pool.end());
    return pool;
  }

  /** A connection with an open transaction. */
  async begin(mode = ''): Promise<pg.PoolClient> {
    const tx = await this.pool.connect();
    // An earlier hook may stop the server.
    tx.on('error', () => {});
    this.#cleanups.push(() => tx.release(true));
    await tx.query(`BEGIN ${mode}`);
    return tx;
  }

  /** Uses the running copies round-robin, as a load balancer would. */
  add(message: string, options: AddOptions = {}, tx: Queryable = this.pool): Promise<void> {
    const outbox = [...this.#copies][this.#addCount++ % this.#copies.size] ?? this.outbox;
    return outbox.add(tx, { message }, options);
  }

  async addEach(messages: readonly string[]): Promise<void> {
    for (const message of messages) await this.add(message);
  }

  async read(): Promise<string[]> {
    return (await this.log.read({ readConcern: 'linearizable' })).messages;
  }

  /** Waits until a relay has settled every due row in the current log, and returns that log. */
  async drain(): Promise<string[]> {
    const { logId } = await this.log.read({ last: 0, readConcern: 'linearizable' });
    await waitFor('the relay', async () => {
      const { rows } = await this.pool.query(`SELECT log_id FROM ${this.relayTable}`);
      return rows[0]?.log_id === logId && (await this.outbox.status()).due === 0;
    });
    return this.read();
  }

  /**
   * Adds these messages, and runs a relay until the outbox is drained. The last `add` wakes that relay,
   * whose first poll waits for it, so that the batches do not depend on timing.
   */
  async relayAll(messages: readonly string[] = []): Promise<string[]> {
    await this.addEach(messages.slice(0, -1));
    const query: Queryable['query'] = (text, values) =>
      added.then(() => this.pool.query(text, values));
    const outbox = this.#createOutbox({ pool: { query } });
    const message = messages.at(-1);
    const added = message === undefined ? Promise.resolve() : outbox.add(this.pool, { message });
    const stop = this.startRelay({ outbox });
    await added;
    return this.drain().finally(stop);
  }

  /** The warnings about this outbox, in a suite that has called `sharePostgres`. */
  get warnings(): string[] {
    return warnings.filter((text) => text.includes(this.table));
  }

  get relayTable(): string {
    return `${this.table}_relay`;
  }

  async countRows(where = 'true'): Promise<number> {
    return (await this.pool.query(`SELECT FROM ${this.table} WHERE ${where}`)).rows.length;
  }

  /** Counts the server processes of this rig's pool that wait for a lock. */
  async countLockWaits(): Promise<number> {
    const text =
      "SELECT FROM pg_stat_activity WHERE application_name = $1 AND wait_event_type = 'Lock'";
    return (await this.pool.query(text, [this.table])).rows.length;
  }

  /** Saves the wait for the lease of a frozen relay. */
  async expireLease(): Promise<void> {
    await this.pool.query(`UPDATE ${this.relayTable} SET lease_until = now()`);
  }

  async backUp(): Promise<string> {
    const path = join(newDirectory(this.#t), 'backup');
    await runCommand(this.#t, this.server.nodes, ['backup', path]).succeeded();
    return path;
  }

  async restore(backup: string, ...flags: string[]): Promise<void> {
    const DATA_DIR = join(newDirectory(this.#t), 'data');
    await runCommand(this.#t, [], ['restore', backup, DATA_DIR, ...flags]).succeeded();
    await this.replaceLog({ env: { DATA_DIR } });
  }

  async replaceLog(options: StartLogOptions = {}): Promise<void> {
    const old = this.server;
    this.server = await startLog(options);
    await old.stop();
  }

  /**
   * A client whose appends wait for `thaw`, and then ignore any abort, as those of a frozen process would.
   * `thaw` resolves when they have settled.
   * @param passed how many appends go through before the freeze
   */
  freezeAppends(passed = 0) {
    const held: Promise<unknown>[] = [];
    let calls = 0;
    let open = () => {};
    const gate = new Promise<void>((resolve) => {
      open = resolve;
    });
    const append: ReplicatedLogClient['append'] = (messages, options) => {
      calls += 1;
      if (calls <= passed) return this.log.append(messages, options);
      const call = gate.then(() => this.log.append(messages, { ...options, signal: undefined }));
      held.push(call);
      return call;
    };
    const thaw = () => {
      open();
      return Promise.allSettled(held);
    };
    const read: ReplicatedLogClient['read'] = (options) => this.log.read(options);
    const log = { append, read } as ReplicatedLogClient;
    const stop = this.startRelay({ log });
    this.#cleanups.push(thaw);
    return { frozen: waitFor('an append', () => held.length > 0), thaw, stop };
  }

  /** A client that does not warn about retries. */
  connect(nodes: readonly string[], token?: string): ReplicatedLogClient {
    return new ReplicatedLogClient({ nodes, token, onRetry: () => {} });
  }
}

/** One server for the tests of the calling suite. Also collects the suite's warnings. */
export function sharePostgres(): { readonly url: string } {
  let postgres: Postgres;
  let restoreWarnings: () => void;
  before(async () => {
    const emitWarning = mock.method(process, 'emitWarning', (text: string) =>
      warnings.push(`${text}`),
    );
    restoreWarnings = () => emitWarning.mock.restore();
    postgres = await Postgres.create(tmpdir(), { fsync: 'off' });
  });
  after(() => restoreWarnings());
  after(() => postgres.remove());
  return {
    get url() {
      return postgres.url;
    },
  };
}
