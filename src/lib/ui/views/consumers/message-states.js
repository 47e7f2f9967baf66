/** The part of a message's panel that shows its state in each consumer that matches it. */

/** @import { StatusResult } from '../../data/message-statuses.js' */
import { consumerList } from '../../data/consumer-monitor.js';
import { MessageStatuses } from '../../data/message-statuses.js';
import { element, setChildren, setData, setText } from '../dom.js';
import { counted } from '../format.js';
import { closePanel } from '../panel.js';
import { parseConsumerName } from '../url-fragment.js';
import { createErrorNote, formatDueTime } from './pending-details.js';
import { PENDING_STATES } from './pending-search.js';

/** `finished` is not green, because it also covers a discarded or skipped message. @type {Record<string, {label: string, tone: string, hint?: string}>} */
const MESSAGE_STATES = {
  ...PENDING_STATES,
  waiting: { label: 'Waiting', tone: 'busy', hint: 'The consumer will deliver it' },
  finished: { label: 'Finished', tone: 'neutral', hint: 'The consumer will not deliver it' },
};

/** One consumer. It is updated in place, so that its link keeps the focus and its error stays expanded. */
class MessageStateRow {
  #badge = element('span', 'consumer-state');
  #details = element('p', 'note');
  #errorBox = element('div', '');
  /** @type {string | undefined} */
  #error;

  /** @param {string} name */
  constructor(name) {
    const link = element('a', { href: `#consumer=${name}` }, name);
    // If that view is already open, the link changes nothing, and on a phone the panel covers it.
    link.addEventListener('click', () => {
      if (link.hash === location.hash) closePanel();
    });
    this.root = element('li', '', link, this.#badge, this.#details, this.#errorBox);
  }

  /** @param {StatusResult | undefined} result undefined until the first response */
  show(result) {
    const status = typeof result === 'object' ? result : undefined;
    const { state = result === undefined ? '…' : 'unknown', attempt, dueAt, error } = status ?? {};
    const { label = state, tone = 'neutral', hint = '' } = MESSAGE_STATES[state] ?? {};
    setText(this.#badge, label.toLowerCase());
    setData(this.#badge, 'tone', tone);
    this.#badge.title = hint;
    const details = [attempt && counted(attempt, 'attempt'), dueAt && formatDueTime(dueAt)];
    setText(
      this.#details,
      typeof result === 'string' ? result : details.filter(Boolean).join(', '),
    );
    if (error !== this.#error) this.#errorBox.replaceChildren(error ? createErrorNote(error) : '');
    this.#error = error;
  }
}

/**
 * Fills `root`, and updates it until it leaves the document. It is hidden if the log has no consumers.
 * @param {HTMLElement} root @param {number} seq @param {string[]} tags from `listFilterTags`
 */
export function showConsumerStates(root, seq, tags) {
  const statuses = new MessageStatuses(seq, tags, parseConsumerName(location.hash.slice(1)));
  const note = element('p', 'note');
  const list = element('ul', '');
  /** @type {Map<string, MessageStateRow>} */
  const rows = new Map();
  root.append(element('h3', '', 'Consumers'), note, list);

  const refresh = () => {
    const { obstacle, results } = statuses;
    const shown = [];
    for (const name of obstacle === '' ? statuses.listNames() : []) {
      const result = results.get(name);
      if (result === null) continue;
      const row = rows.get(name) ?? new MessageStateRow(name);
      rows.set(name, row);
      row.show(result);
      shown.push(row.root);
    }
    root.hidden = !consumerList?.length;
    setText(note, obstacle || (shown.length === 0 ? 'No consumer matches this message.' : ''));
    setChildren(list, shown);
  };
  statuses.poll(() => root.isConnected, refresh);
}
