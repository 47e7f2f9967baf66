/** The process of an `Application` with a read model. */
import { randomUUID } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import pg from 'pg';
import { serveCalls } from '../measure/application.ts';
import { connectProjectedEmmett } from './emmett.ts';
import { connectProjectedLog } from './replicated-log.ts';
import {
  applyEach,
  applySet,
  type Call,
  type ProjectedWallets,
  verifySpending,
} from './spending.ts';

const HANDLERS = { each: applyEach, set: applySet };

let pool: pg.Pool;
let wallets: ProjectedWallets;

const CALLS = {
  /** @param logUrl null for Emmett */
  async connect(connectionString: string, logUrl: string | null, isProjecting: boolean) {
    pool = new pg.Pool({ connectionString, idleTimeoutMillis: 0 });
    wallets = await (logUrl === null
      ? connectProjectedEmmett(connectionString, isProjecting)
      : connectProjectedLog([logUrl], pool, isProjecting));
  },

  /** Returns their ids. */
  async createWallets(count: number, historyLength: number): Promise<string[]> {
    const ids = Array.from({ length: count }, () => randomUUID());
    // Concurrent appends would share their time, and so enlarge our transactions.
    for (const id of ids) await wallets.create(id, historyLength);
    await wallets.analyze?.();
    return ids;
  },

  /** Returns the ms from each command to the result of its query. Throws if a result is stale. */
  async timeCommands(ids: readonly string[], historyLength: number, commandsPerWallet: number) {
    await wallets.caughtUp?.();
    const timesMs: number[] = [];
    for (let charges = 1; charges <= commandsPerWallet; charges += 1) {
      for (const id of ids) {
        const start = performance.now();
        await wallets.charge(id);
        await wallets.caughtUp?.();
        await verifySpending(pool, [id], historyLength + charges);
        timesMs.push(performance.now() - start);
      }
    }
    await verifySpending(pool, ids, historyLength + commandsPerWallet);
    return timesMs;
  },

  /** Returns seconds. */
  async timeRebuild(batchSize: number, handler: keyof typeof HANDLERS, call?: Call) {
    const start = performance.now();
    await wallets.rebuild(batchSize, HANDLERS[handler], call);
    return (performance.now() - start) / 1000;
  },

  /** Rebuilds, and returns the most bytes of heap and buffers that have survived a collection. */
  async measureLiveHeap(batchSize: number, batchesPerSample: number) {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc');
    let batches = 0;
    let mostBytes = 0;
    await wallets.rebuild(batchSize, async (tx, charges) => {
      await applySet(tx, charges);
      batches += 1;
      if (batches % batchesPerSample !== 0) return;
      // Buffers are freed in the background, which the second collection awaits.
      collectGarbage();
      collectGarbage();
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      mostBytes = Math.max(mostBytes, heapUsed + arrayBuffers);
    });
    return mostBytes;
  },
};

export type Calls = typeof CALLS;

serveCalls(CALLS);
