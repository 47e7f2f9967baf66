/**
 * Coalesces the writes that a member forwards, and the writes of the streams gateway. The first
 * write is sent without lingering, together with the others from the same turn of the event loop.
 * Later writes are collected while that group is in flight. Order is preserved within a lane.
 */
import { BATCH_MESSAGES_MAX } from '../../protocol/limits.ts';

/**
 * The maximum bytes of one coalesced group; many proxies limit bodies to 1 MiB. A larger item is
 * sent alone.
 */
const GROUP_BYTES_MAX = 512 * 1024;

export interface Coalescable {
  /** The approximate size; Infinity if the item must be sent alone. */
  readonly bytes: number;
}

/**
 * Sends the items. Returns the linger time in ms: the longest that the next group waits for
 * `onTaken` to be called.
 */
type Send<Item> = (items: Item[], onTaken: () => void) => number;

/** The queued items of one lane, in the groups in which they will be sent. */
interface Lane<Item> {
  readonly groups: Item[][];
  /** The bytes of the last group. */
  bytes: number;
}

export class Coalescer<Item extends Coalescable> {
  /** The lanes with queued or in-flight items, by name. */
  readonly #lanes = new Map<string, Lane<Item>>();
  readonly #send: Send<Item>;
  readonly #defer: (work: () => void) => void;

  /** @param defer runs a callback after the current turn of the event loop */
  constructor(send: Send<Item>, defer: (work: () => void) => void) {
    this.#send = send;
    this.#defer = defer;
  }

  /**
   * Queues an item. Only items with the same lane name are coalesced, and lanes do not block each
   * other.
   */
  add(name: string, item: Item): void {
    let lane = this.#lanes.get(name);
    if (lane === undefined) {
      lane = { groups: [], bytes: 0 };
      this.#lanes.set(name, lane);
      this.#defer(() => this.#next(name));
    }
    const last = lane.groups.at(-1);
    lane.bytes += item.bytes;
    if (last && last.length < BATCH_MESSAGES_MAX && lane.bytes <= GROUP_BYTES_MAX) last.push(item);
    else {
      lane.groups.push([item]);
      lane.bytes = item.bytes;
    }
  }

  #next(name: string): void {
    const { groups } = this.#lanes.get(name) as Lane<Item>;
    const items = groups.shift();
    if (items === undefined) {
      this.#lanes.delete(name);
      return;
    }
    let isTaken = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const onTaken = () => {
      clearTimeout(timer);
      if (!isTaken) this.#defer(() => this.#next(name));
      isTaken = true;
    };
    const lingerMs = this.#send(items, onTaken);
    if (!isTaken) timer = setTimeout(onTaken, lingerMs);
  }
}
