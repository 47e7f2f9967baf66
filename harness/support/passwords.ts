/** Node addresses with a password, which no client may accept or print. */

/** Most are malformed, or parse as another URL. A client that accepts one by mistake finds no host. */
export const ADDRESSES_WITH_PASSWORD = [
  'http://ann:secret@a.invalid',
  'http://:secret@a.invalid',
  'ann:secret@a.invalid',
  'http:/ann:secret@a.invalid',
  'http://ann:se/cret@a.invalid',
  'http://ann:12/secret@a.invalid',
  'http://ann:se#cr@et@a.invalid',
  'http://ann:se,cret@a.invalid',
  'http://ann:se \ncret@a.invalid',
  'ann:se://cret@a.invalid',
];

/** The error of the JavaScript and the Python client for each of them. */
export const REDACTED_ERROR =
  /^a node must be http:\/\/host:port, without a user or password; got '(http:\/\/)?\.{3}@a\.invalid'$/;
