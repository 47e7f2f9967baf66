/**
 * Quoted strings, as in structured fields (RFC 8941, 3.3.3) and in env files that were not read by
 * a shell.
 */

export function quote(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&')}"`;
}

/** The content of a structured-field string; null if the value is not one. */
export function unquote(value: string): string | null {
  const content = /^"((?:[^"\\]|\\["\\])*)"$/.exec(value)?.[1];
  return content?.replace(/\\(["\\])/g, '$1') ?? null;
}

/** Strips one pair of surrounding single or double quotes, if present. */
export function withoutQuotes(text: string): string {
  return /^(["'])((?:(?!\1).)*)\1$/s.exec(text)?.[2]?.trim() ?? text;
}
