/** The rows of the table of starts that run local processes: `make up` without Docker, and the demo. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  NEW_TOKEN,
  OLD_TOKEN,
  replaceTokens,
  waitForTokens,
} from '../../../harness/deploy/named-tokens.ts';
import { CommandRun, type Ended } from '../../../harness/support/command.ts';
import { isInDepth } from '../../../harness/support/depth.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { Clone } from './clone.ts';
import { assertSucceeded, type Settings, type Source, testRow } from './table.ts';

const CLI = 'node src/cli.ts';
const COMPILE_CACHE = resolve('node_modules/.cache/v8');

/** Runs `replicated-log demo`, whose `--port` takes the place of `PORT_BASE` on the command line. */
class DemoClone extends Clone {
  readonly #t: TestContext;
  #server: CommandRun | null = null;

  constructor(t: TestContext, port: number) {
    super('up', port);
    this.#t = t;
  }

  override start(settings: Settings, source: Source, kept: Settings): Promise<Ended> {
    const port = this.configure(settings, source, kept).length > 0 ? this.otherPort : this.port;
    return this.#serve(`${CLI} demo --port ${port}`, /Ctrl-C stops them/);
  }

  override async follow(printed: string): Promise<Ended> {
    await this.stop();
    // The CLI is not installed in a clone.
    const command = printed.replace(/replicated-log(?= \w+$)/, CLI);
    if (command.endsWith(' demo'))
      return this.#serve(`${command} --port ${this.port}`, /Ctrl-C stops them/);
    return this.#serve(`export PORT=${this.port}; ${command}`, /listening/);
  }

  override async stop(): Promise<void> {
    this.#server?.child.kill();
    await this.#server?.ended;
    await super.stop();
  }

  /** Starts a command that keeps running, and returns its output so far. */
  async #serve(command: string, ready: RegExp): Promise<Ended> {
    // With `exec`, the signal of `stop` reaches the program.
    const node = `exec '${process.execPath}'`;
    const script = `cd '${this.path}'; ${command.replace(/node(?= src\/)/, node)}`;
    const exported = script.replace(/(DATA_DIR=('[^']*'|\S+)) exec/, 'export $1; exec');
    const server = new CommandRun(this.#t, ['sh', '-c', exported], this.env);
    this.#server = server;
    await waitFor('the start', () => ready.test(server.output) || server.child.exitCode !== null);
    const { output, errors } = server;
    return { code: server.child.exitCode ?? 0, signal: null, output, errors };
  }
}

function withoutDocker<Created extends Clone>(t: TestContext, clone: Created): Created {
  clone.addProgram('docker', 'exit 1');
  // Without a shared cache, each node of each test would compile all sources.
  fs.mkdirSync(COMPILE_CACHE, { recursive: true });
  fs.mkdirSync(join(clone.path, '.cluster'));
  fs.symlinkSync(COMPILE_CACHE, join(clone.path, '.cluster/compile-cache'));
  t.after(async () => {
    await clone.stop();
    clone.removeFiles();
  });
  return clone;
}

const createLocal = async (t: TestContext) =>
  withoutDocker(t, new Clone('up', await Clone.reservePorts()));
const createDemo = async (t: TestContext) =>
  withoutDocker(t, new DemoClone(t, await Clone.reservePorts()));

describe('make up without Docker', () => {
  testRow({ create: createLocal }, { isSample: !isInDepth });

  it('names a log in any DATA_DIR of an earlier start, until that log is deleted', async (t) => {
    const clone = await createLocal(t);
    assertSucceeded(await clone.run("make up DATA_DIR='my logs' && make down"));
    const { errors } = await clone.run('make up');
    assert.match(errors, /the log in my logs\/master\. .* make up .*DATA_DIR='my logs'$/m);
    assert.equal((await clone.run("rm -r 'my logs' && make up")).errors, '');
  });

  it('accepts the named tokens of TOKENS_DIR', async (t) => {
    const clone = await createLocal(t);
    replaceTokens(clone.path, OLD_TOKEN);
    assertSucceeded(await clone.run('make up API_TOKEN=of-admins TOKENS_DIR=./tokens'));
    const nodes = [0, 1, 2].map((index) => `http://127.0.0.1:${clone.port + index}`);
    await waitForTokens(nodes, OLD_TOKEN, NEW_TOKEN);
  });

  it('creates files with tokens, logs and messages that only their owner can read', async (t) => {
    const clone = await createLocal(t);
    const start = 'umask 022; rm .env; make up DATA_DIR=data API_TOKEN=of-clients WITHOUT=s2';
    assertSucceeded(await clone.run(start));
    const files = '.env data .cluster/*.log .cluster/*.json .cluster/authorization';
    const { code, output } = await clone.run(`find ${files} -type f -perm -004`);
    assert.deepEqual([code, output], [0, '']);
  });

  it('names a Docker volume of an earlier start', async (t) => {
    const clone = await createLocal(t);
    const { errors } = await clone.run(
      'mkdir .cluster; echo log_master >.cluster/volumes; make up',
    );
    assert.match(
      errors,
      /the Docker volume log_master\. .* make up WHERE=docker .*DATA_DIR=data$/m,
    );
  });
});

describe('replicated-log demo', () => {
  testRow(
    {
      create: createDemo,
      // A second demo is another cluster. Only DATA_DIR in the environment stores a log.
      hasCell: ({ variable, isOn, isRunning, kept }, source) => {
        if (isRunning) return false;
        if (variable === 'DATA_DIR') return !isOn && source === 'the environment';
        const canBeTyped = variable === 'PORT_BASE' || source !== 'the command line';
        return kept?.DATA_DIR !== undefined && canBeTyped;
      },
    },
    { isSample: !isInDepth },
  );

  it('names the log of an earlier demo in any subdirectory', async (t) => {
    const clone = await createDemo(t);
    assertSucceeded(await clone.start({ DATA_DIR: 'earlier' }, 'the environment', {}));
    await clone.stop();
    const { errors } = await clone.start({}, 'the environment', {});
    assert.match(
      errors,
      /does not use the log in .*earlier\/master; .*DATA_DIR=.*earlier.* demo$/m,
    );
  });
});

describe('a directory that `restore` has written', () => {
  /** Restores a backup with one message into `restored`. */
  async function restore(clone: DemoClone): Promise<void> {
    assertSucceeded(await clone.start({}, 'the environment', {}));
    await clone.append('Kept');
    const cli = `'${process.execPath}' src/cli.ts`;
    const commands = `${cli} backup backup --nodes ${clone.port} && ${cli} restore backup restored`;
    assertSucceeded(await clone.run(commands));
    await clone.stop();
  }

  it('is named by the demo and by make up, each with a command that serves it', async (t) => {
    const clone = await createDemo(t);
    await restore(clone);
    const starts = [
      () => clone.start({ DATA_DIR: 'restored' }, 'the environment', {}),
      () => clone.run('make up DATA_DIR=restored'),
    ];
    for (const start of starts) {
      const { errors } = await start();
      const warning = /does not use the log in [^;]*restored[.;] [Tt]o serve [\w ]+: (.+)/;
      const [, command = ''] = warning.exec(errors) ?? assert.fail(errors);
      assertSucceeded(await clone.follow(command));
      assert.deepEqual(await clone.read(), ['Kept']);
      await clone.stop();
    }
  });
});
