/** Runs the self-check, slowly enough to watch, and shows for each step whether it passed. */

import { ResponseError } from '../../data/api.js';
import { health, isMaster } from '../../data/cluster.js';
import { isTakenDown } from '../../data/faults.js';
import { untilLogSampled } from '../../data/streams-log.js';
import { sleep } from '../../data/throttle.js';
import { runInstructions } from '../commands.js';
import { announce, byId, element, inputById, setData, setNote } from '../dom.js';
import { showWriteFailure } from '../forbidden.js';
import { isAppendBlocked, startStreamsWarning } from '../log/streams-warning.js';
import { followEnd } from '../log/table.js';
import { closePanel } from '../panel.js';
import { findSelfCheckObstacle } from './self-check-conditions.js';
import {
  BrokenCondition,
  FailedExpectation,
  IncompleteWrite,
  SelfCheck,
} from './self-check-steps.js';

/** The minimum duration of a step, so that the user can follow it in the table. */
const STEP_MS = 900;
/** How often the reason for "Not run" is checked again, in ms. */
const OBSTACLE_CHECK_MS = 200;
const STEP_ICONS = { due: '○', running: '▸', passed: '✓', failed: '✕', stopped: '■' };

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
  addEventListener('keydown', (event) => {
    if (event.key === 'Escape' && !isEscapeTaken(event)) running?.abort.abort();
  });
  // The secondary must not stay down after the tab is closed.
  addEventListener('pagehide', () => running?.restore(true).catch(() => {}));
}

/** Whether this Esc is meant for a field, a dialog or the panel. @param {KeyboardEvent} event */
function isEscapeTaken({ target, repeat }) {
  const isInField = target instanceof Element && target.matches('input, select, textarea');
  const isCovered = !byId('panel').hidden || document.querySelector('dialog[open]') !== null;
  // A held key repeats after it has closed them.
  return isInField || isCovered || repeat;
}

/** Why the self-check cannot start now; empty if it can. */
function findStartObstacle() {
  if (isAppendBlocked('self-check')) return 'see the warning above.';
  if (health === null || !isMaster()) return 'it needs a reachable master.';
  return findSelfCheckObstacle(health);
}

/** Shows why the check has not run, until that reason ends. @param {() => string} findReason */
function showNotRun(findReason, advice = '') {
  const reason = findReason();
  showVerdict(false, `Not run: ${reason}${advice}`);
  const shown = byId('verdict').firstChild;
  const timer = setInterval(() => {
    if (shown?.isConnected && findReason() !== reason) showVerdict(null, '');
    if (!shown?.isConnected) clearInterval(timer);
  }, OBSTACLE_CHECK_MS);
}

async function runSelfCheck() {
  await untilLogSampled();
  if (running !== null) return;
  byId('steps').replaceChildren();
  if (health === null || findStartObstacle() !== '') return showNotRun(findStartObstacle);
  const check = new SelfCheck(health, askToStart);
  setRunning(check);
  closePanel();
  followEnd();
  await runSteps(check);
  await check.restore().catch((/** @type {IncompleteWrite} */ { message, failure }) => {
    const isBack = () => !isTakenDown(check.victim);
    showWriteFailure(byId('cluster-note'), `Self-check: ${message}`, failure, isBack);
  });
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
  const steps = check.steps().map((step, i) => ({ ...step, title: `${i + 1}. ${step.title}` }));
  byId('steps').replaceChildren(...steps.map(({ title }) => stepItem(title, 'due')));
  for (const [index, step] of steps.entries()) {
    const { title } = step;
    /** @param {keyof typeof STEP_ICONS} state @param {...(Node | string)} details */
    const show = (state, ...details) =>
      byId('steps').children[index].replaceWith(stepItem(title, state, details));
    show('running');
    announce(`Self-check: ${title}`);
    try {
      const [result] = await Promise.all([check.runStep(step), sleep(STEP_MS)]);
      abort.signal.throwIfAborted();
      show('passed', result);
    } catch (thrown) {
      const error = /** @type {Error} */ (thrown);
      if (abort.signal.aborted) {
        show('stopped', 'stopped');
        return showVerdict(null, 'Cancelled.');
      }
      show(error instanceof FailedExpectation ? 'failed' : 'stopped', error.message);
      return showEarlyEnd(check, error, index);
    }
  }
  showVerdict(true, `Passed: all ${steps.length} steps.`);
}

/**
 * Shows the verdict of a check that a step has ended.
 * @param {SelfCheck} check @param {Error} error @param {number} index of the step
 */
function showEarlyEnd(check, error, index) {
  if (error instanceof FailedExpectation) return showVerdict(false, `Failed: ${error.message}`);
  if (index === 0 && error instanceof BrokenCondition && check.findBrokenCondition(health) !== '') {
    const advice = '. Bring all nodes back, and clear their faults first.';
    return showNotRun(() => check.findBrokenCondition(health), advice);
  }
  if (index === 0 && error instanceof IncompleteWrite && error.failure.status === 'rejected') {
    const cause = error.failure.error;
    const lacksRight = cause instanceof ResponseError && cause.status === 403;
    const reason = lacksRight
      ? 'the self-check sets faults, which needs an admin token.'
      : error.message;
    showVerdict(false, `Not run: ${reason}`);
    return showWriteFailure(byId('verdict'), `Not run: ${reason}`, error.failure);
  }
  showVerdict(null, `Interrupted: ${error.message}`);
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
  setNote(byId('verdict'), text);
  if (text !== '') byId('verdict').scrollIntoView({ block: 'nearest' });
}
