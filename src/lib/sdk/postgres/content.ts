/**
 * Validates what the application adds, and converts it to and from the text of a row. That text is ASCII without
 * NUL, so any string survives in a database of any encoding.
 */

import { BATCH_MESSAGES_MAX } from '../../protocol/limits.ts';
import type { Decision } from '../client/decide.ts';
import { copyTags, type Tags } from '../client/tags.ts';

/** Even if each character is escaped, a name fits into an index entry. */
const NAME_LENGTH_MAX = 255;
/** No log accepts this much. The limit keeps out rows that a relay could not load. */
const BODY_LENGTH_MAX = 64 * 1024 * 1024;
const FORMS = '{ message, tags }, { messages, tags } or the awaited result of events.encode()';

export interface Body {
  readonly messages: readonly string[];
  readonly tags: Tags | undefined;
}

/** @throws TypeError if the content is invalid */
export function encodeBody(content: Decision): string {
  const json = JSON.stringify(validateContent(content));
  if (json.length > BODY_LENGTH_MAX)
    throw new TypeError(`the content has more than ${BODY_LENGTH_MAX} characters of JSON`);
  return escapeNonAscii(json);
}

/** @throws SyntaxError or TypeError if the row has been edited, and is no longer valid */
export function decodeBody(text: string): Body {
  return validateContent(JSON.parse(text));
}

/** @throws TypeError if the name is invalid */
export function encodeName(name: unknown): string {
  if (typeof name !== 'string' || name === '' || name.length > NAME_LENGTH_MAX)
    throw new TypeError(`name must be a string of 1 to ${NAME_LENGTH_MAX} characters`);
  return encodeText(name);
}

/** The text as in a JSON string, without the quotes. */
export function encodeText(text: string): string {
  return escapeNonAscii(JSON.stringify(text).slice(1, -1));
}

function escapeNonAscii(json: string): string {
  const escapeUnit = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return json.replace(/[\u0080-\uffff]/g, escapeUnit);
}

function validateContent(content: unknown): Body {
  const { message, messages, tags, ...rest } = Object(content);
  if ((message === undefined) === (messages === undefined))
    throw new TypeError(`the content must be ${FORMS}`);
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined)
    throw new TypeError(`the content has the unknown field '${unknown}'; it must be ${FORMS}`);
  const list = messages === undefined ? [message] : messages;
  if (!Array.isArray(list) || list.length === 0 || list.length > BATCH_MESSAGES_MAX)
    throw new TypeError(`messages must be an array of 1 to ${BATCH_MESSAGES_MAX} strings`);
  for (const item of list)
    if (typeof item !== 'string')
      throw new TypeError(`a message must be a string; got ${typeof item}`);
  const lists = copyTags(tags, list.length);
  return { messages: list, tags: lists?.length === 1 ? lists[0] : lists };
}
