/**
 * Coalesces the writes that a member forwards, and those of the streams gateway. The first is sent at once, with all that
 * arrive in the same turn; more are collected while those are in flight. Order is preserved within a lane.
 */
import { BATCH_MESSAGES_MAX } from './limits.ts';

/** Bytes of the appends that travel together; many proxies take a megabyte. A larger one travels alone. */
const GROUP_BYTES_MAX = 512 * 1024;

export interface Gathered {
  /** About how many bytes it has; Infinity if it must travel alone. */
  readonly bytes: number;
}

/** Sends these, and returns for how long at most others wait until it has called `onTaken`, in ms. */
type Send<Item> = (items: Item[], onTaken: () => void) => number;

/** What waits under one name, in the groups in which it will travel. */
interface Lane<Item> {
  readonly groups: Item[][];
  /** Those of the last group. */
  bytes: number;
}

export class Gatherer<Item extends Gathered> {
  /** Names under which something waits or is on its way. */
  readonly #lanes = new Map<string, Lane<Item>>();
  readonly #send: Send<Item>;
  readonly #soon: (work: () => void) => void;

  /** @param soon runs work when the present moment is over */
  constructor(send: Send<Item>, soon: (work: () => void) => void) {
    this.#send = send;
    this.#soon = soon;
  }

  /** What may travel together has the same name; others do not hold it up. */
  add(name: string, item: Item): void {
    let lane = this.#lanes.get(name);
    if (lane === undefined) {
      lane = { groups: [], bytes: 0 };
      this.#lanes.set(name, lane);
      this.#soon(() => this.#next(name));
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
      if (!isTaken) this.#soon(() => this.#next(name));
      isTaken = true;
    };
    const patienceMs = this.#send(items, onTaken);
    if (!isTaken) timer = setTimeout(onTaken, patienceMs);
  }
}
