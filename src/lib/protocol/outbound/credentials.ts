/** Keeps the user and password of a URL out of error messages. */

/**
 * Replaces everything between the scheme and the last `@`. It does not parse the URL, because an
 * unencoded `/`, `#` or `@` in a password makes the URL invalid, or changes its host.
 */
export function redactCredentials(text: string): string {
  return text.replace(/^(\s*https?:\/\/)?.*@/is, '$1...@');
}
