/**
 * The steps of the self-check. With the last secondary down: (Msg1, w=1) succeeds; (Msg2, w=2)
 * succeeds; (Msg3, w=3) blocks; (Msg4, w=1) succeeds. The secondary then returns and has all four
 * in order. With n nodes, the second and third append use w=n-1 and w=n.
 */

/** @import { Faults, Health } from '../data/answers.d.ts' */
/** @import { OwnAppend } from '../data/appends.js' */
import { call } from '../data/api.js';
import { append } from '../data/appends.js';
import { hasContact, health } from '../data/cluster.js';
import { pause } from '../data/pace.js';
import { hasFaultInjection } from '../data/setup.js';
import { getFaults, putFaults } from './faults.js';
import { counted, duration, listed, number } from './format.js';

/** The injected delay that simulates an outage of the secondary. The check removes it again. */
const AWAY_MS = 600_000;
const CONDITION_MS = 20_000;
/**
 * The timeout for a node to go down or come up. Without fault injection the user stops and starts
 * it, so there is none.
 */
const HAND_MS = hasFaultInjection ? CONDITION_MS : Number.POSITIVE_INFINITY;

/**
 * `run` resolves with a description of the result, or throws on failure. `manualAction` is what the
 * user must do to the node if faults cannot be injected.
 * @typedef {{title: string, run: () => Promise<string>, hand?: 'stop' | 'start'}} Step
 */

/** @param {unknown} holds @param {string} otherwise */
function expect(holds, otherwise) {
  if (!holds) throw new Error(otherwise);
}

export class SelfCheck {
  /** Stops the check. */
  abort = new AbortController();
  away;
  #nodes;
  #master;
  /** The victim's faults before the check. @type {Faults | null} */
  #before = null;
  /** @type {OwnAppend[]} */
  #appends = [];

  /** @param {Health} start */
  constructor(start) {
    this.away = start.secondaries.at(-1)?.id ?? '';
    this.#nodes = start.quorum.nodes;
    this.#master = start.nodeId;
  }

  /** @returns {Step[]} */
  steps() {
    const [away, all] = [this.away, this.#nodes];
    const leave = hasFaultInjection ? `${away} goes down (simulated)` : `Stop ${away}`;
    const comeBack = hasFaultInjection ? `${away} comes back` : `Restart ${away}`;
    return [
      { title: 'All nodes are up', run: () => this.#allThere() },
      { title: leave, run: () => this.#leave(), hand: 'stop' },
      { title: 'Msg1, w=1: acknowledged', run: () => this.#append(1) },
      { title: `Msg2, w=${all - 1}: acknowledged`, run: () => this.#append(all - 1) },
      { title: `Msg3, w=${all}: blocks`, run: () => this.#append(all) },
      { title: 'Msg4, w=1: acknowledged; Msg3 still blocks', run: () => this.#append(1) },
      { title: comeBack, run: () => this.#comeBack(), hand: 'start' },
      { title: 'Msg3 is acknowledged', run: () => this.#answered(this.#appends[2]) },
      { title: `${away} has all four, in order`, run: () => this.#inOrder() },
    ];
  }

  /** Restores the faults of the secondary, if they were changed. @param {boolean} [isFarewell] */
  async restore(isFarewell = false) {
    const before = this.#before;
    this.#before = null;
    if (before !== null) await putFaults(this.away, before, isFarewell);
  }

  async #allThere() {
    await this.#until('every node to be Healthy and in sync', ({ status, secondaries }) => {
      return status === 'ok' && secondaries.every(({ lag }) => lag === 0);
    });
    return `${counted(this.#nodes, 'node')}, all Healthy and in sync.`;
  }

  async #leave() {
    if (hasFaultInjection) {
      this.#before = await getFaults(this.away);
      await putFaults(this.away, { ...this.#before, delayMs: AWAY_MS });
      return 'It receives messages but acknowledges none.';
    }
    await this.#until(`${this.away} to go down`, (_, away) => away?.status !== 'Healthy', HAND_MS);
    return `${this.away} is unreachable.`;
  }

  /**
   * Appends the next message like the form does, so that its row shows the nodes it waits for.
   * @param {number} w
   */
  async #append(w) {
    const messages = [`Msg${this.#appends.length + 1}`];
    const own = await append({ messages, w, expectedLength: null }, null);
    expect(own.state !== 'unknown', own.problem);
    this.#appends.push(own);
    let words = `In the log. Waiting for the ack of ${this.away}.`;
    if (w < this.#nodes) {
      words = await this.#answered(own);
      expect(
        !own.acked.includes(this.away),
        `${this.away} acknowledged the append although it should be down`,
      );
    }
    const third = this.#appends[2];
    if (third === undefined || third.state === 'waiting') return words;
    // The response may arrive before the health event for the membership change that explains it.
    this.#expectSameMembers(await (await call('/health')).json());
    throw new Error(`Msg3 was acknowledged although ${this.away} is down`);
  }

  /** Waits until the append is acknowledged. @param {OwnAppend} own */
  async #answered(own) {
    await this.#until(`${own.messages[0]} to be acknowledged`, () => own.state !== 'waiting');
    expect(own.state === 'acked', own.problem);
    const { seq, acked } = own;
    return `Seq ${number(seq)}: stored on ${listed(acked)}.`;
  }

  async #comeBack() {
    await this.restore();
    await this.#until(`${this.away} to be back`, (_, away) => away?.status === 'Healthy', HAND_MS);
    return `${this.away} is Healthy and catching up.`;
  }

  async #inOrder() {
    const seqs = this.#appends.map(({ seq }) => seq);
    const last = seqs[3];
    await this.#until(
      `${this.away} to reach seq ${last}`,
      (_, away) => (away?.length ?? 0) >= last,
    );
    const isAscending = seqs.every((seq, i) => i === 0 || seq > seqs[i - 1]);
    expect(isAscending, `the seqs are out of order: ${seqs.join(', ')}`);
    const texts = [];
    for (const seq of seqs) {
      const response = await call(`/messages/${seq}?w=all`, { wait: 5, signal: this.abort.signal });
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
   * @param {string} what @param {(now: Health, away?: Health['secondaries'][0]) => boolean} holds
   */
  async #until(what, holds, limitMs = CONDITION_MS) {
    const end = performance.now() + limitMs;
    for (;;) {
      const now = /** @type {Health} */ (health);
      const away = now.secondaries.find(({ id }) => id === this.away);
      if (hasContact && holds(now, away)) return;
      this.abort.signal.throwIfAborted();
      expect(now.nodeId === this.#master, 'the master changed during the check');
      this.#expectSameMembers(now);
      expect(performance.now() < end, `timed out after ${duration(limitMs)} waiting for ${what}`);
      await pause(50);
    }
  }
}
