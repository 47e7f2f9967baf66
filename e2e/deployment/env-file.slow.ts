/** A line of `.env` has the same value for Compose and for local processes, or gets an error. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { openNode, PINNED_NODE, PLATFORMS } from '../../harness/platforms/platforms.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** The accepted lines, and the value of each line's variable. */
const LINES: Readonly<Record<string, string>> = {
  'A=plain': 'plain',
  'B = two words \t': 'two words',
  'export C=exported': 'exported',
  '\tD=indented\n \n  # D=commented out': 'indented',
  'E="double # quoted"   # a "comment"': 'double # quoted',
  "F='single $HOME \\n' # it's a comment": 'single $HOME \\n',
  'G=unquoted # a $comment': 'unquoted',
  'H= ': '',
  'I=it\'s"a"`b`\\': 'it\'s"a"`b`\\',
  'J="it\'s"': "it's",
  'K=first\nexport K=': '',
  "L=''": '',
  'M=données/☃/😀': 'données/☃/😀',
  'N=~/data': '~/data',
  'O=first\nO=last': 'last',
  'P=of the file': 'of the environment',
  'Q=a=b: c': 'a=b: c',
};
const ENVIRONMENT = { P: 'of the environment' };
const EXPECTED = Object.fromEntries(
  Object.entries(LINES).map(([line, value]) => [/[A-Z](?= *=)/.exec(line)?.[0] ?? '', value]),
);
const CLEAN = Object.keys(LINES).join('\n');
const FILES = {
  'without a final line end': CLEAN,
  'with a BOM and CRLF': `\ufeff${CLEAN}\n`.replaceAll('\n', '\r\n'),
  'with comments in Latin-1': Buffer.concat([
    Buffer.from('# café\n\n', 'latin1'),
    Buffer.from(`${CLEAN}\n# A=1`),
  ]),
};

const DOLLAR = /^API_TOKEN contains \$.*single quotes: API_TOKEN='\.\.\.'$/;
const SPECIAL = /^API_TOKEN contains #.*single quotes.*: API_TOKEN='\.\.\.'$/;
const UNCLOSED = /^API_TOKEN must end on this line/;
const NO_ASSIGNMENT = /^expected API_TOKEN=value/;
const REJECTED: readonly (readonly [line: string, error: RegExp])[] = [
  ['API_TOKEN=$9s3cret', DOLLAR],
  ['API_TOKEN=$s3cret', DOLLAR],
  ['API_TOKEN=s3cret$$', DOLLAR],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the syntax of Compose
  ['export API_TOKEN="${OTHER:-s3cret}"', DOLLAR],
  ['API_TOKEN=#s3cret', SPECIAL],
  ['API_TOKEN=s3cret#1', SPECIAL],
  ['API_TOKEN= # s3cret', SPECIAL],
  ['API_TOKEN=s3cret\t# a comment', SPECIAL],
  ['API_TOKEN=`s3cret`', SPECIAL],
  ['API_TOKEN="s3cret\\t"', SPECIAL],
  ['API_TOKEN=\u00a0s3cret', SPECIAL],
  ['API_TOKEN="s3cret\ns3cret"', UNCLOSED],
  ['API_TOKEN="s3cret"s3cret', UNCLOSED],
  ["API_TOKEN='s3cret\\'s'", UNCLOSED],
  ["API_TOKEN='s3cret\\'", UNCLOSED],
  ['API_TOKEN: s3cret', NO_ASSIGNMENT],
  ['API_TOKEN\t=s3cret', NO_ASSIGNMENT],
  ['API_TOKEN', NO_ASSIGNMENT],
  ['s3cret', /^expected NAME=value/],
  ['# only CR\rAPI_TOKEN=s3cret', /with LF or CRLF line ends$/],
];

const hasCompose = spawnSync('docker', ['compose', 'version']).status === 0;

function createProject(t: TestContext, envFile: string | Buffer | null): string {
  const folder = newDirectory(t);
  fs.cpSync('tools/cluster', join(folder, 'tools/cluster'), { recursive: true });
  if (envFile !== null) fs.writeFileSync(join(folder, '.env'), envFile);
  return folder;
}

/** Runs commands of settings.sh. An empty `compose` stands for a machine without Docker. */
function runShell(cwd: string, compose: string, commands: string) {
  // The function hides the engine, which these commands do not need.
  const script = `docker() { false; }; . tools/cluster/words.sh; . tools/cluster/settings.sh
    unset -f docker; compose_command='${compose}'; require_valid_env_file; ${commands}`;
  const { PATH, HOME, DOCKER_CONFIG } = process.env;
  const env = { PATH, HOME, DOCKER_CONFIG, COMPOSE_PROJECT_NAME: 'x', ...ENVIRONMENT };
  return spawnSync('sh', ['-euc', script], { cwd, env, encoding: 'utf8' });
}

function readError(t: TestContext, envFile: string | Buffer): string {
  const { status, stdout, stderr } = runShell(createProject(t, envFile), '', '');
  assert.deepEqual([status, stdout], [1, '']);
  return stderr.trimEnd();
}

describe('.env', () => {
  for (const [kind, content] of Object.entries(FILES)) {
    for (const [reader, compose] of [
      ['Node', ''],
      ['Compose', 'docker compose'],
    ] as const) {
      const skip = compose !== '' && !hasCompose && 'Compose is not installed';
      it(`${kind} gives the scripts its values through ${reader}`, { skip }, (t) => {
        const commands = Object.keys(EXPECTED).map((name) => `say "$(setting ${name})"`);
        const { stdout, stderr } = runShell(createProject(t, content), compose, commands.join(';'));
        assert.equal(stderr, '');
        assert.deepEqual(stdout.split('\n'), [...Object.values(EXPECTED), '']);
      });
    }
  }

  for (const [platform, open] of [
    ['Node 26.0', PLATFORMS['node-26.0']],
    ['the pinned Node', () => openNode(PINNED_NODE)],
  ] as const) {
    it(`gives local processes exactly its variables on ${platform}`, async (t) => {
      const { env } = await open();
      const script = `const { withEnvFile } = await import(process.argv[2]);
        console.log(JSON.stringify(withEnvFile('.env', ${JSON.stringify(ENVIRONMENT)})))`;
      const args = [
        '--input-type=module',
        '-e',
        script,
        '-',
        resolve('tools/cluster/env-file.mjs'),
      ];
      for (const content of Object.values(FILES)) {
        const cwd = createProject(t, content);
        const output = execFileSync('node', args, { cwd, env, encoding: 'utf8' });
        assert.deepEqual(JSON.parse(output), EXPECTED);
      }
    });
  }

  it('may be missing', (t) => {
    const { status, stdout } = runShell(createProject(t, null), '', 'setting P');
    assert.deepEqual([status, stdout], [0, ENVIRONMENT.P]);
  });

  for (const [line, expected] of REJECTED) {
    it(`is rejected for ${JSON.stringify(line)}, without printing the value`, (t) => {
      const error = readError(t, `# Settings\nA=1\n${line}\nB=2\n`);
      const [place, problem = ''] = error.split(/(?<=^[^:]*): /);
      assert.equal(place, '.env, line 3');
      assert.match(problem, expected);
      assert.doesNotMatch(error, /s3cret/);
    });
  }

  for (const [encoding, bytes] of [
    ['UTF-16', Buffer.from('\ufeffA=1\r\n', 'utf16le')],
    ['big-endian UTF-16 without a mark', Buffer.from('A=1\n', 'utf16le').swap16()],
    ['Latin-1', Buffer.from('DATA_DIR=données\n', 'latin1')],
  ] as const) {
    it(`is rejected in ${encoding}`, (t) => {
      assert.match(readError(t, bytes), /^\.env, line 1: .*Save the file as UTF-8/);
    });
  }
});
