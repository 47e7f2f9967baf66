/**
 * Checks that calls are linearizable. The log fixes the order of the calls that appended. Each other call
 * takes the earliest point in the log that explains its outcome and follows all calls that ended before it
 * began. A later point would only restrict other calls, so the search needs no backtracking.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { CommandReceipt } from '../../../../src/events.ts';
import {
  applyChange,
  type Call,
  type Change,
  createWallet,
  type View,
  wouldOverdraw,
} from './model.ts';

type Wallets = Readonly<Record<string, View[number]>>;

const createEmpty = (id: string) => ({ state: createWallet(id), version: 0 });

/** The log, run one call at a time. A point is the number of events before it. */
class SequentialRun {
  readonly receipts = new Map<Call, CommandReceipt>();
  /** Has no point inside a batch. */
  readonly #walletsByPoint = new Map<number, Wallets>([[0, {}]]);
  readonly #writersById = new Map<string, Call>();

  constructor(log: readonly Change[], calls: readonly Call[]) {
    const callsByStart = new Map(calls.map((call) => [call.start, call]));
    for (let point = 0; point < log.length;) {
      const call = callsByStart.get(log[point]?.call ?? -1) ?? assert.fail('an event has no call');
      const stored = log.slice(point, point + call.changes.length);
      check(isDeepStrictEqual(stored, call.changes), call, 'is not stored as one batch');
      this.#store(call, point);
      point += stored.length;
    }
  }

  /** The earlier calls that have stored this call's `commandId` in one of its wallets. */
  listOriginals({ ids, commandId }: Call, point: number): Call[] {
    return ids
      .flatMap((id) => this.#writersById.get(`${id} ${commandId}`) ?? [])
      .filter((writer) => (this.receipts.get(writer) as CommandReceipt).seq <= point);
  }

  /** The first point from `min` on at which a call that stored nothing has its outcome. */
  findPoint(call: Call, min: number): number | undefined {
    return [...this.#walletsByPoint.keys()].find(
      (point) => point >= min && this.#explains(call, point),
    );
  }

  #explains(call: Call, point: number): boolean {
    const { outcome } = call;
    const originals = this.listOriginals(call, point);
    if (outcome?.kind === 'receipt') {
      return originals.some((writer) =>
        isDeepStrictEqual(outcome.receipt, { ...this.receipts.get(writer), isDuplicate: true }),
      );
    }
    const view = this.#readView(call, point);
    if (originals.length > 0 || !isDeepStrictEqual(call.view, view)) return false;
    return (
      call.method === 'load' || (wouldOverdraw(call, view) && outcome?.kind === call.ifOverdrawn)
    );
  }

  #readView({ ids }: Call, point: number): View {
    return ids.map((id) => this.#walletsByPoint.get(point)?.[id] ?? createEmpty(id));
  }

  #store(call: Call, point: number): void {
    const { outcome, changes, commandId } = call;
    const receipt = { seq: point + 1, count: changes.length, isDuplicate: false };
    const view = this.#readView(call, point);
    const isDecided = isDeepStrictEqual(call.view, view) && !wouldOverdraw(call, view);
    const isReported = isDeepStrictEqual(outcome, { kind: 'receipt', receipt });
    check(!this.receipts.has(call), call, 'is stored twice');
    check(this.listOriginals(call, point).length === 0, call, 'repeats a stored commandId');
    check(isDecided || call.method === 'append', call, `is stored on ${JSON.stringify(view)}`);
    check(isReported || outcome?.kind === 'aborted', call, `is stored at seq ${receipt.seq}`);

    const wallets = { ...this.#walletsByPoint.get(point) };
    for (const change of changes) {
      for (const id of Object.keys(change.cents)) {
        const { state, version } = wallets[id] ?? createEmpty(id);
        wallets[id] = {
          state: applyChange(structuredClone(state), change, id),
          version: version + 1,
        };
        if (commandId !== undefined) this.#writersById.set(`${id} ${commandId}`, call);
      }
    }
    this.#walletsByPoint.set(point + changes.length, wallets);
    this.receipts.set(call, receipt);
  }
}

/**
 * @param calls all calls so far, settled, and in the order of their starts
 * @param restoredAt the time of the last restore. Earlier calls count only if the log has their events
 */
export function checkHistory(log: readonly Change[], calls: readonly Call[], restoredAt = 0): void {
  const run = new SequentialRun(log, calls);
  const placed: { end: number; point: number }[] = [];
  for (const call of calls) {
    const receipt = run.receipts.get(call);
    if (!receipt && (call.start <= restoredAt || call.outcome?.kind === 'aborted')) continue;
    const min = placed.reduce(
      (max, { end, point }) => (end < call.start ? Math.max(max, point) : max),
      0,
    );
    const point = receipt ? receipt.seq + receipt.count - 1 : run.findPoint(call, min);
    check(!receipt || receipt.seq > min, call, `is stored before seq ${min + 1}`);
    check(point !== undefined, call, `has an outcome that no state from seq ${min} on explains`);
    check(!call.view || run.listOriginals(call, min).length === 0, call, 'ran a repeated decider');
    placed.push({ end: call.end, point });
  }
}

function check(condition: boolean, call: Call, problem: string): asserts condition {
  if (!condition) assert.fail(`a call ${problem}: ${JSON.stringify(call)}`);
}
