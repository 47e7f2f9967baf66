/**
 * A client that tails the log and moves between nodes. It uses the production tail cursor and is
 * checked against the real logs. A tail is never silently wrong: whenever it receives an event, all
 * entries that it received earlier and that no reset revoked are in that node's log. A tail of
 * committed entries is never reset by a truncation while the durability guarantee holds.
 */

import {
  type ReadConcern,
  visibleLengthFor,
} from '../../../src/lib/protocol/reads/read-concern.ts';
import { TailCursor } from '../../../src/lib/server/core/concerns/tail-cursor.ts';
import type { Log } from '../../../src/lib/server/core/log/log.ts';
import type { LogPosition } from '../../../src/lib/server/core/log/log-position.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import type { Observer } from '../checks/checker.ts';
import { must, mustEqual } from '../checks/invariant-ids.ts';
import { hasEntry, idAt } from '../checks/log-checks.ts';
import { findEpochStart } from '../checks/oracle.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

/** The node that the tail is connected to. */
interface Connection {
  readonly machine: Machine;
  readonly node: Node;
  readonly cursor: TailCursor;
}

/** Identity digests: names are not hashed. */
export const DIGESTS = { log: (name: string) => name, writer: (name: string) => name };

export class Tail implements Observer {
  readonly #world: World;
  readonly #concern: ReadConcern;
  readonly #random: () => number;
  /** The log as reconstructed from the events, as entry ids. */
  readonly #received: (string | undefined)[] = [];
  /** The id of that log. */
  #logId: string | null = null;
  /** The event id from which it resumes at the next node. */
  #position: LogPosition | null = null;
  /** How many of its entries were covered by the durability guarantee when it received them. */
  #committed = 0;
  #connection: Connection | null = null;

  constructor(world: World, seed: number, concern: ReadConcern) {
    this.#world = world;
    this.#concern = concern;
    this.#random = seededRandom(seed);
  }

  /** After each event on a machine, the tail may read from it or reconnect to it. */
  afterEvent(machine: Machine): void {
    const at = this.#connection;
    const isGone = at === null || !at.machine.isUp || at.machine.node !== at.node;
    if (at?.node === machine.node) {
      if (this.#random() < 0.3) this.#read(1 + Math.floor(this.#random() * 20));
    } else if (isGone || this.#random() < 0.005) this.#connectTo(machine);
  }

  /** After convergence the tail must match the log. */
  converged(machine: Machine): void {
    this.#connectTo(machine);
    this.#read(Number.POSITIVE_INFINITY);
    this.#read(Number.POSITIVE_INFINITY);
    const { node, id } = machine;
    const { log, logId } = node;
    const length = visibleLengthFor(node, this.#concern);
    if (this.#connection?.cursor.last === 0 && this.#received.length > length) {
      // The tail has received entries that were lost. No node remembers their ballot, so the tail
      // waits as it would at a lagging node. A tail of committed entries may also wait while the
      // log has no committed entries, because that log may still be replaced.
      const isBegun = length > 0 || this.#concern === 'local';
      const isWaiting = isBegun && this.#world.checker.durability.holds(logId);
      must('tail-matches-log', !isWaiting, `a tail waits for lost entries at ${id}`);
      return;
    }
    // It never received the entries that were trimmed before it connected.
    const from = Math.max(log.start, this.#received.lastIndexOf(undefined) + 2);
    const ids = Array.from({ length: length + 1 - from }, (_, index) => idAt(log, from + index));
    const received = this.#received.slice(from - 1, length);
    mustEqual('tail-matches-log', received, ids, `a tail differs from the final log of ${id}`);
  }

  #connectTo(machine: Machine): void {
    const { node } = machine;
    const visible = () => visibleLengthFor(node, this.#concern);
    const from = this.#position ?? 1;
    const cursor = new TailCursor(node, visible, from, DIGESTS, this.#concern);
    this.#connection = { machine, node, cursor };
  }

  #read(entriesMax: number): void {
    const { machine, node, cursor } = this.#connection as Connection;
    const reset = cursor.checkReset();
    if (reset !== null) this.#reset(machine, reset.from, reset.reason);
    const { next, last } = cursor;
    const to = Math.min(last, next + entriesMax - 1);
    if (to < next) return;
    mustEqual(
      'tail-matches-log',
      next,
      this.#received.length + 1,
      'a tail skipped or repeated entries',
    );
    for (let seq = next; seq <= to; seq += 1) this.#received.push(idAt(node.log, seq));
    cursor.advanceTo(to);
    this.#check(node.log, reset !== null);
    this.#logId = node.logId;
    this.#position = positionAt(node, to);
    if (this.#concern === 'local' || !this.#world.checker.durability.holds(node.logId)) return;
    this.#committed = to;
    this.#world.reached('tail-of-committed');
  }

  #reset({ id, node }: Machine, from: number, reason: string): void {
    this.#world.reached(`tail-${reason}`);
    const isCommitted = this.#concern === 'majority' && reason === 'cut' && from <= this.#committed;
    const isBroken = isCommitted && this.#world.checker.durability.holds(this.#logId);
    const message = `a tail of committed entries was reset to ${from} by ${id}`;
    must('committed-is-final', !isBroken, message);
    const got = this.#received.length;
    const isBack = from >= 1 && (from <= got || from === node.log.start);
    must(
      'tail-matches-log',
      isBack,
      `a reset to ${from} neither revokes entries nor skips to the log start`,
    );
    this.#received.length = from - 1;
    // A reset to a different log revokes everything, including entries before its start.
    this.#received.fill(undefined, reason === 'other-log' ? 0 : got);
    if (reason === 'trimmed') this.#forgetOthers(node.log);
    this.#committed = Math.min(this.#committed, from - 1);
    this.#position = from === 1 ? null : positionAt(node, from - 1);
  }

  /** The trimmed entries may differ from those that the tail received, as the reset indicates. */
  #forgetOthers(log: Log): void {
    const { logs } = this.#world.checker;
    for (const [index, id] of this.#received.entries()) {
      if (id !== undefined && !logs.everContained(log, id)) this.#received[index] = undefined;
    }
  }

  /** Checks that the received entries are in this log: all of them, or one at random. */
  #check(log: Log, isThorough: boolean): void {
    const received = this.#received;
    const seqs = isThorough ? received.keys() : [Math.floor(this.#random() * received.length)];
    for (const index of seqs) {
      const id = received[index];
      const isPresent = id === undefined || hasEntry(log, id);
      must('tail-matches-log', isPresent, `a tail kept ${id}, which is not in the log`);
    }
  }
}

export function positionAt({ log, logId }: Node, seq: number): LogPosition {
  const start = findEpochStart(log.epochs, seq);
  const firstSeq = start?.firstSeq ?? 1;
  const before = findEpochStart(log.epochs, firstSeq - 1);
  const previous = { epoch: before?.epoch ?? 0, writer: before?.writer ?? '' };
  const { epoch = 0, writer = '' } = start ?? {};
  return { seq, log: logId as string, epoch, writer, firstSeq, previous };
}
