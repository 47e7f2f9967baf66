/** Splitting input into lines, for all common line endings. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOT_TEXT } from '../../../harness/support/not-text.ts';
import { InputLines } from '../../../src/lib/cli/lines.ts';
import { MESSAGE_BYTES_CEILING } from '../../../src/lib/protocol/limits.ts';

const utf16 = (text: string) => Buffer.from(text, 'utf16le');

function linesIn(...chunks: Uint8Array[]): string[] {
  const reader = new InputLines();
  return [...chunks.flatMap((chunk) => [...reader.push(chunk)]), ...reader.end()];
}

describe('lines', () => {
  for (const [name, input, lines] of [
    ['end with LF', 'a\nb\n', ['a', 'b']],
    ['may be empty', '\na\n\n', ['', 'a', '']],
    ['need no final terminator', 'a\nb', ['a', 'b']],
    ['keep spaces and non-ASCII text', ' Grüße, 世界 🎉 \n', [' Grüße, 世界 🎉 ']],
    ['may end with CRLF', 'a\r\n\r\nb\r\n', ['a', '', 'b']],
    ['keep a CR that is not part of the terminator', 'a\rb\nc\r\r\n', ['a\rb', 'c\r']],
    ['may end with CR if there is no LF', '\ufeffa\r\rb\r', ['a', '', 'b']],
    ['need no final CR', 'a\rb', ['a', 'b']],
    ['keep a lone CR if the input has an LF', 'a\nb\rc', ['a', 'b\rc']],
    ['lose their byte order marks, also in concatenated files', '\ufeffa\n\ufeffb\n', ['a', 'b']],
    ['are absent from a file with only a byte order mark', '\ufeff', []],
    ['may contain a replacement character', '\ufffd\n', ['\ufffd']],
  ] as const) {
    it(`${name}, for any chunking`, () => {
      const whole = Buffer.from(input);
      for (let at = 0; at <= whole.length; at += 1) {
        assert.deepEqual(
          linesIn(whole.subarray(0, at), whole.subarray(at)),
          lines,
          `split at ${at}`,
        );
      }
      assert.deepEqual(linesIn(...Array.from(whole, (byte) => Uint8Array.of(byte))), lines);
    });
  }

  for (const [name, encode] of Object.entries(NOT_TEXT)) {
    it(`are rejected with exit code 65 if they are ${name}`, () => {
      const expected = { message: /^line 1 .*; save it as UTF-8$/, exitCode: 65 };
      for (const text of ['a', 'a\n', 'a\r\n', 'a\r'])
        assert.throws(() => linesIn(encode(text)), expected);
    });
  }

  for (const [name, input, message] of [
    ['Latin-1 in line 2', Buffer.from('a\n\xfc\n', 'latin1'), /^line 2 is not valid UTF-8/],
    ['Latin-1 after a CR', Buffer.from('a\r\xfc\r', 'latin1'), /^line 2 is not valid UTF-8/],
    ['UTF-16 with a NUL only inside a line', utf16('a世'), /^line 1 has a NUL/],
    ['Chinese UTF-16 without a byte order mark', utf16('世界\n世界\n'), /^line 2 .*UTF-16/],
    ['a complete line over 10 MiB', Buffer.from(`${'世'.repeat(4e6)}\n`), /^line 1 has more than/],
  ] as const) {
    it(`are rejected with the line number for ${name}`, () => {
      assert.throws(() => linesIn(input), { message, exitCode: 65 });
    });
  }

  it('are rejected at 10 MiB, before an endless line exhausts memory', () => {
    const reader = new InputLines();
    const chunk = new Uint8Array(65_536).fill(0x61);
    let read = 0;
    const readOn = () => {
      for (; read <= 2 * MESSAGE_BYTES_CEILING; read += chunk.length) [...reader.push(chunk)];
    };
    assert.throws(readOn, /^Error: line 1 has more than 10485760 bytes/);
    assert(read <= MESSAGE_BYTES_CEILING);
  });

  it('are rejected with a hint if over 10 MiB of input has only CR endings', () => {
    const input = Buffer.alloc(MESSAGE_BYTES_CEILING + 1, 'a\r');
    assert.throws(() => linesIn(input), { message: /^line 1 has .*; if a carriage return ends/ });
  });
});
