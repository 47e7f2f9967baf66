/** Decodes the input of users, for the CLI, the nodes and the streams gateway. */

/** The maximum length of a parser's message. On Bun, it can quote most of the input. */
const SYNTAX_ERROR_LENGTH_MAX = 200;
const WINDOWS_QUOTES =
  'Windows shells can remove the quotes of typed JSON; see docs/tutorial.md#windows';

const utf8 = new TextDecoder('utf-8', { fatal: true });

/**
 * Decodes UTF-8, and drops a leading byte order mark.
 * @param toError builds the error to throw from a reason such as `is not valid UTF-8; ...`
 */
export function decodeText(bytes: Uint8Array, toError: (reason: string) => Error): string {
  let text: string;
  try {
    text = utf8.decode(bytes);
  } catch {
    throw toError('is not valid UTF-8; save it as UTF-8');
  }
  // Without a byte order mark, ASCII text in UTF-16 is valid UTF-8.
  if (text.includes('\0')) throw toError('has a NUL byte, as UTF-16 does; save it as UTF-8');
  return text;
}

/** Explains an error of `JSON.parse` to the body's sender. It can quote the body, so never log it. */
export function describeInvalidJson({ message }: Error): string {
  // Both the parser and the slice can split a surrogate pair.
  const cause = message.slice(0, SYNTAX_ERROR_LENGTH_MAX).toWellFormed();
  return `the body is not valid JSON: ${cause}. ${WINDOWS_QUOTES}`;
}
