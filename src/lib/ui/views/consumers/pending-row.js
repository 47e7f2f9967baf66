/** Renders one pending message: its state, times, key, tags and writer, an excerpt of its text, and its error. */

/** @import { PendingMessage } from '../../data/responses.d.ts' */
import { cutExcerpt } from '../../data/message-cache.js';
import { listFilterTags } from '../../data/writer.js';
import { element, setText, smallButton } from '../dom.js';
import { counted, formatTime, number } from '../format.js';
import { showMessage } from '../log/row.js';
import { showExcerpt } from '../message-text.js';
import { createErrorNote, formatDueTime } from './pending-details.js';
import { PENDING_STATES } from './pending-search.js';

/** The number of characters shown of a message. */
const PENDING_TEXT_LENGTH = 200;

/** @typedef {{onRetry: () => void, onDiscard: () => void, onTag: ((tag: string) => void) | null}} RowHandlers */

/** @param {PendingMessage} pending @param {string | null} orderBy @param {RowHandlers['onTag']} onTag */
function createTagList({ tags = [], by }, orderBy, onTag) {
  const all = listFilterTags(tags, by);
  // The route `dead` does not report the key.
  const key = all.find((tag) => orderBy !== null && tag.startsWith(orderBy));
  const chips = all.map((tag, i) => {
    const [kind, label] = i < tags.length ? ['tag', tag] : ['writer', `by ${by}`];
    const classes = tag === key ? `${kind} order-key` : kind;
    if (onTag === null) return element('bdi', classes, label);
    const title = `Show the pending messages with this ${tag === key ? 'key' : kind}`;
    const chip = element('button', { class: classes, type: 'button', dir: 'auto', title }, label);
    chip.addEventListener('click', () => onTag(tag));
    return chip;
  });
  return element('p', 'chips', ...chips);
}

/** @param {PendingMessage} pending */
function createPendingHead({ seq, state, attempt, time }) {
  const { label, tone } = PENDING_STATES[state];
  const badge = element(
    'span',
    { class: 'consumer-state', 'data-tone': tone },
    label.toLowerCase(),
  );
  const title = element('button', { class: 'link', type: 'button' }, `Message ${number(seq)}`);
  title.addEventListener('click', () => showMessage(seq));
  const head = element('p', '', badge, ' ', title);
  if (attempt > 0) head.append(', ', element('span', 'attempts', counted(attempt, 'attempt')));
  if (time !== undefined)
    head.append(
      ', ',
      element('time', { datetime: time }, `appended ${formatTime(new Date(time))}`),
    );
  return head;
}

export class PendingRow {
  #pending;
  #due = element('b', 'due');

  /** @param {PendingMessage} pending @param {string | null} orderBy @param {RowHandlers} actions */
  constructor(pending, orderBy, { onRetry, onDiscard, onTag }) {
    const { seq, state, dueAt, error, message } = pending;
    this.#pending = pending;
    this.retry =
      state === 'dead'
        ? smallButton('Retry', onRetry, `Retry message ${seq}`)
        : smallButton('Retry now', onRetry, `Retry now: message ${seq}`);
    this.discard = smallButton('Discard', onDiscard, `Discard message ${seq}`);
    this.hasActions = state !== 'in-flight' && state !== 'blocked';
    this.retry.hidden = state === 'ready';
    const head = createPendingHead(pending);
    if (dueAt !== undefined) head.append(', ', this.#due);
    const excerpt = element('p', 'excerpt', '(not readable on this node)');
    if (message !== undefined)
      showExcerpt(
        excerpt,
        cutExcerpt({ text: message, length: message.length }, 0),
        PENDING_TEXT_LENGTH,
      );
    const details = [createTagList(pending, orderBy, onTag), excerpt];
    if (error || state === 'dead') details.push(createErrorNote(error ?? ''));
    this.root = element(
      'li',
      '',
      head,
      ...(this.hasActions ? [this.retry, ...details, this.discard] : details),
    );
  }

  /** @param {PendingMessage} pending */
  shows({ seq, id, state, dueAt, time }) {
    const own = this.#pending;
    return (
      own.seq === seq &&
      own.id === id &&
      own.state === state &&
      own.dueAt === dueAt &&
      own.time === time
    );
  }

  refreshDueTime() {
    const { dueAt } = this.#pending;
    if (dueAt !== undefined) setText(this.#due, formatDueTime(dueAt));
  }
}
