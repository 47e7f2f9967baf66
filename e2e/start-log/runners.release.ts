/** `replicated-log/testing` from the tarball, in a user's project: runners/. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { packedTarball } from '../../harness/deploy/tarball.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';

const ENV = { ...USER_ENV, NO_COLOR: '1' };
const NPM_OPTIONS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'];
const TIMEOUT = String(DEADLINE_MS);
/** TypeScript 7 no longer has the resolution `node10`, which many Jest projects use. */
const TYPESCRIPT_5 = join(ROOT, 'tools/client-generator/node_modules/typescript/bin/tsc');

const DISPOSING = `import { type TestLog, startLog } from 'replicated-log/testing';

async function append(): Promise<string> {
  await using server: TestLog = await startLog({ env: { RETAIN_MESSAGES: 10, RETAIN_MS: 0 } });
  console.log((await server.client.append('Hello')).seq);
  return server.url;
}
// @ts-expect-error nodes is a number
export const rejected = () => startLog({ nodes: '3' });
append().then((url) => fetch(url).catch(() => console.log('stopped')));
`;

function run(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, { cwd, env: ENV, encoding: 'utf8', stdio: 'pipe' });
}

/** Starts a program in the project, with a directory of its own for temporary files. */
function start(t: TestContext, project: string, command: string[], env = {}) {
  const temporary = newDirectory(t);
  const line = ['sh', '-c', 'cd "$0" && exec "$@"', project, ...command];
  const listDisks = () => fs.readdirSync(temporary).filter((name) => /^replicated-log/.test(name));
  return { program: new CommandRun(t, line, { ...ENV, ...env, TMPDIR: temporary }), listDisks };
}

/** The processes of the project's nodes. */
function listNodes(project: string): string[] {
  const lines = run(project, 'ps', '-eww', '-o', 'args=').split('\n');
  return lines.filter((line) => line.includes(project) && line.includes('node-main'));
}

it('startLog works in a project that has installed the tarball', async (suite) => {
  const project = newDirectory(suite);
  fs.cpSync(join(ROOT, 'e2e/start-log/runners'), project, { recursive: true });
  run(project, 'npm', 'ci', ...NPM_OPTIONS);
  run(project, 'npm', 'install', '--no-save', ...NPM_OPTIONS, await packedTarball());
  const node = process.execPath;
  const bun = run(ROOT, 'make', '-s', 'print-bun').trim();
  // Bun would load this into the nodes, if they ran in the project's directory.
  fs.writeFileSync(join(project, '.env'), 'API_TOKEN=from-the-project\n');

  const runners = [
    ['node:test', [node, '--test', '--test-reporter=spec', 'node.spec.mjs'], /pass 4\n/],
    [
      'Vitest',
      [node, 'node_modules/.bin/vitest', 'run', 'vitest.spec', '--testTimeout', TIMEOUT],
      /4 passed/,
    ],
    [
      'Jest',
      [node, 'node_modules/.bin/jest', '--testTimeout', TIMEOUT, '--testMatch', '**/jest.spec.cjs'],
      /4 passed/,
    ],
    ['Bun', [bun, 'test', './bun.spec.mjs', '--timeout', TIMEOUT], /4 pass\n/],
  ] as const;
  for (const [name, command, passed] of runners) {
    await suite.test(`under ${name}, with timers faked before and after the import`, async (t) => {
      const runs = ['before', 'after'].map(async (FAKE_TIMERS) => {
        const { program, listDisks } = start(t, project, [...command], { FAKE_TIMERS });
        const { code, output, errors } = await program.ended;
        assert.equal(code, 0, output + errors);
        assert.match(output + errors, passed);
        assert.deepEqual(listDisks(), []);
      });
      await Promise.all(runs);
      assert.deepEqual(listNodes(project), []);
    });
  }

  for (const [name, runtime] of Object.entries({ Node: node, Bun: bun })) {
    await suite.test(`${name} exits without stop(), prints nothing and cleans up`, async (t) => {
      const { program, listDisks } = start(t, project, [runtime, 'unstopped.mjs']);
      assert.deepEqual([await program.succeeded(), program.errors], ['started\n', '']);
      assert.deepEqual(listDisks(), []);
      await waitFor('the nodes to exit', () => listNodes(project).length === 0);
    });

    await suite.test(`a killed test on ${name} leaves no process and no disk`, async (t) => {
      const { program, listDisks } = start(t, project, [runtime, 'unstopped.mjs', 'wait']);
      await waitFor('the cluster', () => program.output !== '');
      assert.deepEqual([listNodes(project).length, listDisks().length], [2, 1]);
      program.child.kill('SIGKILL');
      await waitFor('the nodes to exit', () => listNodes(project).length === 0);
      assert.deepEqual(listDisks(), []);
    });
  }

  await suite.test('has types for old and new projects, and supports `await using`', () => {
    fs.writeFileSync(join(project, 'disposing.ts'), DISPOSING);
    const compile = (compiler: string, options: object) => {
      const typeRoots = [join(ROOT, 'node_modules/@types')];
      const common = { strict: true, target: 'es2022', types: ['node'], typeRoots };
      const settings = { compilerOptions: { ...common, ...options }, files: ['disposing.ts'] };
      fs.writeFileSync(join(project, 'tsconfig.json'), JSON.stringify(settings));
      run(project, node, compiler, '-p', '.');
      assert.equal(run(project, node, 'disposing.js'), '1\nstopped\n');
    };
    compile(join(ROOT, 'node_modules/typescript/bin/tsc'), { module: 'nodenext' });
    compile(TYPESCRIPT_5, { module: 'commonjs', moduleResolution: 'node10', skipLibCheck: true });
  });
});
