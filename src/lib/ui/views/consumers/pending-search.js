/** The controls that select pending messages: a state, and a key or tags. */

/** @import { PendingQuery, PendingState } from '../../data/responses.d.ts' */
import { parseFilter } from '../../data/tag-filter.js';
import { element } from '../dom.js';

/** @type {Record<PendingState, {label: string, noun: string, tone: string}>} */
export const PENDING_STATES = {
  dead: { label: 'Dead', noun: 'dead letter', tone: 'bad' },
  retrying: { label: 'Retrying', noun: 'retrying message', tone: 'warn' },
  snoozed: { label: 'Snoozed', noun: 'snoozed message', tone: 'busy' },
  'in-flight': { label: 'In flight', noun: 'in-flight message', tone: 'good' },
  ready: { label: 'Ready', noun: 'ready message', tone: 'good' },
  blocked: { label: 'Blocked', noun: 'blocked message', tone: 'neutral' },
};

/**
 * Parses a typed filter. Unless it has several alternatives, a tag with the `orderBy` prefix is the key.
 * @param {string} text @param {string | null} orderBy @returns {Omit<PendingQuery, 'state'>}
 */
export function parsePendingSearch(text, orderBy) {
  const tags = parseFilter(text);
  const key =
    orderBy !== null && tags.length === 1 && tags[0].find((tag) => tag.startsWith(orderBy));
  if (!key) return { key: '', tags };
  const others = tags[0].filter((tag) => tag !== key);
  return { key, tags: others.length === 0 ? [] : [others] };
}

export class PendingSearch {
  #orderBy;
  #query;
  #onQuery;
  #field = element('input', {
    id: 'pending-search',
    type: 'search',
    autocomplete: 'off',
    autocapitalize: 'none',
    spellcheck: 'false',
  });
  #choices;

  /** @param {string | null} orderBy @param {PendingQuery} query @param {(query: PendingQuery) => void} onQuery */
  constructor(orderBy, query, onQuery) {
    this.#orderBy = orderBy;
    this.#query = query;
    this.#onQuery = onQuery;
    const states = /** @type {PendingQuery['state'][]} */ (['', ...Object.keys(PENDING_STATES)]);
    this.#choices = states.map((state) => {
      const radio = element('input', { type: 'radio', name: 'state' });
      radio.addEventListener('change', () => this.#select({ ...this.#query, state }));
      return {
        state,
        radio,
        label: element('label', '', radio, state === '' ? 'All' : PENDING_STATES[state].label),
      };
    });
    const field = this.#field;
    field.ariaLabel = `Search pending messages by ${orderBy === null ? '' : 'key or '}tag`;
    field.placeholder = orderBy === null ? 'Tag' : `Key (${orderBy}…) or tag`;
    field.addEventListener('input', () => {
      if (field.value === '') this.search('');
    });
    const labels = this.#choices.map(({ label }) => label);
    const group = element(
      'div',
      { class: 'pending-states', role: 'radiogroup', 'aria-label': 'State' },
      ...labels,
    );
    const submit = element('button', { class: 'quiet small', type: 'submit' }, 'Search');
    this.root = element('form', 'pending-search', group, element('p', '', field, submit));
    this.root.addEventListener('submit', (event) => {
      event.preventDefault();
      this.search(field.value);
    });
    this.#showState();
  }

  /** A search covers all states, so that it finds the message that blocks a key. @param {string} text */
  search(text) {
    this.#field.value = text;
    this.#select({ state: '', ...parsePendingSearch(text, this.#orderBy) });
  }

  /** @param {PendingQuery} query */
  #select(query) {
    this.#query = query;
    this.#showState();
    this.#onQuery(query);
  }

  #showState() {
    for (const { state, radio, label } of this.#choices) {
      radio.checked = state === this.#query.state;
      // A node lists blocked messages only for one key.
      label.hidden = state === 'blocked' && this.#query.key === '';
    }
  }
}
