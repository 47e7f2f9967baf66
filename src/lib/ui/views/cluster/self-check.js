/** Runs the self-check, slowly enough to watch, and shows for each step whether it passed. */

import { ResponseError } from '../../data/api.js';
import { health, isMaster } from '../../data/cluster.js';
import { untilLogSampled } from '../../data/streams-log.js';
import { sleep } from '../../data/throttle.js';
import { runInstructions } from '../commands.js';
import { announce, byId, element, inputById, setData, setText } from '../dom.js';
import { offerOtherToken } from '../forbidden.js';
import { isAppendBlocked, startStreamsWarning } from '../log/streams-warning.js';
import { followEnd } from '../log/table.js';
import { closePanel } from '../panel.js';
import { findSelfCheckObstacle, SelfCheck } from './self-check-steps.js';

/** The minimum duration of a step, so that the user can follow it in the table. */
const STEP_MS = 900;
const STEP_ICONS = { due: '○', running: '▸', passed: '✓', failed: '✕' };

/** @type {SelfCheck | null} */
let running = null;

export function startSelfCheck() {
  startStreamsWarning('self-check', 'Allow the self-check anyway', () => {
    const isBlocked = isAppendBlocked('self-check');
    inputById('self-check-start').disabled = isBlocked;
    if (isBlocked) running?.abort.abort();
  });
  byId('self-check-start').addEventListener('click', runSelfCheck);
  byId('self-check-stop').addEventListener('click', () => running?.abort.abort());
  addEventListener('keydown', ({ key }) => {
    if (key === 'Escape') running?.abort.abort();
  });
  // The secondary must not stay down after the tab is closed.
  addEventListener('pagehide', () => running?.restore(true).catch(() => {}));
}

async function runSelfCheck() {
  await untilLogSampled();
  if (running !== null) return;
  if (isAppendBlocked('self-check')) return showVerdict(false, 'Not run: see the warning above.');
  if (health === null || !isMaster())
    return showVerdict(false, 'Not run: it needs a reachable master.');
  const obstacle = findSelfCheckObstacle(health);
  if (obstacle !== '') return showVerdict(false, `Not run: ${obstacle}`);
  const check = new SelfCheck(health, askToStart);
  setRunning(check);
  closePanel();
  followEnd();
  await runSteps(check);
  await check.restore().catch(() => {});
  setRunning(null);
}

/** Shows the request where the verdict will be. @param {string | null} id null removes it */
function askToStart(id) {
  showVerdict(null, id === null ? '' : `Now start ${id}: `);
  if (id !== null) byId('verdict').append(...runInstructions('start', id));
}

/** Runs the steps until one fails. @param {SelfCheck} check */
async function runSteps(check) {
  const { abort } = check;
  const steps = check.steps().map(({ title, run }, i) => ({ title: `${i + 1}. ${title}`, run }));
  byId('steps').replaceChildren(...steps.map(({ title }) => stepItem(title, 'due')));
  for (const [index, { title, run }] of steps.entries()) {
    /** @param {keyof typeof STEP_ICONS} state @param {...(Node | string)} details */
    const show = (state, ...details) =>
      byId('steps').children[index].replaceWith(stepItem(title, state, details));
    show('running');
    announce(`Self-check: ${title}`);
    try {
      const [result] = await Promise.all([run(), sleep(STEP_MS)]);
      abort.signal.throwIfAborted();
      show('passed', result);
    } catch (error) {
      const reason = abort.signal.aborted ? 'stopped' : /** @type {Error} */ (error).message;
      show('failed', reason);
      if (error instanceof ResponseError && error.status === 403) {
        showVerdict(false, 'Not run: the self-check sets faults, which needs the API_TOKEN.');
        return offerOtherToken(byId('verdict'), error);
      }
      return showVerdict(false, abort.signal.aborted ? 'Cancelled.' : `Failed: ${reason}`);
    }
  }
  showVerdict(true, `Passed: all ${steps.length} steps.`);
}

/** @param {string} title @param {keyof typeof STEP_ICONS} state @param {(Node | string)[]} details */
function stepItem(title, state, details = []) {
  const sign = {
    class: 'step-state',
    role: 'img',
    'aria-label': state === 'due' ? 'pending' : state,
  };
  return element(
    'li',
    { class: 'step', 'data-state': state },
    element('span', sign, STEP_ICONS[state]),
    element('span', '', title),
    element('span', 'detail muted', ...details),
  );
}

/** @param {SelfCheck | null} check */
function setRunning(check) {
  running = check;
  const start = byId('self-check-start');
  const stop = byId('self-check-stop');
  const [toHide, toShow] = check ? [start, stop] : [stop, start];
  const hadFocus = document.activeElement === toHide;
  toHide.hidden = true;
  toShow.hidden = false;
  byId('stop-how').hidden = check !== null;
  // A hidden button loses the focus, which would send keyboard users back to the top.
  if (hadFocus) toShow.focus();
  if (check) showVerdict(null, '');
}

/** @param {boolean | null} hasPassed @param {string} text */
function showVerdict(hasPassed, text) {
  setData(byId('verdict'), 'passed', String(hasPassed));
  setText(byId('verdict'), text);
  if (text !== '') byId('verdict').scrollIntoView({ block: 'nearest' });
}
