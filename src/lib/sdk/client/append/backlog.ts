/** The unsettled appends of a client, in call order: first those that were sent, then those that are queued. */
import { canShareGroup } from './bulk-builder.ts';
import { LINE_OVERHEAD_BYTES, type PendingAppend } from './pending-append.ts';

/** Settled appends are removed lazily, once they number half the unsettled ones plus this slack. */
const SETTLED_SLACK = 256;

export class Backlog {
  /** The number of unsettled appends. */
  size = 0;
  #sent: PendingAppend[] = [];
  /** Queued appends begin at `#head`. */
  #queued: PendingAppend[] = [];
  #head = 0;
  /** The pending calls of `drain`, in ascending order of `max`. */
  readonly #drains: { readonly max: number; readonly resolve: () => void }[] = [];

  /** The oldest queued append. */
  get next(): PendingAppend | undefined {
    while (this.#queued[this.#head]?.isSettled) this.#head += 1;
    return this.#queued[this.#head];
  }

  /** The latest unsettled append that was sent. */
  get lastSent(): PendingAppend | undefined {
    while (this.#sent.at(-1)?.isSettled) this.#sent.pop();
    return this.#sent.at(-1);
  }

  /** Returns whether no other append is queued. */
  add(append: PendingAppend): boolean {
    this.size += 1;
    this.#queued.push(append);
    return this.next === append;
  }

  /** Takes the appends for one request: the next one, and as many more as fit. */
  take(appendsMax: number, bytesMax: number): PendingAppend[] {
    const taken: PendingAppend[] = [];
    let bytes = 0;
    for (
      let append = this.next;
      append !== undefined && taken.length < appendsMax;
      append = this.next
    ) {
      const last = taken.at(-1);
      bytes +=
        append.bytes +
        (last !== undefined && canShareGroup(last, append) ? 0 : LINE_OVERHEAD_BYTES);
      if (last !== undefined && (bytes > bytesMax || last.isSingleOnly || append.isSingleOnly))
        break;
      taken.push(append);
      this.#sent.push(append);
      this.#head += 1;
    }
    if (2 * this.#head >= this.#queued.length) {
      this.#queued = this.#queued.slice(this.#head);
      this.#head = 0;
    }
    return taken;
  }

  /** Moves the sent appends with an index of at least `from` back to the front of the queue. */
  requeue(from: number): void {
    const again = this.#sent.splice(this.#sent.findLastIndex(({ index }) => index < from) + 1);
    this.#queued = again.concat(this.#queued.slice(this.#head));
    this.#head = 0;
  }

  queued(): PendingAppend[] {
    return this.#queued.slice(this.#head).filter(isUnsettled);
  }

  unsettled(): PendingAppend[] {
    return this.#sent.concat(this.#queued.slice(this.#head)).filter(isUnsettled);
  }

  noteSettled(): void {
    this.size -= 1;
    while (this.size <= (this.#drains.at(-1)?.max ?? -1)) this.#drains.pop()?.resolve();
    if (
      this.#sent.length + this.#queued.length - this.#head < 1.5 * this.size + SETTLED_SLACK &&
      this.size > 0
    )
      return;
    this.#sent = this.#sent.filter(isUnsettled);
    this.#queued = this.queued();
    this.#head = 0;
  }

  drain(max: number): Promise<void> {
    if (this.size <= max) return Promise.resolve();
    return new Promise((resolve) => {
      const index = this.#drains.findIndex((other) => other.max >= max);
      this.#drains.splice(index < 0 ? this.#drains.length : index, 0, { max, resolve });
    });
  }
}

function isUnsettled({ isSettled }: PendingAppend): boolean {
  return !isSettled;
}
