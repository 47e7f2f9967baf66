/** An outbox with many scheduled and sent rows, whose relay runs one pass at a time. */
import type { Pool } from 'pg';
import type { ReplicatedLogClient } from '../../src/client.ts';
import { Outbox, type Queryable } from '../../src/postgres.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { relayOrFail } from './outbox.ts';

export class LargeOutbox {
  /** The number of scheduled rows, and also of sent rows. */
  readonly size: number;
  readonly #pool: Pool;
  readonly #log: ReplicatedLogClient;
  readonly #table: string;

  static async create(pool: Pool, log: ReplicatedLogClient, size: number): Promise<LargeOutbox> {
    const outbox = new LargeOutbox(pool, log, size);
    await outbox.#fill();
    return outbox;
  }

  private constructor(pool: Pool, log: ReplicatedLogClient, size: number) {
    this.size = size;
    this.#pool = pool;
    this.#log = log;
    this.#table = `outbox_${size}`;
  }

  /** Runs a pass that sends `count` rows and deletes as many. Returns the time of its statements, in ms. */
  async measurePass(count: number): Promise<number> {
    await this.#prepare(count);
    const stop = new AbortController();
    let elapsedMs = 0;
    const query: Queryable['query'] = async (text, values) => {
      const start = performance.now();
      const result = await this.#pool.query(text, values);
      elapsedMs += performance.now() - start;
      if (count === 0) stop.abort();
      return result;
    };
    // A stopping relay finishes the pass that has begun to append.
    const append: ReplicatedLogClient['append'] = (...args) => {
      stop.abort();
      return this.#log.append(...args);
    };
    const log = { append, read: this.#log.read.bind(this.#log) } as ReplicatedLogClient;
    await relayOrFail(new Outbox({ query }, log, { table: this.#table }), stop.signal);
    return elapsedMs;
  }

  /** Rejects unless the passes have sent and deleted all of their rows. */
  async verify(): Promise<void> {
    const { rows } = await this.#pool.query(
      `SELECT count(seq)::int AS sent, count(*)::int AS total FROM ${this.#table}`,
    );
    const [{ sent, total }] = rows;
    if (sent === this.size && total === 2 * this.size) return;
    throw new Error(`${this.#table} has ${total} rows, of which ${sent} are sent`);
  }

  /** Adds due rows, and lets as many sent rows expire. */
  async #prepare(count: number): Promise<void> {
    const table = this.#table;
    const outbox = new Outbox(this.#pool, this.#log, { table });
    const tx = await this.#pool.connect();
    await tx.query('BEGIN');
    for (let i = 0; i < count; i += 1) await outbox.add(tx, { message: MESSAGE });
    const oldest = `SELECT id FROM ${table} WHERE turn IS NOT NULL ORDER BY turn LIMIT ${count}`;
    await tx.query(`UPDATE ${table} SET sent_at = 'epoch' WHERE id IN (${oldest})`);
    await tx.query('COMMIT');
    tx.release();
  }

  /** Writes the stored format itself, because `add` and a relay would need many minutes. */
  async #fill(): Promise<void> {
    const table = this.#table;
    await new Outbox(this.#pool, this.#log, { table }).migrate();
    const { logId } = await this.#log.read({ last: 0 });
    const body = JSON.stringify({ messages: [MESSAGE] });
    const series = `FROM generate_series(1, ${this.size}) n`;
    // The log does not have these rows. With a seq beyond its end, the relay would send them again.
    await Promise.all([
      this.#pool.query(
        `INSERT INTO ${table} (body, run_at, waiting, turn, log_id, seq, sent_at)
        SELECT $1, now(), false, n, $2, 0, now() ${series}`,
        [body, logId],
      ),
      this.#pool.query(
        `INSERT INTO ${table} (body, name, run_at)
        SELECT $1, 'remind:' || n, now() + interval '1 day' + n * interval '1 second' ${series}`,
        [body],
      ),
    ]);
    const progress = `UPDATE ${table}_relay SET log_id = $1, done_turn = $2, last_turn = $2`;
    await this.#pool.query(progress, [logId, this.size]);
    // Otherwise autovacuum would do this during the measurement.
    await this.#pool.query(`VACUUM ANALYZE ${table}`);
  }
}
