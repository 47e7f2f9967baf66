/**
 * Splits JSON into tokens for display. Tokens are slices of the source text, so numbers, escapes,
 * duplicate keys and the order of keys appear exactly as stored.
 */

/** @typedef {{kind: 'key' | 'string' | 'number' | 'literal' | 'punctuation' | 'space', text: string}} JsonToken */

/** Deeper containers stay on one line, because indentation grows with the square of the depth. */
const INDENTED_DEPTH_MAX = 20;
/** Any token of valid JSON except a string. */
const UNQUOTED_TOKEN = /(\s+)|([a-z]+)|([-\d][-+.\deE]*)|./y;
const COLON_AHEAD = /\s*:/y;

/** Whether the text is a valid JSON object or array. @param {string} text */
export function isJsonContainer(text) {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    // Only a syntax check: the parsed value has lost digits and duplicate keys.
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** @param {string} json must be valid @returns {Generator<JsonToken>} */
export function* jsonTokens(json) {
  for (let at = 0; at < json.length;) {
    const token = json[at] === '"' ? readStringToken(json, at) : readUnquotedToken(json, at);
    at += token.text.length;
    yield token;
  }
}

/** @param {string} json @param {number} at @returns {JsonToken} */
function readStringToken(json, at) {
  // A regular expression could overflow its stack on a long string.
  let end = at + 1;
  while (end < json.length && json[end] !== '"') end += json[end] === '\\' ? 2 : 1;
  COLON_AHEAD.lastIndex = end + 1;
  return { kind: COLON_AHEAD.test(json) ? 'key' : 'string', text: json.slice(at, end + 1) };
}

/** @param {string} json @param {number} at @returns {JsonToken} */
function readUnquotedToken(json, at) {
  UNQUOTED_TOKEN.lastIndex = at;
  const [text, space, literal, digits] = /** @type {RegExpExecArray} */ (UNQUOTED_TOKEN.exec(json));
  if (space) return { kind: 'space', text };
  if (literal) return { kind: 'literal', text };
  return { kind: digits ? 'number' : 'punctuation', text };
}

/**
 * The tokens between two character offsets. A token that crosses an offset is cut and keeps its kind.
 * @param {Iterable<JsonToken>} tokens @param {number} from @param {number} to exclusive
 */
export function sliceTokens(tokens, from, to) {
  /** @type {JsonToken[]} */
  const slice = [];
  let at = 0;
  for (const { kind, text } of tokens) {
    if (at >= to) break;
    const part = text.slice(Math.max(0, from - at), to - at);
    if (part !== '') slice.push({ kind, text: part });
    at += text.length;
  }
  return slice;
}

/**
 * The tokens with one value per line, indented by two spaces. Only the whitespace between tokens
 * changes.
 * @param {string} json must be valid @returns {Generator<JsonToken>}
 */
export function* indentedTokens(json) {
  let depth = 0;
  let previous = '';
  for (const token of jsonTokens(json)) {
    if (token.kind === 'space') continue;
    const isFirst = previous === '{' || previous === '[';
    const isEnd = token.text === '}' || token.text === ']';
    const startsLine = (isFirst !== isEnd || previous === ',') && depth <= INDENTED_DEPTH_MAX;
    if (isEnd) depth -= 1;
    if (startsLine) yield { kind: 'space', text: `\n${'  '.repeat(depth)}` };
    else if (previous === ':' || previous === ',') yield { kind: 'space', text: ' ' };
    yield token;
    if (token.text === '{' || token.text === '[') depth += 1;
    previous = token.text;
  }
}
