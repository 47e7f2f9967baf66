/** A master on disk whose messages each have a random UUID as key, a unique tag and a topic. */
import { randomUUID } from 'node:crypto';
import { cpSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { MESSAGE } from '../large-log/disk-log.ts';
import { onDisk } from '../large-log/master.ts';
import type { Environment } from '../measure/processes.ts';
import { Master } from '../tags/master.ts';

const FILL_BATCH = 2000;
const TOPICS = 100;
/** About half a segment. */
const OPEN_MESSAGES = 28_000;
const POLL_MS = 100;

export class OrdinaryLog {
  readonly #env: Environment = onDisk();
  #master: Master | null = null;
  length = 0;

  get master(): Master {
    if (this.#master === null) throw new Error('the master is not running');
    return this.#master;
  }

  async restart(): Promise<void> {
    await this.stop();
    this.#master = await Master.start(this.#env, ['dist/cli.js', 'master']);
  }

  async stop(): Promise<void> {
    await this.#master?.stop();
    this.#master = null;
  }

  /** Copies the files of a stopped log. */
  copyFrom(other: OrdinaryLog): void {
    cpSync(`${other.#env.DATA_DIR}`, `${this.#env.DATA_DIR}`, { recursive: true });
    this.length = other.length;
  }

  /**
   * Appends about up to `length`, and stops the master. A start replays the open segment, so that
   * is always left half full.
   */
  async fillTo(length: number): Promise<void> {
    await this.restart();
    await this.#appendTo(length - 2 * OPEN_MESSAGES);
    const countSegments = () => this.#listFiles().filter((name) => name.startsWith('log-')).length;
    for (const before = countSegments(); countSegments() === before;) await this.append(FILL_BATCH);
    await this.#appendTo(this.length + OPEN_MESSAGES);
    while (this.#listFiles().some((name) => name.endsWith('.bin.new'))) await sleep(POLL_MS);
    await this.stop();
  }

  #listFiles(): string[] {
    return readdirSync(`${this.#env.DATA_DIR}`);
  }

  async #appendTo(length: number): Promise<void> {
    const send = async () => {
      while (this.length < length) await this.append(FILL_BATCH);
    };
    await Promise.all([send(), send()]);
  }

  /** Sends one bulk request. With `isConditional`, each message has `unless` on its unique tag. */
  async append(count: number, isConditional = false): Promise<void> {
    const keys = Array.from({ length: count }, () => randomUUID());
    const tags = keys.map((_, i) => [
      `order:${randomUUID()}`,
      `topic:${(this.length + i) % TOPICS}`,
    ]);
    const unless = isConditional ? tags.map(([tag]) => ({ tags: [tag] })) : undefined;
    this.length += count;
    const messages = keys.map(() => MESSAGE);
    const response = await this.master.send('/appends', { messages, keys, tags, unless, w: 1 });
    if (/"status":[45]/.test(response)) throw new Error(`an append was rejected: ${response}`);
  }
}
