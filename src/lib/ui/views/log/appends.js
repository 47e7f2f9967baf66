/**
 * Displays the status of this tab's appends, and of all blocked ones: in the row of the message, or
 * above the form if it has no row in view.
 */

/** @import { TrackedAppend } from '../../data/appends.js' */
import {
  appendListeners,
  dismissAppend,
  refreshAppends,
  retryAppend,
  trackedAppends,
} from '../../data/appends.js';
import { acksFor, mayAppend, nodesFor } from '../../data/cluster.js';
import { awaitedW, startSharingWaits } from '../../data/shared-waits.js';
import { byId, element, setChildren, smallButton } from '../dom.js';
import { counted, duration, shortened } from '../format.js';
import { isAppendBlocked } from './streams-warning.js';

/** An append that gets a response within this time, in ms, is shown only in its row. */
const QUICK_MS = 2000;

/** @param {number} needed @param {{acked: string[], pending: string[]}} acks */
function waitText(needed, { acked, pending }) {
  const missing = needed - acked.length;
  // `acked` includes the master as soon as it has the message, which may not be durable yet.
  if (missing <= 0) return 'waits for its acknowledgement';
  const isChoice = missing < pending.length;
  const nodes = pending.join(isChoice ? ' or ' : ' and ');
  return `waits for ${missing > 1 && isChoice ? `${missing} of ` : ''}${nodes}`;
}

/**
 * The state of the append of a row, and its description. It may be the append of another client.
 * @param {number} seq @returns {[string, string]}
 */
export function rowStatus(seq) {
  const tracked = trackedAppends.find(({ seq: last, state, messages }) => {
    return last === seq || (state === 'waiting' && seq < last && seq > last - messages.length);
  });
  const w = tracked?.state === 'waiting' ? 0 : awaitedW(seq);
  if (w > 0) return ['waiting', `w=${w} ${waitText(w, acksFor(seq))}`];
  return tracked === undefined ? ['', ''] : [tracked.state, appendStatusText(tracked)];
}

/** Describes the nodes that an append is waiting for, or its outcome. @param {TrackedAppend} tracked */
function appendStatusText({ needed, acked, pending, state, tookMs, retryOutcome, messages }) {
  const all = messages.length === 1 ? '' : `${counted(messages.length, 'message')}, `;
  const prefix = `${all}w=${needed}`;
  switch (state) {
    case 'waiting':
      return `${prefix} ${waitText(needed, { acked, pending })}`;
    case 'acked':
      return `${prefix} ${retryOutcome === '' ? `acknowledged in ${duration(tookMs)}` : retryOutcome}`;
    case 'given-up': {
      const reason = needed > nodesFor('all') ? 'exceeds the number of members' : 'stopped waiting';
      return `${prefix} ${reason}; ${acked.length >= needed ? 'acknowledged since' : 'still replicating'}`;
    }
    default:
      return '';
  }
}

/** @param {TrackedAppend} append @param {(seq: number) => boolean} isRowInView */
function needsOutboxItem({ state, seq, startedAt, awaitsMaster }, isRowInView) {
  const isUnseen = state === 'sent' || (state === 'waiting' && !isRowInView(seq));
  const isLate = isUnseen && performance.now() - startedAt > QUICK_MS;
  return isLate || awaitsMaster || state === 'unknown' || state === 'failed';
}

/**
 * The list item of each append in the outbox, and the key it was rendered for.
 * @type {WeakMap<TrackedAppend, {item: Element, key: string}>}
 */
const outboxItems = new WeakMap();

/** @param {TrackedAppend} tracked */
function outboxItem(tracked) {
  const { state, messages, problem, retryOutcome, awaitsMaster } = tracked;
  const progress = awaitsMaster ? 'waits for the new master' : 'sent, no response yet';
  const isPending = state === 'sent' || state === 'waiting';
  const failure = `${problem} ${retryOutcome}`.trim();
  const status = isPending ? appendStatusText(tracked) || progress : failure;
  const mayRetry = mayAppend() && !isAppendBlocked('composer');
  const key = JSON.stringify([state, status, mayRetry]);
  const cached = outboxItems.get(tracked);
  if (cached?.key === key) return cached.item;
  const times = messages.length === 1 ? '' : ` × ${messages.length}`;
  const text = element('bdi', '', `${shortened(messages[0], 60) || 'empty'}${times}`);
  const item = element('li', { 'data-state': state }, text, ' ', element('span', 'muted', status));
  if (!isPending) {
    const retry = smallButton('Retry safely', () => retryAppend(tracked));
    retry.title = 'The append has an idempotency key, so the log stores it only once.';
    retry.disabled = !mayRetry;
    const dismiss = smallButton('Dismiss', () => dismissAppend(tracked));
    item.append(' ', retry, ' ', dismiss);
  }
  outboxItems.set(tracked, { item, key });
  return item;
}

/** @param {(seq: number) => boolean} isRowInView */
export function startOutbox(isRowInView) {
  startSharingWaits(refreshAppends);
  appendListeners.push(() => {
    const unseen = trackedAppends.filter((tracked) => needsOutboxItem(tracked, isRowInView));
    setChildren(byId('outbox'), unseen.toReversed().map(outboxItem));
  });
}
