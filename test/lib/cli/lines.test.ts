/** Splitting input into lines, for all common encodings and line endings. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InputLines } from '../../../src/lib/cli/lines.ts';
import { MESSAGE_BYTES_CEILING } from '../../../src/lib/http/limits.ts';

const utf16 = (text: string) => Buffer.from(text, 'utf16le');

function linesIn(...chunks: Uint8Array[]): string[] {
  const reader = new InputLines();
  return [...chunks.flatMap((chunk) => [...reader.push(chunk)]), ...reader.end()];
}

describe('lines', () => {
  for (const [what, input, lines] of [
    ['are a message each', 'a\nb\n', ['a', 'b']],
    ['may be empty', '\na\n\n', ['', 'a', '']],
    ['may lack the last end', 'a\nb', ['a', 'b']],
    ['may be any text', ' Grüße, 世界 🎉 \n', [' Grüße, 世界 🎉 ']],
    ['may end as on Windows', 'a\r\n\r\nb\r\n', ['a', '', 'b']],
    ['keep a carriage return that is not their end', 'a\rb\nc\r\r\n', ['a\rb', 'c\r']],
    ['may all end with a carriage return alone', '\ufeffa\r\rb\r', ['a', '', 'b']],
    ['may lack the last of these', 'a\rb', ['a', 'b']],
    ['keep them behind a line feed', 'a\nb\rc', ['a', 'b\rc']],
    ['come without byte-order marks, also of joined files', '\ufeffa\n\ufeffb\n', ['a', 'b']],
    ['are none in a file with a byte-order mark alone', '\ufeff', []],
    ['may be UTF-16', utf16('\ufeffGrüße\r\n世਀界\r\n🎉'), ['Grüße', '世਀界', '🎉']],
    ['may be UTF-16 of the other order', utf16('\ufeffa\nĀਊ🎉\n').swap16(), ['a', 'Āਊ🎉']],
    ['may have a NUL inside', 'a\0b\n', ['a\0b']],
  ] as const) {
    it(`${what}, however they are cut into chunks`, () => {
      const whole = Buffer.from(input as string);
      for (let at = 0; at <= whole.length; at += 1) {
        assert.deepEqual(linesIn(whole.subarray(0, at), whole.subarray(at)), lines, `cut at ${at}`);
      }
      assert.deepEqual(linesIn(...Array.from(whole, (byte) => Uint8Array.of(byte))), lines);
    });
  }

  const bad = Buffer.from([0xff, 0xfe, 0x61, 0, 0x0a, 0, 0, 0xd8, 0x62, 0, 0x0a, 0]);
  for (const [what, input, message] of [
    ['another code page', Buffer.from('a\n\xfc\n', 'latin1'), /^line 2 is no text in UTF-8$/],
    ['half a pair in UTF-16', bad, /^line 2 is no text/],
    ['half a character of UTF-16', bad.subarray(0, 7), /^line 2 is no text/],
    ['UTF-16 without a mark', utf16('a\r\nb\r\n'), /^line 1 .*UTF-16/],
    ['the same in the other order', utf16('a\nb').swap16(), /^line 1 .*UTF-16/],
    ['the same in Chinese', utf16('世界\n世界\n'), /^line 2 .*UTF-16/],
    ['UTF-32', utf16('\ufeff\0a\0\n\0'), /^line 1 .*NUL/],
    ['too long in UTF-8', utf16(`\ufeff${'世'.repeat(4e6)}\n`), /^line 1 has more than/],
  ] as const) {
    it(`are refused if they are ${what}`, () => {
      assert.throws(() => linesIn(input), { message, exitCode: 65 });
    });
  }

  it('are refused before one without end fills the memory', () => {
    const reader = new InputLines();
    const chunk = new Uint8Array(65_536).fill(0x61);
    let read = 0;
    const readOn = () => {
      for (; read <= 2 * MESSAGE_BYTES_CEILING; read += chunk.length) [...reader.push(chunk)];
    };
    assert.throws(readOn, /^Error: line 1 has more than 10485760 bytes/);
    assert(read <= MESSAGE_BYTES_CEILING);
  });

  it('are refused with the reason if too many end with a carriage return alone', () => {
    const input = Buffer.alloc(MESSAGE_BYTES_CEILING + 1, 'a\r');
    assert.throws(() => linesIn(input), { message: /^line 1 has .*; if a carriage return ends/ });
  });
});
