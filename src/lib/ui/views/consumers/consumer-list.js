/** The list of consumers in the sidebar. Each links to its own view. */

import { onCluster } from '../../data/cluster.js';
/** @import { ConsumerStatus } from '../../data/responses.d.ts' */
import {
  consumerList,
  consumerListeners,
  consumersProblem,
  pollConsumers,
  pollForAlert,
} from '../../data/consumer-monitor.js';
import { byId, element, setChildren, setData, setText } from '../dom.js';
import { counted, number } from '../format.js';
import { openPanel } from '../panel.js';
import { onFragment, parseConsumerName } from '../url-fragment.js';
import { showConsumerAlert } from './consumer-alert.js';
import {
  createBadges,
  describeRates,
  describeSelection,
  describeWarnings,
  formatCount,
  formatLag,
} from './consumer-status.js';
import { PendingList } from './pending-list.js';

const CONSUMERS_POLL_MS = 1000;

/** @type {Map<string, ConsumerItem>} */
let consumerItems = new Map();

/** One consumer in the list. It is updated in place, so that its controls keep the focus. */
class ConsumerItem {
  #link;
  #badges = element('p', 'consumer-badges');
  #selection = element('p', 'note');
  #rates = element('p', 'note');
  #delayed = element('p', 'note');
  #warning = element('p', { class: 'note', 'data-kind': 'bad' });
  #backlog = element('dd', '');
  #inFlight = element('dd', '');
  #age = element('dd', '');
  #dead = element('button', { class: 'link', type: 'button' });

  /** @param {string} name */
  constructor(name) {
    this.#link = element('a', { href: `#consumer=${name}` }, name);
    this.#dead.addEventListener('click', () => {
      const letters = new PendingList(name, byId('panel-title'));
      openPanel(`Dead letters of ${name}`, [letters.root], () => letters.refresh());
    });
    const figures = [
      ['Backlog', this.#backlog],
      ['In flight', this.#inFlight],
      ['Oldest', this.#age],
      ['Dead', element('dd', '', this.#dead)],
    ].map(([label, value]) => element('div', '', element('dt', 'muted', label), value));
    const parts = [
      this.#selection,
      this.#rates,
      element('dl', '', ...figures),
      this.#delayed,
      this.#warning,
    ];
    const heading = element('div', 'consumer-head', element('h3', '', this.#link), this.#badges);
    this.node = element('li', { 'data-consumer': name }, heading, ...parts);
  }

  /** @param {ConsumerStatus} consumer */
  update(consumer) {
    const { name, backlog, inFlight, oldestUnfinishedMs, dead, delayed } = consumer;
    this.#link.ariaCurrent = name === parseConsumerName(location.hash.slice(1)) ? 'page' : null;
    this.#badges.replaceChildren(...createBadges(consumer));
    setText(this.#selection, describeSelection(consumer));
    setText(this.#rates, describeRates(consumer));
    setText(this.#backlog, formatCount(backlog));
    setText(this.#inFlight, number(inFlight));
    setText(this.#age, formatLag(oldestUnfinishedMs));
    setText(this.#dead, number(dead));
    setData(this.#dead, 'kind', dead > 0 ? 'bad' : '');
    this.#dead.setAttribute('aria-label', `${counted(dead, 'dead letter')} of ${name}`);
    setText(
      this.#delayed,
      delayed === 0 ? '' : `${formatCount(delayed)} of the backlog not due yet`,
    );
    setText(this.#warning, describeWarnings(consumer));
  }
}

function showConsumerList() {
  const list = consumerList ?? [];
  const stale = list.length > 0 ? ' These figures may be stale.' : '';
  const hint = list.length > 0 ? '' : 'No consumers yet. PUT /consumers/{name} creates one.';
  setText(byId('consumers-note'), consumersProblem === '' ? hint : consumersProblem + stale);
  consumerItems = new Map(
    list.map(({ name }) => [name, consumerItems.get(name) ?? new ConsumerItem(name)]),
  );
  for (const consumer of list) consumerItems.get(consumer.name)?.update(consumer);
  setChildren(
    byId('consumer-list'),
    [...consumerItems.values()].map(({ node }) => node),
  );
}

function pollIfVisible() {
  if (document.hidden) return;
  // The panel may show dead letters while the list is collapsed.
  if (
    !byId('consumers-body').hidden ||
    !byId('consumer').hidden ||
    document.querySelector('.pending-list')
  )
    pollConsumers();
  else pollForAlert();
}

/** @param {boolean} isExpanded */
function expandConsumerList(isExpanded) {
  byId('consumers-body').hidden = !isExpanded;
  byId('consumers-toggle').ariaExpanded = String(isExpanded);
  pollIfVisible();
}

export function startConsumerList() {
  byId('consumers-toggle').addEventListener('click', () => {
    expandConsumerList(Boolean(byId('consumers-body').hidden));
  });
  consumerListeners.push(showConsumerList, showConsumerAlert);
  // The alert belongs on the first screen, so its first poll does not wait for the timer.
  onCluster(() => {
    if (consumerList === null && !document.hidden) pollForAlert();
  });
  onFragment((fragment) => {
    if (parseConsumerName(fragment) !== '') expandConsumerList(true);
  });
  setInterval(pollIfVisible, CONSUMERS_POLL_MS);
}
