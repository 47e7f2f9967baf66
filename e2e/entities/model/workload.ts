/** Random calls of several clients, and their record. */

import {
  applyChange,
  type Call,
  createConstants,
  createWallet,
  DEFINITIONS,
  type Outcome,
  type Wallet,
  wouldOverdraw,
} from '../../../harness/sdk/entities/model/model.ts';
import { range } from '../../../harness/support/range.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog } from '../../../src/events.ts';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';

/** Repeated values are more likely. */
const IDS = [...'aaaaabbcdefghijklmno'];
const METHODS = [
  'decide',
  'decide',
  'decide',
  'decide',
  'decideAcross',
  'decideAcross',
  'load',
  'load',
  'append',
] as const;
const ABORTS = ['before its cycle', 'in its decider', 'after its decider'] as const;
const CALLERS_PER_CLIENT = 4;
const CONSTANTS = createConstants();

export type Client = ReturnType<typeof openClient>;

/** `loadedIds` has an id for each time that a state was built from the start of the log. */
export function openClient(log: ReplicatedLogClient, maxCached?: number) {
  const loadedIds: string[] = [];
  const events = new EventLog(log, DEFINITIONS);
  const wallets = events.entity({
    tags: (id: string) => [`wallet:${id}`],
    initial(id) {
      loadedIds.push(id);
      return createWallet(id);
    },
    evolve: (wallet, change, id) => applyChange(wallet, change, id, CONSTANTS),
    maxCached,
  });
  return { events, wallets, loadedIds };
}

export class Workload {
  readonly calls: Call[] = [];
  /** Counts the starts and ends of calls. */
  now = 0;
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  /** Makes calls until `during` has finished, and waits for their outcomes. */
  async run(clients: readonly Client[], during: () => Promise<unknown>): Promise<void> {
    let isOver = false;
    const keepCalling = async (client: Client) => {
      while (!isOver) await this.#record(client, this.#generateCall());
    };
    const callers = range(1, CALLERS_PER_CLIENT).flatMap(() => clients.map(keepCalling));
    const stop = () => {
      isOver = true;
    };
    // Even after an error, `during` must not start a node once the test has ended.
    for (const result of await Promise.allSettled([...callers, during().finally(stop)]))
      if (result.status === 'rejected') throw result.reason;
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[Math.floor(this.#random() * values.length)] as Value;
  }

  #generateCall(): Call {
    const start = ++this.now;
    const earlier = this.#pick(this.#pick([this.calls, this.calls.slice(-8)]));
    const repeated = earlier?.commandId && this.#random() < 0.5 ? earlier : undefined;
    const method = repeated?.method ?? this.#pick(METHODS);
    const newIds = range(1, method === 'decideAcross' ? 3 : 1).map(() => this.#pick(IDS));
    // A few commands reuse the `commandId` of other wallets.
    const ids = repeated && this.#random() < 0.8 ? repeated.ids : [...new Set(newIds)];
    const hasId = method.startsWith('decide') && this.#random() < 0.5;
    const amounts = method === 'append' ? [1, 2] : [-9, -6, -3, -1, 2, 5];
    const changes = range(1, this.#pick([1, 1, 2, 3])).map(() => {
      const cents = Object.fromEntries([1, 2].map(() => [this.#pick(ids), this.#pick(amounts)]));
      return { type: 'changed', call: start, cents } as const;
    });
    const commandId = repeated?.commandId ?? (hasId ? `command ${start}` : undefined);
    const ifOverdrawn = this.#pick(['null', 'thrown'] as const);
    return { method, ids, commandId, changes, ifOverdrawn, start, end: Number.POSITIVE_INFINITY };
  }

  async #record(client: Client, call: Call): Promise<void> {
    this.calls.push(call);
    const abortsAt = this.#random() < 0.15 ? this.#pick(ABORTS) : null;
    const controller = new AbortController();
    const signal = this.#random() < 0.5 || abortsAt ? controller.signal : undefined;
    const abort = () => controller.abort();
    const rejection = new Error('overdrawn');
    const decider: Decider = (states, versions) => {
      call.view = states.map((state, at) => ({
        state: structuredClone(state),
        version: versions[at] as number,
      }));
      for (const state of states) state.digest = -1;
      if (abortsAt === 'in its decider') abort();
      if (abortsAt === 'after its decider') setTimeout(abort, 1);
      if (!wouldOverdraw(call, call.view)) return call.changes;
      if (call.ifOverdrawn === 'thrown') throw rejection;
      return null;
    };
    if (abortsAt === 'before its cycle') setImmediate(abort);
    try {
      call.outcome = await send(client, call, decider, signal);
    } catch (error) {
      if (error !== rejection && error !== signal?.reason) throw error;
      call.outcome = { kind: error === rejection ? 'thrown' : 'aborted' };
    }
    if (call.outcome.kind !== 'aborted') call.end = ++this.now;
  }
}

type Decider = (states: Wallet[], versions: number[]) => Call['changes'] | null;

async function send(
  { events, wallets }: Client,
  call: Call,
  decider: Decider,
  signal: AbortSignal | undefined,
): Promise<Outcome> {
  const { method, ids, commandId } = call;
  const id = ids[0] as string;
  if (method === 'load') {
    call.view = [await wallets.load(id, { signal })];
    return { kind: 'loaded' };
  }
  if (method === 'append') {
    // Its own `isDuplicate` reports a retry.
    const { seq, count } = await events.append(call.changes, { w: 'majority', signal });
    return { kind: 'receipt', receipt: { seq, count, isDuplicate: false } };
  }
  const options = { commandId, signal };
  const receipt =
    method === 'decide'
      ? await wallets.decide(id, (state, version) => decider([state], [version]), options)
      : await wallets.decideAcross(ids, decider, options);
  return receipt === null ? { kind: 'null' } : { kind: 'receipt', receipt };
}
