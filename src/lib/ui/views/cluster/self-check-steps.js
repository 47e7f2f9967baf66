/**
 * The steps of the self-check. With one secondary down: (Msg1, w=1) succeeds; (Msg2, w=2)
 * succeeds; (Msg3, w=3) blocks; (Msg4, w=1) succeeds. The secondary then returns and has all four
 * in order. With n nodes, the second and third append use w=n-1 and w=n.
 */

/** @import { Health } from '../../data/responses.d.ts' */
/** @import { TrackedAppend } from '../../data/appends.js' */
import { callApi, ResponseError } from '../../data/api.js';
import { append } from '../../data/appends.js';
import { health, isConnected, nodeViews } from '../../data/cluster.js';
import { isStopped, putFaults, TAKE_DOWN_MS } from '../../data/faults.js';
import { sleep } from '../../data/throttle.js';
import { duration, listed, number } from '../format.js';

const CONDITION_TIMEOUT_MS = 20_000;
/** How long the user may take to start a stopped secondary, in ms. */
const MANUAL_START_MS = 600_000;

/**
 * `run` resolves with a description of the result, or throws on failure.
 * @typedef {{title: string, run: () => Promise<string>}} Step
 */

/** @param {unknown} condition @param {string} message */
function expect(condition, message) {
  if (!condition) throw new Error(message);
}

/** Whether the master got no response from the secondary. @param {unknown} error */
function isNoResponse(error) {
  return error instanceof ResponseError && error.problem === 'no-answer';
}

/** Why the self-check cannot start in this state; empty if it can. @param {Health} now */
export function findSelfCheckObstacle({ secondaries, partitionedUntil, nodeId }) {
  if (secondaries.length < 2) return 'it needs two secondaries, so that one can be down.';
  if (partitionedUntil !== undefined) return `bring back ${nodeId} first.`;
  const down = secondaries.filter(({ status }) => status !== 'Healthy').map(({ id }) => id);
  if (down.length <= 1) return '';
  return `only one secondary may be down. Bring back ${listed(down.slice(0, -1))} first.`;
}

export class SelfCheck {
  /** Stops the check. */
  abort = new AbortController();
  /** The secondary that is down during the check. */
  victim;
  #nodes;
  #master;
  #askToStart;
  /** Whether the check has taken the victim down. If not, its process is stopped. */
  #hasTakenDown = false;
  /** @type {TrackedAppend[]} */
  #appends = [];

  /**
   * @param {Health} start
   * @param {(id: string | null) => void} askToStart asks the user to start a node; null withdraws that
   */
  constructor({ secondaries, quorum, nodeId }, askToStart) {
    const down = secondaries.find(({ status }) => status !== 'Healthy');
    this.victim = (down ?? secondaries.at(-1))?.id ?? '';
    this.#nodes = quorum.nodes;
    this.#master = nodeId;
    this.#askToStart = askToStart;
  }

  /** @returns {Step[]} */
  steps() {
    const victim = this.victim;
    const all = this.#nodes;
    return [
      { title: `${victim} is down, the others are up`, run: () => this.#takeDown() },
      { title: 'Msg1, w=1: acknowledged', run: () => this.#append(1) },
      { title: `Msg2, w=${all - 1}: acknowledged`, run: () => this.#append(all - 1) },
      { title: `Msg3, w=${all}: blocks`, run: () => this.#append(all) },
      { title: 'Msg4, w=1: acknowledged; Msg3 still blocks', run: () => this.#append(1) },
      { title: `${victim} comes back`, run: () => this.#bringBack() },
      { title: 'Msg3 is acknowledged', run: () => this.#untilAcked(this.#appends[2]) },
      { title: `${victim} has all four, in order`, run: () => this.#inOrder() },
    ];
  }

  /** Brings the victim back, if the check has taken it down. @param {boolean} [isUnloading] */
  async restore(isUnloading = false) {
    if (!this.#hasTakenDown) return;
    this.#hasTakenDown = false;
    await putFaults(this.victim, { partitionMs: 0 }, isUnloading);
  }

  async #takeDown() {
    const node = nodeViews().find(({ id }) => id === this.victim);
    if (node !== undefined && isStopped(node)) return `Leave ${this.victim} stopped until step 6.`;
    try {
      // Set first: the tab may close before the response arrives.
      this.#hasTakenDown = true;
      await putFaults(this.victim, { partitionMs: TAKE_DOWN_MS });
      return 'It is partitioned by an injected fault.';
    } catch (error) {
      this.#hasTakenDown = false;
      // A node that has just stopped is only Suspected.
      if (node?.status === 'Healthy' || !isNoResponse(error)) throw error;
      return `Leave ${this.victim} stopped until step 6.`;
    }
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
    const timeoutMs = this.#hasTakenDown ? CONDITION_TIMEOUT_MS : MANUAL_START_MS;
    if (this.#hasTakenDown) await this.restore();
    else this.#askToStart(this.victim);
    await this.#until(
      `${this.victim} to be back`,
      (_, victim) => victim?.status === 'Healthy',
      timeoutMs,
    );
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

  /** @param {Pick<Health, 'quorum'>} now */
  #expectSameMembers({ quorum }) {
    expect(quorum.nodes === this.#nodes, 'the membership changed during the check');
  }

  /**
   * Waits until `condition` is true of the cluster health and the victim's entry in it.
   * @param {string} what @param {(now: Health, victim?: Health['secondaries'][0]) => boolean} condition
   */
  async #until(what, condition, timeoutMs = CONDITION_TIMEOUT_MS) {
    const end = performance.now() + timeoutMs;
    for (;;) {
      const now = /** @type {Health} */ (health);
      const victim = now.secondaries.find(({ id }) => id === this.victim);
      if (isConnected && condition(now, victim)) return;
      this.abort.signal.throwIfAborted();
      expect(now.nodeId === this.#master, 'the master changed during the check');
      this.#expectSameMembers(now);
      expect(performance.now() < end, `timed out after ${duration(timeoutMs)} waiting for ${what}`);
      await sleep(50);
    }
  }
}
