/** The package as its users get it: packed, installed into an empty project, imported with its types, and run. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { copyProject, copySources, packedTarball } from '../../harness/deploy/tarball.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../../harness/support/postgres.ts';
import { RUNTIME } from '../../harness/support/runtime.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';
import { waitFor } from '../../harness/support/wait.ts';

const ROOT = join(import.meta.dirname, '../../');
/** Limits on compressed sizes: of `dist/`, and of the whole package, which is mostly the manual's pictures. */
const CODE_BYTES_MAX = 885_000;
const PACKAGE_BYTES_MAX = 1_890_000;
/** The runtime without a loader, which the package does not need. */
const [PROGRAM] = RUNTIME as [string];

/** The path of a Markdown link or an HTML image, without its anchor. */
const RELATIVE_LINK = /(?<=\]\(|src(?:set)?=")(?![a-z]+:)[\w./-]+(?=[#)"])/g;

const USER = `import { type Receipt, ReplicatedLogClient } from 'replicated-log';
const client = new ReplicatedLogClient({ nodes: process.argv.slice(2) });
const { seq, acked }: Receipt = await client.append('Hello', { w: 'majority' });
// @ts-expect-error w is a number, 'majority' or 'all'
const rejected = () => client.append('Hello', { w: 'most' });
console.log(seq satisfies number, acked.length >= 2, typeof rejected);
`;

/** Module settings that are common in users' projects. The gate checks the last, besides an ES module. */
const MODULES = [
  { module: 'nodenext' },
  { module: 'node16' },
  { module: 'esnext', moduleResolution: 'bundler' },
  { module: 'commonjs', moduleResolution: 'bundler' },
];

const TYPES = `import { type Receipt, ReplicatedLogClient } from 'replicated-log';
export { EventLog } from 'replicated-log/events';
export { Outbox, ReadModel } from 'replicated-log/postgres';
export const append = (client: ReplicatedLogClient): Promise<Receipt> => client.append('Hello');
`;

/**
 * Checks that `import` and `require` return the same classes, and that the CommonJS bundle exports
 * them too.
 */
const REQUIRING = `const required = require('replicated-log');
const { main } = require('replicated-log/package.json');
const whole = require(require('node:path').resolve('node_modules/replicated-log', main));
import('replicated-log').then((imported) => console.log(
  imported.ReplicatedLogClient === required.ReplicatedLogClient,
  Object.keys(required).every((name) => name in whole)));
`;

const REQUIRING_EVENTS = `require('replicated-log/events').InvalidEventError.prototype
  instanceof require('replicated-log').PermanentError`;

const LOADING_OUTBOX = `import('replicated-log/postgres').then(({ Outbox }) =>
  console.log(typeof Outbox, typeof require('replicated-log/postgres').Outbox))`;

/** Skips an unknown event and fails at the next, with errors that cross the CommonJS bundles. */
const FOLLOWING = `const { ReplicatedLogClient } = require('replicated-log');
const { EventLog, event, InvalidEventError } = require('replicated-log/events');
const { ReadModel, ReadModelError } = require('replicated-log/postgres');
const [pg, connectionString, ...nodes] = process.argv.slice(1);
const pool = new (require(pg).Pool)({ connectionString });
const log = new ReplicatedLogClient({ nodes });
const model = new ReadModel(pool, log, { name: 'a', tags: ['a'] });
const events = new EventLog(log, { known: event(() => ['a']) });
let isInvalid;
const options = {
  onInvalid: (error) => { isInvalid = error instanceof InvalidEventError; },
  onError(error) {
    console.log(isInvalid, error instanceof ReadModelError, error.seq, error.cause);
    process.exit();
  },
};
model.migrate().then(async () => {
  await log.append('{"type":"unknown"}', { tags: ['a'] });
  await events.append({ type: 'known' });
  await model.project(events, options, ({ event }) => {
    throw event.type;
  });
});`;

const COMPILER = {
  strict: true,
  target: 'es2022',
  types: ['node'],
  typeRoots: [join(ROOT, 'node_modules/@types')],
};

/**
 * Runs a program with a clean environment: a nested npm would read the outer npm's variables as
 * options.
 */
function run(folder: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, {
    cwd: folder,
    env: USER_ENV,
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

describe('the package', () => {
  if (isInDepth) {
    it('leaves package.json unchanged if `npm pack` fails', (t) => {
      const clone = copySources(newDirectory(t));
      const manifest = fs.readFileSync(join(clone, 'package.json'), 'utf8');
      const missing = join(newDirectory(t), 'missing');
      assert.throws(() => run(clone, 'npm', 'pack', '--pack-destination', missing), /ENOENT/);
      assert.equal(fs.readFileSync(join(clone, 'package.json'), 'utf8'), manifest);
    });
  }

  it('stays within its size limits and installs without dependencies', async (suite) => {
    const tarball = await packedTarball();
    const folder = await copyProject(newDirectory(suite));
    const installed = join(folder, 'node_modules/replicated-log');
    const { size } = fs.statSync(tarball);
    assert(size < PACKAGE_BYTES_MAX, `the package has ${size} bytes`);
    const codeBytes = execFileSync('tar', ['-cz', 'dist'], { cwd: installed }).length;
    assert(codeBytes < CODE_BYTES_MAX, `the code has ${codeBytes} bytes`);
    const paths = run(folder, 'tar', '-tzf', tarball)
      .replaceAll(/^package\//gm, '')
      .split('\n');
    assert(paths.includes('LICENSE') && paths.every((path) => !/^(src|test)\//.test(path)));
    for (const name of ['prometheus-alerts.yml', 'prometheus.yml', 'grafana-dashboard.json']) {
      assert(paths.includes(`deploy/${name}`), name);
    }
    assert(paths.every((path) => !path.includes('node_modules')));

    assert.deepEqual(
      fs.readdirSync(join(folder, 'node_modules')).filter((name) => !name.startsWith('.')),
      ['replicated-log'],
    );

    await suite.test('has no `prepare` script, about which npm would warn', () => {
      const manifest = fs.readFileSync(join(folder, 'node_modules/replicated-log/package.json'));
      assert.equal(JSON.parse(`${manifest}`).scripts.prepare, undefined);
    });

    await suite.test('contains every file that its pages link to', () => {
      const links = paths
        .filter((path) => path.endsWith('.md'))
        .flatMap((page) => {
          const text = fs.readFileSync(join(installed, page), 'utf8');
          return [...text.matchAll(RELATIVE_LINK)].map(([link]) => join(dirname(page), link));
        });
      assert(links.includes('docs/reference/client.md'));
      assert.deepEqual(
        links.filter((link) => !fs.existsSync(join(installed, link))),
        [],
      );
    });

    const compile = (options: object, ...files: string[]) => {
      const project = { compilerOptions: { ...COMPILER, ...options }, files };
      fs.writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(project));
      run(folder, join(ROOT, 'node_modules/.bin/tsc'), '-p', '.');
    };

    await suite.test('exports the client with types for every common module setting', async (t) => {
      fs.writeFileSync(join(folder, 'user.ts'), USER);
      fs.writeFileSync(join(folder, 'types.cts'), TYPES);
      for (const options of isInDepth ? MODULES : MODULES.slice(-1)) {
        compile({ ...options, noEmit: true }, 'types.cts');
      }
      compile({ module: 'nodenext' }, 'user.ts');
      const { master } = await processes.startCluster(t);
      assert.equal(run(folder, PROGRAM, 'user.js', master.url), '1 true function\n');
    });

    await suite.test('has declarations that compile without @types/pg', (t) => {
      const typeRoot = newDirectory(t);
      fs.symlinkSync(join(ROOT, 'node_modules/@types/node'), join(typeRoot, 'node'));
      const source = `import type { ProjectTransaction } from 'replicated-log/postgres';
        export const untyped: ProjectTransaction = 1;`;
      fs.writeFileSync(join(folder, 'no-pg.ts'), source);
      assert.doesNotThrow(() =>
        compile({ module: 'nodenext', noEmit: true, typeRoots: [typeRoot] }, 'no-pg.ts'),
      );
    });

    await suite.test('returns the same classes from `require` and `import`', () => {
      fs.writeFileSync(join(folder, 'user.cjs'), REQUIRING);
      assert.equal(run(folder, PROGRAM, 'user.cjs'), 'true true\n');
    });

    await suite.test('exports typed events, with types and as a CommonJS bundle', () => {
      for (const name of ['@opentelemetry', 'arktype', 'valibot', 'zod'])
        fs.symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
      fs.copyFileSync(join(ROOT, 'harness/sdk/events/types.ts'), join(folder, 'events.ts'));
      compile({ module: 'nodenext', declaration: true, skipLibCheck: true }, 'events.ts');
      const flags = ['--no-experimental-require-module', '--print', REQUIRING_EVENTS];
      assert.equal(run(folder, process.execPath, ...flags), 'true\n');
    });

    await suite.test('exports the outbox in both module formats, without pg', () => {
      const flags = ['--no-experimental-require-module', '--eval', LOADING_OUTBOX];
      assert.equal(run(folder, process.execPath, ...flags), 'function function\n');
    });

    await suite.test('runs a read model with the CommonJS bundles', { skip }, async (t) => {
      const postgres = await startPostgres(t);
      const { url } = await processes.startRecovered(t, []);
      const flags = ['--no-experimental-require-module', '--eval', FOLLOWING];
      const args = [join(ROOT, 'node_modules/pg'), postgres.url, url];
      assert.equal(run(folder, process.execPath, ...flags, ...args), 'true true 2 known\n');
    });

    await suite.test('has a command that starts a cluster, appends and tails', async (t) => {
      const command = join(folder, 'node_modules/.bin/replicated-log');
      const call = (...args: string[]) => new CommandRun(t, [PROGRAM, command, ...args], {});
      const port = await freePorts(3);
      const demo = call('demo', '--port', String(port));
      await waitFor('the demo', () => demo.output.includes('Ctrl-C'));
      const nodes = ['--nodes', `${port},${port + 1}`];
      const tail = call('tail', ...nodes);
      assert.equal(
        await call('append', 'Hello', ...nodes).succeeded(),
        'seq 1 on master, s1, s2\n',
      );
      await waitFor('the message', () => tail.output === 'Hello\n');
      const page = await fetch(`http://127.0.0.1:${port}/`);
      assert.deepEqual([page.status, (await page.text()).includes('<html')], [200, true]);
      demo.child.kill('SIGINT');
      assert.equal(await demo.succeeded(), demo.output);
    });
  });
});
