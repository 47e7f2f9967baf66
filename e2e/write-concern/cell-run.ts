/** One running cell: the `Cell` that its row sees, and the progress that the harness waits for. */
import { EventEmitter, once } from 'node:events';
import type { TestContext } from 'node:test';
import type { Cell, Column, Report, Row } from './table.ts';

export class CellRun implements Cell {
  readonly t: TestContext;
  readonly nodes: Cell['nodes'];
  readonly row: Row;
  readonly column: Column;
  readonly id: string;
  readonly text: string;
  readonly texts: string[];
  /** Whether the writer is prepared, and has asked for its turn. */
  isReady = false;
  isStored = false;
  /** Null until the writer has ended. */
  outcome: Report | 'error' | null = null;
  error: unknown;
  readonly #events = new EventEmitter();
  readonly #turn = once(this.#events, 'turn');
  readonly #failover = once(this.#events, 'failover');
  /** Aborts when the column's time has passed since the master stored the write. */
  readonly #due = new AbortController();
  #awaitsFailover = false;

  constructor(t: TestContext, nodes: Cell['nodes'], row: Row, column: Column, index: number) {
    this.t = t;
    this.nodes = nodes;
    this.row = row;
    this.column = column;
    this.id = `cell_${index}`;
    this.text = `write-${index}-end`;
    this.texts = Array(row.count ?? 1).fill(this.text);
  }

  get hasEnded(): boolean {
    return this.outcome !== null;
  }

  /** A time limit of 0 may end a call before its first request. */
  get mustBeStored(): boolean {
    return this.column.kind !== 'limit' || this.column.ms > 0;
  }

  /** Whether the writer has done all that it can do during the partition. */
  get allowsFailover(): boolean {
    const isWaiting = this.#awaitsFailover || this.column.keepsWaiting === true;
    return this.hasEnded || (isWaiting && this.#due.signal.aborted);
  }

  async start(): Promise<void> {
    this.outcome = await this.row.run(this).catch((error) => {
      this.error = error;
      return 'error' as const;
    });
  }

  grantTurn(): void {
    this.#events.emit('turn');
  }

  noteStored(): void {
    this.isStored = true;
    setTimeout(() => this.#due.abort(), this.column.ms);
  }

  noteFailover(): void {
    this.#events.emit('failover');
  }

  /** Whether these messages include the whole write. */
  isIn(messages: readonly string[]): boolean {
    return messages.filter((message) => message.includes(this.text)).length >= this.texts.length;
  }

  describe(): string {
    const { name, kind, ms } = this.column;
    const time = kind === 'none' ? '' : ` at ${ms} ms`;
    return `${this.row.name}, ${name}${time}: ${this.error ?? this.outcome ?? 'running'}`;
  }

  limitMs(name: string): number | undefined {
    return name === this.column.name ? this.column.ms : undefined;
  }

  signal(name: string): AbortSignal {
    // The test's signal ends the writers that a failed test leaves behind.
    return name === this.column.name ? this.#due.signal : this.t.signal;
  }

  async waitForTurn(): Promise<void> {
    this.isReady = true;
    await this.#turn;
  }

  async write(send: () => Promise<Report>): Promise<Report> {
    await this.waitForTurn();
    for (;;) {
      const startedAt = performance.now();
      try {
        return await send();
      } catch (error) {
        const { kind, ms } = this.column;
        // Only half, because a call may give up before a backoff that would exceed its limit.
        const hasTimedOut = kind === 'limit' && performance.now() - startedAt >= ms / 2;
        const isMissing = this.mustBeStored && !this.isStored;
        if (!hasTimedOut || !isMissing || this.t.signal.aborted) throw error;
      }
    }
  }

  async waitForFailover(): Promise<void> {
    this.#awaitsFailover = true;
    await this.#failover;
  }
}
