/** An in-memory fake of the client, as a user would write for tests. */
import type {
  AppendOptions,
  Entry,
  Health,
  Page,
  ReadOptions,
  Receipt,
  ReplicatedLogClient,
} from '../../../src/client.ts';

type Log = Pick<ReplicatedLogClient, 'append' | 'read' | 'readAll' | 'health' | 'lastWritten'>;

export class FakeLog implements Log {
  readonly #entries: Entry[] = [];

  get lastWritten(): number {
    return this.#entries.length;
  }

  async append(
    given: string | readonly string[],
    { key = 'k' }: AppendOptions = {},
  ): Promise<Receipt> {
    const messages = typeof given === 'string' ? [given] : given;
    const seq = this.lastWritten + 1;
    for (const message of messages) this.#entries.push({ seq: this.lastWritten + 1, message });
    const acknowledged = { status: 'acknowledged', w: 1, acked: ['a'], pending: [] } as const;
    return { ...acknowledged, seq, epoch: 1, count: messages.length, isDuplicate: false, key };
  }

  async read({ from = 1, limit }: ReadOptions = {}): Promise<Page> {
    const messages = this.#entries.slice(from - 1, limit && from - 1 + limit);
    const length = this.lastWritten;
    return {
      messages: messages.map(({ message }) => message),
      start: 1,
      length,
      committed: length,
      epoch: 1,
    };
  }

  async *readAll(): AsyncGenerator<Entry, void> {
    yield* this.#entries;
  }

  async health(): Promise<Health> {
    const length = this.lastWritten;
    const position = { epoch: 1, logId: 'L', start: 1, length, committed: length, complete: true };
    const node = { nodeId: 's1', bootId: 'b', held: 0, discarded: 0 };
    return { role: 'secondary', status: 'ok', ...position, ...node };
  }
}
