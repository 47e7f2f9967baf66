/** Builds the curl command for an append. */

/** @import { WriteConcern } from '../data/responses.d.ts' */
import { appendBody } from '../data/appends.js';
import { needsToken } from '../data/setup.js';

/** Linux limits an argument to 128 KiB, so longer bodies are piped through stdin. */
const ARGUMENT_BYTES_MAX = 100_000;
/**
 * Characters that a shell, a terminal or a person could misread. They are written as JSON `\u`
 * escapes.
 */
const UNSAFE = /['\u007f-\u009f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]|\\\\/g;

/**
 * Serializes JSON that is safe inside single quotes in any shell. It contains no single quote, and
 * no double backslash, which some shells collapse.
 * @param {object} value
 */
function shellJson(value) {
  return JSON.stringify(value).replace(UNSAFE, (found) => {
    return `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/**
 * The command that appends these messages. It works in sh, bash, zsh and fish.
 * @param {string} url of the node @param {string[]} messages @param {WriteConcern} w
 * @param {string} wait in seconds; empty for no limit
 * @param {number | null} [expectedLength] of the log; null for any
 * @param {string[]} [tags]
 */
export function formatCurl(url, messages, w, wait, expectedLength = null, tags = []) {
  const json = shellJson(appendBody(messages, w, expectedLength, tags));
  const options = ["-H 'content-type: application/json'"];
  if (needsToken) options.push('-H "authorization: Bearer $API_TOKEN"');
  if (wait !== '') options.push(`-H 'prefer: wait=${wait}'`);
  const command = `curl ${url}/messages ${options.join(' ')}`;
  const isShort = new Blob([json]).size <= ARGUMENT_BYTES_MAX;
  return isShort ? `${command} -d '${json}'` : `printf %s '${json}' | ${command} -d @-`;
}
