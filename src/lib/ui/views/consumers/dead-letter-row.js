/** Renders one dead letter: its time, tags, an excerpt of its message, and its error. */

/** @import { DeadLetter } from '../../data/responses.d.ts' */
import { cutExcerpt } from '../../data/message-cache.js';
import { element, setText, smallButton } from '../dom.js';
import { counted, formatTime, number, shortened } from '../format.js';
import { showMessage } from '../log/row.js';
import { showExcerpt } from '../message-text.js';

/** The number of characters shown of a message, and of a collapsed error. */
const DEAD_LETTER_LENGTH = 200;
/** The number of lines shown of a collapsed error. */
const ERROR_LINES_SHOWN = 3;

/** A long error is collapsed, and has a button that expands it. @param {string} error */
function createErrorNote(error) {
  const whole = error.trimEnd() || 'no error was reported';
  const lines = whole.split('\n');
  const head = lines.slice(0, ERROR_LINES_SHOWN).join('\n');
  const collapsed = shortened(head === whole ? whole : `${head}…`, DEAD_LETTER_LENGTH);
  const text = element('bdi', 'dead-error', collapsed);
  const note = element('p', { class: 'note', 'data-kind': 'bad' }, text);
  if (collapsed === whole) return note;
  let isExpanded = false;
  const toggle = smallButton('Show the whole error', () => {
    isExpanded = !isExpanded;
    setText(text, isExpanded ? whole : collapsed);
    setText(toggle, isExpanded ? 'Collapse the error' : 'Show the whole error');
  });
  note.append(toggle);
  return note;
}

/** @param {DeadLetter} letter @param {Element} retry @param {Element} discard */
export function createDeadLetterRow(letter, retry, discard) {
  const { seq, attempt, error, message, time, tags = [] } = letter;
  const title = element('button', { class: 'link', type: 'button' }, `Message ${number(seq)}`);
  title.addEventListener('click', () => showMessage(seq));
  const head = element(
    'p',
    '',
    title,
    ', ',
    element('span', 'attempts', counted(attempt, 'attempt')),
  );
  if (time !== undefined)
    head.append(
      ', ',
      element('time', { datetime: time }, `appended ${formatTime(new Date(time))}`),
    );
  const excerpt = element('p', 'excerpt', '(not readable on this node)');
  if (message !== undefined)
    showExcerpt(
      excerpt,
      cutExcerpt({ text: message, length: message.length }, 0),
      DEAD_LETTER_LENGTH,
    );
  const chips = tags.map((tag) => element('bdi', 'tag', tag));
  const tagList = element('p', 'chips', ...chips);
  return element('li', '', head, retry, tagList, excerpt, createErrorNote(error), discard);
}
