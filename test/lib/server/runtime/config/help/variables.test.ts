/** A node's `--help` is readable on a terminal. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatColumns } from '../../../../../../src/lib/server/runtime/config/help/columns.ts';
import { nodeHelp } from '../../../../../../src/lib/server/runtime/config/help/variables.ts';

describe('nodeHelp', () => {
  it('shows each variable with its help and default, in lines of at most 100 characters', () => {
    const help = nodeHelp();
    assert.match(help, /^ {2}HOST +the address to bind .*; default:\s+127\.0\.0\.1$/m);
    assert.match(help, /^ {2}MAX_WAITING +master: the maximum number of waiting/m);
    for (const line of help.split('\n')) assert(line.length <= 100, line);
  });
});

describe('two-column layout', () => {
  it('starts the text on the next line after a long name', () => {
    const long = 'n'.repeat(40);
    const indent = ' '.repeat(34);
    assert.equal(
      formatColumns([
        ['a', 'one'],
        [long, 'two'],
      ]),
      `  a${' '.repeat(31)}one\n  ${long}\n${indent}two`,
    );
  });
});
