/**
 * The list of consumers, and the panel with the dead letters of one. Counting a backlog costs the
 * master a search, so the list is polled only while it is expanded and the tab is visible.
 */

/** @import { ConsumerStatus, DeadLetter } from '../data/responses.d.ts' */
import { isWritable } from '../data/cluster.js';
import { fetchConsumers, fetchDeadLetters, retryDeadLetters } from '../data/consumers.js';
import { cutExcerpt } from '../data/message-cache.js';
import { byId, element, setChildren, setData, setText, smallButton } from './dom.js';
import { offerOtherToken } from './forbidden.js';
import { counted, duration, number, shortened } from './format.js';
import { showExcerpt } from './message-text.js';
import { openPanel } from './panel.js';
import { showMessage } from './row.js';

const CONSUMERS_POLL_MS = 1000;
/** Nodes count a backlog up to this number. */
const BACKLOG_COUNT_MAX = 100_000;
/** Dead letters come with their messages, which may be large. */
const DEAD_LETTERS_SHOWN = 20;
/** The number of characters shown of each. */
const DEAD_LETTER_LENGTH = 120;

/** The last list that was fetched. @type {ConsumerStatus[]} */
let consumerList = [];
/** @type {Map<string, ConsumerItem>} */
let consumerItems = new Map();
let isFetchingConsumers = false;

/** One consumer in the list. It is updated in place, so that its button keeps the focus. */
class ConsumerItem {
  #state = element('span', 'consumer-state');
  #selection = element('p', 'note');
  #warning = element('p', { class: 'note', 'data-kind': 'bad' });
  #backlog = element('dd', '');
  #inFlight = element('dd', '');
  #lag = element('dd', '');
  #dead = element('button', { class: 'link', type: 'button' });

  /** @param {string} name */
  constructor(name) {
    this.#dead.addEventListener('click', () => new DeadLetterPanel(name).open());
    const figures = Object.entries({
      Backlog: this.#backlog,
      'In flight': this.#inFlight,
      Lag: this.#lag,
      Dead: element('dd', '', this.#dead),
    }).map(([label, value]) => element('div', '', element('dt', 'muted', label), value));
    const parts = [this.#selection, element('dl', '', ...figures), this.#warning];
    const heading = element('div', 'consumer-head', element('h3', '', name), this.#state);
    this.node = element('li', { 'data-consumer': name }, heading, ...parts);
  }

  /** @param {ConsumerStatus} consumer */
  update(consumer) {
    const { name, backlog, inFlight, lagMs, dead, skipped, stopped } = consumer;
    const [state, tone] = consumerState(consumer);
    setText(this.#state, state);
    setData(this.#state, 'tone', tone);
    setText(this.#selection, selectionText(consumer));
    setText(this.#backlog, `${number(backlog)}${backlog >= BACKLOG_COUNT_MAX ? '+' : ''}`);
    setText(this.#inFlight, number(inFlight));
    setText(this.#lag, lagMs === 0 ? 'none' : duration(lagMs));
    setText(this.#dead, number(dead));
    setData(this.#dead, 'kind', dead > 0 ? 'bad' : '');
    this.#dead.setAttribute('aria-label', `${counted(dead, 'dead letter')} of ${name}`);
    const warnings = [
      stopped === undefined ? '' : `Stopped: ${stopped}.`,
      skipped === 0 ? '' : `Retention has skipped ${counted(skipped, 'message')}.`,
    ];
    setText(this.#warning, warnings.join(' ').trim());
  }
}

/** The label and the colour of a consumer's badge. @param {ConsumerStatus} consumer */
function consumerState({ stopped, inFlight, backlog }) {
  if (stopped !== undefined) return ['stopped', 'bad'];
  if (inFlight > 0) return ['processing', 'busy'];
  return backlog > 0 ? ['behind', 'warn'] : ['no backlog', 'good'];
}

/** Describes the filter and the order of a consumer. @param {ConsumerStatus} consumer */
function selectionText({ tags, orderBy }) {
  const alternatives = /** @type {string[][]} */ (Array.isArray(tags?.[0]) ? tags : [tags ?? []]);
  const filter = alternatives.map((all) => all.join(' and ')).join(', or ');
  const order = orderBy === null ? '' : `, ordered by "${orderBy}"`;
  return `${filter === '' ? 'All messages' : `Tagged ${shortened(filter, 120)}`}${order}`;
}

/** The oldest dead letters of a consumer. They are fetched again whenever their number changes. */
class DeadLetterPanel {
  #name;
  #summary = element('p', '');
  #outcome = element('p', { class: 'note', role: 'status' });
  #listNote = element('p', 'note', 'Loading…');
  #list = element('ul', 'dead-letters');
  #retryAll = smallButton('Retry all', () => this.#retry(null));
  /** The number of dead letters when they were last fetched; -1 to fetch them again. */
  #fetchedCount = -1;
  /** The list of consumers that led to the last fetch. @type {ConsumerStatus[] | null} */
  #fetchedFor = null;
  #isFetching = false;
  /** @type {HTMLButtonElement[]} */
  #retryButtons = [];

  /** @param {string} name */
  constructor(name) {
    this.#name = name;
  }

  open() {
    const actions = element('p', 'operations', this.#retryAll);
    const content = [this.#summary, actions, this.#outcome, this.#listNote, this.#list];
    openPanel(`Dead letters of ${this.#name}`, content, () => this.#refresh());
  }

  #refresh() {
    const dead = consumerList.find(({ name }) => name === this.#name)?.dead ?? 0;
    const part = dead > DEAD_LETTERS_SHOWN ? `; these are the oldest ${DEAD_LETTERS_SHOWN}` : '';
    const hint = dead === 0 || isWritable() ? '' : ' Retrying needs a writable master.';
    setText(this.#summary, `${counted(dead, 'dead letter')}${part}.${hint}`);
    this.#retryAll.hidden = dead < 2;
    for (const button of [this.#retryAll, ...this.#retryButtons]) button.disabled = !isWritable();
    // At most one fetch per successful poll, so none while the endpoint is down.
    if (dead !== this.#fetchedCount && consumerList !== this.#fetchedFor && !this.#isFetching)
      this.#fetch(dead);
  }

  /** @param {number} dead */
  async #fetch(dead) {
    this.#fetchedCount = dead;
    this.#fetchedFor = consumerList;
    this.#isFetching = true;
    try {
      const letters = dead === 0 ? [] : await fetchDeadLetters(this.#name, DEAD_LETTERS_SHOWN);
      this.#retryButtons = [];
      this.#list.replaceChildren(...letters.map((letter) => this.#item(letter)));
      setText(this.#listNote, '');
    } catch (error) {
      this.#fetchedCount = -1;
      setData(this.#listNote, 'kind', 'bad');
      setText(this.#listNote, `Cannot list them: ${/** @type {Error} */ (error).message}`);
    }
    this.#isFetching = false;
  }

  /** @param {DeadLetter} letter */
  #item({ seq, attempt, error, message }) {
    const retry = smallButton('Retry', () => this.#retry(seq), `Retry message ${seq}`);
    retry.disabled = !isWritable();
    this.#retryButtons.push(retry);
    const title = element('button', { class: 'link', type: 'button' }, `Message ${number(seq)}`);
    title.addEventListener('click', () => showMessage(seq));
    const excerpt = element('p', 'excerpt', '(not readable on this node)');
    if (message !== undefined)
      showExcerpt(
        excerpt,
        cutExcerpt({ text: message, length: message.length }, 0),
        DEAD_LETTER_LENGTH,
      );
    const reason = element('bdi', '', error || 'no error was reported');
    return element(
      'li',
      '',
      element('p', '', title, `, ${counted(attempt, 'attempt')}`),
      retry,
      excerpt,
      element('p', { class: 'note', 'data-kind': 'bad' }, reason),
    );
  }

  /** @param {number | null} seq null for all */
  async #retry(seq) {
    // The button is about to be removed.
    byId('panel-title').focus();
    try {
      this.#report(`Retried ${counted(await retryDeadLetters(this.#name, seq), 'message')}.`, '');
    } catch (error) {
      this.#report(`The retry failed: ${/** @type {Error} */ (error).message}`, 'bad');
      offerOtherToken(this.#outcome, error);
    }
    // The message may be dead again by the next poll, which leaves the number unchanged.
    this.#fetchedCount = -1;
    await pollConsumers();
  }

  /** @param {string} text @param {'bad' | ''} kind */
  #report(text, kind) {
    setText(this.#outcome, text);
    setData(this.#outcome, 'kind', kind);
  }
}

async function pollConsumers() {
  const isNeeded = !byId('consumers-body').hidden || document.querySelector('.dead-letters');
  if (!isNeeded || document.hidden || isFetchingConsumers) return;
  isFetchingConsumers = true;
  const result = await fetchConsumers();
  isFetchingConsumers = false;
  const note = byId('consumers-note');
  if (typeof result === 'string') {
    setText(note, consumerList.length > 0 ? `${result} These figures may be stale.` : result);
    return;
  }
  setText(note, result.length > 0 ? '' : 'No consumers yet. PUT /consumers/{name} creates one.');
  consumerList = result;
  consumerItems = new Map(
    result.map(({ name }) => [name, consumerItems.get(name) ?? new ConsumerItem(name)]),
  );
  for (const consumer of result) consumerItems.get(consumer.name)?.update(consumer);
  setChildren(
    byId('consumer-list'),
    [...consumerItems.values()].map(({ node }) => node),
  );
}

export function startConsumers() {
  const toggle = byId('consumers-toggle');
  const body = byId('consumers-body');
  toggle.addEventListener('click', () => {
    body.hidden = !body.hidden;
    toggle.setAttribute('aria-expanded', String(!body.hidden));
    pollConsumers();
  });
  setInterval(pollConsumers, CONSUMERS_POLL_MS);
}
