/** Fault injection controls for a secondary. The master forwards the settings to it. */

/** @import { Faults } from '../../data/responses.d.ts' */
import { isAuthorized, ResponseError } from '../../data/api.js';
import { nodeViews, reorderingNodes } from '../../data/cluster.js';
import { getFaults, isTakenDown, putFaults } from '../../data/faults.js';
import { sleep, throttled } from '../../data/throttle.js';
import { element, setNote, setText, smallButton } from '../dom.js';
import { offerOtherToken } from '../forbidden.js';

const RATE = {
  max: 1,
  step: 0.05,
  presets: [0, 0.25, 0.5, 1],
  format: (/** @type {number} */ rate) =>
    rate === 0 ? 'never' : `${Number((rate * 100).toPrecision(3))} %`,
};

/**
 * `presets` are common values that get a button. `short` is the label in the summary.
 * @type
 *   {{name: Exclude<keyof Faults, 'reorder' | 'partitionMs'>, label: string, short: string, max: number, step: number, presets: number[], format: (value: number) => string}[]}
 */
const FAULT_SLIDERS = [
  {
    name: 'delayMs',
    label: 'Delay',
    short: 'delay',
    max: 10_000,
    step: 100,
    presets: [0, 1000, 5000, 10_000],
    format: (ms) => (ms === 0 ? 'none' : `${ms / 1000} s`),
  },
  { name: 'errorRate', label: 'Error before applying', short: 'errors', ...RATE },
  { name: 'errorAfterApplyRate', label: 'Ack lost after applying', short: 'lost acks', ...RATE },
];

const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };
/** How long the gap stays visible when messages are reordered, in ms. */
const REORDER_DELAY_MS = 5000;

/** How often the faults are polled, in ms. Other clients may change them too. */
const FAULTS_POLL_MS = 2000;
/** How often the nodes are checked for a due poll, in ms. */
const FAULTS_TICK_MS = 500;

/** @type {Map<string, FaultPanel>} */
const faultPanels = new Map();

/** Returns the node's panel, which is refreshed even while it is closed. @param {string} id */
export function getFaultPanel(id) {
  const panel = faultPanels.get(id) ?? new FaultPanel(id);
  faultPanels.set(id, panel);
  return panel;
}

/**
 * Polls the nodes that the master reports on, and those that are taken down. It polls one at a time,
 * so that hung nodes cannot use up the browser's six connections.
 */
export async function pollFaults() {
  for (;;) {
    for (const { id, status, peer } of nodeViews()) {
      const isWatched = status !== 'unknown' && (peer !== null || isTakenDown(id));
      if (isWatched && isAuthorized() && !document.hidden) await getFaultPanel(id).refresh(status);
    }
    await sleep(FAULTS_TICK_MS);
  }
}

class FaultPanel {
  /** The faults that the node last reported, in one line; empty if they are unknown. */
  summary = element('span', 'fault-summary');
  root = element('fieldset', 'fault');
  #id;
  #note = element('p', { class: 'note', role: 'status' });
  /** The displayed faults. @type {Faults} */
  #faults = NO_FAULTS;
  /** One function per control, which syncs it with `#faults`. @type {(() => void)[]} */
  #controls = [];
  /** Counts the user's changes, to detect stale responses. */
  #changes = 0;
  /** Changes not yet sent. @type {Partial<Faults>} */
  #unsent = {};
  #send = throttled(200, () => this.#flush());
  /**
   * The time of the next poll. Infinity while a change is in flight, if the secondary has no
   * fault injection, or if it is down and has not responded.
   */
  #readAt = 0;
  /** The node's status at the last refresh. A new status is a reason to poll. */
  #status = '';

  /** @param {string} id */
  constructor(id) {
    this.#id = id;
    const none = () => this.#change({ ...NO_FAULTS, reorder: false });
    const reset = smallButton('Clear faults', none, `Clear faults on ${id}`);
    const head = element('div', 'fault-head', element('h3', '', 'Inject faults'), reset);
    const sliders = FAULT_SLIDERS.map((slider) => this.#slider(slider));
    this.root.append(head, ...sliders, this.#reorderSwitch(), this.#note);
    for (const show of this.#controls) show();
  }

  /** Returns the controls without an old note, and polls again even after a 404. */
  open() {
    setNote(this.#note, '');
    this.#readAt = 0;
    return this.root;
  }

  /** Shows the node's current faults, unless the user is changing them. @param {string} status */
  async refresh(status) {
    if (status !== this.#status) this.#readAt = 0;
    this.#status = status;
    if (performance.now() < this.#readAt) return;
    this.#readAt = performance.now() + FAULTS_POLL_MS;
    const changes = this.#changes;
    try {
      const faults = await getFaults(this.#id);
      this.#summarize(faults);
      if (changes !== this.#changes || this.root.querySelector('input:active') !== null) return;
      // Clear the note that explained why the panel was disabled.
      if (this.root.disabled) setNote(this.#note, '');
      this.root.disabled = false;
      this.#show(faults);
    } catch (error) {
      const httpStatus = error instanceof ResponseError ? error.status : 0;
      const isDown = status !== 'Healthy' && httpStatus === 503;
      if (isDown || httpStatus === 404) this.#readAt = Number.POSITIVE_INFINITY;
      const { message } = /** @type {Error} */ (error);
      this.#disable(isDown ? 'The node is down, so its faults cannot be set.' : message);
    }
  }

  /** @param {Faults} faults */
  #show(faults) {
    this.#faults = faults;
    for (const show of this.#controls) show();
    if (faults.reorder) reorderingNodes.add(this.#id);
    else reorderingNodes.delete(this.#id);
  }

  /** @param {string} reason */
  #disable(reason) {
    this.root.disabled = true;
    setText(this.summary, '');
    setNote(this.#note, reason);
  }

  /** @param {Faults} faults */
  #summarize(faults) {
    const active = FAULT_SLIDERS.filter(({ name }) => faults[name] > 0);
    const parts = active.map(({ name, short, format }) => `${short} ${format(faults[name])}`);
    if (faults.reorder) parts.push('out of order');
    const text = parts.map((part) => part.replaceAll(' ', '\u00a0')).join(', ');
    setNote(this.summary, text || 'no faults', text === '' ? '' : 'warn');
  }

  /** @param {typeof FAULT_SLIDERS[number]} slider */
  #slider({ name, label, max, step, presets, format }) {
    const id = `${name}-${this.#id}`;
    const full = `${label}, ${this.#id}`;
    const input = element('input', { type: 'range', min: 0, max, step, id, 'aria-label': full });
    const output = element('span', { class: 'fault-value', 'aria-hidden': 'true' });
    input.addEventListener('input', () => this.#change({ [name]: Number(input.value) }));
    const buttons = presets.map((value) => {
      const text = value === 0 ? 'Off' : format(value);
      return smallButton(text, () => this.#change({ [name]: value }), `${full}: ${text}`);
    });
    this.#controls.push(() => {
      const value = this.#faults[name];
      input.value = String(value);
      input.setAttribute('aria-valuetext', format(value));
      setNote(output, format(value), value > 0 ? 'warn' : '');
      for (const [i, button] of buttons.entries())
        button.ariaPressed = String(presets[i] === value);
    });
    const segments = element('div', 'segments', ...buttons);
    return element('div', 'slider', element('label', { for: id }, label), output, input, segments);
  }

  /**
   * The switch that makes every second message arrive first. The delay sets how long the gap
   * lasts.
   */
  #reorderSwitch() {
    const label = 'Deliver messages out of order';
    const input = element('input', { type: 'checkbox', 'aria-label': `${label}, ${this.#id}` });
    input.addEventListener('change', () => {
      const reorder = input.checked;
      const advice = 'Append two messages: the second is buffered until the first arrives.';
      this.#change({ reorder, delayMs: reorder ? REORDER_DELAY_MS : 0 }, reorder ? advice : '');
    });
    this.#controls.push(() => {
      input.checked = this.#faults.reorder === true;
    });
    return element('label', 'switch', label, input);
  }

  /** @param {Partial<Faults>} faults */
  #change(faults, advice = '') {
    this.#changes += 1;
    this.#readAt = Number.POSITIVE_INFINITY;
    setNote(this.#note, advice);
    this.#show({ ...this.#faults, ...faults });
    Object.assign(this.#unsent, faults);
    this.#send();
  }

  /**
   * Sends the unsent changes. After the last one the faults are polled again, which reverts any
   * change that the node rejected.
   */
  async #flush() {
    const unsent = this.#unsent;
    const changes = this.#changes;
    this.#unsent = {};
    await putFaults(this.#id, unsent).catch((error) => {
      setNote(this.#note, `Not applied: ${error.message}`, 'bad');
      offerOtherToken(this.#note, error);
    });
    if (changes === this.#changes) this.#readAt = 0;
  }
}
