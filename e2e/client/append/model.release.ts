/**
 * A model test of `append`. A seed chooses the calls, their options, aborts and callbacks, a proxy and its faults; the outcome
 * of every call is then checked against the log. Sockets keep their own timing, so replay a seed several times:
 *
 *     SEED=7 npm test -- e2e/client/append/model.release.ts
 *     SEEDS=200 npm test -- e2e/client/append/model.release.ts
 */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Fault,
  type ProxyRules,
  startLossyProxy,
} from '../../../harness/sdk/client/lossy-proxy.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { Dice, seeds } from '../../../harness/server/support.ts';
import { type HasUrl, messages, setFaults } from '../../../harness/support/http/client.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { DEADLINE_MS } from '../../../harness/support/wait.ts';
import {
  type AppendOptions,
  ProblemError,
  type Receipt,
  type ReplicatedLogClient,
} from '../../../src/client.ts';

const { SEED, SEEDS } = process.env;

/** The seeds to run; by default `count` of them, and fewer in `make test`. */
function seedsOf(count: number): number[] {
  if (SEED !== undefined) return [Number(SEED)];
  return SEEDS === undefined ? seeds(count) : range(1, Number(SEEDS));
}

const MESSAGE_BYTES_MAX = 3000;
const PROXIES: readonly Omit<ProxyRules, 'target'>[] = [
  {},
  { buffers: true },
  { blocksBulk: true },
  { bodyBytesMax: 8000 },
  { buffers: true, blocksBulk: true },
];
const FAULTS: readonly Fault[] = ['reset', 'bad-gateway', 'late', 'lose-response', 'delay'];
const ABORTED = new Error('aborted by the test');
const THROWN = new Error('thrown by onSent');

const context = new AsyncLocalStorage<Call>();

/** One call of `append`, and all that its caller can observe. */
interface Call {
  readonly texts: readonly string[];
  readonly w: AppendOptions['w'];
  readonly hasWaitMs: boolean;
  /** The problem for which a node must reject it. */
  readonly problem: string | null;
  /** The errors that its own signal and callback may cause. */
  readonly ownErrors: Error[];
  wasSent: boolean;
  hasForeignContext: boolean;
  receipt?: Receipt;
  error?: unknown;
}

/** Makes one random call. It reuses `options` and changes its array afterwards, as a caller may. */
function callAtRandom(
  client: ReplicatedLogClient,
  dice: Dice,
  name: string,
  ws: readonly Call['w'][],
  options: object,
) {
  const invalid = dice.chance(0.04)
    ? dice.pick(['bad-w', 'content-too-large', 'length-differs', 'w-exceeds-cluster'])
    : null;
  const filler =
    invalid === 'content-too-large'
      ? 'x'.repeat(MESSAGE_BYTES_MAX)
      : 'ї'.repeat(dice.pick([0, 0, 600]));
  const isBatch = dice.chance(0.15);
  const texts = range(1, isBatch ? dice.integer(1, 2) : 1).map(
    (part) => `${name}.${part} ${filler}`,
  );
  const w = { 'bad-w': 0, 'w-exceeds-cluster': 9 }[invalid ?? ''] ?? dice.pick(ws);
  const waitMs = dice.pick([undefined, undefined, undefined, 0, 1000]);
  const call: Call = {
    texts,
    w,
    hasWaitMs: waitMs !== undefined,
    problem: invalid,
    ownErrors: [],
    wasSent: false,
    hasForeignContext: false,
  };
  const abort = new AbortController();
  if (dice.chance(0.08)) {
    call.ownErrors.push(ABORTED);
    setTimeout(() => abort.abort(ABORTED), dice.pick([0, 2, 30]));
  }
  if (dice.chance(0.04)) call.ownErrors.push(THROWN);
  const onSent = () => {
    call.wasSent = true;
    call.hasForeignContext ||= context.getStore() !== call;
    if (call.ownErrors.includes(THROWN)) throw THROWN;
  };
  const expectedLength = invalid === 'length-differs' ? 1_000_000 : undefined;
  const key = dice.chance(0.2) ? `key "${name}"` : undefined;
  Object.assign(options, { w, waitMs, key, expectedLength, onSent, signal: abort.signal });
  const batch = [...texts];
  const append = context.run(call, () =>
    client.append(isBatch ? batch : (texts[0] as string), options),
  );
  batch.fill('changed');
  append.then(
    (receipt) => Object.assign(call, { receipt }),
    (error) => Object.assign(call, { error }),
  );
  return call;
}

/** Calls `append` in bursts without awaiting it, with `disturb` in between. Resolves when all calls are settled. */
async function drive(
  client: ReplicatedLogClient,
  dice: Dice,
  ws: readonly Call['w'][],
  disturb: (step: number) => Promise<void>,
) {
  const calls: Call[] = [];
  const options = {};
  for (const step of range(1, 60)) {
    const stepWs = dice.chance(0.5) ? [dice.pick(ws)] : ws;
    for (const _ of range(1, dice.pick([1, 1, 1, 3, 12])))
      calls.push(callAtRandom(client, dice, `${calls.length}`, stepWs, options));
    await disturb(step);
    await sleep(dice.pick([0, 0, 2, 10]));
  }
  await client.drain();
  // The handlers of the last calls run after `drain` has resolved.
  await sleep(0);
  return calls;
}

/** @param isDurable whether the call's receipt promises that the log keeps its messages */
function check(
  calls: readonly Call[],
  log: readonly string[],
  isDurable: (receipt: Receipt) => boolean,
): void {
  const seqs = new Map(log.map((text, index) => [text, index + 1]));
  assert.equal(seqs.size, log.length, 'no message is stored twice');
  assert(!seqs.has('changed'), 'an array is copied at the call');
  let lastSeq = 0;
  for (const [index, call] of calls.entries()) {
    const { texts, receipt, error } = call;
    const seq = seqs.get(texts[0] as string);
    const name = `call ${index}`;
    assert(!call.hasForeignContext, `${name}: onSent runs in the caller's context`);
    if (seq !== undefined) {
      assert(call.wasSent, `${name} is stored, so onSent was called`);
      assert.equal(call.problem, null, `${name} is invalid, so it is not stored`);
      assert.deepEqual(log.slice(seq - 1, seq - 1 + texts.length), texts, `${name} is atomic`);
    }
    if (receipt === undefined) {
      const isExpected =
        error instanceof ProblemError
          ? error.problem === call.problem
          : call.ownErrors.includes(error as Error);
      assert(isExpected, `${name} fails only by its own fault, not with ${error}`);
      continue;
    }
    const w = typeof call.w === 'string' ? { majority: 2, all: 3 }[call.w] : call.w;
    assert.equal(receipt.w, w, `${name} has its own write concern`);
    if (receipt.status === 'pending')
      assert(call.hasWaitMs, `${name} is pending only if it has waitMs`);
    else assert(receipt.acked.length >= receipt.w, `${name} is on enough nodes`);
    if (!isDurable(receipt)) continue;
    assert.deepEqual(
      [receipt.seq, receipt.count],
      [seq, texts.length],
      `${name} is at the seq of its receipt`,
    );
    assert(receipt.seq > lastSeq, `${name} is stored after all earlier calls`);
    lastSeq = receipt.seq;
  }
}

async function clientBehindProxy(t: TestContext, seed: number, target: () => HasUrl) {
  const faultDice = new Dice(-seed);
  const network = { faultRate: 0 };
  const fault = () => (faultDice.chance(network.faultRate) ? faultDice.pick(FAULTS) : null);
  const proxy = await startLossyProxy(t, {
    ...PROXIES[(seed - 1) % PROXIES.length],
    target: () => target().url,
    fault,
  });
  const signal = AbortSignal.timeout(DEADLINE_MS);
  return { client: clientOf([proxy], { signal, onRetry: () => {} }), proxy, network };
}

describe('random appends are stored once, in call order, with their own options', () => {
  for (const seed of seedsOf(15)) {
    it(`at a fixed master, through outages (seed ${seed})`, async (t) => {
      const dice = new Dice(seed);
      const { master, s2 } = await startCluster(t, {
        master: {
          MAX_MESSAGE_BYTES: MESSAGE_BYTES_MAX,
          // A short backoff, so that s2 catches up soon after its faults end.
          BACKOFF_MAX_MS: 100,
          ...(seed % 6 === 0 && { MAX_WAITING: 2 }),
        },
      });
      const { client, proxy, network } = await clientBehindProxy(t, seed, () => master);
      const calls = await drive(client, dice, [1, 2, 'majority', 'all'], async (step) => {
        if (dice.chance(0.15)) network.faultRate = dice.pick([0, 0, 0.2, 1]);
        if (dice.chance(0.03)) proxy.resetAll();
        if (step === 60) network.faultRate = 0;
        if (step === 60 || dice.chance(0.1))
          await setFaults(s2, { errorRate: step === 60 ? 0 : dice.pick([0, 1]) });
      });
      check(calls, await messages(master), () => true);
    });
  }

  for (const seed of seedsOf(3)) {
    it(`behind a load balancer, through a failover (seed ${seed})`, async (t) => {
      const dice = new Dice(seed);
      const members = await processes.startMembers(t, 3, { MAX_MESSAGE_BYTES: MESSAGE_BYTES_MAX });
      const master = await members.waitUntilHealthy();
      const balancer = new Dice(seed);
      const { client } = await clientBehindProxy(t, seed, () => balancer.pick(members.awake));
      const calls = await drive(client, dice, [2, 'majority'], async (step) => {
        // The master places appends that reach no secondary, and the failover loses them.
        const faults = { errorRate: step === 15 ? 1 : 0 };
        if (step === 30) await master.kill();
        if (step === 15 || step === 30)
          for (const other of members.others(master)) await setFaults(other, faults);
      });
      check(
        calls,
        await messages(await members.master()),
        ({ status }) => status === 'acknowledged',
      );
    });
  }
});
