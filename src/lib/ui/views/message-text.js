/** Renders the text of a message: JSON with syntax colours, and any other text unchanged. */

/** @import { JsonToken } from '../data/json-tokens.js' */
/** @import { Excerpt } from '../data/message-cache.js' */
import { indentedTokens, isJsonContainer, sliceTokens } from '../data/json-tokens.js';
import { termPattern } from '../data/message-cache.js';
import { element, setText, smallButton } from './dom.js';
import { number, shortened } from './format.js';

/** Longer JSON is shown as stored, because an element per token would block the tab for seconds. */
const FORMATTED_LENGTH_MAX = 100_000;

/** @param {Iterable<JsonToken>} tokens */
function colouredJson(tokens) {
  const fragment = document.createDocumentFragment();
  for (const { kind, text } of tokens) {
    const isPlain = kind === 'punctuation' || kind === 'space';
    fragment.append(isPlain ? text : element('span', `json-${kind}`, text));
  }
  fragment.normalize();
  return fragment;
}

/** @param {HTMLElement} target @param {boolean} isJson */
function setJsonStyle(target, isJson) {
  target.classList.toggle('json', isJson);
  // A first key in a right-to-left script must not mirror the JSON.
  target.dir = isJson ? 'ltr' : 'auto';
}

/** A line break in JSON is only indentation. @param {JsonToken} token @returns {JsonToken} */
function withoutLineBreak(token) {
  return token.kind === 'space' && /[\n\r]/.test(token.text) ? { ...token, text: ' ' } : token;
}

/**
 * Shows an excerpt of a message on one line, with the search term highlighted.
 * @param {HTMLElement} target @param {Excerpt} excerpt @param {number} lengthMax
 * @param {string} [term]
 */
export function showExcerpt(target, { text, length, tokens }, lengthMax, term = '') {
  setJsonStyle(target, tokens !== undefined);
  if (text.trim() === '') {
    const placeholder =
      length === 0 ? 'empty' : `whitespace only: ${JSON.stringify(text.slice(0, 20))}`;
    target.replaceChildren(element('span', 'muted', placeholder));
    return;
  }
  const json = tokens?.map(withoutLineBreak);
  const whole = json?.map((token) => token.text).join('') ?? text.replace(/\s*\n\s*/g, ' ↵ ');
  const line = shortened(whole, lengthMax);
  const ellipsis = line === whole ? '' : '…';
  /** @param {number} from @param {number} to */
  const part = (from, to = line.length - ellipsis.length) =>
    json === undefined ? line.slice(from, to) : colouredJson(sliceTokens(json, from, to));
  const match = term === '' ? null : termPattern(term).exec(line);
  if (match === null) {
    target.replaceChildren(part(0), ellipsis);
    return;
  }
  const end = match.index + match[0].length;
  target.replaceChildren(
    element('span', 'before', element('span', '', part(0, match.index))),
    element('mark', '', match[0]),
    element('span', 'after', part(end), ellipsis),
  );
}

/**
 * Shows a whole message. For JSON, returns a button that switches between the indented and the
 * stored text, or a note if it is too long to indent.
 * @param {HTMLElement} target @param {string} message @returns {HTMLElement[]}
 */
export function showFullText(target, message) {
  const isJson = isJsonContainer(message);
  if (!isJson || message.length > FORMATTED_LENGTH_MAX) {
    target.replaceChildren(message === '' ? element('span', 'muted', '(empty)') : message);
    const note = `JSON of more than ${number(FORMATTED_LENGTH_MAX)} characters is shown as stored, without indentation or colour.`;
    return isJson ? [element('span', 'note', note)] : [];
  }
  let isIndented = false;
  const toggle = () => {
    isIndented = !isIndented;
    target.replaceChildren(isIndented ? colouredJson(indentedTokens(message)) : message);
    target.classList.toggle('json', isIndented);
    setText(button, isIndented ? 'Show raw' : 'Show formatted');
  };
  const button = smallButton('', toggle);
  setJsonStyle(target, true);
  toggle();
  return [button];
}
