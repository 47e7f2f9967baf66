/**
 * THE PROMISE, as an observer who sees everything judges it: an entry acknowledged at `majority` or more, or shown as
 * committed, keeps its place and its text in the log of every later master, as long as never more members lack something
 * of the log at once than the kind of cluster allows. A node that is slow, paused or cut off is no excuse.
 *
 * A log is *forming* until so few members lack something for the first time (at its birth nobody but its master has it),
 * then the promise *holds*. It is *void* for good once its conditions are broken.
 */
import type { Accepted } from '../../src/lib/core/appends.ts';
import { type Ballot, compareBallots } from '../../src/lib/core/ballot.ts';
import { must, mustEqual } from './invariant-ids.ts';
import type { Rules } from './judge.ts';
import { holdsEntry, idAt, textAt } from './logs.ts';
import type { Machine } from './machine.ts';
import { majorityOf } from './oracle.ts';
import type { World } from './world.ts';
import type { Writer } from './writer.ts';

interface Tracked {
  state: 'forming' | 'holds' | 'void';
  /** What was promised while the promise held, by seq, and under which ballot first. */
  readonly committed: Map<number, { readonly id: string; ballot: Ballot }>;
  /** Up to where some node has known this log to be committed. */
  most: number;
}

interface Seen {
  start: number;
  cuts: number;
  committed: number;
}

export class Commitments implements Rules {
  readonly #world: World;
  readonly #logs = new Map<string, Tracked>();
  /** By incarnation: what was looked at. */
  #seen = new Map<Machine['node'], Seen>();
  /** The log of which each machine has all, in its memory or on its disk; null if there is none. */
  readonly #completeOf = new Map<Machine, string | null>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Whether the promise holds for this log now. */
  holds(logId: string | null): boolean {
    return logId !== null && this.#logs.get(logId)?.state === 'holds';
  }

  /** The logs for which it holds. */
  get held(): readonly string[] {
    return [...this.#logs.keys()].filter((logId) => this.holds(logId));
  }

  /** Whether the promise for some log is void. */
  get isBroken(): boolean {
    return [...this.#logs.values()].some(({ state }) => state === 'void');
  }

  /** Up to where this log was shown as committed. */
  lengthOf(logId: string | null): number {
    return this.#logs.get(logId ?? '')?.most ?? 0;
  }

  /** The log of which this machine has all; null if there is none. */
  completeOf(machine: Machine): string | null {
    return this.#completeOf.get(machine) ?? null;
  }

  /** The conditions are broken by other things than lost memories. */
  void(why: string): void {
    for (const [logId, tracked] of this.#logs) {
      if (tracked.state === 'void') continue;
      tracked.state = 'void';
      this.#world.say(`the promise for ${logId} is void: ${why}`);
    }
  }

  // --- who has all of it -------------------------------------------------------------------------

  crashed(machine: Machine): void {
    this.#mark(machine);
    // A list may have named its disk, which it had not heard yet.
    this.update();
  }

  /** A machine may have all of a log now, or not any more. */
  #mark(machine: Machine): void {
    const { completeOf } = machine;
    if (this.#completeOf.get(machine) === completeOf) return;
    this.#completeOf.set(machine, completeOf);
    this.update();
  }

  /** Who counts, or who lacks something, has changed. */
  update(): void {
    for (const [logId, tracked] of this.#logs) {
      const isWithin = this.#world.cluster.isWhole(logId);
      if (isWithin && tracked.state === 'forming') {
        tracked.state = 'holds';
        // What is shown as committed by now is promised, too.
        this.#seen = new Map();
      } else if (!isWithin && tracked.state === 'holds') {
        this.#world.say(`the promise for ${logId} is void: too many have lost their memory`);
        tracked.state = 'void';
      }
    }
  }

  // --- what is promised --------------------------------------------------------------------------

  /** After each event on a machine: what it shows as committed. */
  look(machine: Machine): void {
    this.#mark(machine);
    const { node, id } = machine;
    const { log, committed, length, logId } = node;
    must('committed-is-final', committed <= length, `${id}: what is committed is shown`);
    let seen = this.#seen.get(node);
    if (seen === undefined) {
      seen = { start: 1, cuts: log.cuts, committed: 0 };
      this.#seen.set(node, seen);
    }
    if (seen.cuts !== log.cuts) {
      seen.committed = Math.min(seen.committed, log.lowestCutSince(seen.cuts));
      seen.cuts = log.cuts;
    }
    const tracked = this.#logs.get(logId ?? '');
    if (tracked === undefined) return;
    tracked.most = Math.max(tracked.most, committed);
    if (log.start !== seen.start) {
      const isTrimmed = log.start <= tracked.most + 1 && log.start >= seen.start;
      const what = `${id} begins at ${log.start} after ${seen.start}; ${tracked.most} are committed`;
      must('trims-committed', isTrimmed || tracked.state !== 'holds', what);
      seen.start = log.start;
      seen.committed = Math.max(seen.committed, log.start - 1);
    }
    for (; seen.committed < committed; seen.committed += 1) {
      const seq = seen.committed + 1;
      this.#record(tracked, seq, idAt(log, seq), machine.ballot, id);
    }
  }

  #record(tracked: Tracked, seq: number, id: string, ballot: Ballot, who: string): void {
    if (tracked.state !== 'holds') return;
    const known = tracked.committed.get(seq);
    if (known === undefined) tracked.committed.set(seq, { id, ballot });
    else {
      const what = `${who}: ${id} is committed where somebody has shown ${known.id}`;
      must('committed-is-final', id === known.id, what);
      if (compareBallots(ballot, known.ballot) < 0) known.ballot = ballot;
    }
  }

  /** A client is told that a majority holds its entries. */
  answered({ node, id: who }: Machine, { texts, operation }: Writer, { seq, w }: Accepted): void {
    const { log, logId } = node;
    const { leadership } = node.master ?? {};
    const tracked = this.#logs.get(logId ?? '');
    if (w < majorityOf(node.master?.nodes ?? 1)) return;
    for (const [i, text] of texts.entries()) {
      if (seq + i < log.start) continue;
      const found = seq + i <= log.length ? textAt(log, seq + i) : null;
      mustEqual('receipt-is-exact', found, text, `${who}: what is at ${seq + i}`);
      if (tracked?.state !== 'holds' || !leadership) continue;
      const id = idAt(log, seq + i);
      const known = tracked.committed.get(seq + i)?.id ?? id;
      must('one-acknowledges', known === id, `${who} acknowledges ${id}, and ${known} is shown`);
      for (const other of this.#world.running) {
        const newer = other.node.master?.leadership;
        // Masters of two logs do not know of each other.
        if (newer?.logId !== logId || compareBallots(newer, leadership) <= 0) continue;
        const what = `${who} acknowledges ${id}, which the newer master ${other.id} lacks`;
        must('one-acknowledges', holdsEntry(other.node.log, id), what);
      }
      this.#record(tracked, seq + i, id, leadership, who);
    }
    if (logId === null || !this.holds(logId)) return;
    this.#world.linearizer.appended(operation, logId, seq, seq + texts.length - 1);
  }

  /**
   * A master has taken over: its log has all that was promised. A candidate that was paused may take over after one with a
   * newer ballot, which it does not know; nobody listens to it.
   */
  tookOver({ node, id, ballot: own }: Machine): void {
    const { log } = node;
    const logId = node.logId as string;
    if (!this.#logs.has(logId)) {
      const state = this.#world.cluster.promises ? 'forming' : 'void';
      this.#logs.set(logId, { state, committed: new Map(), most: 0 });
      this.update();
    }
    for (const [other, { state, committed }] of this.#logs) {
      if (state !== 'holds' || committed.size === 0) continue;
      const isSame = other === logId;
      must('majority-survives', isSame, `${id}: no log takes the place of one with a promise`);
      this.#world.reached('promise-kept');
      for (const { id: entry, ballot } of committed.values()) {
        if (compareBallots(ballot, own) > 0) continue;
        const what = `${entry} was promised, and ${id} goes on without it`;
        must('majority-survives', holdsEntry(log, entry), what);
      }
    }
  }
}
