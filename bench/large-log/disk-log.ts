/** The operations of the `large-log` scenario, which both compared systems implement. */

export const MESSAGE = 'x'.repeat(100);

/** A restart or a catch-up of a large log may take minutes. */
export const SLOW_POLL = { deadlineMs: 600_000, everyMs: 50 } as const;

/** One server with a log on disk. Every method rejects on an error response. */
export interface DiskLog {
  /** The server's current process. */
  readonly pid: number;
  /** Stops the server cleanly, starts it again, and waits until it accepts appends. */
  restart(): Promise<void>;
  /** Appends `MESSAGE`, and returns whether the key was a duplicate. */
  append(key: string): Promise<boolean>;
  /** Reads one message. */
  get(seq: number): Promise<string>;
  /** Reads the first `count` messages with their seqs and times, and discards them. */
  read(count: number): Promise<void>;
  /** Prepares an empty secondary. */
  prepareSecondary(): Promise<CatchUp>;
}

export interface CatchUp {
  /** The processes that exist before the catch-up. */
  readonly pids: readonly number[];
  /** Resolves with the secondary's pid when it has stored `count` messages. */
  run(count: number): Promise<number>;
}
