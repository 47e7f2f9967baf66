/** The "Go to" field: finds the message for a typed seq or time, and reports the result. */

import { health } from '../../data/cluster.js';
import { seqSince } from '../../data/message-cache.js';
import { inputById, onSubmit } from '../dom.js';
import { addTimeZone, number } from '../format.js';
import { showResult } from './search-bar.js';

/** @param {string} text a seq or a time @param {(seq: number) => void} scrollToSeq */
async function goToSeqOrTime(text, scrollToSeq) {
  const typedSeq = /^[\d,]+$/.test(text) ? Number(text.replaceAll(',', '')) : Number.NaN;
  // Ten or more digits are a Unix time, unless the log has that seq.
  if (typedSeq < 1e9 || typedSeq <= (health?.length ?? 0)) {
    scrollToSeq(typedSeq);
    return showResult('');
  }
  try {
    const seq = await seqSince(addTimeZone(text));
    if (seq === null) return showResult(`No messages since ${text}.`);
    scrollToSeq(seq);
    showResult(`Seq ${number(seq)} is the first message since ${text}.`);
  } catch (error) {
    showResult(/** @type {Error} */ (error).message, 'bad');
  }
}

/**
 * @param {() => void} showWholeLog ends a search or a filter
 * @param {(seq: number) => void} scrollToSeq scrolls to a message, or to the nearest one
 */
export function startGoTo(showWholeLog, scrollToSeq) {
  onSubmit('go', () => {
    showWholeLog();
    return goToSeqOrTime(inputById('place').value.trim(), scrollToSeq);
  });
}
