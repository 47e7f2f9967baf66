/**
 * Displays the status of this tab's appends: in the row of the message, or above the form if it has
 * no row.
 */

/** @import { OwnAppend } from '../data/appends.js' */
import { appendListeners, forget, ownAppends, sendAgain } from '../data/appends.js';
import { mayAppend, nodesFor } from '../data/cluster.js';
import { byId, element, setChildren, smallButton } from './dom.js';
import { counted, duration, shortened } from './format.js';

/** An append that gets a response within this time, in ms, is shown only in its row. */
const QUICK_MS = 2000;

/** Describes the nodes that an append is waiting for, or its outcome. @param {OwnAppend} tracked */
export function appendWords({ needed, acked, pending, state, tookMs, problem, lesson, messages }) {
  const all = messages.length === 1 ? '' : `${counted(messages.length, 'message')}, `;
  const asked = `${all}w=${needed}`;
  switch (state) {
    case 'waiting': {
      const missing = needed - acked.length;
      const isChoice = missing < pending.length;
      const whom = pending.join(isChoice ? ' or ' : ' and ');
      return `${asked} waiting for ${missing > 1 && isChoice ? `${missing} of ` : ''}${whom}`;
    }
    case 'acked':
      return `${asked} ${lesson === '' ? `acknowledged in ${duration(tookMs)}` : lesson}`;
    case 'given-up': {
      const why = needed > nodesFor('all') ? 'exceeds the number of members' : 'stopped waiting';
      return `${asked} ${why}; ${acked.length >= needed ? 'acknowledged since' : 'still replicating'}`;
    }
    case 'failed':
      return problem;
    default:
      return '';
  }
}

/** @param {OwnAppend} own */
function hasNoRow({ state, startedAt }) {
  const isLate = state === 'sent' && performance.now() - startedAt > QUICK_MS;
  return isLate || state === 'unknown' || state === 'failed';
}

/**
 * The list item of each append without a row, and the key it was rendered for.
 * @type {WeakMap<OwnAppend, {item: Element, said: string}>}
 */
const outboxItems = new WeakMap();

/** @param {OwnAppend} own */
function outboxItem(own) {
  const { state, messages, problem } = own;
  const said = JSON.stringify([state, problem, mayAppend()]);
  const known = outboxItems.get(own);
  if (known?.said === said) return known.item;
  const times = messages.length === 1 ? '' : ` × ${messages.length}`;
  const text = element('bdi', '', `${shortened(messages[0], 60) || 'empty'}${times}`);
  const doubt = state === 'unknown' ? ': it may or may not be in the log.' : '';
  const words = element(
    'span',
    'muted',
    state === 'sent' ? 'sent, no response yet' : problem + doubt,
  );
  const item = element('li', { 'data-state': state }, text, ' ', words);
  if (state !== 'sent') {
    const again = smallButton('Retry safely', () => sendAgain(own));
    again.title = 'The append has an idempotency key, so the log stores it only once.';
    again.disabled = !mayAppend();
    const drop = smallButton('Dismiss', () => forget(own));
    item.append(' ', again, ' ', drop);
  }
  outboxItems.set(own, { item, said });
  return item;
}

export function startOutbox() {
  appendListeners.push(() => {
    setChildren(byId('outbox'), ownAppends.filter(hasNoRow).toReversed().map(outboxItem));
  });
}
