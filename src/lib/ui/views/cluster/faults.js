/** Fault injection controls for a secondary. The master forwards the settings to it. */

/** @import { Faults } from '../../data/responses.d.ts' */
import { nodeViews } from '../../data/cluster.js';
import { nodeState } from '../../data/cluster-state.js';
import { faultListeners, faultReport, putFaults, rereadFaults } from '../../data/faults.js';
import { attemptWrite } from '../../data/outcome.js';
import { throttled } from '../../data/throttle.js';
import { element, setNote, setText, smallButton } from '../dom.js';
import { showWriteFailure } from '../forbidden.js';

/** Below the default `REPLICATION_TIMEOUT_MS` of 10 s, at which a delayed delivery fails. */
const DELAY_SLIDER_MS_MAX = 8000;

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
    max: DELAY_SLIDER_MS_MAX,
    step: 100,
    presets: [0, 1000, 5000, DELAY_SLIDER_MS_MAX],
    format: (ms) => (ms === 0 ? 'none' : `${ms / 1000} s`),
  },
  { name: 'errorRate', label: 'Error before applying', short: 'errors', ...RATE },
  { name: 'errorAfterApplyRate', label: 'Ack lost after applying', short: 'lost acks', ...RATE },
];

const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };
/** How long the gap stays visible when messages are reordered, in ms. */
const REORDER_DELAY_MS = 5000;

/** @type {Map<string, FaultPanel>} */
const faultPanels = new Map();
faultListeners.push((id) => getFaultPanel(id).refresh());

/** Returns the node's panel, which is refreshed even while it is closed. @param {string} id */
export function getFaultPanel(id) {
  const panel = faultPanels.get(id) ?? new FaultPanel(id);
  faultPanels.set(id, panel);
  return panel;
}

/** The delay, errors and reordering in one line; empty if there are none. @param {Faults | null} faults */
export function describeFaults(faults) {
  if (faults === null) return '';
  const active = FAULT_SLIDERS.filter(({ name }) => faults[name] > 0);
  const parts = active.map(({ name, short, format }) => `${short} ${format(faults[name])}`);
  if (faults.reorder) parts.push('out of order');
  return parts.map((part) => part.replaceAll(' ', '\u00a0')).join(', ');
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
  /** The number of changes in flight. */
  #sending = 0;
  /** Changes not yet sent. @type {Partial<Faults>} */
  #unsent = {};
  #send = throttled(200, () => this.#flush());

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

  /** Returns the controls without an old note, and reads the faults again. */
  open() {
    setNote(this.#note, '');
    rereadFaults(this.#id);
    return this.root;
  }

  /** Shows the node's last reported faults, unless the user is changing them. */
  refresh() {
    const { faults = null, error = null } = faultReport(this.#id) ?? {};
    if (error !== null) return this.#disable(error);
    if (faults === null) return;
    const text = describeFaults(faults);
    setNote(this.summary, text || 'no faults', text === '' ? '' : 'warn');
    const isChanging = this.#sending > 0 || Object.keys(this.#unsent).length > 0;
    if (isChanging || this.root.querySelector('input:active') !== null) return;
    // Clear the note that explained why the panel was disabled.
    if (this.root.disabled) setNote(this.#note, '');
    this.root.disabled = false;
    this.#show(faults);
  }

  /** @param {Faults} faults */
  #show(faults) {
    this.#faults = faults;
    for (const show of this.#controls) show();
  }

  /** @param {Error} error why the faults cannot be read */
  #disable({ message }) {
    const isDown = nodeViews().some(
      (node) => node.id === this.#id && nodeState(node) === 'stopped',
    );
    this.root.disabled = true;
    setText(this.summary, '');
    setNote(this.#note, isDown ? 'The node is down, so its faults cannot be set.' : message);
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
      // The first message waits for the second and then for the delay, within the replication timeout.
      const advice =
        'Append two messages within 4 s: the second is buffered until the first arrives.';
      this.#change({ reorder, delayMs: reorder ? REORDER_DELAY_MS : 0 }, reorder ? advice : '');
    });
    this.#controls.push(() => {
      input.checked = this.#faults.reorder === true;
    });
    return element('label', 'switch', label, input);
  }

  /** @param {Partial<Faults>} faults */
  #change(faults, advice = '') {
    setNote(this.#note, advice);
    this.#show({ ...this.#faults, ...faults });
    Object.assign(this.#unsent, faults);
    this.#send();
  }

  /** Sends the unsent changes. The next read reverts the controls if the node has not applied them. */
  async #flush() {
    const changes = this.#unsent;
    this.#unsent = {};
    this.#sending += 1;
    const outcome = await attemptWrite(() => putFaults(this.#id, changes));
    this.#sending -= 1;
    if (outcome.status === 'done') return this.refresh();
    const label = outcome.status === 'rejected' ? 'Not applied' : 'The change is not confirmed';
    const text = `${label}: ${outcome.error.message}`;
    showWriteFailure(this.#note, text, outcome, () => this.#isReported(changes));
    rereadFaults(this.#id);
  }

  /** Whether the node's last report has these values. @param {Partial<Faults>} changes */
  #isReported(changes) {
    const faults = faultReport(this.#id)?.faults;
    if (!faults) return false;
    /** @type {Record<string, unknown>} */
    const reported = { reorder: false, ...faults };
    return Object.entries(changes).every(([name, value]) => reported[name] === value);
  }
}
