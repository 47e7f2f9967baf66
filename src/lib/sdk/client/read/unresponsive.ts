/**
 * Moves open tails away from a node that hangs. A tail cannot distinguish such a node from an idle log until its next periodic
 * check, but other calls notice at once and report the node here. The registry is shared by all clients of the process, because
 * a program may read with one client and tail with another, as the streams gateway does. A report is only a suspicion: each tail
 * checks its own node before it moves.
 */
import type { CancelScope } from '../cancel-scope.ts';

/** How long a suspected tail may take to deliver an entry before its node is checked, in ms. */
const GRACE_MS = 100;

export interface OpenTail {
  readonly url: string;
  /** The seq of the last entry that the tail has received. */
  lastSeq(): number;
  /** Resolves with another node that responds, if the tail's own node does not; otherwise with null. */
  findReplacement(): Promise<string | null>;
}

/** The tails that wait for a report, each with the function that starts its check. */
const tails = new Map<OpenTail, () => void>();

/**
 * Checks the tail's node after each report, and resolves with the node to move to.
 * @throws the reason why the connection ended
 */
export async function waitForReplacement(connection: CancelScope, tail: OpenTail): Promise<string> {
  for (;;) {
    const reported = new Promise<void>((resolve) => tails.set(tail, resolve));
    await connection.within(reported).finally(() => tails.delete(tail));
    const seq = tail.lastSeq();
    await connection.sleep(GRACE_MS);
    const isStalled = () => tail.lastSeq() === seq && !connection.isOver;
    const replacement = isStalled() ? await tail.findReplacement() : null;
    if (replacement !== null && isStalled()) return replacement;
  }
}

/** Reports a node that has not responded while another node has. */
export function reportUnresponsive(url: string): void {
  for (const [tail, check] of tails) if (tail.url === url) check();
}

/**
 * Reports the length of the log that a read has returned. A tail that lags at another node of the cluster is suspect.
 * @param source the node that has responded
 * @param urls all nodes of the cluster
 */
export function reportLength(length: number, source: string, urls: readonly string[]): void {
  for (const [tail, check] of tails) {
    if (tail.url !== source && tail.lastSeq() < length && urls.includes(tail.url)) check();
  }
}
