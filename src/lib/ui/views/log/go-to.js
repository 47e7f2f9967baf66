/** The "Go to" field: finds the message for a typed seq or time, and reports the result. */

import { health, logStart } from '../../data/cluster.js';
import { readObstacle, seqSince } from '../../data/message-cache.js';
import { resolveTypedTime } from '../../data/typed-time.js';
import { inputById, onSubmit } from '../dom.js';
import { number, TIME_EXAMPLES, zonedTime } from '../format.js';
import { showResult } from './search-bar.js';

/** The message to scroll to, if there is one, and the note to show. @typedef {{seq?: number, note: string, kind?: 'bad', isAfterTrim?: boolean}} Destination */

/** Counts the submissions, to detect stale results. */
let goToCount = 0;

/** @param {number} seq @returns {Destination} */
function findSeq(seq) {
  if (health === null) return { note: readObstacle(), kind: 'bad' };
  const first = logStart();
  if (seq >= first && seq <= health.length) return { seq, note: '' };
  const cause = seq >= 1 && seq < first ? 'has been trimmed' : 'does not exist';
  const range =
    first > health.length ? 'no messages' : `seq ${number(first)} to ${number(health.length)}`;
  return { note: `Seq ${number(seq)} ${cause}. The log has ${range}.`, kind: 'bad' };
}

/** @param {string} text a seq or a time @returns {Promise<Destination>} */
async function findDestination(text) {
  const typedSeq = /^\d[\d,]*$/.test(text) ? Number(text.replaceAll(',', '')) : Number.NaN;
  // Ten or more digits are a Unix time, unless the log has that seq.
  if (typedSeq < 1e9 || typedSeq <= (health?.length ?? 0)) return findSeq(typedSeq);
  const since = await resolveTypedTime(text);
  if (since === null)
    throw new Error(`The position must be a time, such as ${TIME_EXAMPLES}, or a seq.`);
  const { seq, isAfterTrim } = await seqSince(since.toISOString());
  const instant = `Time used: ${zonedTime.format(since)}.`;
  if (isAfterTrim) {
    const trimmed = seq === null ? 'All messages' : `Messages before seq ${number(seq)}`;
    const note = `${trimmed} are trimmed, and some may be from after that time. ${instant}`;
    return seq === null ? { note } : { seq, note, isAfterTrim };
  }
  if (seq === null) return { note: `No messages since ${text}. ${instant}` };
  return { seq, note: `Seq ${number(seq)} is the first message since ${text}. ${instant}` };
}

/**
 * @param {() => void} showWholeLog ends a search or a filter
 * @param {(seq: number, options: {isTrimReported: boolean}) => void} scrollToSeq scrolls to a message
 */
export function startGoTo(showWholeLog, scrollToSeq) {
  onSubmit('go', async () => {
    showWholeLog();
    goToCount += 1;
    const count = goToCount;
    const text = inputById('place').value.trim();
    if (text === '') return showResult('');
    /** @type {Destination} */
    const {
      seq,
      note,
      kind,
      isAfterTrim = false,
    } = await findDestination(text).catch((error) => ({
      note: error.message,
      kind: 'bad',
    }));
    if (count !== goToCount) return;
    showResult(note, kind);
    if (seq !== undefined) scrollToSeq(seq, { isTrimReported: isAfterTrim });
  });
}
