/**
 * Warns about stalled calls, with a process warning or on the browser console. Without it, a
 * program that has no `onRetry` would hang silently while the cluster is down or a port is
 * mistyped. There is one warning per outage, however many calls and clients are waiting.
 */

import type { CancelScope } from './cancel-scope.ts';
import type { AckStatus } from './responses.ts';

/** How long a call may stall before the warning, in ms. */
export const STALL_MS = 3000;
/** How often the calls are checked, in ms. */
const CHECK_MS = 250;

/** The replication status of an entry or of a change, as the master reports it. */
export interface AckProgress {
  readonly status: AckStatus;
  readonly acked?: readonly string[];
  readonly pending?: readonly string[];
}

const active = new Set<StallWarning>();
/** The clusters and nodes that a warning has named and that have not recovered since. */
const reported = new Set<string>();
let timer: ReturnType<typeof setInterval> | undefined;

/** Tracks what one call is waiting for. */
export class StallWarning {
  readonly #call: string;
  readonly #nodes: string;
  readonly #scope: CancelScope;
  readonly #beganAt: number;
  /** When the stall began; Infinity if no warning is due. */
  #since: number;
  #hasResponse = false;
  #failure: string;
  /** The nodes that the write concern is still waiting for. */
  #pendingNodes: readonly string[] = [];

  /** @param call the name of the client method, which runs until `scope` ends */
  constructor(
    call: string,
    nodes: readonly string[],
    scope: CancelScope,
    beganAt = performance.now(),
  ) {
    this.#beganAt = beganAt;
    this.#since = beganAt;
    this.#call = call;
    this.#nodes = nodes.join(', ');
    this.#scope = scope;
    this.#failure = `no response yet from ${this.#nodes}`;
    active.add(this);
    timer ??= setInterval(checkAll, CHECK_MS);
    // The timer must not keep the process alive.
    timer.unref?.();
  }

  get isOver(): boolean {
    return this.#scope.isOver;
  }

  failed({ message }: Error): void {
    if (this.#hasResponse) this.#since = performance.now();
    this.#hasResponse = false;
    this.#failure = message.includes('://') ? message : `${this.#nodes}: ${message}`;
    this.#pendingNodes = [];
  }

  /** Records a response, which restarts the stall timer. */
  noteResponse(): void {
    this.#since = performance.now();
    this.#hasResponse = true;
    reported.delete(this.#nodes);
  }

  /** Records a response, and disables the warning until the next `noteResponse` or `failed`. */
  suspend(): void {
    this.noteResponse();
    this.#since = Number.POSITIVE_INFINITY;
  }

  /**
   * Records which nodes have acknowledged the entry.
   * @param waitMs the call's limit for the write concern. With a finite limit there is no warning,
   *   because the receipt will list the pending nodes
   */
  noteAcks({ acked = [], pending = [] }: AckProgress, waitMs: number): void {
    this.suspend();
    if (reported.size > 0) for (const node of acked) reported.delete(this.#nodeKey(node));
    if (waitMs !== Number.POSITIVE_INFINITY || pending.length === 0) return;
    this.#since = this.#beganAt;
    this.#pendingNodes = pending;
  }

  /** Warns if the call has stalled, unless the same cause has already been reported. */
  check(now: number): void {
    if (now - this.#since < STALL_MS) return;
    this.#since = Number.POSITIVE_INFINITY;
    const pendingNodes = this.#pendingNodes.join(', ');
    const causes =
      pendingNodes === '' ? [this.#nodes] : this.#pendingNodes.map((node) => this.#nodeKey(node));
    if (causes.every((cause) => reported.has(cause))) return;
    for (const cause of causes) reported.add(cause);
    const reason =
      pendingNodes === ''
        ? `keeps retrying until it succeeds or is aborted: ${this.#failure}`
        : `is waiting for its write concern w (default: the master's DEFAULT_W); pending: ${pendingNodes}`;
    emitWarning(`${this.#call}() ${reason}`);
  }

  /**
   * The key of a node in `reported`. It includes the cluster, because node ids are not unique
   * across clusters.
   */
  #nodeKey(node: string): string {
    return `${this.#nodes} ${node}`;
  }
}

/** Emits a `ReplicatedLogWarning` on one line, whatever a node or proxy has returned. */
export function emitWarning(warning: string): void {
  const text = warning.replace(/[\s\p{Cc}]+/gu, ' ');
  // Browsers have no process.
  if (typeof globalThis.process?.emitWarning !== 'function') console.warn(text);
  else globalThis.process.emitWarning(text, 'ReplicatedLogWarning');
}

function checkAll(): void {
  const now = performance.now();
  for (const wait of active) {
    if (wait.isOver) active.delete(wait);
    else wait.check(now);
  }
  if (active.size > 0) return;
  clearInterval(timer);
  timer = undefined;
}
