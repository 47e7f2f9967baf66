/** Lists a consumer's pending messages, on any node, as of the request. */

import type { PendingState } from '../../../protocol/consumers/pending-states.ts';
import { createFilter } from '../../../protocol/consumers/settings.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import { KeyFilter } from '../search/key-filter.ts';
import type { Metered } from '../search/metered-log.ts';
import { beginSelection } from '../search/searches.ts';
import { type ConsumerState, DEAD, DELAYED, IN_FLIGHT, type OpenMessage } from '../table/state.ts';

/** The most blocked messages that one step of a search returns. */
const STEP_MATCHES = 1024;

export interface PendingQuery {
  readonly from: number;
  readonly limit: number;
  readonly state: PendingState | null;
  readonly filter: TagFilter | null;
  /** Selects the open message of this key, and those that wait behind it. */
  readonly orderKey: string | null;
}

export interface Pending {
  readonly seq: number;
  readonly state: PendingState;
  readonly attempt: number;
  /** For the id that discards it; absent if it is blocked. */
  readonly serial?: number;
  readonly dueAt?: number | undefined;
  readonly error?: string | undefined;
}

/**
 * Each result has the next messages in log order, and the last one is empty.
 * @param time the wall-clock time in ms since 1970
 */
export function beginListing(
  state: ConsumerState,
  query: PendingQuery,
  committed: number,
  time: number,
): Metered<Pending[]> {
  const { filter, limit, orderKey } = query;
  const selectOpen = (messages: readonly OpenMessage[]) => {
    const described = messages
      .filter(({ seq }) => seq >= query.from)
      .map((message) => describeOpen(message, time));
    return beginSelection(
      described.filter((one) => one.state === (query.state ?? one.state)),
      filter,
      limit,
    );
  };
  const findOfKey = orderKey === null ? () => [] : beginKeySelection(state, orderKey);
  let select = orderKey === null ? selectOpen([...state.open.values()]) : undefined;
  let listBlocked: Metered<Pending[]> | undefined;
  return (log) => {
    if (listBlocked !== undefined) return listBlocked(log);
    const ofKey = findOfKey(log);
    select ??= selectOpen(ofKey);
    const open = select(log);
    const [blocker] = ofKey;
    listBlocked =
      blocker === undefined || (query.state ?? 'blocked') !== 'blocked'
        ? () => []
        : beginBlocked(
            state,
            { ...query, from: Math.max(query.from, blocker.seq + 1), limit: limit - open.length },
            committed,
          );
    return open.length > 0 ? open : listBlocked(log);
  };
}

/** Selects the open message of a key, if any. After a new filter, it need not be a match. */
export function beginKeySelection(
  { open, settings }: ConsumerState,
  key: string,
): Metered<OpenMessage[]> {
  const copies = Array.from(open.values(), (message) => ({ ...message }));
  return beginSelection(copies, new KeyFilter(key, settings.orderBy as string, null), 1);
}

function beginBlocked(
  { settings }: ConsumerState,
  query: PendingQuery,
  committed: number,
): Metered<Pending[]> {
  const keyFilter = new KeyFilter(
    query.orderKey as string,
    settings.orderBy as string,
    createFilter(settings),
  );
  let { from, limit } = query;
  return (log) => {
    while (from <= committed && limit > 0) {
      const [seqs, searchedTo] = log.search(keyFilter, from, committed, STEP_MATCHES);
      // The search has just read their block.
      const wanted = seqs
        .filter((seq) => query.filter?.matches(log.log.tagsAt(seq)) ?? true)
        .slice(0, limit);
      from = searchedTo + 1;
      limit -= wanted.length;
      if (wanted.length > 0) return wanted.map((seq) => ({ seq, state: 'blocked', attempt: 0 }));
    }
    return [];
  };
}

export function describeOpen(message: OpenMessage, time: number): Pending {
  const { seq, status, attempts: attempt, serial, error, dueAt, snoozedUntil } = message;
  if (status === IN_FLIGHT) return { seq, state: 'in-flight', attempt, serial };
  if (status === DEAD) return { seq, state: 'dead', attempt, serial, error };
  // The id of its next delivery, because a late ack of the last one is reported as expired.
  const ready = { seq, state: 'ready', attempt, serial: serial + 1 } as const;
  if (status !== DELAYED) return ready;
  // A stored table may lack the due time.
  if (dueAt === 0) return { ...ready, state: 'retrying', error };
  const isSnoozed = dueAt === snoozedUntil;
  const delayed = isSnoozed ? ready : { ...ready, error };
  return dueAt <= time ? delayed : { ...delayed, state: isSnoozed ? 'snoozed' : 'retrying', dueAt };
}
