/** The entity tags of pages, which conditional reads, appends and trims compare. */

import type { ReadConcern } from '../../../protocol/reads/read-concern.ts';
import { findEpochStart } from '../../core/log/epochs.ts';
import type { LogView } from '../ports.ts';
import type { SeqRange } from './scan.ts';

/**
 * The entity tag of a page: the log id, the epoch and writer of its last entry, and its first and
 * last seq. Two logs that agree on the last entry agree on all earlier entries, so a page with this
 * tag never changes. Names are percent-encoded, because a logId may be any string.
 */
export function buildEtag(
  { log, logId }: LogView,
  { from, to }: SeqRange,
  variant: string,
): string {
  const name = encodeURIComponent(logId ?? 'empty');
  const start = findEpochStart(log.epochs, to);
  if (from > to || start === undefined) return `"${name}.empty${variant}"`;
  const { epoch, writer } = start;
  const writerPart = writer && `.${encodeURIComponent(writer)}`;
  return `"${name}.${epoch}${writerPart}.${from}-${to}${variant}"`;
}

/** The part of an entity tag that names the representation and the read concern. */
export function formatEtagVariant(isList: boolean, concern: ReadConcern): string {
  return `${isList ? '' : '.lines'}${concern === 'local' ? '' : `.${concern}`}`;
}

/** The entity tags of the whole log, one for each representation and read concern. */
export function buildLogEtags(view: LogView): readonly string[] {
  const whole = { from: view.log.start, to: view.length };
  const variants = [true, false].flatMap((isList) => [
    formatEtagVariant(isList, 'local'),
    formatEtagVariant(isList, 'majority'),
  ]);
  return variants.map((variant) => buildEtag(view, whole, variant));
}
