/**
 * Chooses the node that receives the requests for the master, and caches that route until it fails. The route is the master
 * itself whenever the client can reach it, and otherwise a member that forwards. An elected master is identified by its id:
 * the addresses that members use for each other may be wrong from where the client runs.
 */

import { type Health, type KnownMaster, readHealth, readKnownMaster } from '../admin/health.ts';
import { CancelScope } from '../cancel-scope.ts';
import { isUnauthorized, ProblemError } from '../errors.ts';
import { reportUnresponsive } from '../read/unresponsive.ts';
import type { Transport } from '../transport.ts';
import { type AssumedMaster, findMaster } from './master-discovery.ts';

/** How often the route of a pending request is checked, and the timeout of each health request for that check, in ms. */
const ROUTE_CHECK_MS = 1000;
/** How long the node of a pending request may take to respond to `/health` before the client looks for another route, in ms. */
const PING_MS = 500;
/** How often a client whose requests are forwarded tries to reach the master directly, in ms. */
const DIRECT_RETRY_MS = 2000;
/** The timeout of a forwarding probe, in ms. A member waits as long for the master's response. */
const PROBE_MS = 2000;
/** Only the master serves `w`, so a member forwards this request. It changes nothing, and the master returns 404 at once. */
const FORWARDING_PROBE = {
  path: `/messages/${10 ** 15 - 1}?w=1`,
  headers: { prefer: 'wait=0' },
};

/** A check of one node that concurrent requests share. It is cancelled when the last of them ends. */
interface RouteCheck {
  readonly scope: CancelScope;
  readonly startedAt: number;
  /** Whether the node is unresponsive and another route works. */
  readonly isReplaced: Promise<boolean>;
  waiters: number;
}

export class MasterRouter {
  readonly #urls: readonly string[];
  readonly #transport: Transport;
  readonly #signal: AbortSignal | undefined;
  /** The `nodeId` that was last seen at each URL. */
  readonly #ids = new Map<string, string>();
  /** The log id that was last seen at each URL. */
  readonly #logIds = new Map<string, string>();
  /** The master if `isKnown`, otherwise a member that forwards to it. */
  #route: AssumedMaster | null = null;
  /** The searches in progress, by whether they accept a forwarding member. */
  readonly #searches = new Map<boolean, Promise<AssumedMaster>>();
  readonly #checks = new Map<string, RouteCheck>();
  #newest: { readonly result: Promise<KnownMaster | null>; readonly at: number } | null = null;
  #directRetryAt = 0;

  constructor(urls: readonly string[], transport: Transport, signal: AbortSignal | undefined) {
    this.#urls = urls;
    this.#transport = transport;
    this.#signal = signal;
  }

  /** The health of a node. Throws a NoAnswerError or ProblemError. */
  async health(
    scope: CancelScope,
    url: string,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Health> {
    const health = await this.#transport.requestJson(
      scope,
      url,
      { path: '/health', headers },
      readHealth,
    );
    if (this.#urls.includes(url)) this.#recordIdentity(url, health);
    return health;
  }

  #recordIdentity(url: string, { nodeId, logId }: Health): void {
    this.#ids.set(url, nodeId);
    if (!logId) return;
    // A restored log may have lower epochs, so the cached route would outrank each of its masters.
    if ((this.#logIds.get(url) ?? logId) !== logId) this.#route = null;
    this.#logIds.set(url, logId);
  }

  /**
   * The cached route, or the result of a search that concurrent calls share and that outlives `scope`.
   * @throws NoAnswerError if there is no route now, but there may be one later
   */
  async route(scope: CancelScope, mayForward: boolean): Promise<AssumedMaster> {
    const cached = this.cached(mayForward);
    if (cached !== null) return cached;
    let search = this.#searches.get(mayForward);
    if (search === undefined) {
      search = this.search(this.#signal, mayForward, scope.call).finally(() =>
        this.#searches.delete(mayForward),
      );
      this.#searches.set(mayForward, search);
    }
    return scope.within(search);
  }

  /** The route if no search is needed. While it leads through a member, the master is retried in the background. */
  cached(mayForward: boolean): AssumedMaster | null {
    const route = this.#route;
    if (route?.isKnown) return route;
    if (route !== null && mayForward) {
      if (performance.now() >= this.#directRetryAt) void this.#retryDirect();
      return route;
    }
    const [only] = this.#urls as [string];
    return this.#urls.length === 1 ? { url: only, isKnown: false, epoch: null } : null;
  }

  /**
   * Searches for a route and caches it; the search ends with `outer`. Throws as `route` does.
   * @param call the call in whose async context a shared search runs
   */
  async search(
    outer: CancelScope | AbortSignal | undefined,
    mayForward: boolean,
    call?: CancelScope,
  ): Promise<AssumedMaster> {
    const scope = new CancelScope([outer]);
    scope.call ??= call;
    try {
      // A pooled connection may still lead to a node that has since left this address, so each
      // search uses new connections.
      const fetchHealth = (url: string) => this.health(scope, url, { connection: 'close' });
      const forwards = mayForward ? (url: string) => this.#forwards(scope, url) : undefined;
      const found = await findMaster(this.#urls, fetchHealth, scope, forwards);
      // A cancelled search has not seen all responses.
      scope.throwIfOver();
      this.#cache(found);
      return found;
    } finally {
      scope.close();
    }
  }

  #cache(found: AssumedMaster): void {
    // Do not cache a node that is neither the master nor a forwarding member. It was chosen only so
    // that its rejection explains the problem.
    if (!found.isKnown && found.epoch === null) return;
    // A concurrent search may have found a newer master.
    if (found.epoch !== null && found.epoch < (this.#route?.epoch ?? 0)) return;
    this.#route = found;
    this.#directRetryAt = performance.now() + DIRECT_RETRY_MS;
  }

  /**
   * Whether the member forwards requests and reaches the master.
   * @throws ProblemError for a 401, which shows neither
   */
  async #forwards(outer: CancelScope, url: string): Promise<boolean> {
    const scope = new CancelScope([outer]);
    scope.expireIn(PROBE_MS);
    try {
      await this.#transport.open(scope, url, FORWARDING_PROBE);
      return true;
    } catch (error) {
      if (isUnauthorized(error)) throw error;
      return (
        error instanceof ProblemError && error.status < 500 && ![408, 421].includes(error.status)
      );
    } finally {
      scope.close();
    }
  }

  async #retryDirect(): Promise<void> {
    this.#directRetryAt = performance.now() + DIRECT_RETRY_MS;
    const scope = new CancelScope([this.#signal]);
    scope.expireIn(ROUTE_CHECK_MS);
    await this.search(scope, false).catch(() => {}); // The master is still unreachable.
    scope.close();
  }

  /** Makes the next call search again, if the route leads to this node. */
  forget(url: string): void {
    if (this.#route?.url === url) this.#route = null;
  }

  /** See `NodePool.followHint`. */
  followHint({ id, url, epoch }: KnownMaster, rejectedBy: string): boolean {
    this.forget(rejectedBy);
    // Another call may have found a newer master.
    if (this.#route !== null && (this.#route.epoch ?? 0) >= epoch) return true;
    const named =
      this.#urls.find((configured) => this.#ids.get(configured) === id) ?? this.#sameUrl(url, id);
    if (named === undefined || named === rejectedBy) return false;
    this.#route = { url: named, isKnown: true, epoch };
    return true;
  }

  /** The configured URL that equals `url`, unless a node with another id has responded there. */
  #sameUrl(url: string, id: string): string | undefined {
    const plain = url.replace(/\/+$/, '');
    return this.#urls.find(
      (configured) => configured === plain && (this.#ids.get(configured) ?? id) === id,
    );
  }

  /** See `NodePool.untilObsolete`. */
  async untilObsolete(
    outer: CancelScope,
    route: AssumedMaster,
    mayForward: boolean,
  ): Promise<void> {
    // Most requests end before the first check, and pay only for this timer.
    await outer.sleep(ROUTE_CHECK_MS);
    const scope = new CancelScope([outer]);
    const poll = async (isObsolete: () => Promise<boolean>) => {
      while (!(await isObsolete())) await scope.sleep(ROUTE_CHECK_MS);
    };
    // Independent loops, so that a search that waits for a hung master does not delay the failover to its successor.
    const polls = [poll(() => this.#hasSuccessor(scope, route))];
    if (mayForward) polls.push(poll(() => this.#joinCheck(scope, route.url)));
    await Promise.race(polls).finally(() => scope.close());
  }

  async #hasSuccessor(scope: CancelScope, { url, epoch }: AssumedMaster): Promise<boolean> {
    return ((await scope.within(this.newestMaster(url)))?.epoch ?? 0) > (epoch ?? 0);
  }

  async #joinCheck(scope: CancelScope, url: string): Promise<boolean> {
    const check = this.#getOrStartCheck(url);
    check.waiters += 1;
    try {
      return await scope.within(check.isReplaced);
    } finally {
      check.waiters -= 1;
      if (check.waiters === 0) check.scope.close();
    }
  }

  /** The check that is in progress or recent, or a new one. */
  #getOrStartCheck(url: string): RouteCheck {
    const last = this.#checks.get(url);
    const now = performance.now();
    if (last && (!last.scope.isOver || now - last.startedAt < ROUTE_CHECK_MS / 2)) return last;
    const scope = new CancelScope([this.#signal]);
    const check = { scope, startedAt: now, isReplaced: this.#isReplaced(scope, url), waiters: 0 };
    this.#checks.set(url, check);
    return check;
  }

  async #isReplaced(scope: CancelScope, url: string): Promise<boolean> {
    try {
      if (await this.#responds(scope, url)) return false;
      reportUnresponsive(url);
      const found = await this.search(scope, true);
      return found === this.#route && found.url !== url;
    } catch {
      return false;
    }
  }

  async #responds(outer: CancelScope, url: string): Promise<boolean> {
    const scope = new CancelScope([outer]);
    scope.expireIn(PING_MS);
    try {
      await this.health(scope, url);
      return true;
    } catch {
      return false;
    } finally {
      scope.close();
    }
  }

  /**
   * The newest master that the nodes other than `master` report. Concurrent calls share the
   * requests.
   */
  newestMaster(master: string): Promise<KnownMaster | null> {
    const now = performance.now();
    if (this.#newest === null || now - this.#newest.at >= ROUTE_CHECK_MS / 2) {
      this.#newest = { result: this.#pollNewestMaster(master), at: now };
    }
    return this.#newest.result;
  }

  async #pollNewestMaster(master: string): Promise<KnownMaster | null> {
    const scope = new CancelScope([this.#signal]);
    scope.expireIn(ROUTE_CHECK_MS);
    const others = this.#urls.filter((url) => url !== master);
    const requests = others.map((url) => this.health(scope, url).catch(() => null));
    const healths = await Promise.all(requests).finally(() => scope.close());
    const named = healths.map((health) => readKnownMaster(health?.master));
    return named.reduce(
      (newest, reported) => ((reported?.epoch ?? 0) > (newest?.epoch ?? 0) ? reported : newest),
      null,
    );
  }
}
