/**
 * Explains why an action is unavailable or has failed, and offers another token if that would help.
 * The current token stays in use, because it may still read.
 */

/** @import { Obstacle } from '../data/rights.js' */
/** @import { WriteFailure } from '../data/outcome.js' */
import { ResponseError, tokenListeners } from '../data/api.js';
import { isMaster, isWritable, onCluster, reachesMaster } from '../data/cluster.js';
import { attemptWrite } from '../data/outcome.js';
import { needsToken } from '../data/setup.js';
import { byId, setData, setNote, smallButton } from './dom.js';

/** How often a shown failure is compared with the current state, in ms. */
const FAILURE_CHECK_MS = 200;
/** The time to read a rejection, in ms. The end of an outage does not remove it sooner. */
const REJECTION_SHOWN_MS_MIN = 5000;

/** For each shown failure, the function that removes it if it is out of date. @type {Set<() => void>} */
const failureChecks = new Set();
let acceptedTokens = 0;
tokenListeners.push((problem) => {
  if (problem === null) acceptedTokens += 1;
  checkFailures();
});
onCluster(checkFailures);

function checkFailures() {
  for (const check of failureChecks) check();
}

/** Appends a button to the note if the token lacks a right. @param {Element} note @param {unknown} error */
function offerOtherToken(note, error) {
  if (!needsToken || !(error instanceof ResponseError) || error.status !== 403) return;
  note.append(' ', smallButton('Use another token', showTokenForm));
}

function showTokenForm() {
  byId('token-form').hidden = false;
  byId('token').focus();
}

/**
 * Disables a control if there is an obstacle, which becomes its tooltip.
 * @param {HTMLButtonElement | HTMLInputElement} control @param {Obstacle | null} obstacle
 */
export function disableFor(control, obstacle) {
  control.disabled = obstacle !== null;
  control.title = obstacle?.text ?? '';
}

/** Shows why controls are disabled. @param {HTMLElement} note @param {Obstacle | null} obstacle */
export function showObstacle(note, obstacle) {
  const text = obstacle?.text ?? '';
  if (note.dataset.of === text) return;
  note.dataset.of = text;
  note.textContent = text;
  if (obstacle?.isToken) note.append(' ', smallButton('Use another token', showTokenForm));
}

/**
 * Runs a write, and reports its outcome in a note.
 * @param {HTMLElement} note @param {string} what the subject of "failed" and "is not confirmed"
 * @param {() => Promise<string>} write resolves with the text to show
 * @param {() => boolean} [isInEffect] whether the UI shows the state that the write asks for
 */
export async function reportOutcome(note, what, write, isInEffect) {
  const outcome = await attemptWrite(write);
  if (outcome.status === 'done') setNote(note, outcome.value);
  else {
    const verb = outcome.status === 'rejected' ? 'failed' : 'is not confirmed';
    showWriteFailure(note, `${what} ${verb}: ${outcome.error.message}`, outcome, isInEffect);
  }
  return outcome;
}

/**
 * Shows a failure until the note changes. An unknown outcome also ends when the write is seen to be
 * in effect. A rejection has no effect, so it ends only with its cause.
 * @param {HTMLElement} note @param {string} text @param {WriteFailure} failure
 * @param {() => boolean} [isInEffect]
 */
export function showWriteFailure(note, text, { status, error }, isInEffect = () => false) {
  const shown = document.createTextNode(text);
  setData(note, 'kind', status === 'rejected' ? 'bad' : 'warn');
  note.replaceChildren(shown);
  offerOtherToken(note, error);
  note.scrollIntoView({ block: 'nearest' });
  const isOutdated = status === 'rejected' ? watchCause(error) : isInEffect;
  const check = () => {
    if (shown.isConnected && isOutdated()) setNote(note, '');
    if (shown.isConnected) return;
    clearInterval(timer);
    failureChecks.delete(check);
  };
  const timer = setInterval(check, FAILURE_CHECK_MS);
  failureChecks.add(check);
}

/** Returns a function that reports whether the cause of a rejection has ended. @param {Error} error */
function watchCause(error) {
  const status = error instanceof ResponseError ? error.status : 0;
  const tokensBefore = acceptedTokens;
  if (status === 401 || status === 403) return () => acceptedTokens > tokensBefore;
  // A secondary of a fixed master responds with 405.
  if (status < 500 && status !== 405) return () => false;
  const readAt = performance.now() + REJECTION_SHOWN_MS_MIN;
  const acceptsWrites = () => (isMaster() ? isWritable() : reachesMaster());
  // The health report of an outage may arrive after the rejection.
  let hasSeenOutage = !acceptsWrites();
  return () => {
    hasSeenOutage ||= !acceptsWrites();
    return hasSeenOutage && acceptsWrites() && performance.now() >= readAt;
  };
}
