/** The parts of a response that pulls share with the descriptions of consumers. */
import type { Delivery } from '../../core/consumers/delivery.ts';
import { deriveKey } from '../../core/consumers/delivery-keys.ts';
import { DEAD_MAX } from '../../core/consumers/settings.ts';
import type { ConsumerState } from '../../core/consumers/state.ts';
import type { Log } from '../../core/log/log.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { formatDeliveredStart } from '../read/entry-json.ts';
import type { ResponseWriter } from '../read/response-writer.ts';

export const STOPPED = `the consumer has ${DEAD_MAX} dead letters, and delivers nothing until some are retried or acknowledged`;

/**
 * Adds a delivery to a list.
 * @param fields more JSON members, each with a leading comma
 */
export function addDelivery(
  writer: ResponseWriter,
  separator: string,
  { log, state }: { readonly log: Log; readonly state: ConsumerState },
  delivery: Omit<Delivery, 'timedOut'>,
  fields: string,
): void {
  const { seq, attempt } = delivery;
  const key = deriveKey(state, log.epochs, seq);
  const entry = formatDeliveredStart(log, seq);
  writer.addText(`${separator}{"id":"${deliveryIdText(delivery)}",${entry}`);
  writer.addMessage(seq);
  writer.addText(`,"attempt":${attempt},"idempotencyKey":"${key}"${fields}}`);
}
