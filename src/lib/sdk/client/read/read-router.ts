/**
 * Chooses the node at which reads start. A node that fails loses that role. A node that is only
 * slow keeps it: reads take a detour to another node, which may lag, and return when the preferred
 * node responds again.
 */
import type { Health } from '../admin/health.ts';
import { CancelScope } from '../cancel-scope.ts';
import { isTimeout, type Transport } from '../transport.ts';
import { HEDGE_MS, type HedgeOptions, type SkippedNode } from './hedge.ts';
import { fetchPosition } from './position.ts';
import { SilenceCheck } from './silence-check.ts';

/** During a detour, the preferred node is probed at most this often, in ms. */
export const PROBE_INTERVAL_MS = 1000;
/** How long the first read after an idle period waits for its probe, in ms. */
const PROBE_WAIT_MS = 100;

interface Detour {
  url: string;
  /** Whether reads came here before the timeout of the preferred node had passed. */
  isEarly: boolean;
  /** The node that `SilenceCheck` has timed out. A hedge that skips it is not early. */
  timedOutUrl?: string;
  /** The longest log that a read has seen during the detour. */
  length: number;
  /** When the last probe, or the detour, began. */
  probedAt: number;
}

/** The nodes of one read, as `hedge` takes them. */
export type ReadPlan = Pick<HedgeOptions<unknown>, 'urls' | 'mayHedgeTo' | 'watch'>;

export class ReadRouter {
  /** The epoch that the last read has seen; 0 before the first. */
  epoch = 0;
  readonly #urls: readonly string[];
  readonly #transport: Transport;
  readonly #signal: AbortSignal | undefined;
  readonly #health: (scope: CancelScope, url: string) => Promise<Health>;
  readonly #silence: SilenceCheck;
  #preferred: string;
  #detour: Detour | null = null;

  constructor(
    urls: readonly string[],
    transport: Transport,
    signal: AbortSignal | undefined,
    health: (scope: CancelScope, url: string) => Promise<Health>,
  ) {
    this.#urls = urls;
    this.#transport = transport;
    this.#signal = signal;
    this.#health = health;
    this.#silence = new SilenceCheck(transport, signal, (url) => this.#bypassTimedOut(url));
    this.#preferred = urls[0] as string;
  }

  /** The node at which reads start now. */
  get current(): string {
    return this.#detour?.url ?? this.#preferred;
  }

  get isOnDetour(): boolean {
    return this.#detour !== null;
  }

  /** All URLs, starting with the current node. */
  order(): string[] {
    const index = this.#urls.indexOf(this.current);
    return [...this.#urls.slice(index), ...this.#urls.slice(0, index)];
  }

  /**
   * Plans a read, after ending a detour that is no longer needed.
   * @param mayBeStale whether a node that lags would return an older result instead of waiting or failing
   * @throws the reason why the scope ended
   */
  async plan(scope: CancelScope, mayBeStale: boolean): Promise<ReadPlan> {
    const mustWait = mayBeStale && this.#transport.hasExplicitTimeout;
    const detour = this.#detour;
    if (detour !== null) {
      // A busy client is not delayed: one of its next reads uses the result of the probe.
      const wasIdle = performance.now() - detour.probedAt > 2 * PROBE_INTERVAL_MS;
      const probe = this.probe();
      if (wasIdle) await waitAtMost(scope, PROBE_WAIT_MS, probe);
      if (mustWait && detour.isEarly) await this.#confirm(scope, detour);
    }
    const urls = this.order();
    if (!mustWait || urls.length === 1) return { urls };
    return {
      urls,
      mayHedgeTo: (scope, url) => this.mayLeaveFor(scope, url),
      watch: (url) => this.#silence.watch(url),
    };
  }

  /**
   * Whether a read that may be stale can move to `url` before its own node has timed out. With an
   * explicit `timeoutMs` only the master qualifies, because it cannot lag. Never rejects.
   */
  async mayLeaveFor(scope: CancelScope, url: string): Promise<boolean> {
    if (!this.#transport.hasExplicitTimeout) return true;
    return (await this.#health(scope, url).catch(() => null))?.role === 'master';
  }

  /** Ends an early detour unless it leads to a node that any read may use. */
  async #confirm(outer: CancelScope, detour: Detour): Promise<void> {
    const { url } = detour;
    const isAllowed = await this.mayLeaveFor(outer, url);
    outer.throwIfOver();
    if (this.#detour !== detour || detour.url !== url) return;
    if (isAllowed) detour.isEarly = false;
    else this.#detour = null;
  }

  /**
   * Ends the detour if the preferred node responds, and has all that reads have seen meanwhile.
   * Does nothing until the next probe is due. Never rejects.
   */
  async probe(): Promise<void> {
    const detour = this.#detour;
    if (detour === null || performance.now() - detour.probedAt < PROBE_INTERVAL_MS) return;
    detour.probedAt = performance.now();
    const { length } = detour;
    const scope = new CancelScope([this.#signal]);
    scope.expireIn(HEDGE_MS);
    const position = await fetchPosition(this.#transport, scope, this.#preferred);
    scope.close();
    if (position !== null && position.length >= length && this.#detour === detour)
      this.#detour = null;
  }

  /** Records that `url` has served a read, which the `skipped` nodes were sent first. */
  noteResponse(url: string, skipped: readonly SkippedNode[]): void {
    this.#silence.reset(url);
    const slow = skipped.find(({ isPending, error }) => isPending || isTimeout(error));
    const isEarly = skipped.some(({ isPending }) => isPending);
    if (slow !== undefined) this.bypass(slow.url, url, isEarly);
    else if (skipped.length > 0) this.moveTo(url);
  }

  /** Records the length of the log that a read has seen. */
  noteLength(length: number): void {
    if (this.#detour !== null) this.#detour.length = Math.max(this.#detour.length, length);
  }

  /** Records that the master at `url` has stored an append, so it responds and does not lag. */
  noteAppend(url: string): void {
    this.#silence.reset(url);
    if (url === this.#preferred) this.#detour = null;
  }

  /** Makes `url` the preferred node and ends any detour, because that node has just responded. */
  startAt(url: string): void {
    this.#preferred = url;
    this.noteAppend(url);
  }

  /** Moves reads from the node `slow` to `url`, until the preferred node responds again. */
  bypass(slow: string, url: string, isEarly: boolean): void {
    if (this.#detour === null) {
      this.#preferred = slow;
      this.#detour = { url, isEarly, length: 0, probedAt: performance.now() };
    }
    this.#detour.isEarly ||= isEarly && slow !== this.#detour.timedOutUrl;
    this.moveTo(url);
  }

  /** Moves all reads past `url`, including those that may be stale. */
  #bypassTimedOut(url: string): void {
    this.bypass(url, this.#nodeAfter(url), false);
    if (this.#detour === null) return;
    this.#detour.isEarly = false;
    this.#detour.timedOutUrl = url;
  }

  #nodeAfter(url: string): string {
    return this.#urls[(this.#urls.indexOf(url) + 1) % this.#urls.length] as string;
  }

  /** Moves reads to `url`: for good, or for the rest of a detour. */
  moveTo(url: string): void {
    if (this.#detour === null) this.#preferred = url;
    else if (url === this.#preferred) this.#detour = null;
    else this.#detour.url = url;
  }

  /** Moves reads to the next node after a failure of `url`, if that is still the current node. */
  leave(url: string, error?: unknown): void {
    if (url !== this.current) return;
    const next = this.#nodeAfter(url);
    if (isTimeout(error)) this.bypass(url, next, false);
    else this.moveTo(next);
  }
}

async function waitAtMost(outer: CancelScope, ms: number, work: Promise<void>): Promise<void> {
  const scope = new CancelScope([outer]);
  await Promise.race([work, scope.sleep(ms)]).finally(() => scope.close());
}
