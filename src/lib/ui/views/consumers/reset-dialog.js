/** The dialog that resets a consumer. Its button is enabled only while it shows the effect of the chosen position. */

/** @import { ResetPreview } from '../../data/responses.d.ts' */
import { newKey, ResponseError } from '../../data/api.js';
import { health, logStart } from '../../data/cluster.js';
import { findConsumer } from '../../data/consumer-monitor.js';
import { previewReset, resetConsumer } from '../../data/consumers.js';
import { throttled } from '../../data/throttle.js';
import { resolveTypedTime } from '../../data/typed-time.js';
import { openConfirmation } from '../confirmation.js';
import { byId, element, setData, setText } from '../dom.js';
import { addTimeZone, number } from '../format.js';
import { formatCount } from './consumer-status.js';

/** Workers keep running, so the preview is renewed this often, in ms. */
const PREVIEW_REFRESH_MS = 3000;
/** The least time between two previews while the user types, in ms. */
const PREVIEW_THROTTLE_MS = 250;

const TIME_HINT = 'Enter a time, such as 10m (ago), 17:30, yesterday or 2026-12-24 18:00.';
/** `24 Dec 2026, 17:03:59 CET` */
const zonedTime = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'long' });

/** @param {number} count */
function countMessages(count) {
  return `${formatCount(count)} message${count === 1 ? '' : 's'}`;
}

/** @param {ResetPreview} preview */
function describeDeadLetters({ from, dropped }) {
  if (dropped === 0) return 'Its dead letters are delivered again.';
  if (from > (health?.length ?? from)) return 'Its dead letters are dropped.';
  return `Dead letters before seq ${number(from)} are dropped; the others are delivered again.`;
}

/**
 * The first line is the headline: the loss if there is one, and otherwise the replay.
 * @param {string} name @param {ResetPreview} preview @param {string | undefined} since the typed time
 */
function describePreview(name, preview, since) {
  const { from, replayed, dropped } = preview;
  const consumer = findConsumer(name);
  const time =
    since === undefined
      ? ''
      : `, the first since ${zonedTime.format(resolveTypedTime(since, Date.now()))}`;
  const [headline, ...details] = [
    dropped === 0 ? '' : `Warning: ${countMessages(dropped)} will be skipped unfinished.`,
    dropped > 0 && replayed === 0 ? '' : `${countMessages(replayed)} will be delivered again.`,
    `The consumer ${consumer?.paused ? 'stays paused, and then ' : ''}continues at seq ${number(from)}${time}.`,
    consumer?.dead ? describeDeadLetters(preview) : '',
    consumer?.orderBy ? 'With orderBy, the counts can be estimates.' : '',
  ].filter(Boolean);
  return `${headline}\n${details.join(' ')}`;
}

export class ResetDialog {
  #name;
  #onEnd;
  #failure = element('p', { class: 'note', role: 'alert', 'data-kind': 'bad' });
  /** The preview of the current input; null while there is none. @type {ResetPreview | null} */
  #preview = null;
  /** Counts the changes of the input, to detect stale previews. */
  #changes = 0;
  /**
   * The last request for the current input. It is sent again unchanged, so that it takes effect once.
   * @type {{body: Parameters<typeof resetConsumer>[1], key: string} | null}
   */
  #request = null;
  #isSending = false;
  #requestPreview = throttled(PREVIEW_THROTTLE_MS, () => this.#loadPreview());
  #parts;

  /** @param {string} name @param {(outcome: string, kind: 'bad' | '') => void} onEnd */
  constructor(name, onEnd) {
    this.#name = name;
    this.#onEnd = onEnd;
    const fields = /** @type {HTMLTemplateElement} */ (byId('reset-fields')).content.cloneNode(
      true,
    );
    this.#parts = openConfirmation(`Reset ${name}`, [fields, this.#failure], 'Reset', () =>
      this.#send(),
    );
    const { dialog, form } = this.#parts;
    form.addEventListener('input', ({ target }) => {
      const field = /** @type {HTMLInputElement} */ (target);
      if (field.type === 'text') this.#field('target').value = field.name;
      this.#invalidate();
    });
    const timer = setInterval(this.#requestPreview, PREVIEW_REFRESH_MS);
    dialog.addEventListener('close', () => clearInterval(timer));
    this.#invalidate();
  }

  /** @param {string} name */
  #field(name) {
    return /** @type {HTMLInputElement} */ (this.#parts.form.elements.namedItem(name));
  }

  #invalidate() {
    this.#changes += 1;
    this.#request = null;
    setText(this.#failure, '');
    this.#show(null, 'Counting…');
    this.#requestPreview();
  }

  /** The query of the preview, or a hint if the input is incomplete. @returns {Record<string, string> | string} */
  #readTarget() {
    const target = this.#field('target').value;
    if (target === 'start') return { from: String(logStart()) };
    if (target === 'end') return { from: 'end' };
    const text = this.#field(target).value.trim();
    if (target === 'since') return text === '' ? TIME_HINT : { since: addTimeZone(text) };
    const seq = /^[\d,]+$/.test(text) ? Number(text.replaceAll(',', '')) : 0;
    const last = (health?.length ?? 0) + 1;
    if (seq >= logStart() && seq <= last) return { from: String(seq) };
    return `Enter a seq from ${number(logStart())} to ${number(last)}.`;
  }

  async #loadPreview() {
    if (!this.#parts.dialog.open) return;
    const target = this.#readTarget();
    if (typeof target === 'string') return this.#show(null, target);
    const changes = this.#changes;
    const result = await previewReset(this.#name, target).catch(
      (/** @type {Error} */ error) => error,
    );
    if (changes !== this.#changes || !this.#parts.dialog.open) return;
    if (!(result instanceof Error)) {
      const text = describePreview(this.#name, result, target.since);
      this.#show(result, text, result.dropped > 0 ? 'bad' : '');
    } else if (result instanceof ResponseError && result.message.includes("'since' must"))
      this.#show(null, `This is not a valid time. ${TIME_HINT}`, 'bad');
    else this.#show(null, `Cannot count the messages: ${result.message}`, 'bad');
  }

  /** @param {ResetPreview | null} preview @param {string} text @param {'bad' | ''} [kind] */
  #show(preview, text, kind = '') {
    const note = byId('reset-preview');
    // Screen readers announce the effect of an input, but not each renewal.
    note.ariaLive = this.#preview === null ? 'polite' : 'off';
    this.#preview = preview;
    this.#parts.submit.disabled = preview === null;
    const [headline, details] = text.split('\n');
    if (preview === null) setText(note, text);
    else if (note.textContent !== text)
      note.replaceChildren(element('strong', '', headline), `\n${details}`);
    setData(note, 'kind', kind);
    setData(note, 'counted', String(preview !== null));
  }

  async #send() {
    if (this.#preview === null || this.#isSending) return;
    // A relative time is sent as the seq that the user has seen.
    const from = this.#field('target').value === 'end' ? 'end' : this.#preview.from;
    this.#request ??= { body: { from, newKeys: this.#field('newKeys').checked }, key: newKey() };
    const { body, key } = this.#request;
    this.#isSending = true;
    try {
      await resetConsumer(this.#name, body, key);
      this.#parts.dialog.close();
      const position = body.from === 'end' ? 'the end of the log' : `seq ${number(body.from)}`;
      this.#onEnd(`Reset to ${position}.`, '');
    } catch (error) {
      this.#showFailure(/** @type {Error} */ (error));
    }
    this.#isSending = false;
  }

  /** @param {Error} error */
  #showFailure(error) {
    const isRejected = error instanceof ResponseError && error.status < 500;
    // The next attempt may need another seq, for example after a trim.
    if (isRejected) this.#request = null;
    const text = `The reset ${isRejected ? 'failed' : 'is not confirmed'}: ${error.message}.`;
    if (!this.#parts.dialog.open) return this.#onEnd(text, 'bad');
    const advice = isRejected ? '' : ' Pressing Reset again is safe: it takes effect once.';
    setText(this.#failure, text + advice);
  }
}
