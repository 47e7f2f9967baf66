/** An append that may share a request, until it is settled. There are many, so it has fields and no closures. */
import { BATCH_MESSAGES_MAX } from '../http/limits.ts';
import type { AppendOptions } from './options.ts';
import type { Receipt } from './receipt.ts';
import { listenTo } from './scope.ts';

export class Waiting {
  readonly messages: string | readonly string[];
  readonly options: AppendOptions;
  readonly key: string;
  readonly lane: string;
  readonly bytes: number;
  readonly #resolve: (receipt: Receipt) => void;
  readonly #reject: (reason: unknown) => void;
  /** The append that this one repeats, which has a request of its own. */
  #original: Waiting | null = null;
  #isOver = false;
  /** The last answer, which did not settle it. */
  pending: Receipt | null = null;
  /** Called when its signal aborts. */
  onAbort: ((append: Waiting) => void) | null = null;

  /** What a node would refuse as it reads it would be the end of others in the same request. */
  static mayShare(messages: string | readonly string[], { w, expectedLength }: AppendOptions) {
    const isW = typeof w === 'number' ? Number.isSafeInteger(w) && w >= 1 : WORDS.includes(w);
    if (!isW || expectedLength !== undefined) return false;
    if (typeof messages === 'string') return messages.isWellFormed();
    const areTexts = messages.every((one) => typeof one === 'string' && one.isWellFormed());
    return areTexts && messages.length > 0 && messages.length <= BATCH_MESSAGES_MAX;
  }

  constructor(
    messages: string | readonly string[],
    options: AppendOptions,
    key: string,
    resolve: (receipt: Receipt) => void,
    reject: (reason: unknown) => void,
  ) {
    const { w, waitMs, signal } = options;
    const isOne = typeof messages === 'string';
    // The program may use its list again.
    this.messages = isOne ? messages : [...messages];
    this.options = options;
    this.key = key;
    this.lane = waitMs === undefined ? `${w}` : `${w} ${waitMs}`;
    this.bytes = isOne ? messages.length + key.length : Number.POSITIVE_INFINITY;
    this.#resolve = resolve;
    this.#reject = reject;
    if (signal?.aborted) this.handleEvent();
    else if (signal !== undefined) listenTo(signal, this);
  }

  get isOver(): boolean {
    return this.#isOver || this.#original?.isOver === true;
  }

  get isRepeat(): boolean {
    return this.#original !== null;
  }

  /** The same append once more; nobody waits for its answer. */
  repeat(): Waiting {
    const nothing = () => {};
    const repeat = new Waiting(this.messages, this.options, this.key, nothing, nothing);
    repeat.#original = this;
    return repeat;
  }

  /** A node may have got it. The program hears of that only before the append is settled. */
  tellSent(): void {
    if (!this.isOver) this.options.onSent?.();
  }

  resolve(receipt: Receipt): void {
    this.#isOver = true;
    this.ignoreSignal();
    this.#resolve(receipt);
  }

  reject(reason: unknown): void {
    this.#isOver = true;
    this.ignoreSignal();
    this.#reject(reason);
  }

  ignoreSignal(): void {
    this.options.signal?.removeEventListener('abort', this);
  }

  /** Its signal has aborted. */
  handleEvent(): void {
    this.reject(this.options.signal?.reason);
    this.onAbort?.(this);
  }
}

const WORDS: readonly unknown[] = [undefined, 'majority', 'all'];
