/**
 * The tag filter of the table, and its newest matches. The node does the filtering, so the cost does
 * not depend on the log length. Browsers allow few connections per node, so new matches are fetched
 * when the log has grown, instead of through a tail.
 */

/** @import { CachedMessage } from './message-cache.js' */
import { ResponseError } from './api.js';
import { health, logStart } from './cluster.js';
import { cacheVersion, cutExcerpt, dropTrimmed, eachMessage } from './message-cache.js';

/** The number of matches that a new filter shows. */
const FIRST_MATCHES = 500;
/** The timeout for loading matches, in ms. */
const MATCHES_TIMEOUT_MS = 30_000;

/**
 * Splits typed text into alternatives: a comma means AND, and a space OR. No tag contains either.
 * @param {string} text
 */
export function parseFilter(text) {
  const alternatives = text.replace(/\s*,\s*/g, ',').split(/\s+/);
  return alternatives.map(parseTags).filter((tags) => tags.length > 0);
}

/** The distinct tags in typed text. @param {string} text */
export function parseTags(text) {
  return [...new Set(text.split(/[\s,]+/))].filter((tag) => tag !== '');
}

/** The filter as a query of `GET /messages`. @param {string[][]} alternatives */
export function filterQuery(alternatives) {
  const encode = (/** @type {string} */ tag) =>
    encodeURIComponent(tag.toWellFormed()).replaceAll('%3A', ':');
  return alternatives.map((tags) => `tags=${tags.map(encode).join()}`).join('&');
}

/** The inverse of `filterQuery`. As for nodes, a space counts as `+`. @param {string} query */
export function filterOfQuery(query) {
  const values = new URLSearchParams(query).getAll('tags');
  return parseFilter(values.map((value) => value.replaceAll(' ', '+')).join(' '));
}

export class FilteredLog {
  alternatives;
  /** @type {CachedMessage[]} */
  #matches = [];
  /** The seq of the newest match before `matches`; 0 if there is none. */
  #olderSeq = 0;
  /** Why the last load failed; empty if it succeeded. */
  problem = '';
  #wanted = FIRST_MATCHES;
  /** The `cacheVersion` at which the matches were read; null if they must be read again. @type {string | null} */
  #version = null;
  /** The matches are complete up to this seq. */
  #scannedTo = 0;
  #isInvalid = false;
  #abort = new AbortController();

  /** @param {string[][]} alternatives */
  constructor(alternatives) {
    this.alternatives = alternatives;
  }

  /** The newest retained matches, in log order. */
  get matches() {
    return dropTrimmed(this.#matches);
  }

  /** Whether the log has matches before `matches`. */
  get hasOlder() {
    return this.#olderSeq >= logStart();
  }

  /** Whether the matches are missing, or may have been truncated. */
  get needsReload() {
    return !this.#isInvalid && this.#version !== cacheVersion;
  }

  /** Whether `load` has work to do. */
  get isBehind() {
    const hasGrown = (health?.length ?? 0) > this.#scannedTo;
    return this.needsReload || (!this.#isInvalid && hasGrown);
  }

  /** Whether a message with these tags matches. @param {string[]} tags */
  accepts(tags) {
    return this.alternatives.some((all) => all.every((tag) => tags.includes(tag)));
  }

  /** Makes the next `load` fetch twice as many matches. */
  wantOlder() {
    this.#wanted *= 2;
    this.#version = null;
  }

  close() {
    this.#abort.abort();
  }

  /** Updates the matches. Calls must not overlap. A failure is reported in `problem`. */
  async load() {
    const version = cacheVersion;
    const wanted = this.#wanted;
    try {
      const from = this.#scannedTo + 1;
      const added = this.needsReload ? null : await this.#read(`limit=${wanted}`, from);
      const isComplete = added !== null && added.found.length < wanted;
      // One extra match shows whether there are older ones.
      const { found, scannedTo } = isComplete ? added : await this.#read(`last=${wanted + 1}`);
      const known = isComplete ? [...this.#matches, ...found] : found;
      this.#olderSeq = known.at(-wanted - 1)?.seq ?? (isComplete ? this.#olderSeq : 0);
      this.#matches = known.slice(-wanted);
      this.#version = wanted === this.#wanted ? version : null;
      // Behind a load balancer, the response may come from a node with a shorter log.
      this.#scannedTo = isComplete ? Math.max(scannedTo, from - 1) : scannedTo;
      this.problem = '';
    } catch (error) {
      this.#isInvalid = error instanceof ResponseError && [400, 403].includes(error.status);
      this.problem = /** @type {Error} */ (error).message;
    }
  }

  /** @param {string} range @param {number} [from] */
  async #read(range, from = 0) {
    /** @type {CachedMessage[]} */
    const found = [];
    const signal = AbortSignal.any([this.#abort.signal, AbortSignal.timeout(MATCHES_TIMEOUT_MS)]);
    const headers = await eachMessage(
      `${filterQuery(this.alternatives)}&${range}`,
      (message) => found.push(cutExcerpt(message, 0)),
      { from, signal },
    );
    return { found, scannedTo: Number.parseInt(headers.get('log-position') ?? '0', 10) };
  }
}
