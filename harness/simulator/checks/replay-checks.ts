/**
 * Compares a consumer before and after a replay, a retry or a new filter, by a read of every message.
 * `consumer-checks.ts` checks the deliveries that follow.
 */
import { isDeepStrictEqual } from 'node:util';
import type { RetryRequest } from '../../../src/lib/server/consumers/commands.ts';
import { beginKeyPreview, beginPreview } from '../../../src/lib/server/consumers/reset/preview.ts';
import {
  catchStop,
  type Metered,
  MeteredLog,
} from '../../../src/lib/server/consumers/search/metered-log.ts';
import { beginListing, type Pending } from '../../../src/lib/server/consumers/status/pending.ts';
import {
  completeCount,
  copyConsumer,
  readCounts,
} from '../../../src/lib/server/consumers/status/status.ts';
import {
  DEAD,
  DELAYED,
  IN_FLIGHT,
  type OpenMessage,
  READY,
  wasDelivered,
} from '../../../src/lib/server/consumers/table/state.ts';
import type { Target } from '../clients/consumer-controller.ts';
import { uncounted } from '../world/block-meter.ts';
import type { World } from '../world/world.ts';
import type { DefinitionChecks } from './definition-checks.ts';
import type { DelayChecks } from './delay-checks.ts';
import { must, mustEqual } from './invariant-ids.ts';
import { readMessages } from './log-checks.ts';
import { matchesFilter } from './oracle.ts';

/** A retained message, as one consumer sees it. */
export interface Row {
  readonly seq: number;
  readonly tags: readonly string[];
  readonly key: string | undefined;
  readonly isMatch: boolean;
  /** A copy. */
  readonly open: OpenMessage | undefined;
  /** Whether it is open, waits for its key, or is a match that the consumer has not reached. */
  readonly isUnfinished: boolean;
}

export interface Snapshot {
  readonly generation: number;
  readonly rows: readonly Row[];
}

export class ReplayChecks {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  readonly #delayChecks: DelayChecks;

  constructor(world: World, definitions: DefinitionChecks, delayChecks: DelayChecks) {
    this.#world = world;
    this.#definitions = definitions;
    this.#delayChecks = delayChecks;
  }

  takeSnapshot({ master: { log }, state }: Target): Snapshot {
    const { orderBy, tags: filter } = state.settings;
    const openKeys = new Set<string | undefined>();
    const rows = uncounted(() => readMessages(log, log.start)).map((text, index) => {
      const seq = log.start + index;
      const tags = this.#world.tagsOf(text);
      const key = tags.find((tag) => orderBy !== null && tag.startsWith(orderBy));
      const isMatch = matchesFilter(filter, tags);
      const open = state.open.get(seq);
      if (open !== undefined && key !== undefined) openKeys.add(key);
      const isUnfinished =
        open !== undefined || (isMatch && (seq >= state.next || openKeys.has(key)));
      return { seq, tags, key, isMatch, open: open && { ...open }, isUnfinished };
    });
    return { generation: state.generation, rows };
  }

  #isCovered({ machine, state }: Target): boolean {
    return this.#definitions.isIntact(state, machine.node.logId);
  }

  /** Each message before and after a command. */
  #compare(target: Target, { rows }: Snapshot): [before: Row, after: Row][] {
    return this.takeSnapshot(target).rows.map((after, index) => [rows[index] as Row, after]);
  }

  replayed(
    target: Target,
    snapshot: Snapshot,
    seqs: ReadonlySet<number>,
    orderKey: string | null,
  ): void {
    if (!this.#isCovered(target)) return;
    const { id, generation } = target.state;
    const isSuperseded = generation !== snapshot.generation;
    must(
      'unfinished-are-kept',
      orderKey === null || !isSuperseded,
      `${id}: a replay of one key supersedes all ids`,
    );
    for (const [before, after] of this.#compare(target, snapshot)) {
      const name = `${id}: after a replay, seq ${before.seq}`;
      if (seqs.has(before.seq)) {
        const isFresh = !after.open || (after.open.status === READY && after.open.attempts === 0);
        must(
          'replay-is-exact',
          isFresh && after.isUnfinished === after.isMatch,
          `${name} does not begin again`,
        );
        if (before.open?.status === IN_FLIGHT) this.#world.reached('replayed-in-flight');
      } else if (before.isUnfinished) this.#checkKept(name, before, after, isSuperseded);
      else must('replay-is-exact', !after.isUnfinished, `${name} is repeated`);
    }
    this.#checkBacklog(target);
  }

  filtered(target: Target, snapshot: Snapshot): void {
    if (!this.#isCovered(target)) return;
    for (const [before, after] of this.#compare(target, snapshot)) {
      const name = `${target.state.id}: after a new filter, seq ${before.seq}`;
      if (before.open && !after.isMatch) this.#world.reached('open-without-match');
      if (before.open || (before.isUnfinished && after.isMatch))
        this.#checkKept(name, before, after, false);
    }
    this.#checkBacklog(target);
  }

  /** A superseded delivery must be released, which costs no attempt. */
  #checkKept(name: string, { open }: Row, after: Row, isSuperseded: boolean): void {
    must('unfinished-are-kept', after.isUnfinished, `${name} is dropped`);
    const isReleased = isSuperseded && open?.status === IN_FLIGHT;
    const expected = isReleased ? { ...open, status: READY, attempts: open.attempts - 1 } : open;
    const message = `${name} is ${JSON.stringify(after.open)}, not ${JSON.stringify(expected)}`;
    mustEqual('unfinished-are-kept', after.open, expected, message);
    if (isReleased) this.#world.reached('released-by-replay');
  }

  /** Counts as `GET /consumers` does. */
  #checkBacklog(target: Target): void {
    const { state, master } = target;
    const { committed } = master;
    // A new master may not know yet that the counted messages are committed.
    if (committed < Math.max(state.next - 1, state.countedTo)) return;
    const copy = copyConsumer(state, new MeteredLog(master.log));
    runToEnd(target, (log) => completeCount(copy, committed, log));
    const { backlog, inFlight, dead } = runToEnd(target, (log) => readCounts(copy, committed, log));
    const { length } = this.takeSnapshot(target).rows.filter(
      ({ seq, isUnfinished }) => isUnfinished && seq <= committed,
    );
    const message = `${state.id} counts ${backlog} + ${inFlight} + ${dead} unfinished messages, not ${length}`;
    must('backlog-is-exact', backlog + inFlight + dead === length, message);
  }

  /**
   * A message that has changed between the turns of the request may or may not be retried.
   * @param first the consumer before the first turn
   * @param last the consumer before the last turn
   */
  retried(
    target: Target,
    first: Snapshot,
    last: Snapshot,
    request: RetryRequest,
    count: number,
  ): void {
    const { state } = target;
    let changed = 0;
    for (const [{ seq, tags, open }, after] of this.#compare(target, last)) {
      const name = `${state.id}: seq ${seq}`;
      const isDelayed = open?.status === DELAYED;
      const isRequested =
        (open?.status === DEAD || (isDelayed && request.includesDelayed)) &&
        (request.seqs?.includes(seq) ?? true) &&
        matchesFilter(request.filter?.alternatives ?? null, tags);
      if (isDeepStrictEqual(open, after.open)) {
        const isMissed = isRequested && first.rows.some((row) => isDeepStrictEqual(row.open, open));
        must('retry-is-exact', !isMissed, `${name} is not retried`);
        continue;
      }
      changed += 1;
      must('retry-is-exact', isRequested, `${name} is retried without a request`);
      const isReady =
        after.open?.status === READY && after.open.attempts === (isDelayed ? open.attempts : 0);
      must('retry-is-exact', isReady, `${name} is retried as ${JSON.stringify(after.open)}`);
      if (isDelayed) this.#delayChecks.expedited(state, open);
      if (isDelayed) this.#world.reached('delayed-retried');
      if (request.filter !== null) this.#world.reached('retried-by-tags');
    }
    must(
      'retry-is-exact',
      count === changed,
      `${state.id} reports ${count} retries, not ${changed}`,
    );
  }

  checkPreview(target: Target, from: number, orderKey: string | null): void {
    const { state, master } = target;
    if (!this.#isCovered(target) || master.committed < state.next - 1) return;
    const counted =
      orderKey === null
        ? runToEnd(target, beginPreview(state, from, master.length)).replayed
        : runToEnd(target, beginKeyPreview(state, orderKey, from));
    const { length } = selectRows(this.takeSnapshot(target), from, orderKey).filter(
      ({ isMatch, open, isUnfinished }) => isMatch && (open ? wasDelivered(open) : !isUnfinished),
    );
    const message = `${state.id} previews ${counted} messages of ${orderKey ?? 'all keys'} from seq ${from}, not ${length}`;
    must('preview-is-exact', counted === length, message);
  }

  /** Lists as `GET /consumers/{name}/pending` does, and checks the list. */
  listPending(target: Target, orderKey: string | null): Pending[] {
    const {
      state,
      master: { committed },
      machine,
    } = target;
    const query = { from: 1, limit: 10_000, state: null, filter: null, orderKey };
    const list = beginListing(state, query, committed, machine.time);
    const pending: Pending[] = [];
    for (let part = runToEnd(target, list); part.length > 0; part = runToEnd(target, list))
      pending.push(...part);
    if (!this.#isCovered(target)) return pending;
    const rows = selectRows(this.takeSnapshot(target), 1, orderKey);
    const isBlocked = orderKey !== null && rows.some(({ open }) => open);
    const expected = rows
      .filter(
        ({ seq, open, isUnfinished }) => open || (isBlocked && isUnfinished && seq <= committed),
      )
      .map(({ seq }) => seq);
    const seqs = pending.map(({ seq }) => seq);
    mustEqual('pending-is-exact', seqs, expected, `${state.id} lists ${seqs}, not ${expected}`);
    return pending;
  }
}

/** @param orderKey null for all messages */
export function selectRows({ rows }: Snapshot, from: number, orderKey: string | null): Row[] {
  return rows.filter(({ seq, key }) => seq >= from && (orderKey === null || key === orderKey));
}

/** Runs all turns at once, with one step of a search in each. */
function runToEnd<Result>({ master }: Target, work: Metered<Result>): Result {
  const log = new MeteredLog(master.log);
  const results: Result[] = [];
  while (results.length === 0) {
    log.beginTurn(1);
    uncounted(() => catchStop(() => results.push(work(log))));
  }
  return results[0] as Result;
}
