/** The alert beside the cluster status while a consumer has stopped, has no workers or has dead letters. */

import { consumerList } from '../../data/consumer-monitor.js';
import { byId, setText } from '../dom.js';
import { number, shortened } from '../format.js';
import { lacksWorkers, listBadges } from './consumer-status.js';

/** The number of characters shown of a name. */
const ALERT_NAME_LENGTH = 40;

/** Names the worst consumer, and links to its view. */
export function showConsumerAlert() {
  const failing = (consumerList ?? [])
    .filter((consumer) => consumer.stopped || lacksWorkers(consumer) || consumer.dead > 0)
    .sort((a, b) => b.dead - a.dead);
  const worst =
    failing.find(({ stopped }) => stopped) ?? failing.find(lacksWorkers) ?? failing.at(0);
  const link = byId('consumer-alert');
  link.hidden = worst === undefined;
  if (worst === undefined) return;
  const [{ label }] = listBadges(worst);
  const others = failing.length > 1 ? ` (+${number(failing.length - 1)} more)` : '';
  setText(link, `${shortened(worst.name, ALERT_NAME_LENGTH)} has ${label}${others}`);
  link.setAttribute('href', `#consumer=${worst.name}`);
}
