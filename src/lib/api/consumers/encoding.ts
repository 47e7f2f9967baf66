/** The parts of a response that pulls share with the descriptions of consumers. */
import { deliveryKeyPrefix } from '../../core/consumers/consumer.ts';
import { DEAD_MAX } from '../../core/consumers/settings.ts';
import type { ConsumerState } from '../../core/consumers/state.ts';
import type { Log } from '../../core/log/log.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { tagsField } from '../../wire/tags.ts';
import { textOf } from '../read/serializers.ts';

export const STOPPED = `the consumer has ${DEAD_MAX} dead letters, and delivers nothing until some are retried or acknowledged`;

/** Encodes the messages of one consumer. `fields` are more JSON members, each with a leading comma. */
export function deliveryEncoder(log: Log, state: ConsumerState) {
  const prefix = deliveryKeyPrefix(state);
  let [time, timeField] = [0, ''];
  return (seq: number, attempt: number, serial: number, fields = ''): string => {
    if (log.timeAt(seq) !== time) {
      time = log.timeAt(seq);
      timeField = time === 0 ? '' : `,"time":"${new Date(time).toISOString()}"`;
    }
    const entry = `"seq":${seq}${timeField}${tagsField(log.tagsAt(seq))},"message":${textOf(log, seq)}`;
    // A prefix and a counter in base 36, so that an index on disk stores the keys of results as a range.
    const key = `${state.id}${seq.toString(36)}`;
    const id = deliveryIdText({ prefix, seq, serial });
    return `{"id":"${id}",${entry},"attempt":${attempt},"idempotencyKey":"${key}"${fields}}`;
  };
}
