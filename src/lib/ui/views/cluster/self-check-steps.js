/**
 * The steps of the self-check. With one secondary down: (Msg1, w=1) succeeds; (Msg2, w=2)
 * succeeds; (Msg3, w=3) blocks; (Msg4, w=1) succeeds. The secondary then returns and has all four
 * in order. With n nodes, the second and third append use w=n-1 and w=n.
 */

/** @import { Health } from '../../data/responses.d.ts' */
/** @import { TrackedAppend } from '../../data/appends.js' */
/** @import { WriteFailure } from '../../data/outcome.js' */
/** @import { Conditions } from './self-check-conditions.js' */
import { callApi } from '../../data/api.js';
import { append } from '../../data/appends.js';
import { health, isConnected } from '../../data/cluster.js';
import { putFaults, rereadFaults, TAKE_DOWN_MS } from '../../data/faults.js';
import { attemptWrite } from '../../data/outcome.js';
import { sleep } from '../../data/throttle.js';
import { duration, listed, number } from '../format.js';
import { findBrokenCondition, hasStopped, readClusterNow } from './self-check-conditions.js';

const CONDITION_TIMEOUT_MS = 20_000;
/** How long the user may take to start a stopped secondary, in ms. */
const MANUAL_START_MS = 600_000;

/**
 * `victimState` is the state that the step needs the victim in. `run` resolves with a description of
 * the result, or throws.
 * @typedef {{title: string, victimState: Conditions['victimState'], run: () => Promise<string>}} Step
 */

/** The cluster has behaved wrongly. No other error of a step is a finding about replication. */
export class FailedExpectation extends Error {}

/** The cluster is not in the state that the step needs. */
export class BrokenCondition extends Error {}

/** A write of the check was rejected, or is not confirmed. */
export class IncompleteWrite extends Error {
  /** @param {string} what @param {WriteFailure} failure */
  constructor(what, failure) {
    const verb = failure.status === 'rejected' ? 'was rejected' : 'is not confirmed';
    super(`${what} ${verb}: ${failure.error.message}`);
    this.failure = failure;
  }
}

/** @param {unknown} condition @param {string} message */
function expect(condition, message) {
  if (!condition) throw new FailedExpectation(message);
}

export class SelfCheck {
  /** Stops the check. */
  abort = new AbortController();
  /** The secondary that is down during the check. */
  victim;
  #nodes;
  /** @type {Conditions} */
  #conditions;
  #askToStart;
  /** Whether the check has taken the victim down. If not, its process is stopped. */
  #hasTakenDown = false;
  /** @type {TrackedAppend[]} */
  #appends = [];

  /**
   * @param {Health} start
   * @param {(id: string | null) => void} askToStart asks the user to start a node; null withdraws that
   */
  constructor(start, askToStart) {
    const { secondaries, quorum } = start;
    const down = secondaries.find(({ status }) => status !== 'Healthy');
    this.victim = (down ?? secondaries.at(-1))?.id ?? '';
    this.#nodes = quorum.nodes;
    const firstSeq = Number.POSITIVE_INFINITY;
    this.#conditions = { start, victim: this.victim, victimState: 'any', firstSeq };
    this.#askToStart = askToStart;
  }

  /** @returns {Step[]} */
  steps() {
    const victim = this.victim;
    const all = this.#nodes;
    /** @type {[Step['title'], Step['victimState'], Step['run']][]} */
    const steps = [
      [`${victim} is down, the others are up`, 'any', () => this.#takeDown()],
      ['Msg1, w=1: acknowledged', 'down', () => this.#append(1)],
      [`Msg2, w=${all - 1}: acknowledged`, 'down', () => this.#append(all - 1)],
      [`Msg3, w=${all}: blocks`, 'down', () => this.#append(all)],
      ['Msg4, w=1: acknowledged; Msg3 still blocks', 'down', () => this.#append(1)],
      [`${victim} comes back`, 'any', () => this.#bringBack()],
      ['Msg3 is acknowledged', 'up', () => this.#untilAcked(this.#appends[2])],
      [`${victim} has all four, in order`, 'up', () => this.#inOrder()],
    ];
    return steps.map(([title, victimState, run]) => ({ title, victimState, run }));
  }

  /** Runs a step if its conditions hold. If it fails, a broken one takes precedence. @param {Step} step */
  async runStep({ victimState, run }) {
    this.#conditions.victimState = victimState;
    this.#requireConditions(await readClusterNow());
    this.abort.signal.throwIfAborted();
    try {
      return await run();
    } catch (error) {
      if (!this.abort.signal.aborted) this.#requireConditions(await readClusterNow());
      throw error;
    }
  }

  /** The broken condition of the current step; empty if there is none. @param {Health | null} now */
  findBrokenCondition(now) {
    return findBrokenCondition(this.#conditions, now);
  }

  /** @param {Health | null} now */
  #requireConditions(now) {
    const broken = this.findBrokenCondition(now);
    if (broken !== '') throw new BrokenCondition(broken);
  }

  /** Brings the victim back, if the check may have taken it down. @param {boolean} [isUnloading] */
  async restore(isUnloading = false) {
    if (!this.#hasTakenDown) return;
    const outcome = await attemptWrite(() =>
      putFaults(this.victim, { partitionMs: 0 }, isUnloading),
    );
    if (outcome.status !== 'done') {
      rereadFaults(this.victim);
      throw new IncompleteWrite(`bringing back ${this.victim}`, outcome);
    }
    this.#hasTakenDown = false;
  }

  async #takeDown() {
    if (hasStopped(this.victim)) return `Leave ${this.victim} stopped until step 6.`;
    // Set first: the tab may close before the response arrives.
    this.#hasTakenDown = true;
    const outcome = await attemptWrite(() => putFaults(this.victim, { partitionMs: TAKE_DOWN_MS }));
    if (outcome.status === 'done') return 'It is partitioned by an injected fault.';
    this.#hasTakenDown = outcome.status === 'unknown';
    throw new IncompleteWrite(`taking down ${this.victim}`, outcome);
  }

  /**
   * Appends the next message like the form does, so that its row shows the nodes it waits for.
   * @param {number} w
   */
  async #append(w) {
    const messages = [`Msg${this.#appends.length + 1}`];
    const outcome = await attemptWrite(() => append({ messages, w, expectedLength: null }, null));
    if (outcome.status !== 'done') throw new IncompleteWrite(messages[0], outcome);
    const tracked = outcome.value;
    if (tracked.seq === 0) throw new Error(`${messages[0]} is not confirmed: ${tracked.problem}`);
    this.#appends.push(tracked);
    this.#conditions.firstSeq = this.#appends[0].seq;
    let result = `In the log. Waiting for the ack of ${this.victim}.`;
    if (w < this.#nodes) {
      result = await this.#untilAcked(tracked);
      expect(
        !tracked.acked.includes(this.victim),
        `${this.victim} acknowledged the append although it should be down`,
      );
    }
    const third = this.#appends[2];
    const isBlocking = third === undefined || third.state === 'waiting';
    expect(isBlocking, `Msg3 did not block although ${this.victim} is down`);
    return result;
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
    /** @type {(now: Health, victim?: Health['secondaries'][0]) => boolean} */
    const isBack = (_, victim) => victim?.status === 'Healthy';
    if (this.#hasTakenDown) {
      await this.restore();
      this.#conditions.victimState = 'up';
      await this.#until(`${this.victim} to be back`, isBack);
    } else {
      this.#askToStart(this.victim);
      await this.#until(`you to start ${this.victim}`, isBack, MANUAL_START_MS, Error);
    }
    this.#askToStart(null);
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

  /**
   * Waits until `condition` is true of the cluster health and the victim's entry in it.
   * @param {string} what @param {(now: Health, victim?: Health['secondaries'][0]) => boolean} condition
   * @param {new (message: string) => Error} [Timeout] the error to throw at the timeout
   */
  async #until(what, condition, timeoutMs = CONDITION_TIMEOUT_MS, Timeout = FailedExpectation) {
    const end = performance.now() + timeoutMs;
    for (;;) {
      const now = /** @type {Health} */ (health);
      const victim = now.secondaries.find(({ id }) => id === this.victim);
      if (isConnected && condition(now, victim)) return;
      this.abort.signal.throwIfAborted();
      this.#requireConditions(now);
      if (performance.now() >= end)
        throw new Timeout(`timed out after ${duration(timeoutMs)} waiting for ${what}`);
      await sleep(50);
    }
  }
}
