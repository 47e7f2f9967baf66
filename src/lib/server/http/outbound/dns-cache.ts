/**
 * A DNS cache for the names of peers. An OS lookup can hang for as long as a name server is
 * unresponsive, and occupies one of libuv's few threads meanwhile. If every request did its own
 * lookup, one such name would block all others. So each name has at most one lookup in flight,
 * independent of any request. A request uses the cached addresses, and waits for the lookup only if
 * there are none.
 *
 * Cached addresses are refreshed every few seconds and whenever a request fails, so an address
 * change is detected even if the old address silently drops all packets.
 */
import type { LookupAddress } from 'node:dns';
import { LOOKUP_INTERVAL_MS_MIN, LOOKUP_MS_MAX, LOOKUP_REFRESH_MS } from '../limits.ts';

/**
 * The OS lookup of all addresses of a name. Rejects with an error that has a `code`, such as
 * `ENOTFOUND`.
 */
type Lookup = (name: string) => Promise<readonly LookupAddress[]>;

/** A name has no address, or none is cached and the lookup has timed out. */
export class NameError extends Error {
  /** The error code of the lookup: `EAI_AGAIN` for no response, `ENOTFOUND` for no address. */
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.name = 'NameError';
    this.code = code;
  }
}

interface CacheEntry {
  /** The cached addresses; empty while none is known. */
  addresses: readonly LookupAddress[];
  /** The error of the last finished lookup; null if it succeeded. */
  error: NameError | null;
  /** The lookup in flight. */
  pending: Promise<void> | null;
  /** When the last lookup began and ended. */
  beganAt: number;
  endedAt: number;
  /** Whether the last request to this name failed. */
  isFailing: boolean;
}

export class DnsCache {
  readonly #lookup: Lookup;
  readonly #now: () => number;
  readonly #entries = new Map<string, CacheEntry>();

  /** @param now in ms */
  constructor(lookup: Lookup, now = () => performance.now()) {
    this.#lookup = lookup;
    this.#now = now;
  }

  /**
   * Returns the cached addresses immediately, or else waits a limited time for a lookup. Throws a
   * `NameError` if there is no address when the wait ends or the signal aborts.
   */
  async resolve(name: string, signal?: AbortSignal): Promise<readonly LookupAddress[]> {
    const entry = this.#getOrCreateEntry(name);
    if (entry.addresses.length > 0) {
      if (this.#now() - entry.endedAt > LOOKUP_REFRESH_MS) this.#startLookup(name, entry);
      return entry.addresses;
    }
    this.#startLookup(name, entry);
    // The timeout counts from the start of the lookup, so that a hanging lookup does not delay each
    // request in turn.
    const leftMs = entry.beganAt + LOOKUP_MS_MAX - this.#now();
    if (leftMs > 0) await waitAtMost(entry.pending, leftMs, signal);
    const problem = this.findError(name);
    if (problem !== null) throw problem;
    return entry.addresses;
  }

  /**
   * Why the name does not resolve now; null if an address is cached, or the name was never looked
   * up.
   */
  findError(name: string): NameError | null {
    const entry = this.#entries.get(name);
    if (entry === undefined || entry.addresses.length > 0) return null;
    const timedOut = () => new NameError('EAI_AGAIN', `the name ${name} did not resolve in time`);
    return entry.pending === null ? (entry.error ?? timedOut()) : timedOut();
  }

  /** The cached addresses of a name; may be empty. */
  cached(name: string): readonly LookupAddress[] {
    return this.#entries.get(name)?.addresses ?? [];
  }

  /** Records a successful request to the name. */
  reportSuccess(name: string): void {
    this.#getOrCreateEntry(name).isFailing = false;
  }

  /** Records a failed request to the name: rotates to the next address, and starts a lookup. */
  reportFailure(name: string): void {
    const entry = this.#getOrCreateEntry(name);
    entry.isFailing = true;
    const [first, ...others] = entry.addresses;
    if (first !== undefined) entry.addresses = [...others, first];
    if (this.#now() - entry.endedAt > LOOKUP_INTERVAL_MS_MIN) this.#startLookup(name, entry);
  }

  #getOrCreateEntry(name: string): CacheEntry {
    let entry = this.#entries.get(name);
    if (entry === undefined) {
      const never = Number.NEGATIVE_INFINITY;
      entry = {
        addresses: [],
        error: null,
        pending: null,
        beganAt: never,
        endedAt: never,
        isFailing: false,
      };
      this.#entries.set(name, entry);
    }
    return entry;
  }

  /** Starts a lookup, unless one is in flight. */
  #startLookup(name: string, entry: CacheEntry): void {
    if (entry.pending !== null) return;
    entry.beganAt = this.#now();
    entry.pending = this.#lookup(name)
      .then(
        (addresses) => {
          // An unchanged set of addresses keeps its order, in which the failed ones come last.
          if (addresses.length > 0 && !isSameSet(addresses, entry.addresses)) {
            entry.addresses = addresses;
          }
          entry.error = addresses.length > 0 ? null : noAddress(name, 'ENOTFOUND');
        },
        (error: { code?: unknown }) => {
          entry.error = noAddress(name, String(error?.code ?? error));
        },
      )
      .then(() => {
        entry.pending = null;
        entry.endedAt = this.#now();
        // A name server failure does not invalidate the cache. `ENOTFOUND` does, but only if
        // requests fail too.
        if (entry.error?.code === 'ENOTFOUND' && entry.isFailing) entry.addresses = [];
      });
  }
}

function isSameSet(some: readonly LookupAddress[], others: readonly LookupAddress[]): boolean {
  const texts = new Set(others.map(({ address }) => address));
  return some.length === others.length && some.every(({ address }) => texts.has(address));
}

function noAddress(name: string, code: string): NameError {
  return new NameError(code, `the name ${name} has no address (${code})`);
}

/** Resolves when `pending` does, after `ms`, or when the signal aborts. */
function waitAtMost(
  pending: Promise<void> | null,
  ms: number,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    const done = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    signal?.addEventListener('abort', done, { once: true });
    if (signal?.aborted) done();
    pending?.then(done);
  });
}
