/** The columns of the table: what goes wrong, once, at the second of three events. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NativeCalls, Work } from '../../../harness/sdk/postgres/orm-app/library.ts';
import { range } from '../../../harness/support/range.ts';
import { extractRows } from '../../../src/lib/sdk/postgres/database.ts';
import type { Driver } from '../../../src/postgres.ts';

export const QUERY_TIMEOUT_MS = 1500;
/** Beyond two of those, and beyond the 5 s after which Prisma 7 ends a transaction. */
const LOCK_MS = 6000;

export interface Scene {
  readonly tx: Driver;
  readonly native: NativeCalls;
  readonly pool: Driver;
  /** Another session, as a migration has. */
  readonly admin: Driver;
  /** Runs the event's statements. */
  apply(tx?: Driver): Promise<unknown>;
  /** Commits an unrelated transaction on the application's pool. */
  serveRequest(): Promise<unknown>;
  /** Work that outlives the handler. It may fail, and the tables are checked after it. */
  detach(work: Promise<unknown>): void;
  /** Resolves when the library's transaction has settled. */
  readonly ended: Promise<unknown>;
  /** Resolves when the read model has reported an error. */
  readonly reported: Promise<unknown>;
  readonly caughtUp: Promise<unknown>;
}

export interface Fault {
  readonly needsSessions?: boolean;
  readonly hasQueryTimeout?: boolean;
  /** The detached work runs before `follow` sees the failure, as when a request has been waiting for the connection. */
  readonly isPoolBusy?: boolean;
  /** The handler of `follow` catches the error of its transaction, and returns. */
  readonly swallowsError?: boolean;
  inject(scene: Scene): Promise<unknown>;
}

export const fail = () => Promise.reject(new Error('injected'));
const selectOne = async (db: Driver) => db.query('SELECT 1 AS one', []);

async function applyBehindLock(scene: Scene, until: Promise<unknown>) {
  await scene.admin.query('BEGIN; SELECT FROM totals FOR UPDATE', []);
  const unlock = async () => scene.admin.query('COMMIT', []);
  scene.detach(
    Promise.race([until, sleep(LOCK_MS)])
      .then(unlock)
      .then(scene.serveRequest),
  );
  await scene.apply();
}

async function runBetween(tx: Driver, before: string, after: string, work: Work) {
  await tx.query(before, []);
  await work(tx);
  await tx.query(after, []);
}

export const FAULTS = {
  'a long lock': {
    needsSessions: true,
    inject: (scene) => applyBehindLock(scene, scene.reported),
  },
  'a long lock and a short query_timeout': {
    needsSessions: true,
    hasQueryTimeout: true,
    inject: (scene) => applyBehindLock(scene, scene.reported),
  },
  'a long lock, a short query_timeout and a busy pool': {
    needsSessions: true,
    hasQueryTimeout: true,
    isPoolBusy: true,
    inject: (scene) => applyBehindLock(scene, scene.ended),
  },
  'a caught query_timeout': {
    needsSessions: true,
    hasQueryTimeout: true,
    inject(scene) {
      let noteTimeout = () => {};
      const timedOut = new Promise<void>((resolve) => {
        noteTimeout = resolve;
      });
      return applyBehindLock(scene, timedOut).catch(noteTimeout);
    },
  },
  'a swallowed failure': {
    swallowsError: true,
    inject: ({ apply }) => apply().then(fail),
  },
  'a swallowed query_timeout': {
    needsSessions: true,
    hasQueryTimeout: true,
    swallowsError: true,
    inject: (scene) => applyBehindLock(scene, scene.reported),
  },
  'a failure inside Promise.all': {
    inject({ tx, apply, detach }) {
      // One of them sends its INSERT while the ROLLBACK is in flight, and one after it.
      const branches = [apply(), selectOne(tx).then(() => apply())];
      for (const branch of branches) detach(branch);
      return Promise.all([...branches, fail()]);
    },
  },
  'a caught SQL error': {
    async inject({ tx, apply }) {
      await apply();
      await tx.query('SELECT 1 / 0 AS never', []).then(undefined, () => {});
    },
  },
  'a late statement': {
    async inject({ apply, detach, ended }) {
      await apply();
      detach(ended.then(() => apply()));
    },
  },
  'a nested transaction': {
    async inject({ tx, native, apply }) {
      await (native.nest?.(apply) ?? runBetween(tx, 'SAVEPOINT a', 'RELEASE a', apply));
      await fail();
    },
  },
  'BEGIN and COMMIT in the handler': {
    inject: ({ tx, apply }) => runBetween(tx, 'BEGIN', 'COMMIT', apply).then(fail),
  },
  'a killed session': {
    needsSessions: true,
    async inject({ tx, pool, admin, apply, detach, caughtUp }) {
      const [row] = extractRows(await tx.query('SELECT pg_backend_pid()::text AS pid', []));
      const resume = async () => {
        await admin.query('SELECT pg_terminate_backend($1, 60000)', [Object(row).pid]);
        // Some libraries fail the transaction at once, while the handler continues.
        await Promise.race([caughtUp, sleep(LOCK_MS)]);
        // Fills the pool, so that the library reopens the lost connection.
        await Promise.allSettled(range(1, 20).map(() => selectOne(pool)));
        await apply();
      };
      const resuming = resume();
      detach(resuming);
      await resuming;
    },
  },
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;
