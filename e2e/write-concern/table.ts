/** The types of the table: a row is a way to write, a column is a way to end its wait, and a cell is one write. */
import type { TestContext } from 'node:test';
import type { Member } from '../../harness/support/nodes/processes.ts';

/** What a writer has reported to its user. A writer that throws has reported an error. */
export type Report = 'success' | 'pending';

export interface Column {
  /** The option, signal or action. */
  readonly name: string;
  /** The writer gets a limit as an argument. An interruption comes `ms` after the master has stored the write. */
  readonly kind: 'limit' | 'interruption' | 'none';
  readonly ms: number;
  /** Whether the writer continues to wait, and so ends only after the failover. */
  readonly keepsWaiting?: boolean;
}

export interface Row {
  readonly name: string;
  /** Besides `NO_LIMIT`, which every row has. */
  readonly columns: readonly Column[];
  /** How many messages a cell writes; default 1. */
  readonly count?: number;
  /** Whether the writer has no option for `w`. It then needs a cluster of its own, whose default is `majority`. */
  readonly usesDefaultW?: boolean;
  /** The reason to skip the row, if its tool is missing. */
  readonly skip?: string | false;
  /** Starts on a healthy cluster, and must call `write` or `waitForTurn` of the cell before it writes. */
  run(cell: Cell): Promise<Report>;
}

export interface Cell {
  readonly t: TestContext;
  readonly column: Column;
  /** A unique name for tags, keys, consumers and tables. */
  readonly id: string;
  /** A unique string that each written message must contain. */
  readonly text: string;
  /** `text`, once for each message of the row. */
  readonly texts: string[];
  /** The first master, a member that stays up, and the third member. */
  readonly nodes: readonly [master: Member, member: Member, other: Member];
  /** Whether the first master has stored the write. */
  readonly isStored: boolean;
  /** The time limit in ms, if the cell's column has this name. */
  limitMs(name: string): number | undefined;
  /** Aborts at the interruption, if the cell's column has this name. */
  signal(name: string): AbortSignal;
  /** Resolves when the master is partitioned, and the cell may write. */
  waitForTurn(): Promise<void>;
  /** Calls `send` in the cell's turn, and again if a busy machine has used up its time limit before it could write. */
  write(send: () => Promise<Report>): Promise<Report>;
  /** Allows the failover, and resolves when there is a new master. */
  waitForFailover(): Promise<void>;
}

export const NO_LIMIT: Column = { name: 'no limit', kind: 'none', ms: 0, keepsWaiting: true };

/** Zero, a fraction that rounds to 0 s, and a few seconds. */
const TIMES_MS = [0, 400, 2000];

/** For the options that reject 0. */
export const POSITIVE_TIMES_MS = TIMES_MS.slice(1);

export function limitBy(name: string, timesMs = TIMES_MS): Column[] {
  return timesMs.map((ms) => ({ name, kind: 'limit', ms }));
}

export function interruptBy(...names: string[]): Column[] {
  return names.flatMap((name) => TIMES_MS.map((ms) => ({ name, kind: 'interruption', ms })));
}

export function keepWaiting(columns: readonly Column[]): Column[] {
  return columns.map((column) => ({ ...column, keepsWaiting: true }));
}
