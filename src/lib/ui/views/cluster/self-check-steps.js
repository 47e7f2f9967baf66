/**
 * The steps of the self-check. With the last secondary down: (Msg1, w=1) succeeds; (Msg2, w=2)
 * succeeds; (Msg3, w=3) blocks; (Msg4, w=1) succeeds. The secondary then returns and has all four
 * in order. With n nodes, the second and third append use w=n-1 and w=n.
 */

/** @import { Faults, Health } from '../../data/responses.d.ts' */
/** @import { TrackedAppend } from '../../data/appends.js' */
import { callApi } from '../../data/api.js';
import { append } from '../../data/appends.js';
import { health, isConnected } from '../../data/cluster.js';
import { sleep } from '../../data/throttle.js';
import { counted, duration, listed, number } from '../format.js';
import { getFaults, putFaults } from './faults.js';

/** The injected delay that simulates an outage of the secondary. The check removes it again. */
const OUTAGE_DELAY_MS = 600_000;
const CONDITION_TIMEOUT_MS = 20_000;

/**
 * `run` resolves with a description of the result, or throws on failure.
 * @typedef {{title: string, run: () => Promise<string>}} Step
 */

/** @param {unknown} condition @param {string} message */
function expect(condition, message) {
  if (!condition) throw new Error(message);
}

export class SelfCheck {
  /** Stops the check. */
  abort = new AbortController();
  victim;
  #nodes;
  #master;
  /** The victim's faults before the check. @type {Faults | null} */
  #originalFaults = null;
  /** @type {TrackedAppend[]} */
  #appends = [];

  /** @param {Health} start */
  constructor(start) {
    this.victim = start.secondaries.at(-1)?.id ?? '';
    this.#nodes = start.quorum.nodes;
    this.#master = start.nodeId;
  }

  /** @returns {Step[]} */
  steps() {
    const victim = this.victim;
    const all = this.#nodes;
    return [
      { title: 'All nodes are up', run: () => this.#allHealthy() },
      { title: `${victim} goes down (simulated)`, run: () => this.#takeDown() },
      { title: 'Msg1, w=1: acknowledged', run: () => this.#append(1) },
      { title: `Msg2, w=${all - 1}: acknowledged`, run: () => this.#append(all - 1) },
      { title: `Msg3, w=${all}: blocks`, run: () => this.#append(all) },
      { title: 'Msg4, w=1: acknowledged; Msg3 still blocks', run: () => this.#append(1) },
      { title: `${victim} comes back`, run: () => this.#bringBack() },
      { title: 'Msg3 is acknowledged', run: () => this.#untilAcked(this.#appends[2]) },
      { title: `${victim} has all four, in order`, run: () => this.#inOrder() },
    ];
  }

  /** Restores the faults of the secondary, if they were changed. @param {boolean} [isUnloading] */
  async restore(isUnloading = false) {
    const before = this.#originalFaults;
    this.#originalFaults = null;
    if (before !== null) await putFaults(this.victim, before, isUnloading);
  }

  async #allHealthy() {
    await this.#until('every node to be Healthy and in sync', ({ status, secondaries }) => {
      return status === 'ok' && secondaries.every(({ lag }) => lag === 0);
    });
    return `${counted(this.#nodes, 'node')}, all Healthy and in sync.`;
  }

  async #takeDown() {
    this.#originalFaults = await getFaults(this.victim);
    await putFaults(this.victim, { ...this.#originalFaults, delayMs: OUTAGE_DELAY_MS });
    return 'It receives messages but acknowledges none.';
  }

  /**
   * Appends the next message like the form does, so that its row shows the nodes it waits for.
   * @param {number} w
   */
  async #append(w) {
    const messages = [`Msg${this.#appends.length + 1}`];
    const tracked = await append({ messages, w, expectedLength: null }, null);
    expect(tracked.state !== 'unknown', tracked.problem);
    this.#appends.push(tracked);
    let result = `In the log. Waiting for the ack of ${this.victim}.`;
    if (w < this.#nodes) {
      result = await this.#untilAcked(tracked);
      expect(
        !tracked.acked.includes(this.victim),
        `${this.victim} acknowledged the append although it should be down`,
      );
    }
    const third = this.#appends[2];
    if (third === undefined || third.state === 'waiting') return result;
    // The response may arrive before the health event for the membership change that explains it.
    this.#expectSameMembers(await (await callApi('/health')).json());
    throw new Error(`Msg3 was acknowledged although ${this.victim} is down`);
  }

  /** Waits until the append is acknowledged. @param {TrackedAppend} tracked */
  async #untilAcked(tracked) {
    await this.#until(
      `${tracked.messages[0]} to be acknowledged`,
      () => tracked.state !== 'waiting',
    );
    expect(tracked.state === 'acked', tracked.problem);
    const { seq, acked } = tracked;
    return `Seq ${number(seq)}: stored on ${listed(acked)}.`;
  }

  async #bringBack() {
    await this.restore();
    await this.#until(`${this.victim} to be back`, (_, victim) => victim?.status === 'Healthy');
    return `${this.victim} is Healthy and catching up.`;
  }

  async #inOrder() {
    const seqs = this.#appends.map(({ seq }) => seq);
    const last = seqs[3];
    await this.#until(
      `${this.victim} to reach seq ${last}`,
      (_, victim) => (victim?.length ?? 0) >= last,
    );
    const isAscending = seqs.every((seq, i) => i === 0 || seq > seqs[i - 1]);
    expect(isAscending, `the seqs are out of order: ${seqs.join(', ')}`);
    const texts = [];
    for (const seq of seqs) {
      const response = await callApi(`/messages/${seq}?w=all`, {
        wait: 5,
        signal: this.abort.signal,
      });
      expect(response.status === 200, `seq ${seq} is not on all nodes`);
      texts.push((await response.json()).message);
    }
    expect(
      texts.join() === 'Msg1,Msg2,Msg3,Msg4',
      `unexpected messages at these seqs: ${texts.join(', ')}`,
    );
    return `${texts.join(', ')} at ${seqs.map(number).join(', ')}.`;
  }

  /** @param {Pick<Health, 'quorum'>} now */
  #expectSameMembers({ quorum }) {
    expect(quorum.nodes === this.#nodes, 'the membership changed during the check');
  }

  /**
   * Waits until `condition` is true of the cluster health and the victim's entry in it.
   * @param {string} what @param {(now: Health, victim?: Health['secondaries'][0]) => boolean} condition
   */
  async #until(what, condition) {
    const end = performance.now() + CONDITION_TIMEOUT_MS;
    for (;;) {
      const now = /** @type {Health} */ (health);
      const victim = now.secondaries.find(({ id }) => id === this.victim);
      if (isConnected && condition(now, victim)) return;
      this.abort.signal.throwIfAborted();
      expect(now.nodeId === this.#master, 'the master changed during the check');
      this.#expectSameMembers(now);
      expect(
        performance.now() < end,
        `timed out after ${duration(CONDITION_TIMEOUT_MS)} waiting for ${what}`,
      );
      await sleep(50);
    }
  }
}
