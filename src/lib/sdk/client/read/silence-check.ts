/**
 * Applies `timeoutMs` to a node whose reads are all aborted before they can time out. An abort does
 * not show whether the node hangs or is only slow. So the next read also starts a probe, which stays
 * open from one read to the next. The node times out when its probes have waited for `timeoutMs` in
 * total, and any response resets that time.
 */
import { CancelScope } from '../cancel-scope.ts';
import { isTimeout, type Transport } from '../transport.ts';
import { POSITION_REQUEST } from './position.ts';

/** How long a probe stays open without a read, in ms. It is short, because a request keeps its process alive. */
export const PROBE_LINGER_MS = 500;

/** A node that has not responded since a read was aborted. */
interface Suspect {
  /** How long its cancelled probes have waited. */
  silenceMs: number;
  /** The number of reads that keep the probe open. */
  pendingReads: number;
  probe: CancelScope | null;
  lingerTimer?: NodeJS.Timeout;
}

export class SilenceCheck {
  readonly #transport: Transport;
  readonly #signal: AbortSignal | undefined;
  readonly #onTimeout: (url: string) => void;
  readonly #suspects = new Map<string, Suspect>();

  constructor(
    transport: Transport,
    signal: AbortSignal | undefined,
    onTimeout: (url: string) => void,
  ) {
    this.#transport = transport;
    this.#signal = signal;
    this.#onTimeout = onTimeout;
  }

  /** Records that a read is sent to `url`. Call the result when that request ends. */
  watch(url: string): (isAborted: boolean) => void {
    const release = this.#holdProbe(url);
    return (isAborted) => {
      release?.();
      if (!isAborted) this.reset(url);
      else if (!this.#suspects.has(url))
        this.#suspects.set(url, { silenceMs: 0, pendingReads: 0, probe: null });
    };
  }

  /** Ends the check of `url`, as after a response. */
  reset(url: string): void {
    this.#suspects.get(url)?.probe?.close();
    this.#suspects.delete(url);
  }

  /** Keeps a probe open until the result is called. Returns null if the node is not a suspect. */
  #holdProbe(url: string): (() => void) | null {
    const suspect = this.#suspects.get(url);
    if (suspect === undefined) return null;
    clearTimeout(suspect.lingerTimer);
    suspect.pendingReads += 1;
    if (suspect.probe === null) void this.#probe(url, suspect);
    return () => {
      suspect.pendingReads -= 1;
      const { probe, pendingReads } = suspect;
      if (probe !== null && pendingReads === 0)
        suspect.lingerTimer = setTimeout(() => probe.close(), PROBE_LINGER_MS);
    };
  }

  async #probe(url: string, suspect: Suspect): Promise<void> {
    const scope = new CancelScope([this.#signal]);
    suspect.probe = scope;
    const startedAt = performance.now();
    const hasTimedOut = await this.#transport
      .open(scope, url, POSITION_REQUEST)
      .then(() => false, isTimeout);
    const wasCancelled = scope.isOver;
    scope.close();
    clearTimeout(suspect.lingerTimer);
    suspect.probe = null;
    if (this.#suspects.get(url) !== suspect) return;
    if (wasCancelled) {
      suspect.silenceMs += performance.now() - startedAt;
      if (suspect.silenceMs < this.#transport.timeoutMs) return;
    }
    this.reset(url);
    if (hasTimedOut || wasCancelled) this.#onTimeout(url);
  }
}
