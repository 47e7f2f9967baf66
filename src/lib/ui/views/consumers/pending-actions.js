/** Retries and discards pending messages. Each action applies only to the messages that were shown or counted. */

/** @import { Listed } from '../../data/pending-selection.js' */
import { NotSentError } from '../../data/api.js';
import { findConsumer, reloadConsumers } from '../../data/consumer-monitor.js';
import { discardPending, retryPending } from '../../data/consumers.js';
import { scanPending, scanUnchanged } from '../../data/pending-selection.js';
import { openConfirmation } from '../confirmation.js';
import { element, setNote, setText } from '../dom.js';
import { counted, number } from '../format.js';

const PENDING_ACTIONS = {
  retry: {
    label: 'Retry',
    subject: 'The retry',
    doing: 'Retrying',
    done: 'Retried',
    send: retryPending,
    explain: () => 'The dead letters have changed since they were shown.',
  },
  discard: {
    label: 'Discard',
    subject: 'Discarding',
    doing: 'Discarding',
    done: 'Discarded',
    send: discardPending,
    explain: (/** @type {string} */ name) =>
      `A discarded message counts as acknowledged. It stays in the log, but only a replay or a reset delivers it to ${name} again.`,
  },
};

/** @typedef {keyof typeof PENDING_ACTIONS} PendingAction */
/**
 * Runs a write on these messages, and reports its outcome. The write gets a function that shows its progress.
 * @typedef {(subject: string, selected: Listed[], write: (showProgress: (text: string) => void) => Promise<string>) => void} RunChange
 */

/** @param {Listed[]} selected */
function describeChanged(selected) {
  const [{ seq, state }] = selected;
  if (selected.length > 1) return 'they were retried, reset or discarded meanwhile';
  const change = state === 'dead' ? 'was retried, reset or discarded' : 'changed its state';
  return `message ${number(seq)} ${change} meanwhile`;
}

export class PendingActions {
  #name;
  #run;

  /** @param {string} name @param {RunChange} run */
  constructor(name, run) {
    this.#name = name;
    this.#run = run;
  }

  /** @param {PendingAction} action @param {Listed[]} selected */
  apply(action, selected) {
    const { subject, doing, done, send } = PENDING_ACTIONS[action];
    this.#run(subject, selected, async (showProgress) => {
      let count = 0;
      const formatProgress = () => `${number(count)} of ${number(selected.length)}`;
      try {
        for await (const unchanged of scanUnchanged(this.#name, selected)) {
          count += await send(this.#name, unchanged);
          if (count < selected.length) showProgress(`${doing}: ${formatProgress()}.`);
        }
      } catch (error) {
        // The outcome is that of the last request only.
        if (count > 0)
          /** @type {Error} */ (error).message += `. ${done} ${formatProgress()} before that.`;
        throw error;
      }
      if (count === 0)
        throw new NotSentError(409, `${describeChanged(selected)}. Nothing was changed.`);
      if (action === 'discard' && selected.length === 1)
        return `${done} message ${number(selected[0].seq)}.`;
      const left = selected.length - count;
      const rest = left === 0 ? '' : ` The other ${number(left)} had changed meanwhile.`;
      return `${done} ${counted(count, 'message')}.${rest}`;
    });
  }

  /**
   * Retries all dead letters with one request, which spares listing them. If they are no longer the
   * ones that were shown, it asks first.
   * @param {Listed[]} rows the current page
   */
  retryAll(rows) {
    const shownCount = findConsumer(this.#name)?.dead;
    this.#run(PENDING_ACTIONS.retry.subject, rows, async () => {
      let unchanged = 0;
      for await (const page of scanUnchanged(this.#name, rows)) unchanged += page.length;
      await reloadConsumers();
      if (unchanged === rows.length && findConsumer(this.#name)?.dead === shownCount)
        return `Retried ${counted(await retryPending(this.#name, null), 'message')}.`;
      this.confirmAll('retry');
      return '';
    });
  }

  /** @param {Listed} message */
  confirmDiscard(message) {
    this.#openDialog('discard', `message ${number(message.seq)}`, [message]);
  }

  /** The dialog lists the dead letters first, so that its count stands for specific messages. @param {PendingAction} action */
  async confirmAll(action) {
    /** @type {Listed[]} */
    const selected = [];
    const { dialog, heading, submit, note } = this.#openDialog(
      action,
      'all dead letters',
      selected,
    );
    submit.disabled = true;
    setNote(note, 'Counting…');
    try {
      for await (const page of scanPending(this.#name, 'dead')) {
        if (!dialog.open) return;
        selected.push(...page);
        setNote(note, `Counting… ${number(selected.length)}`);
      }
    } catch (error) {
      return setNote(note, `Cannot count them: ${/** @type {Error} */ (error).message}`, 'bad');
    }
    setText(
      heading,
      `${PENDING_ACTIONS[action].label} ${counted(selected.length, 'dead letter')}?`,
    );
    setNote(note, selected.length === 0 ? 'No dead letters are left.' : '');
    submit.disabled = selected.length === 0;
  }

  /** @param {PendingAction} action @param {string} what @param {Listed[]} selected */
  #openDialog(action, what, selected) {
    const { label, explain } = PENDING_ACTIONS[action];
    const note = element('p', 'note');
    const content = [element('p', '', explain(this.#name)), note];
    const parts = openConfirmation(`${label} ${what}?`, content, label, () => {
      parts.dialog.close();
      this.apply(action, selected);
    });
    // The count arrives after the dialog has been announced.
    parts.heading.ariaLive = 'polite';
    return { ...parts, note };
  }
}
