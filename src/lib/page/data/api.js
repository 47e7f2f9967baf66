/** The page's requests, all of them to the node where it is (`place.js`). */

import { placeUrl } from './place.js';
import { needsToken } from './setup.js';

/** A refusal of the node, in its own words. */
export class Refused extends Error {
  /** @param {number} status @param {string} text @param {boolean} [wasAppended] whether the message is in the log nevertheless */
  constructor(status, text, wasAppended = false) {
    super(text);
    this.status = status;
    this.wasAppended = wasAppended;
  }
}

/** Kept in memory only; null until the reader has entered one. @type {string | null} */
let apiToken = null;
/** Called with why a token is not used, or with null once one is. @type {((problem: string | null) => void)[]} */
export const tokenListeners = [];
const WRONG_TOKEN = 'That token is not the right one.';

/** Whether the page can send requests that may require a token. */
export function mayAsk() {
  return !needsToken || apiToken !== null;
}

/** @param {string | null} token @param {string | null} problem */
function setToken(token, problem) {
  apiToken = token;
  for (const listener of tokenListeners) listener(problem);
}

/**
 * Sends one request as a client; throws a refusal as `Refused`, and an error that says so if no answer comes.
 * @param {string} path
 * @param {{method?: string, body?: object, wait?: number, key?: string, accept?: string, signal?: AbortSignal, keepalive?: boolean, token?: string}} [options]
 */
export async function call(path, options = {}) {
  const {
    method = 'GET',
    body,
    wait,
    key,
    accept = 'application/json',
    token = apiToken,
    ...rest
  } = options;
  if (needsToken && token === null) {
    throw new Refused(401, 'The node requires a token; enter it above');
  }
  /** @type {Record<string, string>} */
  const headers = { accept };
  if (token !== null) headers.authorization = `Bearer ${token}`;
  if (wait !== undefined) headers.prefer = `wait=${wait}`;
  if (key !== undefined) headers['idempotency-key'] = key;
  if (body !== undefined) headers['content-type'] = 'application/json';
  const text = body === undefined ? null : JSON.stringify(body);
  /** @type {RequestInit} */
  const request = { method, headers, body: text, cache: 'no-store', ...rest };
  const response = await fetch(placeUrl + path, request).catch((cause) => {
    throw new Error('no answer', { cause });
  });
  if (response.ok) return response;
  const problem = await response.json().catch(() => ({}));
  // A late answer to an older token says nothing about the one entered since.
  if (response.status === 401 && token === apiToken) setToken(null, WRONG_TOKEN);
  const { title = `HTTP ${response.status}`, detail = '', appended = false } = problem;
  const words = detail === '' ? title : `${title}: ${detail}`;
  throw new Refused(response.status, words, appended);
}

/** The lines of an answer as they come, those of one piece together. @param {Response} response */
export async function* linesOf({ body }) {
  // Safari cannot iterate over a stream.
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let piece = await reader?.read(); piece?.done === false; piece = await reader?.read()) {
    const lines = (rest + piece.value).split('\n');
    rest = lines.pop() ?? '';
    yield lines;
  }
}

/** Checks a token with one request before others use it. @param {string} token */
export async function useToken(token) {
  // Other characters cannot be sent in a header, and nodes accept no such token.
  if (!/^[\x21-\x7e]+$/.test(token)) {
    return setToken(null, 'A token has letters, digits and signs of ASCII only, and no spaces.');
  }
  const { status } = await call('/messages?limit=1', { token }).catch((error) => error);
  if (status === 401) setToken(null, WRONG_TOKEN);
  else setToken(token, null);
}
