/** The curl command of the web UI must send the same request in every shell. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { openPage } from '../../harness/ui/page.ts';

const { formatCurl } = await openPage({ token: 'none' })('views/curl.js');

/** A stub for curl that prints its arguments and stdin. */
const CURL = `curl() { for one; do printf '%s\\0' "$one"; done; if [ "$one" = @- ]; then cat; fi; }\n`;

/** The arguments that curl receives in this shell, followed by stdin if the body is piped. */
function curlInput(shell: string, command: string): string[] {
  const { stdout, stderr } = spawnSync(shell, { input: CURL + command, encoding: 'utf8' });
  assert.equal(stderr, '');
  return stdout.split('\0').filter((part) => part !== '');
}

const shells = ['sh', 'bash', 'zsh'].filter((name) => spawnSync(name, ['-c', ':']).status === 0);
/** Strings that mix arbitrary characters with those special to shells, terminals or JSON. */
const text = fc.string({
  unit: fc.oneof(
    fc.constantFrom(...`'"\\$\`!#&|;<>(){}[]*?~ \n\t\r\0`, '\\\\', "\\'", '\u007f', '\u2028', '😀'),
    fc.string({ unit: 'binary', minLength: 1, maxLength: 1 }),
  ),
});

describe('the curl command for an append', () => {
  for (const shell of shells) {
    it(`passes arbitrary messages unchanged through ${shell}`, async () => {
      const property = fc.property(fc.array(text, { minLength: 1, maxLength: 60 }), (texts) => {
        const [url, ...rest] = curlInput(shell, formatCurl('http://m:1', texts, 'all', '5'));
        assert.equal(url, 'http://m:1/messages');
        const headers = ['-H', 'content-type: application/json', '-H', 'prefer: wait=5'];
        assert.deepEqual(rest.slice(0, -1), [...headers, '-d']);
        const messages = texts.length === 1 ? { message: texts[0] } : { messages: texts };
        assert.deepEqual(JSON.parse(rest.at(-1) as string), { ...messages, w: 'all' });
      });
      await fc.assert(property, { numRuns: 6, seed: 1 });
    });

    it(`pipes a 200 kB body through stdin in ${shell}`, () => {
      const message = "it's long ".repeat(20_000);
      const args = curlInput(shell, formatCurl('http://m:1', [message], 2, ''));
      assert.deepEqual(args.slice(-2, -1), ['@-']);
      assert.deepEqual(JSON.parse(args.at(-1) as string), { message, w: 2 });
    });
  }

  // Fish collapses double backslashes and interprets an escaped quote, even inside single quotes.
  it('has a printable one-line body without single quotes or double backslashes', async () => {
    const property = fc.property(text, (message) => {
      const [, json = ''] = / -d '(.*)'$/s.exec(formatCurl('http://m:1', [message], 1, '')) ?? [];
      assert.doesNotMatch(json, /['\p{Cc}\p{Zl}\p{Zp}]|\\\\/u);
      assert.deepEqual(JSON.parse(json), { message, w: 1 });
    });
    await fc.assert(property, { seed: 1 });
  });

  it('refers to $API_TOKEN instead of embedding the token', async () => {
    const needing = await openPage({ token: 'needed' })('views/curl.js');
    const command = needing.formatCurl('http://m:1', ['a'], 1, '');
    assert.match(command, /-H "authorization: Bearer \$API_TOKEN"/);
  });
});
