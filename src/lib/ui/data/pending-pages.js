/** One page at a time of a consumer's pending messages, and when it is fetched again. */

/** @import { ConsumerStatus, PendingMessage, PendingQuery } from './responses.d.ts' */
import { consumerList, findConsumer } from './consumer-monitor.js';
import { fetchPending, selectsAllDead } from './consumers.js';

/** Pending messages come with their text, which may be large. */
export const PENDING_PAGE_SIZE = 20;
/** A message can change its state without changing a count, so a page expires after this time, in ms. */
const PENDING_REFRESH_MS = 2500;
/** A slow page stays valid for this many times as long as its request took. */
const PENDING_IDLE_FACTOR = 10;

export class PendingPages {
  /** Null until the first page has arrived. @type {PendingMessage[] | null} */
  messages = null;
  /** Why the last request failed; empty if it succeeded. */
  problem = '';
  #name;
  #onChange;
  /** The first seq of each page up to the current one. */
  #starts = [1];
  /** The first seq of the next page; 0 if there is none. */
  #nextStart = 0;
  /** The last request; null to send one at once. @type {{list: ConsumerStatus[] | null, dead: number, expiresAt: number} | null} */
  #fetched = null;
  #isFetching = false;

  /** @param {string} name @param {PendingQuery} query @param {() => void} onChange */
  constructor(name, query, onChange) {
    this.#name = name;
    this.query = query;
    this.#onChange = onChange;
  }

  get page() {
    return this.#starts.length;
  }

  get hasNext() {
    return this.#nextStart > 0;
  }

  turnForward() {
    this.#turnTo([...this.#starts, this.#nextStart]);
  }

  turnBack() {
    this.#turnTo(this.#starts.slice(0, -1));
  }

  /** @param {number[]} starts */
  #turnTo(starts) {
    this.#starts = starts;
    // A second click must not turn from the page that is being replaced.
    this.#nextStart = 0;
    this.invalidate();
  }

  invalidate() {
    this.#fetched = null;
    this.#onChange();
  }

  /** Sends at most one request per successful poll, so none while the endpoint is down. */
  fetchIfOutdated() {
    const dead = findConsumer(this.#name)?.dead ?? 0;
    const last = this.#fetched;
    if (this.#isFetching || last?.list === consumerList) return;
    if (last?.dead !== dead || performance.now() >= last.expiresAt) this.#fetch(dead);
  }

  /** @param {number} dead */
  async #fetch(dead) {
    const startedAt = performance.now();
    const fetched = { list: consumerList, dead, expiresAt: 0 };
    this.#fetched = fetched;
    this.#isFetching = true;
    try {
      const isEmpty = dead === 0 && selectsAllDead(this.query);
      const from = this.#starts[this.page - 1];
      const messages = await (isEmpty
        ? []
        : fetchPending(this.#name, this.query, from, PENDING_PAGE_SIZE + 1));
      if (fetched === this.#fetched) this.#setPage(messages);
      this.problem = '';
    } catch (error) {
      this.problem = /** @type {Error} */ (error).message;
    }
    const tookMs = this.problem === '' ? performance.now() - startedAt : 0;
    fetched.expiresAt =
      performance.now() + Math.max(PENDING_REFRESH_MS, PENDING_IDLE_FACTOR * tookMs);
    this.#isFetching = false;
    this.#onChange();
  }

  /** @param {PendingMessage[]} messages */
  #setPage(messages) {
    if (messages.length === 0 && this.page > 1) return this.turnBack();
    this.#nextStart = messages[PENDING_PAGE_SIZE]?.seq ?? 0;
    this.messages = messages.slice(0, PENDING_PAGE_SIZE);
  }
}
