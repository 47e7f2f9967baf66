/**
 * A machine of docs/operate/production.md: a directory with the page's files, in which the page's
 * commands run. Only addresses, directories and secrets differ, and this class replaces systemd.
 * `e2e/systemd/` runs the page under a real one.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { withEnvFile } from '../../tools/cluster/env-file.mjs';
import { packedTarball } from '../deploy/tarball.ts';
import { CommandRun } from '../support/command.ts';
import { freePorts } from '../support/nodes/port.ts';
import { DEADLINE_MS } from '../support/wait.ts';
import { examplesOf } from './examples.ts';
import { textOf } from './pages.ts';

export const PAGE = textOf('docs/operate/production.md');
/** The timeout of a process that runs for a whole test. */
export const SERVICE_MS_MAX = 900_000;
const IDS = ['a', 'b', 'c'];

/** The first block of the page that contains `part`. */
export function findBlock(part: string, page = PAGE): string {
  const files = [...page.matchAll(/^ *```(?:ini|ts|sh)\n([\s\S]*?)^ *```/gm)].map(
    ([, text = '']) => text,
  );
  const blocks = [...files, ...examplesOf(page).map(({ text }) => text)];
  return blocks.find((text) => text.includes(part)) ?? assert.fail(`no block has ${part}`);
}

export class Machine {
  readonly id: string;
  readonly url: string;
  readonly root: string;
  /** Further variables of the node, which commands do not get. */
  serviceEnv: NodeJS.ProcessEnv = {};
  readonly #t: TestContext;
  readonly #firstPort: number;
  readonly #env: NodeJS.ProcessEnv;
  #service: CommandRun | undefined;

  /** Three machines in `parent`, with the page's first settings. They share one installation. */
  static async create(t: TestContext, parent: string): Promise<[Machine, Machine, Machine]> {
    const folder = fs.mkdtempSync(join(parent, 'site-'));
    const port = await freePorts(IDS.length);
    const create = (id: string) => new Machine(t, id, folder, port);
    const a = create('a');
    fs.copyFileSync(await packedTarball(), join(a.root, 'replicated-log-1.tgz'));
    await a.run(findBlock('npm install')).succeeded();
    return [a, create('b'), create('c')];
  }

  private constructor(t: TestContext, id: string, folder: string, firstPort: number) {
    this.id = id;
    this.url = `http://127.0.0.1:${firstPort + IDS.indexOf(id)}`;
    this.root = join(folder, id);
    this.#t = t;
    this.#firstPort = firstPort;
    this.#env = {
      PATH: `${folder}/bin:${dirname(process.execPath)}:${process.env.PATH}`,
      HOME: folder,
      NODE_V8_COVERAGE: '',
      npm_config_prefix: folder,
      npm_config_offline: 'true',
      npm_config_update_notifier: 'false',
    };
    for (const path of ['etc', 'mnt/backup', 'var/lib'])
      fs.mkdirSync(join(this.root, path), { recursive: true });
    fs.writeFileSync(this.#envFile, '');
    this.set(findBlock('NODE_ID=').replaceAll(/(\w+)=SECRET/g, '$1=$1-of-this-test'));
    this.set(`NODE_ID=${id}`);
  }

  get #envFile(): string {
    return join(this.root, 'etc/replicated-log.env');
  }

  get settings(): NodeJS.ProcessEnv {
    return withEnvFile(this.#envFile, {});
  }

  get dataDir(): string {
    return this.settings.DATA_DIR ?? assert.fail('the page sets no DATA_DIR');
  }

  /** Adds or replaces lines of the env file. */
  set(lines: string): void {
    const all = `${fs.readFileSync(this.#envFile, 'utf8')}\n${this.#localize(lines)}`.split('\n');
    const byName = new Map(all.map((line) => [line.split('=')[0], line]));
    fs.writeFileSync(this.#envFile, [...byName.values()].join('\n'));
  }

  /** Runs shell commands, up to the first that fails. */
  run(commands: string, variables: NodeJS.ProcessEnv = {}): CommandRun {
    const script = `cd '${this.root}'\n${this.#localize(commands)}`;
    const env = { ...this.#env, ...variables };
    return new CommandRun(this.#t, ['sh', '-ec', script], env, SERVICE_MS_MAX);
  }

  /** Runs `replicated-log` with the machine's settings, and returns its output. */
  call(args: string): Promise<string> {
    return this.run(`exec replicated-log ${args}`, this.settings).succeeded();
  }

  start(): CommandRun {
    const [, command] = /^ExecStart=(.*)$/m.exec(findBlock('[Service]')) ?? [];
    this.#service = this.run(`exec ${command}`, { ...this.settings, ...this.serviceEnv });
    return this.#service;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#service?.child.kill(signal);
    await this.#service?.ended;
  }

  /** Returns the output. Repeats commands that time out (69) or are pending (75), as on a stalled machine. */
  async complete(commands: string): Promise<string> {
    for (let attempt = 1; ; attempt += 1) {
      const run = this.run(commands);
      const { code } = await run.ended;
      if (attempt === 5 || (code !== 69 && code !== 75)) return run.succeeded();
    }
  }

  /** Repeats the page's `health`. Unlike `waitFor`, it never overlaps these costly processes. */
  async waitForHealth(pattern = /^ok: appends are possible/m): Promise<void> {
    const deadlineMs = performance.now() + 3 * DEADLINE_MS;
    for (;;) {
      await sleep(1000, null, { signal: this.#t.signal });
      const { output, errors } = await this.run(findBlock('replicated-log health')).ended;
      if (pattern.test(output)) return;
      assert(performance.now() < deadlineMs, `expected ${pattern}:\n${output}${errors}`);
    }
  }

  #localize(text: string): string {
    return text
      .replaceAll(/10\.0\.0\.(\d):8080/g, (_, n) => `127.0.0.1:${this.#firstPort + Number(n) - 1}`)
      .replace('PORT=8080', `PORT=${new URL(this.url).port}`)
      .replaceAll(/(?<=[ =])\/(?:etc|mnt|var)\//g, (path) => this.root + path);
  }
}

/** Steps 1 to 3 of "Grow to three". */
export async function growToThree(a: Machine, b: Machine, c: Machine): Promise<void> {
  for (const machine of [b, c]) {
    machine.set(findBlock('JOIN='));
    machine.start();
  }
  await a.waitForHealth(/^[bc] +reader .*\n[bc] +reader /m);
  await a.complete(findBlock('members add'));
  for (const machine of [a, b, c]) machine.set(findBlock(',c=http'));
  await a.waitForHealth(/^ok: appends are possible: 3 of 3/m);
}
