/** Runs the self-check, slowly enough to watch, and shows for each step whether it passed. */

import { health, isMaster } from '../data/cluster.js';
import { pause } from '../data/pace.js';
import { hasFaultInjection } from '../data/setup.js';
import { runWords } from './commands.js';
import { announce, byId, element, setData, setText } from './dom.js';
import { closePanel } from './panel.js';
import { SelfCheck } from './self-check-steps.js';
import { followEnd } from './table.js';

/** The minimum duration of a step, so that the user can follow it in the table. */
const STEP_MS = 900;
const STEP_SIGNS = { due: '○', running: '▸', passed: '✓', failed: '✕' };

/** @type {SelfCheck | null} */
let running = null;

export function startSelfCheck() {
  if (!hasFaultInjection)
    byId('self-check-how').append(' You stop and start the node yourself when prompted.');
  byId('self-check-start').addEventListener('click', play);
  byId('self-check-stop').addEventListener('click', () => running?.abort.abort());
  addEventListener('keydown', ({ key }) => {
    if (key === 'Escape') running?.abort.abort();
  });
  // The secondary must not stay delayed after the tab is closed.
  addEventListener('pagehide', () => running?.restore(true).catch(() => {}));
}

async function play() {
  if (health === null || !isMaster() || health.secondaries.length === 0) {
    return verdict(false, 'Not run: it needs a reachable master and a secondary.');
  }
  if (!hasFaultInjection && health.secondaries.length === 1) {
    const why = 'without fault injection it needs two secondaries, so that one stays up';
    return verdict(false, `Not run: ${why}.`);
  }
  const check = new SelfCheck(health);
  setRunning(check);
  closePanel();
  followEnd();
  await playSteps(check);
  await check.restore().catch(() => {});
  setRunning(null);
}

/** Runs the steps until one fails. @param {SelfCheck} check */
async function playSteps(check) {
  const { away, abort } = check;
  const steps = check.steps();
  byId('steps').replaceChildren(...steps.map(({ title }) => stepItem(title, 'due')));
  for (const [index, { title, run, hand }] of steps.entries()) {
    /** @param {keyof typeof STEP_SIGNS} state @param {...(Node | string)} words */
    const show = (state, ...words) =>
      byId('steps').children[index].replaceWith(stepItem(title, state, words));
    if (hasFaultInjection || hand === undefined) show('running');
    else show('running', `Now ${hand} ${away}: `, ...runWords(hand, away));
    announce(`Self-check: ${title}`);
    try {
      const [said] = await Promise.all([run(), pause(STEP_MS)]);
      abort.signal.throwIfAborted();
      show('passed', said);
    } catch (error) {
      const why = abort.signal.aborted ? 'stopped' : /** @type {Error} */ (error).message;
      show('failed', why);
      return verdict(false, abort.signal.aborted ? 'Cancelled.' : `Failed: ${why}`);
    }
  }
  verdict(true, `Passed: all ${steps.length} steps. ${away} is restored.`);
}

/** @param {string} title @param {keyof typeof STEP_SIGNS} state @param {(Node | string)[]} words */
function stepItem(title, state, words = []) {
  const sign = {
    class: 'step-state',
    role: 'img',
    'aria-label': state === 'due' ? 'pending' : state,
  };
  return element(
    'li',
    { class: 'step', 'data-state': state },
    element('span', sign, STEP_SIGNS[state]),
    element('span', '', title),
    element('span', 'detail muted', ...words),
  );
}

/** @param {SelfCheck | null} check */
function setRunning(check) {
  running = check;
  const [start, stop] = [byId('self-check-start'), byId('self-check-stop')];
  const [gone, there] = check ? [start, stop] : [stop, start];
  const hadFocus = document.activeElement === gone;
  gone.hidden = true;
  there.hidden = false;
  byId('stop-how').hidden = check !== null;
  // A hidden button loses the focus, which would send keyboard users back to the top.
  if (hadFocus) there.focus();
  if (check) verdict(null, '');
}

/** @param {boolean | null} hasPassed @param {string} text */
function verdict(hasPassed, text) {
  setData(byId('verdict'), 'passed', String(hasPassed));
  setText(byId('verdict'), text);
}
