/**
 * Checks the durability guarantee with a global view. An entry that was acknowledged at `majority`
 * or above, or exposed as committed, keeps its seq and text in the log of every later master. The
 * guarantee assumes that no more members are incomplete at once than the kind of cluster tolerates.
 * Slow, paused or partitioned nodes do not suspend it.
 *
 * A log is `forming` until enough members are complete for the first time (at bootstrap only the
 * master has it). From then on the guarantee `holds`. It becomes `void` permanently once its
 * assumptions are violated.
 */
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import { type Ballot, compareBallots } from '../../../src/lib/server/core/ballot.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer, SentAppends } from './checker.ts';
import { must, mustEqual } from './invariant-ids.ts';
import { hasEntry, idAt, textAt } from './log-checks.ts';
import { majorityOf } from './oracle.ts';

interface Tracked {
  state: 'forming' | 'holds' | 'void';
  /**
   * By seq: the entries committed while the guarantee held, each with the lowest ballot under which
   * that was seen.
   */
  readonly committed: Map<number, { readonly id: string; ballot: Ballot }>;
  /** The highest commit index that any node has had for this log. */
  maxCommitted: number;
}

interface Seen {
  start: number;
  truncations: number;
  committed: number;
}

export class DurabilityChecks implements Observer {
  readonly #world: World;
  readonly #logs = new Map<string, Tracked>();
  /** By incarnation: how far its log has been checked. */
  #seen = new Map<Machine['node'], Seen>();
  /** By machine: the log for which it is complete, in memory or on disk; null if there is none. */
  readonly #completeLogId = new Map<Machine, string | null>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Whether the guarantee currently holds for this log. */
  holds(logId: string | null): boolean {
    return logId !== null && this.#logs.get(logId)?.state === 'holds';
  }

  /** The logs for which the guarantee holds. */
  get guaranteedLogs(): readonly string[] {
    return [...this.#logs.keys()].filter((logId) => this.holds(logId));
  }

  /** Whether the guarantee is void for any log. */
  get isBroken(): boolean {
    return [...this.#logs.values()].some(({ state }) => state === 'void');
  }

  /** The highest commit index seen for this log. */
  maxCommittedLength(logId: string | null): number {
    return this.#logs.get(logId ?? '')?.maxCommitted ?? 0;
  }

  /** The log for which this machine is complete; null if there is none. */
  completeLogId(machine: Machine): string | null {
    return this.#completeLogId.get(machine) ?? null;
  }

  /** Voids the guarantee for all logs, for a reason other than lost data. */
  void(why: string): void {
    for (const [logId, tracked] of this.#logs) {
      if (tracked.state === 'void') continue;
      tracked.state = 'void';
      this.#world.log(`the durability guarantee for ${logId} is void: ${why}`);
    }
  }

  // --- completeness ------------------------------------------------------------------------------

  crashed(machine: Machine): void {
    this.#updateComplete(machine);
    // Its disk may be named in a member list that it had not received yet.
    this.update();
  }

  /** Records whether the machine is complete, and re-evaluates the guarantee if that changed. */
  #updateComplete(machine: Machine): void {
    const { completeLogId } = machine;
    if (this.#completeLogId.get(machine) === completeLogId) return;
    this.#completeLogId.set(machine, completeLogId);
    this.update();
  }

  /** Re-evaluates the guarantee after a change of membership or completeness. */
  update(): void {
    for (const [logId, tracked] of this.#logs) {
      const isWithin = this.#world.cluster.hasEnoughCopies(logId);
      if (isWithin && tracked.state === 'forming') {
        tracked.state = 'holds';
        // Entries that are already committed are covered too, so check all logs again.
        this.#seen = new Map();
      } else if (!isWithin && tracked.state === 'holds') {
        this.#world.log(
          `the durability guarantee for ${logId} is void: too many nodes lost their data`,
        );
        tracked.state = 'void';
      }
    }
  }

  // --- committed entries -------------------------------------------------------------------------

  /** Records and checks the entries that the machine exposes as committed. */
  afterEvent(machine: Machine): void {
    this.#updateComplete(machine);
    const { node, id } = machine;
    const { log, committed, length, logId } = node;
    must(
      'committed-is-final',
      committed <= length,
      `${id}: the commit index exceeds the visible length`,
    );
    let seen = this.#seen.get(node);
    if (seen === undefined) {
      seen = { start: 1, truncations: log.truncations, committed: 0 };
      this.#seen.set(node, seen);
    }
    if (seen.truncations !== log.truncations) {
      seen.committed = Math.min(seen.committed, log.lowestTruncationSince(seen.truncations));
      seen.truncations = log.truncations;
    }
    const tracked = this.#logs.get(logId ?? '');
    if (tracked === undefined) return;
    tracked.maxCommitted = Math.max(tracked.maxCommitted, committed);
    if (log.start !== seen.start) {
      const isTrimmed = log.start <= tracked.maxCommitted + 1 && log.start >= seen.start;
      const message = `${id}: the log start moved to ${log.start} from ${seen.start} with commit index ${tracked.maxCommitted}`;
      must('trim-only-committed', isTrimmed || tracked.state !== 'holds', message);
      seen.start = log.start;
      seen.committed = Math.max(seen.committed, log.start - 1);
    }
    for (; seen.committed < committed; seen.committed += 1) {
      const seq = seen.committed + 1;
      this.#record(tracked, seq, idAt(log, seq), machine.ballot, id);
    }
  }

  #record(tracked: Tracked, seq: number, id: string, ballot: Ballot, nodeId: string): void {
    if (tracked.state !== 'holds') return;
    const known = tracked.committed.get(seq);
    if (known === undefined) tracked.committed.set(seq, { id, ballot });
    else {
      const message = `${nodeId}: committed ${id}, but ${known.id} was already committed at that seq`;
      must('committed-is-final', id === known.id, message);
      if (compareBallots(ballot, known.ballot) < 0) known.ballot = ballot;
    }
  }

  /** Records and checks an append that was acknowledged to a client at `majority` or above. */
  clientAcked(
    { node, id: nodeId }: Machine,
    { texts, operation }: SentAppends,
    { seq, w }: Accepted,
  ): void {
    const { log, logId } = node;
    const { leadership } = node.master ?? {};
    const tracked = this.#logs.get(logId ?? '');
    if (w < majorityOf(node.master?.nodes ?? 1)) return;
    for (const [i, text] of texts.entries()) {
      if (seq + i < log.start) continue;
      const found = seq + i <= log.length ? textAt(log, seq + i) : null;
      mustEqual(
        'receipt-is-exact',
        found,
        text,
        `${nodeId}: the acknowledged message is not at seq ${seq + i}`,
      );
      if (tracked?.state !== 'holds' || !leadership) continue;
      const id = idAt(log, seq + i);
      const known = tracked.committed.get(seq + i)?.id ?? id;
      must(
        'no-split-brain',
        known === id,
        `${nodeId} acknowledged ${id}, but ${known} is committed`,
      );
      for (const other of this.#world.running) {
        const newer = other.node.master?.leadership;
        // Ballots of different logs are not comparable.
        if (newer?.logId !== logId || compareBallots(newer, leadership) <= 0) continue;
        const message = `${nodeId} acknowledged ${id}, which the newer master ${other.id} lacks`;
        must('no-split-brain', hasEntry(other.node.log, id), message);
      }
      this.#record(tracked, seq + i, id, leadership, nodeId);
    }
    if (logId === null || !this.holds(logId)) return;
    this.#world.linearizer.appended(operation, logId, seq, seq + texts.length - 1);
  }

  /**
   * Checks that a new master has every committed entry. Entries of newer ballots are exempt: a
   * paused candidate may take over after a newer master without knowing it, but no node then
   * accepts its frames.
   */
  tookOver({ node, id, ballot: masterBallot }: Machine): void {
    const { log } = node;
    const logId = node.logId as string;
    if (!this.#logs.has(logId)) {
      const state = this.#world.cluster.guaranteesDurability ? 'forming' : 'void';
      this.#logs.set(logId, { state, committed: new Map(), maxCommitted: 0 });
      this.update();
    }
    for (const [other, { state, committed }] of this.#logs) {
      if (state !== 'holds' || committed.size === 0) continue;
      const isSame = other === logId;
      must('majority-writes-survive', isSame, `${id} replaced a log that has committed entries`);
      this.#world.reached('committed-entries-recovered');
      for (const { id: entry, ballot } of committed.values()) {
        if (compareBallots(ballot, masterBallot) > 0) continue;
        const message = `${entry} was committed, but ${id} took over without it`;
        must('majority-writes-survive', hasEntry(log, entry), message);
      }
    }
  }
}
