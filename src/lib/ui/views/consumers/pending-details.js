/** Renders the error and the due time of a pending message. */

import { element, setText, smallButton } from '../dom.js';
import { duration, formatTime, shortened } from '../format.js';

/** The number of characters shown of a collapsed error. */
const ERROR_LENGTH_SHOWN = 200;
/** The number of lines shown of a collapsed error. */
const ERROR_LINES_SHOWN = 3;

/** A long error is collapsed, and has a button that expands it. @param {string} error */
export function createErrorNote(error) {
  const whole = error.trimEnd() || 'no error was reported';
  const lines = whole.split('\n');
  const head = lines.slice(0, ERROR_LINES_SHOWN).join('\n');
  const collapsed = shortened(head === whole ? whole : `${head}…`, ERROR_LENGTH_SHOWN);
  const text = element('bdi', 'dead-error', collapsed);
  const note = element('p', { class: 'note', 'data-kind': 'bad' }, text);
  if (collapsed === whole) return note;
  let isExpanded = false;
  const toggle = smallButton('Show the whole error', () => {
    isExpanded = !isExpanded;
    setText(text, isExpanded ? whole : collapsed);
    setText(toggle, isExpanded ? 'Collapse the error' : 'Show the whole error');
  });
  toggle.className = 'link';
  note.append(toggle);
  return note;
}

/** `due in 3 min (17:03:59)` @param {string} time in ISO 8601 */
export function formatDueTime(time) {
  const dueAt = new Date(time);
  const seconds = Math.ceil((dueAt.getTime() - Date.now()) / 1000);
  const wait = seconds > 0 ? `in ${duration(seconds * 1000).replace('.0 ', ' ')}` : 'now';
  return `due ${wait} (${formatTime(dueAt)})`;
}
