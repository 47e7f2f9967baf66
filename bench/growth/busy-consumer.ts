/** A consumer with `orderBy` that has processed its log, and has left pending messages all over it. */

import { settings } from '../settings.ts';
import { OPEN_MESSAGES, type OrdinaryLog, TOPICS } from './ordinary-log.ts';

const PATH = '/consumers/busy';
/** Enough that no key is replayed twice in a run. */
const KEYS = settings.isQuick ? 20 : 100;
export const KEY_MESSAGES = 10;
const PENDING = settings.isQuick ? 300 : 3000;
export const PAGE = 100;
/** No message becomes due during a run. */
const RETRY_MS = 3_600_000;
const KEY_PREFIX = 'order:replayed-';

interface Message {
  readonly id: string;
  readonly seq: number;
  readonly tags: readonly string[];
}

/** The keys to replay. Their messages have one topic, and are spread evenly over a log. */
export class ReplayedKeys {
  readonly topic: number;
  readonly #byIndex = new Map<number, string>();

  /** @param length the argument of the log's `fillTo` */
  constructor(topic: number, length: number) {
    this.topic = topic;
    const count = KEYS * KEY_MESSAGES;
    const stride = (length - OPEN_MESSAGES) / TOPICS / count;
    for (let i = 0; i < count; i += 1)
      this.#byIndex.set(Math.floor(i * stride) * TOPICS + topic, this.formatKey(i % KEYS));
  }

  formatKey(number: number): string {
    return `${KEY_PREFIX}${this.topic}-${number}`;
  }

  findKey(index: number): string | undefined {
    return this.#byIndex.get(index);
  }
}

export class BusyConsumer {
  readonly #log: OrdinaryLog;
  readonly #keys: ReplayedKeys;
  readonly #pendingSeqs: number[] = [];
  #backlog = 0;
  #replays = 0;
  #listings = 0;

  constructor(log: OrdinaryLog, keys: ReplayedKeys) {
    this.#log = log;
    this.#keys = keys;
  }

  /** Acknowledges all but `PENDING` messages, which are snoozed, retrying and dead in turn. */
  async create(): Promise<void> {
    const { master, length } = this.#log;
    const definition = { tags: [`topic:${this.#keys.topic}`], orderBy: 'order:' };
    await master.send(PATH, definition, 'PUT');
    const stride = (length - OPEN_MESSAGES) / PENDING;
    let messages: Message[] = [];
    do {
      messages = await this.#fetch('pull', { ...this.#settle(messages, stride), max: 1000 });
    } while (messages.length > 0);
    const { backlog, delayed, dead } = JSON.parse(await master.send(PATH));
    requireCount('pending messages', delayed + dead, PENDING);
    requireCount('messages in the backlog', backlog, delayed);
    this.#backlog = backlog;
  }

  /** Replays another key from the start of the log. */
  async replayKey(): Promise<void> {
    const body = { from: 1, key: this.#keys.formatKey(this.#replays++) };
    const { backlog } = JSON.parse(await this.#log.master.send(`${PATH}/replay`, body));
    requireCount('replayed messages', backlog - this.#backlog, KEY_MESSAGES);
    this.#backlog = backlog;
  }

  /** Lists the pages in turn, so that the block cache does not serve them. */
  async listPage(): Promise<void> {
    const from = this.#pendingSeqs[(this.#listings++ * PAGE) % PENDING];
    const { length } = await this.#fetch(`pending?from=${from}&limit=${PAGE}`);
    requireCount('messages in a page', length, PAGE);
  }

  /** Lists the replayed keys in turn. */
  async listKey(): Promise<void> {
    const key = this.#keys.formatKey(this.#listings++ % this.#replays);
    const { length } = await this.#fetch(`pending?key=${key}`);
    requireCount('messages of a key', length, KEY_MESSAGES);
  }

  #settle(messages: readonly Message[], stride: number): object {
    const ack: string[] = [];
    const nack: object[] = [];
    const snooze: object[] = [];
    const error = 'the endpoint returned 503';
    for (const { id, seq, tags } of messages) {
      const count = this.#pendingSeqs.length;
      const isReplayed = tags.some((tag) => tag.startsWith(KEY_PREFIX));
      if (isReplayed || count === PENDING || seq < count * stride) {
        ack.push(id);
        continue;
      }
      this.#pendingSeqs.push(seq);
      if (count % 3 === 0) snooze.push({ id, retryMs: RETRY_MS });
      else if (count % 3 === 1) nack.push({ id, error, retryMs: RETRY_MS });
      else nack.push({ id, error, permanent: true });
    }
    return { ack, nack, snooze };
  }

  async #fetch(route: string, body?: object): Promise<Message[]> {
    return JSON.parse(await this.#log.master.send(`${PATH}/${route}`, body)).messages;
  }
}

function requireCount(noun: string, count: number, expected: number): void {
  if (count !== expected) throw new Error(`expected ${expected} ${noun}; got ${count}`);
}
