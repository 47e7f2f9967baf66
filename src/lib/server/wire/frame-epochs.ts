/** The wire format of a frame's epoch list, or of one part of a longer list. */

import { compareBallots, NO_BALLOT } from '../core/ballot.ts';
import type { EpochStart, EpochsPart } from '../core/log/epochs.ts';
import { badRequest, type Fields, isCount, isSeq, isWriter } from './fields.ts';

/**
 * Encodes the list as fields of a frame. `writers` has the writer of each epoch, where known. A
 * partial list uses a different field name, so that a node that does not support parts cannot
 * mistake it for the whole list.
 */
export function epochsJson(starts: readonly EpochStart[], part: EpochsPart): object {
  const { offset, hasMore, start } = part;
  const isNamed = starts.some(({ writer }) => writer !== '');
  const isWhole = offset === 0 && !hasMore;
  return {
    [isWhole ? 'epochs' : 'epochsPart']: starts.map(({ epoch, firstSeq }) => [epoch, firstSeq]),
    ...(isNamed ? { writers: starts.map(({ writer }) => writer || null) } : {}),
    ...(isWhole ? {} : { epochsOffset: offset, epochsMore: hasMore, epochsStart: start }),
  };
}

/** Parses the epoch list of a frame, or a part of one, for a log that starts at `start`. */
export function parseEpochs(fields: Fields, epochMax: number, messages: number, start: number) {
  const { epochs, epochsPart, epochsOffset: offset, epochsMore: hasMore, writers } = fields;
  if (epochsPart === undefined) {
    const starts = epochs === undefined ? null : parseStarts(epochs, writers, epochMax, start);
    return { epochs: starts };
  }
  if (epochs !== undefined) throw badRequest("a frame must not have 'epochs' and 'epochsPart'");
  if (!isCount(offset) || typeof hasMore !== 'boolean') {
    const rule = "an 'epochsOffset' (an integer from 0) and 'epochsMore' (true or false)";
    throw badRequest(`a frame with 'epochsPart' needs ${rule}`);
  }
  if (hasMore && messages > 0) throw badRequest("a frame with 'epochsMore' must not have messages");
  const starts = parseStarts(epochsPart, writers, epochMax, offset === 0 ? start : null);
  if (starts === null) throw badRequest("a frame's 'epochsPart' must not be empty");
  const listStart = fields.epochsStart;
  if (listStart === undefined) return { epochs: starts, part: { offset, hasMore } };
  if (!isSeq(listStart)) throw badRequest("a frame's 'epochsStart' must be an integer from 1");
  return { epochs: starts, part: { offset, hasMore, start: listStart } };
}

/**
 * Parses the (epoch, first seq) pairs and their writers, if present. `start` is the start of the
 * log, or null if these pairs continue an earlier part.
 */
function parseStarts(
  value: unknown,
  writers: unknown,
  epochMax: number,
  start: number | null,
): EpochStart[] | null {
  const rule =
    "a frame's 'epochs' must be a list of [epoch, first seq], both ascending, the first seq 1, or before its 'start'";
  if (!Array.isArray(value)) throw badRequest(rule);
  if (writers !== undefined && !(Array.isArray(writers) && writers.length === value.length)) {
    throw badRequest("a frame's 'writers' must be a list as long as 'epochs'");
  }
  const starts: EpochStart[] = [];
  for (const [index, pair] of value.entries()) {
    const [epoch, firstSeq, ...rest]: unknown[] = Array.isArray(pair) ? pair : [];
    const writer: unknown = (writers as unknown[] | undefined)?.[index];
    const before = starts.at(-1) ?? { ...NO_BALLOT, firstSeq: 1 };
    if (!isCount(epoch) || !isCount(firstSeq) || rest.length > 0) throw badRequest(rule);
    if (!isWriter(writer)) throw badRequest("a frame's 'writers' must be strings, or null");
    const epochStart = { epoch, writer: writer ?? '', firstSeq };
    // Two masters with the same epoch may have written one after the other.
    if (compareBallots(epochStart, before) <= 0 || firstSeq < before.firstSeq)
      throw badRequest(rule);
    if (epoch > epochMax) throw badRequest("a frame's 'epochs' must not exceed its 'epoch'");
    // The list must cover the entry just before the first retained entry.
    if (index === 0 && start !== null && firstSeq > Math.max(1, start - 1)) throw badRequest(rule);
    starts.push(epochStart);
  }
  // An empty list has nothing to compare, so it is treated as absent.
  return starts.length === 0 ? null : starts;
}
