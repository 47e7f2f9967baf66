/** The parts of a response that pulls share with the descriptions of consumers. */

import { PULL_STREAM } from '../../../protocol/consumers/pull-stream.ts';
import type { Delivery, DeliveryId } from '../../consumers/delivery/delivery.ts';
import { deriveIdempotencyKey, deriveIdPrefix } from '../../consumers/delivery/idempotency-keys.ts';
import type { PullReport } from '../../consumers/delivery/pull.ts';
import { isInReplayedRange } from '../../consumers/reset/replayed-ranges.ts';
import { findKeyTag } from '../../consumers/search/key-filter.ts';
import type { Pending } from '../../consumers/status/pending.ts';
import { TOO_MANY_DEAD } from '../../consumers/status/warnings.ts';
import type { ConsumerState } from '../../consumers/table/state.ts';
import type { Log } from '../../core/log/log.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { PULL_OFFER_BYTES_MAX } from '../limits.ts';
import { formatDeliveredStart } from '../read/entry-json.ts';
import type { ResponseWriter } from '../read/response-writer.ts';

type TextWriter = Pick<ResponseWriter, 'addText' | 'addMessage'>;

export interface Source {
  readonly log: Log;
  readonly state: ConsumerState;
}

/**
 * Adds a delivery to a list.
 * @param id the result of `formatId`, or empty
 * @param fields more JSON members, each with a leading comma
 */
function addDelivery(
  writer: TextWriter,
  separator: string,
  { log, state }: Source,
  id: string,
  { seq, attempt }: Pick<Delivery, 'seq' | 'attempt'>,
  fields: string,
): void {
  const key = deriveIdempotencyKey(state, log.epochs, seq);
  const entry = formatDeliveredStart(log, seq);
  writer.addText(`${separator}{${id}${entry}`);
  writer.addMessage(seq);
  writer.addText(`,"attempt":${attempt},"idempotencyKey":"${key}"${fields}}`);
}

/** Adds a delivery to the messages of a pull. */
export function addPulled(
  writer: TextWriter,
  separator: string,
  source: Source,
  delivery: Delivery,
): void {
  const timedOut = delivery.timedOut ? ',"timedOut":true' : '';
  const replayed = isInReplayedRange(source.state, source.log, delivery.seq)
    ? ',"replayed":true'
    : '';
  addDelivery(writer, separator, source, formatId(delivery), delivery, timedOut + replayed);
}

/** Adds a pending message to a list. If this node lags or has damage, it lacks the fields of its entry. */
export function addPending(
  writer: TextWriter,
  separator: string,
  source: Source,
  pending: Pending,
  { isReadable, route }: { readonly isReadable: boolean; readonly route: 'pending' | 'dead' },
): void {
  const { log, state: consumer } = source;
  const { seq, serial, attempt, state, error } = pending;
  const { orderBy } = consumer.settings;
  const id =
    serial === undefined
      ? ''
      : formatId({ prefix: deriveIdPrefix(consumer, log.epochs, seq), seq, serial });
  const key = isReadable && orderBy !== null ? findKeyTag(log.tagsAt(seq), orderBy) : undefined;
  const dueAt = pending.dueAt && new Date(pending.dueAt);
  const fields = `,${JSON.stringify(route === 'dead' ? { error } : { state, key, dueAt, error }).slice(1, -1)}`;
  if (isReadable) addDelivery(writer, separator, source, id, pending, fields);
  else writer.addText(`${separator}{${id}"seq":${seq},"attempt":${attempt}${fields}}`);
}

function formatId(id: DeliveryId): string {
  return `"id":"${deliveryIdText(id)}",`;
}

/** The response of a pull from the end of its last message on. */
export function formatReport(report: PullReport): string {
  const rest = JSON.stringify({
    expired: report.expired.map(deliveryIdText),
    superseded: report.superseded.length > 0 ? report.superseded.map(deliveryIdText) : undefined,
    ignored: report.ignored?.map(deliveryIdText),
    skipped: report.skipped || undefined,
    stopped: report.isStopped ? TOO_MANY_DEAD : undefined,
    warning: report.warning,
    paced: report.isPaced,
  });
  return `],${rest.slice(1)}`;
}

/** The header that offers a pull stream after a response of this size, or does not. */
export function buildStreamOffer(bytes: number, mayOffer: boolean): string[] {
  return [PULL_STREAM, mayOffer && bytes <= PULL_OFFER_BYTES_MAX ? '1' : '0'];
}
