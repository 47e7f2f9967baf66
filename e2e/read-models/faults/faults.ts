/** The columns of the table: what goes wrong, once, at the second of three events. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NativeCalls, Work } from '../../../harness/sdk/postgres/orm-app/library.ts';
import { range } from '../../../harness/support/range.ts';
import { extractRows } from '../../../src/lib/sdk/postgres/database.ts';
import type { Driver } from '../../../src/postgres.ts';

export const QUERY_TIMEOUT_MS = 1500;
const HANDLER_TIMEOUT_MS = 2000;
/** Beyond two `query_timeout`s, and beyond the 5 s after which Prisma 7 ends a transaction. */
const LOCK_MS = 6000;

export interface Scene {
  readonly tx: Driver;
  readonly native: NativeCalls;
  readonly pool: Driver;
  /** Another session, as a migration has. */
  readonly admin: Driver;
  /** Runs the event's statements. */
  apply(tx?: Driver): Promise<unknown>;
  /** Commits an unrelated transaction on the read model's pool. */
  serveRequest(): Promise<unknown>;
  /** Work that outlives the handler. It may fail, and the tables are checked after it. */
  detach(work: Promise<unknown>): void;
  /** Resolves when the read model has reported an error. */
  readonly reported: Promise<unknown>;
  /** Runs `work` in this handler's context, while the handler of the third event waits for it. */
  beforeNextEvent(work: () => Promise<unknown>): void;
  readonly caughtUp: Promise<unknown>;
}

export interface Fault {
  readonly needsSessions?: boolean;
  readonly hasQueryTimeout?: boolean;
  readonly handlerTimeoutMs?: number;
  /** By default, the first transaction fails, and the retry succeeds. */
  readonly outcome?: 'succeeds' | 'stops';
  inject(scene: Scene): Promise<unknown>;
}

const fail = () => Promise.reject(new Error('injected'));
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

/** Runs `work` in the library's nested transaction, or else between BEGIN and COMMIT. */
async function nest({ tx, native }: Scene, work: Work): Promise<unknown> {
  if (native.nest !== undefined) return native.nest(work);
  await tx.query('BEGIN', []);
  try {
    await work(tx);
  } catch (error) {
    await tx.query('ROLLBACK', []);
    throw error;
  }
  return tx.query('COMMIT', []);
}

export const FAULTS = {
  'no fault': { outcome: 'succeeds', inject: ({ apply }) => apply() },
  'a long lock': {
    needsSessions: true,
    outcome: 'succeeds',
    inject: (scene) => applyBehindLock(scene, scene.reported),
  },
  'a long lock and a short query_timeout': {
    needsSessions: true,
    hasQueryTimeout: true,
    inject: (scene) => applyBehindLock(scene, scene.reported),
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
  'a function that is not awaited': {
    inject: async ({ tx, apply, detach }) => detach(selectOne(tx).then(() => apply())),
  },
  'a statement during the next event': {
    inject: async ({ apply, beforeNextEvent }) => beforeNextEvent(apply),
  },
  'a statement after the commit': {
    outcome: 'stops',
    inject: async ({ apply, detach, caughtUp }) => detach(caughtUp.then(() => apply())),
  },
  'a nested transaction after the commit': {
    outcome: 'stops',
    inject: async (scene) => scene.detach(scene.caughtUp.then(() => nest(scene, scene.apply))),
  },
  'a failure after a nested transaction': {
    inject: (scene) => nest(scene, scene.apply).then(fail),
  },
  'a nested transaction that is rolled back': {
    outcome: 'succeeds',
    async inject(scene) {
      const applyAndFail = (tx: Driver) =>
        scene.apply(tx).then(() => tx.query('SELECT 1 / 0 AS never', []));
      await nest(scene, applyAndFail).catch(() => {});
      await scene.native.failBatch?.().catch(() => {});
      await nest(scene, scene.apply);
    },
  },
  'a COMMIT': {
    async inject({ tx, native, apply }) {
      await apply();
      await (native.commit?.() ?? tx.query('COMMIT', []));
      await fail();
    },
  },
  'a cursor': { inject: async ({ native }) => (native.stream ?? fail)() },
  'a caught ROLLBACK': {
    inject: ({ tx, apply }) =>
      apply()
        .then(() => tx.query('ROLLBACK', []))
        .catch(() => {}),
  },
  'a handler that resumes after its timeout': {
    handlerTimeoutMs: HANDLER_TIMEOUT_MS,
    inject(scene) {
      const hang = (tx: Driver) => {
        const resuming = scene
          .apply(tx)
          .then(() => scene.caughtUp)
          .then(() => scene.apply(tx));
        scene.detach(resuming);
        return resuming;
      };
      return nest(scene, hang);
    },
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
