/**
 * What a replay does to a consumer's state. It only adds work, and needs no state per replayed message. For all
 * keys, the position moves back. For one key, its first match from the target on becomes its open message, and
 * the later ones wait behind it.
 */

import { BACKLOG_MAX } from '../../../protocol/consumers/limits.ts';
import type { Replica } from '../../core/log/replica.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { Consumer } from '../consumer.ts';
import { hashToPrefix } from '../delivery/idempotency-keys.ts';
import { checkOrderKey, KeyFilter } from '../search/key-filter.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import { MatchList } from '../search/searches.ts';
import {
  type ConsumerState,
  createOpenMessage,
  type OpenMessage,
  type ResetRecord,
  ROUNDS,
  releaseIfInFlight,
} from '../table/state.ts';
import { addReplayedRange, clipReplayedRanges } from './replayed-ranges.ts';
import { deriveKeySalt, type ResetRequest, rememberRequest, resolveTarget } from './reset.ts';

/** How many ranges of messages keep their own idempotency keys. Beyond that, the oldest range gets new keys. */
export const EARLIER_SALTS_MAX = 64;

export interface ReplayRequest extends ResetRequest {
  /** The only key of `orderBy` that is replayed; null for all messages. */
  readonly orderKey: string | null;
}

type Fields = Partial<ConsumerState>;

/** The first seq of a replay. May read one block, and throw a `DamagedError`. */
export function resolveReplay(
  { settings }: ConsumerState,
  { target, orderKey }: Pick<ReplayRequest, 'target' | 'orderKey'>,
  replica: Pick<Replica, 'log' | 'trimmedStart'>,
): number | Rejection {
  const from = checkOrderKey(settings, orderKey) ?? resolveTarget(target, replica);
  if (typeof from === 'number' || from.problem !== 'reset-beyond-end') return from;
  return reject(
    `'from' is beyond the end of the log, whose length is ${from.length}; use 'since' for a time`,
  );
}

/** One request. For one key it searches the log over several turns, while the consumer continues. */
export class ReplayPlan {
  readonly request: ReplayRequest;
  #resolved: { readonly state: ConsumerState; readonly from: number } | undefined;
  /** The key's matches, and what they depend on. */
  #search: { readonly matches: MatchList; readonly basis: string } | undefined;

  constructor(request: ReplayRequest) {
    this.request = request;
  }

  /** As `resolveReplay`, but again only after a trim has passed the target. */
  resolve(state: ConsumerState, replica: Replica): number | Rejection {
    const known = this.#resolved;
    if (known?.state === state && known.from >= replica.trimmedStart) return known.from;
    const from = resolveReplay(state, this.request, replica);
    if (typeof from === 'number') this.#resolved = { state, from };
    return from;
  }

  /** The fields that the replay replaces. They are valid only in this turn. May throw `Paused` or a `DamagedError`. */
  build(consumer: Consumer, from: number, committed: number, log: MeteredLog): Fields | Rejection {
    const { state } = consumer;
    const { orderKey, hasNewKeys } = this.request;
    const record = this.#buildRecord(state, from);
    if (orderKey === null && (from < state.next || hasNewKeys)) {
      const range = { from, before: state.next };
      const reset = hasNewKeys ? record : addReplayedRange(record, state, range);
      return { ...moveBack(state, from), reset };
    }
    const reset = { ...record, round: ((record.round ?? 0) + 1) % ROUNDS };
    if (orderKey === null) return { reset };
    // All messages before the position count as committed once their key is open.
    if (state.next > log.log.length + 1)
      return reject(
        "the log has not reached the consumer's 'from', so only a replay without 'key' is possible",
      );
    if (state.next > committed + 1) return { kind: 'rejected', problem: 'not-replicated' };
    const openSeq = consumer.matches.findOpenSeq(orderKey, log);
    const last = openSeq ?? state.next - 1;
    const matches = this.#continueSearch(consumer, orderKey).find(from, last, log);
    const [first] = matches;
    const count = matches.length;
    if (first === undefined) return { reset };
    if (openSeq === undefined && !consumer.mayOpen)
      return reject(
        'the consumer is at its limit of pending messages; finish or discard one first',
      );
    const open = new Map(state.open);
    if (openSeq !== undefined) open.delete(openSeq);
    open.set(first, createOpenMessage(first, reset.round));
    const waiting =
      state.waiting === null || count >= BACKLOG_MAX ? null : state.waiting + count - 1;
    const range = { from, before: last + 1, orderKeyHash: hashToPrefix(orderKey) };
    return { reset: addReplayedRange(reset, state, range), open, waiting };
  }

  /** Only a new filter starts it again. If a trim did, a search could never end under steady retention. */
  #continueSearch({ state, matches: { filter } }: Consumer, key: string): MatchList {
    const basis = JSON.stringify([state.id, state.settings.tags]);
    if (this.#search?.basis !== basis) {
      const keyFilter = new KeyFilter(key, state.settings.orderBy as string, filter);
      this.#search = { basis, matches: new MatchList(keyFilter) };
    }
    return this.#search.matches;
  }

  #buildRecord(state: ConsumerState, from: number): ResetRecord {
    const { request } = this;
    const { from: earliest } = state.reset ?? state.settings;
    const record = {
      keySalt: '',
      ...state.reset,
      from: typeof earliest === 'number' ? Math.min(earliest, from) : 1,
      requests: rememberRequest(state, request),
    };
    if (!request.hasNewKeys) return record;
    // An unfinished message before the target may have stored its result already.
    const { earlierSalts: ranges = [] } = record;
    const salt = ranges.find(([before]) => before >= from)?.[1] ?? record.keySalt;
    const kept = [...ranges.filter(([before]) => before < from), [from, salt] as const];
    return {
      ...clipReplayedRanges(record, from),
      keySalt: deriveKeySalt(state, request),
      earlierSalts: kept.slice(-EARLIER_SALTS_MAX),
    };
  }
}

/**
 * The fields of a consumer that examines the log again from `from` on. The new generation makes workers drop
 * what they have prefetched, so the earlier deliveries in flight are released.
 */
export function moveBack(state: ConsumerState, from: number): Fields {
  const open = new Map<number, OpenMessage>();
  for (const [seq, message] of state.open) {
    if (seq >= from) continue;
    open.set(seq, releaseIfInFlight(message));
  }
  const next = Math.min(state.next, from);
  const waiting = state.waiting === 0 || next === state.next ? state.waiting : null;
  return { generation: state.generation + 1, next, open, countedTo: 0, ahead: 0, waiting };
}

function reject(reason: string): Rejection {
  return { kind: 'rejected', problem: 'bad-consumer-request', reason };
}
