/** The parts of a response that pulls share with the descriptions of consumers. */

import type { Delivery } from '../../consumers/delivery.ts';
import { deriveIdempotencyKey } from '../../consumers/idempotency-keys.ts';
import { DEAD_MAX } from '../../consumers/limits.ts';
import type { PullReport } from '../../consumers/pull.ts';
import type { ConsumerState } from '../../consumers/state.ts';
import type { Log } from '../../core/log/log.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { PULL_STREAM } from '../../wire/pull-stream.ts';
import { PULL_OFFER_BYTES_MAX } from '../limits.ts';
import { formatDeliveredStart } from '../read/entry-json.ts';
import type { ResponseWriter } from '../read/response-writer.ts';

export const STOPPED = `the consumer has ${DEAD_MAX} dead letters, and delivers nothing until some are retried or acknowledged`;

type TextWriter = Pick<ResponseWriter, 'addText' | 'addMessage'>;

export interface Source {
  readonly log: Log;
  readonly state: ConsumerState;
}

/**
 * Adds a delivery to a list.
 * @param fields more JSON members, each with a leading comma
 */
export function addDelivery(
  writer: TextWriter,
  separator: string,
  { log, state }: Source,
  delivery: Omit<Delivery, 'timedOut'>,
  fields: string,
): void {
  const { seq, attempt } = delivery;
  const key = deriveIdempotencyKey(state, log.epochs, seq);
  const entry = formatDeliveredStart(log, seq);
  writer.addText(`${separator}{"id":"${deliveryIdText(delivery)}",${entry}`);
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
  addDelivery(writer, separator, source, delivery, delivery.timedOut ? ',"timedOut":true' : '');
}

/** The response of a pull from the end of its last message on. */
export function formatReport(report: PullReport): string {
  const rest = JSON.stringify({
    expired: report.expired.map(deliveryIdText),
    superseded: report.superseded.length > 0 ? report.superseded.map(deliveryIdText) : undefined,
    skipped: report.skipped || undefined,
    stopped: report.isStopped ? STOPPED : undefined,
  });
  return `],${rest.slice(1)}`;
}

/** The header that offers a pull stream after a response of this size, or does not. */
export function buildStreamOffer(bytes: number, mayOffer: boolean): string[] {
  return [PULL_STREAM, mayOffer && bytes <= PULL_OFFER_BYTES_MAX ? '1' : '0'];
}
