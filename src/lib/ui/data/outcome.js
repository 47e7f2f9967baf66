/** Classifies the outcome of every write of the web UI. */

import { NotSentError, ResponseError } from './api.js';

/**
 * `rejected`: the write has not taken effect, and never will. `unknown`: it may have, or still may.
 * @typedef {{status: 'rejected' | 'unknown', error: Error}} WriteFailure
 */
/** @template Value @typedef {{status: 'done', value: Value} | WriteFailure} WriteOutcome */

/**
 * Runs a write, and resolves with its outcome. Never rejects.
 * @template Value
 * @param {() => Promise<Value>} write lets the errors of `callApi` pass
 * @returns {Promise<WriteOutcome<Value>>}
 */
export async function attemptWrite(write) {
  try {
    return { status: 'done', value: await write() };
  } catch (thrown) {
    const error = /** @type {Error} */ (thrown);
    return { status: provesRejection(error) ? 'rejected' : 'unknown', error };
  }
}

/** @param {Error} error */
function provesRejection(error) {
  if (error instanceof NotSentError) return true;
  // A proxy may fail after it has forwarded the request.
  if (!(error instanceof ResponseError) || error.problem === '') return false;
  if (error.mayBeAppended) return false;
  // Only an append's 503 states whether it is stored. Any other may follow a change that a majority
  // has not confirmed yet, or an attempt to forward it that got no response.
  if (error.status === 503) return error.request === 'POST /messages';
  return error.status < 500 || error.problem === 'log-full';
}
