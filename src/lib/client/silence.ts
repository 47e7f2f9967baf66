/**
 * Warns about stalled calls, with a process warning or on the browser console. Without it, a
 * program that has no `onRetry` would hang silently while the cluster is down or a port is
 * mistyped. There is one warning per outage, however many calls and clients are waiting.
 */
import type { Held } from './receipt.ts';
import type { Scope } from './scope.ts';

/** How long a call may stall before the warning, in ms. */
const SILENCE_MS = 3000;
/** How often the calls are checked, in ms. */
const LOOK_MS = 250;

/** The replication status of an entry or of a change, as the master reports it. */
export interface Holding {
  readonly status: Held;
  readonly acked?: readonly string[];
  readonly pending?: readonly string[];
}

const waiting = new Set<Wait>();
/** The clusters and nodes that a warning has named and that have not recovered since. */
const told = new Set<string>();
let timer: ReturnType<typeof setInterval> | undefined;

/** Tracks what one call is waiting for. */
export class Wait {
  readonly #call: string;
  readonly #nodes: string;
  readonly #scope: Scope;
  readonly #beganAt: number;
  /** When the stall began; Infinity if no warning is due. */
  #since: number;
  #isAnswered = false;
  #failure: string;
  /** The nodes that the write concern is still waiting for. */
  #lacking: readonly string[] = [];

  /** @param call the name of the client method, which runs until `scope` ends */
  constructor(call: string, nodes: readonly string[], scope: Scope, beganAt = performance.now()) {
    this.#beganAt = beganAt;
    this.#since = beganAt;
    this.#call = call;
    this.#nodes = nodes.join(', ');
    this.#scope = scope;
    this.#failure = `no response yet from ${this.#nodes}`;
    waiting.add(this);
    timer ??= setInterval(lookAtAll, LOOK_MS);
    // The timer must not keep the process alive.
    timer.unref?.();
  }

  get isOver(): boolean {
    return this.#scope.isOver;
  }

  failed({ message }: Error): void {
    if (this.#isAnswered) this.#since = performance.now();
    this.#isAnswered = false;
    this.#failure = message.includes('://') ? message : `${this.#nodes}: ${message}`;
    this.#lacking = [];
  }

  /** Records a response, which restarts the stall timer. */
  heard(): void {
    this.#since = performance.now();
    this.#isAnswered = true;
    told.delete(this.#nodes);
  }

  /** Records a response, and disables the warning until the next `noteResponse` or `failed`. */
  rests(): void {
    this.heard();
    this.#since = Number.POSITIVE_INFINITY;
  }

  /**
   * Records which nodes have acknowledged the entry.
   * @param waitMs the call's limit for the write concern. With a finite limit there is no warning,
   *   because the receipt will list the pending nodes
   */
  held({ acked = [], pending = [] }: Holding, waitMs: number): void {
    this.rests();
    if (told.size > 0) for (const node of acked) told.delete(this.#named(node));
    if (waitMs !== Number.POSITIVE_INFINITY || pending.length === 0) return;
    this.#since = this.#beganAt;
    this.#lacking = pending;
  }

  /** Warns if the call has stalled, unless the same cause has already been reported. */
  look(now: number): void {
    if (now - this.#since < SILENCE_MS) return;
    this.#since = Number.POSITIVE_INFINITY;
    const lacking = this.#lacking.join(', ');
    const causes = lacking === '' ? [this.#nodes] : this.#lacking.map((node) => this.#named(node));
    if (causes.every((cause) => told.has(cause))) return;
    for (const cause of causes) told.add(cause);
    const reason =
      lacking === ''
        ? `keeps retrying until it succeeds or is aborted: ${this.#failure}`
        : `is waiting for its write concern w (default: the master's DEFAULT_W); pending: ${lacking}`;
    // Keeps the warning on one line, whatever a node or proxy has returned.
    const text = `${this.#call}() ${reason}`.replace(/[\s\p{Cc}]+/gu, ' ');
    // Browsers have no process.
    if (typeof globalThis.process?.emitWarning !== 'function') console.warn(text);
    else process.emitWarning(text, 'ReplicatedLogWarning');
  }

  /**
   * The key of a node in `reported`. It includes the cluster, because node ids are not unique
   * across clusters.
   */
  #named(node: string): string {
    return `${this.#nodes} ${node}`;
  }
}

function lookAtAll(): void {
  const now = performance.now();
  for (const wait of waiting) {
    if (wait.isOver) waiting.delete(wait);
    else wait.look(now);
  }
  if (waiting.size > 0) return;
  clearInterval(timer);
  timer = undefined;
}
