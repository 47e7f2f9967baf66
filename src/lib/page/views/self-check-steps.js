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
    const leave = hasFaultInjection ? `${away} is taken away` : `You stop ${away}`;
    const comeBack = hasFaultInjection ? `${away} comes back` : `You start ${away} again`;
    return [
      { title: 'All nodes are there', run: () => this.#allThere() },
      { title: leave, run: () => this.#leave(), hand: 'stop' },
      { title: 'Msg1, w=1: answered', run: () => this.#append(1) },
      { title: `Msg2, w=${all - 1}: answered`, run: () => this.#append(all - 1) },
      { title: `Msg3, w=${all}: waits`, run: () => this.#append(all) },
      { title: 'Msg4, w=1: answered, and Msg3 still waits', run: () => this.#append(1) },
      { title: comeBack, run: () => this.#comeBack(), hand: 'start' },
      { title: 'Msg3 is answered', run: () => this.#answered(this.#appends[2]) },
      { title: `${away} shows all four, in order`, run: () => this.#inOrder() },
    ];
  }

  /** Restores the faults of the secondary, if they were changed. @param {boolean} [isFarewell] */
  async restore(isFarewell = false) {
    const before = this.#before;
    this.#before = null;
    if (before !== null) await putFaults(this.away, before, isFarewell);
  }

  async #allThere() {
    await this.#until('every node to be Healthy and without lag', ({ status, secondaries }) => {
      return status === 'ok' && secondaries.every(({ lag }) => lag === 0);
    });
    return `${counted(this.#nodes, 'node')}, all Healthy, none behind.`;
  }

  async #leave() {
    if (hasFaultInjection) {
      this.#before = await getFaults(this.away);
      await putFaults(this.away, { ...this.#before, delayMs: AWAY_MS });
      return 'It gets messages, but shows none: for w it is away.';
    }
    await this.#until(`${this.away} to be gone`, (_, away) => away?.status !== 'Healthy', HAND_MS);
    return `${this.away} does not answer any more.`;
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
    let words = `It is in the log. No answer: ${this.away} must hold it first.`;
    if (w < this.#nodes) {
      words = await this.#answered(own);
      expect(!own.acked.includes(this.away), `${this.away} holds it, though it should be away`);
    }
    const third = this.#appends[2];
    if (third === undefined || third.state === 'waits') return words;
    // The response may arrive before the health event for the membership change that explains it.
    this.#expectSameMembers(await (await call('/health')).json());
    throw new Error(`Msg3 was answered, though ${this.away} is away`);
  }

  /** Waits until the append is acknowledged. @param {OwnAppend} own */
  async #answered(own) {
    await this.#until(`the answer to ${own.messages[0]}`, () => own.state !== 'waits');
    expect(own.state === 'holds', own.problem);
    const { seq, acked } = own;
    return `Seq ${number(seq)}: ${listed(acked)} ${acked.length === 1 ? 'holds' : 'hold'} it.`;
  }

  async #comeBack() {
    await this.restore();
    await this.#until(`${this.away} to be back`, (_, away) => away?.status === 'Healthy', HAND_MS);
    return `${this.away} is Healthy, and gets what it missed.`;
  }

  async #inOrder() {
    const seqs = this.#appends.map(({ seq }) => seq);
    const last = seqs[3];
    await this.#until(`${this.away} to show seq ${last}`, (_, away) => (away?.length ?? 0) >= last);
    const isAscending = seqs.every((seq, i) => i === 0 || seq > seqs[i - 1]);
    expect(isAscending, `the places are ${seqs.join(', ')}`);
    const texts = [];
    for (const seq of seqs) {
      const response = await call(`/messages/${seq}?w=all`, { wait: 5, signal: this.abort.signal });
      expect(response.status === 200, `not all nodes hold seq ${seq}`);
      texts.push((await response.json()).message);
    }
    expect(texts.join() === 'Msg1,Msg2,Msg3,Msg4', `the log has ${texts.join(', ')} there`);
    return `${texts.join(', ')} at ${seqs.map(number).join(', ')}.`;
  }

  /** @param {Pick<Health, 'quorum'>} now */
  #expectSameMembers({ quorum }) {
    expect(quorum.nodes === this.#nodes, 'the members have changed meanwhile');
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
      expect(now.nodeId === this.#master, 'another master has taken over');
      this.#expectSameMembers(now);
      expect(performance.now() < end, `waited ${duration(limitMs)} for ${what}`);
      await pause(50);
    }
  }
}
