/** Makes untrusted text safe to print on a terminal by escaping control characters. */

/**
 * Serializes a value as one line of JSON with all control characters escaped. `JSON.stringify`
 * escapes only those below U+0020, and would let U+007F to U+009F through; U+009B starts a terminal
 * control sequence.
 */
export function printableJson(value: unknown): string {
  return JSON.stringify(value).replace(/[\x7f-\x9f]/g, escaped);
}

/** Escapes all control characters except tab and newline. */
export function escapeControls(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: matching control characters is the point
  return text.replace(/[\0-\x08\x0b-\x1f\x7f-\x9f]/g, escaped);
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
