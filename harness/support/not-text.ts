/** Ways to save an ASCII text with an `a`, which the CLI, the nodes and the gateway must reject. */
const toUtf16 = (text: string) => Buffer.from(text, 'utf16le');

export const NOT_TEXT: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-16LE': (text) => toUtf16(`\ufeff${text}`),
  'UTF-16BE': (text) => toUtf16(`\ufeff${text}`).swap16(),
  'UTF-16LE without a byte order mark': toUtf16,
  'UTF-16BE without a byte order mark': (text) => toUtf16(text).swap16(),
  'Latin-1': (text) => Buffer.from(text.replace(/(.*)a/s, '$1ä'), 'latin1'),
  'text with a NUL': (text) => Buffer.from(text.replace(/(.*)a/s, '$1a\0a')),
};
