/** The dead letters of a consumer, a page at a time, with buttons to retry or discard them. */

/** @import { ConsumerStatus, DeadLetter } from '../../data/responses.d.ts' */
/** @import { Obstacle } from '../../data/rights.js' */
import { consumerList, findConsumer, reloadConsumers } from '../../data/consumer-monitor.js';
import {
  discardIfStillDead,
  discardOldest,
  fetchDeadLetters,
  retryDeadLetters,
} from '../../data/consumers.js';
import { findObstacle } from '../../data/rights.js';
import { openConfirmation } from '../confirmation.js';
import { element, setChildren, setData, setText, smallButton } from '../dom.js';
import { disableFor, reportOutcome, showObstacle } from '../forbidden.js';
import { counted, number } from '../format.js';
import { createDeadLetterRow } from './dead-letter-row.js';
import { OutcomeNote } from './outcome-note.js';

/** Dead letters come with their messages, which may be large. */
const DEAD_LETTERS_SHOWN = 20;

/** @typedef {{letter: DeadLetter, root: Element, retry: HTMLButtonElement, discard: HTMLButtonElement}} DeadLetterItem */

/** One note for both kinds of buttons. @param {Obstacle | null} toRetry @param {Obstacle | null} toDiscard */
function combineObstacles(toRetry, toDiscard) {
  if (toDiscard === null) return toRetry;
  if (!toDiscard.isToken) return findObstacle('Retrying or discarding', 'API_TOKEN');
  return { ...toDiscard, text: `Retrying needs the API_TOKEN. ${toDiscard.text}` };
}

/** The page is fetched again whenever the number of dead letters changes. */
export class DeadLetterList {
  #name;
  #heading;
  #summary = element('p', '');
  #obstacle = element('p', 'note');
  #outcome = new OutcomeNote(element('p', { class: 'note', role: 'status' }));
  #listNote = element('p', 'note');
  #list = element('ul', 'dead-letters');
  #retryAll = smallButton('Retry all', () => this.#retry(null));
  #discardAll = smallButton('Discard all', () => this.#confirmDiscard(null));
  #previous = smallButton('Previous', () => this.#turnTo(this.#pageStarts.slice(0, -1)));
  #next = smallButton('Next', () => this.#turnTo([...this.#pageStarts, this.#nextStart]));
  /** The first seq of each page up to the current one. */
  #pageStarts = [1];
  /** The first seq of the next page; 0 if there is none. */
  #nextStart = 0;
  /** The number of dead letters when they were last fetched; -1 to fetch them again. */
  #fetchedCount = -1;
  /** The list of consumers that led to the last fetch. @type {ConsumerStatus[] | null} */
  #fetchedFor = null;
  #isFetching = false;
  /** @type {DeadLetterItem[]} */
  #items = [];

  /** @param {string} name @param {HTMLElement} heading gets the focus when a button is about to be removed */
  constructor(name, heading) {
    this.#name = name;
    this.#heading = heading;
    const actions = element('p', 'operations', this.#retryAll, this.#discardAll);
    const head = element('div', 'dead-head', this.#summary, actions);
    const pager = element('p', 'operations', this.#previous, this.#next);
    const notes = [this.#obstacle, this.#outcome.root, this.#listNote];
    this.root = element('div', 'dead-list', head, ...notes, this.#list, pager);
  }

  get #count() {
    return findConsumer(this.#name)?.dead ?? 0;
  }

  clearOutcome() {
    this.#outcome.clear();
  }

  refresh() {
    const dead = this.#count;
    this.#outcome.clearIfOutdated(dead);
    const page = this.#pageStarts.length;
    // Earlier pages may have shrunk since they were shown.
    const pages = Math.max(
      Math.ceil(dead / DEAD_LETTERS_SHOWN),
      this.#nextStart > 0 ? page + 1 : page,
    );
    const part = pages > 1 ? `, oldest first; page ${page} of ${pages}` : '';
    setText(
      this.#summary,
      dead === 0 ? 'No dead letters.' : `${counted(dead, 'dead letter')}${part}.`,
    );
    this.#retryAll.hidden = dead < 2;
    this.#discardAll.hidden = dead < 2;
    this.#previous.hidden = page === 1;
    this.#next.hidden = this.#nextStart === 0;
    const toRetry = findObstacle('Retrying', 'API_TOKEN');
    const toDiscard = findObstacle('Discarding', 'APPEND_TOKEN');
    for (const { retry, discard } of [
      ...this.#items,
      { retry: this.#retryAll, discard: this.#discardAll },
    ]) {
      disableFor(retry, toRetry);
      disableFor(discard, toDiscard);
    }
    showObstacle(this.#obstacle, dead === 0 ? null : combineObstacles(toRetry, toDiscard));
    // At most one fetch per successful poll, so none while the endpoint is down.
    if (dead !== this.#fetchedCount && consumerList !== this.#fetchedFor && !this.#isFetching)
      this.#fetch(dead);
  }

  /** @param {number[]} pageStarts */
  #turnTo(pageStarts) {
    this.#heading.focus();
    this.#pageStarts = pageStarts;
    // A second click must not turn from the page that is being replaced.
    this.#nextStart = 0;
    this.#fetchedCount = -1;
    this.#fetchedFor = null;
    this.refresh();
  }

  /** @param {number} dead */
  async #fetch(dead) {
    this.#fetchedCount = dead;
    this.#fetchedFor = consumerList;
    this.#isFetching = true;
    const starts = this.#pageStarts;
    try {
      const from = starts[starts.length - 1];
      const letters =
        dead === 0 ? [] : await fetchDeadLetters(this.#name, from, DEAD_LETTERS_SHOWN + 1);
      if (starts === this.#pageStarts && letters.length === 0 && starts.length > 1)
        this.#turnTo(dead === 0 ? [1] : starts.slice(0, -1));
      if (starts === this.#pageStarts) this.#showPage(letters);
      setText(this.#listNote, '');
    } catch (error) {
      this.#fetchedCount = -1;
      setData(this.#listNote, 'kind', 'bad');
      setText(this.#listNote, `Cannot list them: ${/** @type {Error} */ (error).message}`);
    }
    this.#isFetching = false;
    this.refresh();
  }

  /** Items that remain are kept, so that their buttons keep the focus. @param {DeadLetter[]} letters */
  #showPage(letters) {
    this.#nextStart = letters[DEAD_LETTERS_SHOWN]?.seq ?? 0;
    this.#items = letters.slice(0, DEAD_LETTERS_SHOWN).map((letter) => {
      return this.#items.find((item) => item.letter.id === letter.id) ?? this.#createItem(letter);
    });
    setChildren(
      this.#list,
      this.#items.map(({ root }) => root),
    );
  }

  /** @param {DeadLetter} letter @returns {DeadLetterItem} */
  #createItem(letter) {
    const { seq } = letter;
    const retry = smallButton('Retry', () => this.#retry(seq), `Retry message ${seq}`);
    const discard = smallButton(
      'Discard',
      () => this.#confirmDiscard(letter),
      `Discard message ${seq}`,
    );
    return { letter, root: createDeadLetterRow(letter, retry, discard), retry, discard };
  }

  /** @param {number | null} seq null for all */
  #retry(seq) {
    this.#change('The retry', async () => {
      return `Retried ${counted(await retryDeadLetters(this.#name, seq), 'message')}.`;
    });
  }

  /** @param {DeadLetter | null} letter null for all */
  #confirmDiscard(letter) {
    const count = letter === null ? this.#count : 1;
    const what = letter === null ? counted(count, 'dead letter') : `message ${number(letter.seq)}`;
    const effect = `A discarded message counts as acknowledged. It stays in the log, but only a reset delivers it to ${this.#name} again.`;
    const { dialog } = openConfirmation(
      `Discard ${what}?`,
      [element('p', '', effect)],
      'Discard',
      () => {
        dialog.close();
        this.#change('Discarding', () => this.#discard(letter, count));
      },
    );
  }

  /** @param {DeadLetter | null} letter @param {number} count */
  async #discard(letter, count) {
    if (letter !== null) {
      const what = `message ${number(letter.seq)}`;
      if (await discardIfStillDead(this.#name, letter)) return `Discarded ${what}.`;
      throw new Error(`${what} was retried, reset or discarded meanwhile. Nothing was changed.`);
    }
    let discarded = 0;
    for await (const size of discardOldest(this.#name, count)) {
      discarded += size;
      setText(this.#outcome.root, `Discarding: ${number(discarded)} of ${number(count)}.`);
    }
    return `Discarded ${counted(discarded, 'message')}.`;
  }

  /** @param {string} what @param {() => Promise<string>} request */
  async #change(what, request) {
    this.#heading.focus({ preventScroll: true });
    this.#outcome.clear();
    await reportOutcome(this.#outcome.root, what, request);
    // A retried message may be dead again by the next poll, which leaves the number unchanged.
    this.#fetchedCount = -1;
    await reloadConsumers();
    this.#outcome.keepWhile(this.#count);
    this.refresh();
  }
}
