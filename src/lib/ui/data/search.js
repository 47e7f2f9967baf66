/** A text search over the whole log, with its progress and its outcome. */

/** @import { CachedMessage } from './message-cache.js' */
import { dropTrimmed, searchLog } from './message-cache.js';

/** A search fails if the node sends no message for this long, in ms. */
const SEARCH_STALL_MS = 30_000;

export class LogSearch {
  term;
  /** @type {'pending' | 'running' | 'finished' | 'stopped' | 'failed'} */
  state = 'pending';
  /** @type {CachedMessage[]} */
  #matches = [];
  /** The fraction of the log that has been searched, from 0 to 1. */
  share = 0;
  /** Why the search failed. */
  problem = '';
  #abort = new AbortController();

  /** @param {string} term */
  constructor(term) {
    this.term = term;
  }

  /** The retained matches so far, in log order. */
  get matches() {
    return dropTrimmed(this.#matches);
  }

  get isActive() {
    return this.state === 'pending' || this.state === 'running';
  }

  /** Never rejects. @param {() => void} onProgress */
  async run(onProgress) {
    this.state = 'running';
    const giveUp = () => this.#end('failed', `no response for ${SEARCH_STALL_MS / 1000} s`);
    let timer = setTimeout(giveUp, SEARCH_STALL_MS);
    try {
      await searchLog(this.term, this.#abort.signal, (found, share) => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, SEARCH_STALL_MS);
        this.#matches.unshift(...found);
        this.share = share;
        onProgress();
      });
      this.#end('finished');
    } catch (error) {
      this.#end('failed', /** @type {Error} */ (error).message);
    }
    clearTimeout(timer);
  }

  stop() {
    this.#end('stopped');
  }

  /** Only the first outcome counts. @param {LogSearch['state']} state */
  #end(state, problem = '') {
    if (!this.isActive) return;
    this.state = state;
    this.problem = problem;
    this.#abort.abort();
  }
}
