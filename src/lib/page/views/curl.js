/** The append in the form as a command for a terminal. */

/** @import { WriteConcern } from '../data/answers.d.ts' */
import { appendBody } from '../data/appends.js';
import { needsToken } from '../data/setup.js';

/** Linux takes no longer argument than 128 KiB, so what is longer is sent from the command's input. */
const ARGUMENT_BYTES_MAX = 100_000;
/** Characters that a shell, a terminal or a reader could take for something else. JSON can name them by numbers. */
const UNSAFE = /['\u007f-\u009f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]|\\\\/g;

/**
 * JSON that stands in single quotes in any shell: it has no quote in it, and no pair of backslashes, which some shells
 * make one of.
 * @param {object} value
 */
function shellJson(value) {
  return JSON.stringify(value).replace(UNSAFE, (found) => {
    return `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/**
 * The command that appends these messages; it works in sh, bash, zsh and fish.
 * @param {string} url of the node @param {string[]} messages @param {WriteConcern} w @param {string} wait in s; empty without an end
 * @param {number | null} [expectedLength] of the log; null for any
 */
export function curlOf(url, messages, w, wait, expectedLength = null) {
  const json = shellJson(appendBody(messages, w, expectedLength));
  const options = ["-H 'content-type: application/json'"];
  if (needsToken) options.push('-H "authorization: Bearer $API_TOKEN"');
  if (wait !== '') options.push(`-H 'prefer: wait=${wait}'`);
  const command = `curl ${url}/messages ${options.join(' ')}`;
  const isShort = new Blob([json]).size <= ARGUMENT_BYTES_MAX;
  return isShort ? `${command} -d '${json}'` : `printf %s '${json}' | ${command} -d @-`;
}
