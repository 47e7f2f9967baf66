/** The alert beside the cluster status while a consumer has a red badge. */

import { consumerList } from '../../data/consumer-monitor.js';
import { byId, setText } from '../dom.js';
import { number, shortened } from '../format.js';
import { findRetentionRisk, lacksWorkers, listBadges } from './consumer-status.js';

/** The number of characters shown of a name. */
const ALERT_NAME_LENGTH = 40;

/** Names the worst consumer, and links to its view. */
export function showConsumerAlert() {
  const failing = (consumerList ?? [])
    .filter((consumer) => listBadges(consumer)[0].tone === 'bad')
    .sort((a, b) => b.dead - a.dead);
  const atRisk = failing
    .filter(findRetentionRisk)
    .sort((a, b) => (b.retentionUsed ?? 0) - (a.retentionUsed ?? 0))
    .at(0);
  const worst =
    atRisk ?? failing.find(({ stopped }) => stopped) ?? failing.find(lacksWorkers) ?? failing.at(0);
  const link = byId('consumer-alert');
  link.hidden = worst === undefined;
  if (worst === undefined) return;
  const [{ label }] = listBadges(worst);
  const predicate = atRisk === undefined ? `has ${label}` : label;
  const others = failing.length > 1 ? ` (+${number(failing.length - 1)} more)` : '';
  setText(link, `${shortened(worst.name, ALERT_NAME_LENGTH)} ${predicate}${others}`);
  link.setAttribute('href', `#consumer=${worst.name}`);
}
