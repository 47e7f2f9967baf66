/** tools/cluster/env-file.mjs parses `.env` the way Compose does. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';

const { withEnvFile } = await import(
  new URL('../../tools/cluster/env-file.mjs', import.meta.url).href
);

/** Each line of a `.env` file, and the expected value of its variable. */
const LINES: Readonly<Record<string, string>> = {
  'A=plain': 'plain',
  'B = spaced \t': 'spaced',
  'export C=exported': 'exported',
  '  D: colon': 'colon',
  'E="double # quoted"   # comment': 'double # quoted',
  "F='single $HOME'": 'single $HOME',
  'G=with#hash # comment': 'with#hash',
  'H=': '',
  'I="line\\nand \\"quotes\\" \\\\ \\$A \\d"': 'line\nand "quotes" \\ $A \\d',
  'J=${A}/$A-${NOPE:-otherwise}${NOPE-x}${A:+y}': 'plain/plain-otherwisexy',
  "K='it\\'s'": "it's",
  'L=a=b$$c': 'a=b$c',
  'M=a\\$A': 'a\\plain',
  'N="two\nlines"': 'two\nlines',
  'O=~/data': '~/data',
  'P=first\nP=last': 'last',
  'Q=of the file': 'of the environment',
};
const ENVIRONMENT = { Q: 'of the environment' };
const EXPECTED = Object.fromEntries(
  Object.entries(LINES).map(([line, value]) => [/[A-Z](?= *[=:])/.exec(line)?.[0] ?? '', value]),
);

function folderWith(t: TestContext, text: string | Buffer): string {
  const folder = newDirectory(t);
  fs.writeFileSync(join(folder, '.env'), text);
  return folder;
}

describe('tools/cluster/env-file.mjs', () => {
  for (const [kind, begin, end] of [
    ['', '# of Linux\n\n', '\n'],
    [' with a BOM and CRLF line endings', '\ufeff', '\r\n'],
  ] as const) {
    it(`reads a file${kind}`, (t) => {
      const folder = folderWith(t, `${begin}${Object.keys(LINES).join(end)}${end}`);
      assert.deepEqual(withEnvFile(join(folder, '.env'), ENVIRONMENT), EXPECTED);
    });
  }

  const hasCompose = spawnSync('docker', ['compose', 'version']).status === 0;
  it('agrees with Compose on every test line', {
    skip: !hasCompose && 'Compose is not installed',
  }, (t) => {
    const folder = folderWith(t, Object.keys(LINES).join('\n'));
    const environment = Object.keys(EXPECTED).map((name) => [name, `\${${name}}`]);
    const x = { image: 'x', environment: Object.fromEntries(environment) };
    fs.writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services: { x } }));
    const { PATH, HOME } = process.env;
    const env = { PATH, HOME, ...ENVIRONMENT };
    const args = ['compose', '--project-name', 'x', 'config', '--format', 'json'];
    const { stdout, stderr } = spawnSync('docker', args, { cwd: folder, env, encoding: 'utf8' });
    assert(stdout !== '', stderr);
    const text = stdout.replaceAll('$$', '$'); // Compose escapes `$` in its output.
    assert.deepEqual(JSON.parse(text).services.x.environment, EXPECTED);
  });

  it('rejects malformed lines and UTF-16, and ignores a missing file', (t) => {
    const read = (text: string | Buffer) => () =>
      withEnvFile(join(folderWith(t, text), '.env'), {});
    assert.throws(read('A=1\nB C=2\n'), /\.env, line 2: expected NAME=value$/);
    assert.throws(read('A=1\n\nB="open\n'), /\.env, line 3: expected NAME=value$/);
    assert.throws(read(Buffer.from('\ufeffA=1\n', 'utf16le')), /is not UTF-8/);
    assert.deepEqual(withEnvFile('no such file', ENVIRONMENT), ENVIRONMENT);
  });
});
