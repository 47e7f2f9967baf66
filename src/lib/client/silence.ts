/**
 * Says for whom calls wait, by a warning of the process, or on the console of a browser: without `onRetry` a program would
 * see nothing while no node runs, or a port is mistyped. There is one warning for each time of silence, however many calls
 * and clients wait.
 */
import type { Held } from './receipt.ts';
import type { Scope } from './scope.ts';

/** After how long a call says for whom it waits, in ms. */
const SILENCE_MS = 3000;
/** How often the calls are looked at, in ms. */
const LOOK_MS = 250;

/** What the master says of an entry, or of something else that nodes must know. */
export interface Holding {
  readonly status: Held;
  readonly acked?: readonly string[];
  readonly pending?: readonly string[];
}

const waiting = new Set<Wait>();
/** Who was named in a warning and not heard since. */
const told = new Set<string>();
let timer: ReturnType<typeof setInterval> | undefined;

/** What one call waits for. */
export class Wait {
  readonly #call: string;
  readonly #nodes: string;
  readonly #scope: Scope;
  readonly #beganAt: number;
  /** Since when it is silent; Infinity if there is nothing more to tell. */
  #since: number;
  #isAnswered = false;
  #failure: string;
  /** Who does not hold yet what the call wants on more nodes. */
  #lacking: readonly string[] = [];

  /** @param call the method that goes on until `scope` ends */
  constructor(call: string, nodes: readonly string[], scope: Scope, beganAt = performance.now()) {
    this.#beganAt = beganAt;
    this.#since = beganAt;
    this.#call = call;
    this.#nodes = nodes.join(', ');
    this.#scope = scope;
    this.#failure = `no answer to it yet from ${this.#nodes}`;
    waiting.add(this);
    timer ??= setInterval(lookAtAll, LOOK_MS);
    // It keeps no process alive.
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

  /** A node has answered, and the call goes on. */
  heard(): void {
    this.#since = performance.now();
    this.#isAnswered = true;
    told.delete(this.#nodes);
  }

  /** A node has answered, and nothing is missing until the call has `heard` or `failed` again. */
  rests(): void {
    this.heard();
    this.#since = Number.POSITIVE_INFINITY;
  }

  /**
   * The master has said who holds it.
   * @param waitMs how long the call waits for more nodes; at the end of a limit the program learns who is missing
   */
  held({ acked = [], pending = [] }: Holding, waitMs: number): void {
    this.rests();
    if (told.size > 0) for (const node of acked) told.delete(this.#named(node));
    if (waitMs !== Number.POSITIVE_INFINITY || pending.length === 0) return;
    this.#since = this.#beganAt;
    this.#lacking = pending;
  }

  /** Warns if the call has waited for long, and none has said so. */
  look(now: number): void {
    if (now - this.#since < SILENCE_MS) return;
    this.#since = Number.POSITIVE_INFINITY;
    const lacking = this.#lacking.join(', ');
    const causes = lacking === '' ? [this.#nodes] : this.#lacking.map((node) => this.#named(node));
    if (causes.every((cause) => told.has(cause))) return;
    for (const cause of causes) told.add(cause);
    const reason =
      lacking === ''
        ? `goes on trying until it is answered or aborted: ${this.#failure}`
        : `waits until as many nodes hold the message as w says (default: DEFAULT_W of the master): not yet ${lacking}`;
    // On one line, whatever a node or proxy has answered.
    const text = `${this.#call}() ${reason}`.replace(/[\s\p{Cc}]+/gu, ' ');
    // Browsers have no process.
    if (typeof globalThis.process?.emitWarning !== 'function') console.warn(text);
    else process.emitWarning(text, 'ReplicatedLogWarning');
  }

  /** A node of these, by its name. */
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
