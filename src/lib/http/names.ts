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
import { LOOKUP_MS_MAX, LOOKUP_PAUSE_MS, LOOKUP_REFRESH_MS } from './limits.ts';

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

interface Known {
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
  isLost: boolean;
}

export class Names {
  readonly #lookup: Lookup;
  readonly #now: () => number;
  readonly #known = new Map<string, Known>();

  /** @param now in ms */
  constructor(lookup: Lookup, now = () => performance.now()) {
    this.#lookup = lookup;
    this.#now = now;
  }

  /**
   * Returns the cached addresses immediately, or else waits a limited time for a lookup. Throws a
   * `NameError` if there is no address when the wait ends or the signal aborts.
   */
  async find(name: string, signal?: AbortSignal): Promise<readonly LookupAddress[]> {
    const known = this.#of(name);
    if (known.addresses.length > 0) {
      if (this.#now() - known.endedAt > LOOKUP_REFRESH_MS) this.#look(name, known);
      return known.addresses;
    }
    this.#look(name, known);
    // The timeout counts from the start of the lookup, so that a hanging lookup does not delay each
    // request in turn.
    const leftMs = known.beganAt + LOOKUP_MS_MAX - this.#now();
    if (leftMs > 0) await untilTime(known.pending, leftMs, signal);
    const problem = this.problemOf(name);
    if (problem !== null) throw problem;
    return known.addresses;
  }

  /**
   * Why the name does not resolve now; null if an address is cached, or the name was never looked
   * up.
   */
  problemOf(name: string): NameError | null {
    const known = this.#known.get(name);
    if (known === undefined || known.addresses.length > 0) return null;
    const silent = () => new NameError('EAI_AGAIN', `the name ${name} did not resolve in time`);
    return known.pending === null ? (known.error ?? silent()) : silent();
  }

  /** The cached addresses of a name; may be empty. */
  known(name: string): readonly LookupAddress[] {
    return this.#known.get(name)?.addresses ?? [];
  }

  /** Records a successful request to the name. */
  reached(name: string): void {
    this.#of(name).isLost = false;
  }

  /** Records a failed request to the name: rotates to the next address, and starts a lookup. */
  failed(name: string): void {
    const known = this.#of(name);
    known.isLost = true;
    const [first, ...others] = known.addresses;
    if (first !== undefined) known.addresses = [...others, first];
    if (this.#now() - known.endedAt > LOOKUP_PAUSE_MS) this.#look(name, known);
  }

  #of(name: string): Known {
    let known = this.#known.get(name);
    if (known === undefined) {
      const never = Number.NEGATIVE_INFINITY;
      known = {
        addresses: [],
        error: null,
        pending: null,
        beganAt: never,
        endedAt: never,
        isLost: false,
      };
      this.#known.set(name, known);
    }
    return known;
  }

  /** Starts a lookup, unless one is in flight. */
  #look(name: string, known: Known): void {
    if (known.pending !== null) return;
    known.beganAt = this.#now();
    known.pending = this.#lookup(name)
      .then(
        (addresses) => {
          // An unchanged set of addresses keeps its order, in which the failed ones come last.
          if (addresses.length > 0 && !isSameSet(addresses, known.addresses)) {
            known.addresses = addresses;
          }
          known.error = addresses.length > 0 ? null : noAddress(name, 'ENOTFOUND');
        },
        (error: { code?: unknown }) => {
          known.error = noAddress(name, String(error?.code ?? error));
        },
      )
      .then(() => {
        known.pending = null;
        known.endedAt = this.#now();
        // A name server failure does not invalidate the cache. `ENOTFOUND` does, but only if
        // requests fail too.
        if (known.error?.code === 'ENOTFOUND' && known.isLost) known.addresses = [];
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
function untilTime(pending: Promise<void> | null, ms: number, signal?: AbortSignal): Promise<void> {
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
