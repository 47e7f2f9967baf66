/** A node's `--help` is readable on a terminal. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inColumns } from '../../../../src/lib/runtime/help/columns.ts';
import { nodeHelp } from '../../../../src/lib/runtime/help/variables.ts';

describe('the help of nodes', () => {
  it('explains a variable in a line or two', () => {
    const help = nodeHelp();
    assert.match(help, /^ {2}HOST +the address to bind .*; default:\s+127\.0\.0\.1$/m);
    assert.match(help, /^ {2}MAX_WAITING +master: how many clients/m);
    for (const line of help.split('\n')) assert(line.length <= 100, line);
  });
});

describe('a list in two columns', () => {
  it('begins a text on the next line if its name is long', () => {
    const long = 'n'.repeat(40);
    const indent = ' '.repeat(34);
    assert.equal(
      inColumns([
        ['a', 'one'],
        [long, 'two'],
      ]),
      `  a${' '.repeat(31)}one\n  ${long}\n${indent}two`,
    );
  });
});
