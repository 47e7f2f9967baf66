/** Validates the consumer table and its changes, as other nodes send them and the disk stores them. */

import { isIntegerIn } from '../../protocol/consumers/settings.ts';
import { DEAD, OPEN_ROW, ROUNDS } from '../consumers/table/state.ts';
import { isStoredFilter, isStoredSettings } from '../consumers/table/stored-definition.ts';
import type { TableSnapshot, TableUpdate } from '../consumers/table/table.ts';
import type { TableVersion } from '../core/side-table.ts';
import { isConsumerName } from './consumer-requests.ts';
import { type Fields, isCount, isEpochOrNone, isPeerName, isSeq } from './fields.ts';

const isString = (value: unknown) => typeof value === 'string';
const isSeqAndString = (pair: Fields) => isSeq(pair[0]) && isString(pair[1]);

function isListOf(value: unknown, isItem: (item: Fields, index: number) => boolean): boolean {
  return Array.isArray(value) && value.every((item, i) => item !== null && isItem(item, i));
}

export function isTableVersion(value: unknown): value is TableVersion {
  const { epoch, writer, count } = (value ?? {}) as Fields;
  return isEpochOrNone(epoch) && isString(writer) && isCount(count);
}

function isChange(change: Fields): boolean {
  const { name, next, skipped, reported, open, errors, finished } = change;
  const { countedTo = 0, ahead = 0, waiting = 0, acked = 0, due = [], snoozed = [] } = change;
  const isCell = (cell: unknown, at: number) =>
    isCount(cell) && (at % OPEN_ROW !== 1 || cell <= DEAD);
  return (
    isString(name) &&
    isConsumerName(name) &&
    isSeq(next) &&
    [skipped, reported, countedTo, ahead, waiting, acked].every(isCount) &&
    isListOf(open, isCell) &&
    (open as unknown[]).length % OPEN_ROW === 0 &&
    isListOf(errors, isSeqAndString) &&
    isListOf(due, isCount) &&
    isListOf(snoozed, isCount) &&
    isListOf(finished, isSeq)
  );
}

function isResetRecord(value: unknown): boolean {
  const {
    from,
    keySalt,
    requests,
    earlierSalts = [],
    round = 0,
    replayed = [],
  } = (value ?? {}) as Fields;
  return (
    isSeq(from) &&
    isString(keySalt) &&
    isListOf(requests, isString) &&
    isListOf(earlierSalts, isSeqAndString) &&
    isIntegerIn(round, 0, ROUNDS - 1) &&
    isListOf(replayed, isReplayedRange)
  );
}

function isReplayedRange(value: unknown): boolean {
  const { from, before, orderKeyHash = '' } = (value ?? {}) as Fields;
  return isSeq(from) && isSeq(before) && isString(orderKeyHash);
}

/** @param hasValidSettings whether the settings are known to be valid */
export function isConsumerRow(row: Fields, hasValidSettings: boolean): boolean {
  const {
    id,
    generation,
    settings,
    epochKeysFrom = 1,
    paused = true,
    reset,
    filterChanges = 0,
    tagsAtPause = null,
  } = row;
  return (
    isString(id) &&
    /^[\w-]+$/.test(id) &&
    isCount(generation) &&
    isCount(filterChanges) &&
    isStoredFilter(tagsAtPause) &&
    isSeq(epochKeysFrom) &&
    paused === true &&
    (reset === undefined || isResetRecord(reset)) &&
    (hasValidSettings || isStoredSettings(settings)) &&
    isChange(row)
  );
}

/** Parses a whole table or a delta; null if it is invalid. */
export function parseTableUpdate(text: string): TableUpdate | null {
  try {
    const update = JSON.parse(text);
    const { base, count, changes, logId, definedAt, epochs, consumers } = update;
    const isEpochStart = ({ epoch, writer, firstSeq }: Fields) =>
      isEpochOrNone(epoch) && isString(writer) && isSeq(firstSeq);
    const isValid =
      consumers === undefined
        ? isCount(base) && isCount(count) && isListOf(changes, isChange)
        : isTableVersion(update) &&
          isPeerName(logId) &&
          isString(definedAt) &&
          isListOf(epochs, isEpochStart) &&
          isListOf(consumers, (row) => isConsumerRow(row, false));
    return isValid && isCount(update.checkpoint ?? 0) ? update : null;
  } catch {
    return null;
  }
}

/** Parses a whole table; null if it is anything else. */
export function parseTableSnapshot(text: string): TableSnapshot | null {
  const update = parseTableUpdate(text);
  return update !== null && 'consumers' in update ? update : null;
}
