/** Builds and controls the processes of `application.ts`. */
import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { options } from '../../../support/bundle.mjs';
import { newDirectory } from '../../../support/directory.ts';
import { inherited } from '../../../support/runtime.ts';
import { waitFor } from '../../../support/wait.ts';
import type { Command, Report, Setup } from './application.ts';
import { applyEdits, type Edit } from './edits.ts';

const ROOT = join(import.meta.dirname, '../../../..');

/** Bundles the application with an edited copy of the outbox. Returns the path of the bundle. */
export async function buildApplication(t: TestContext, edits: readonly Edit[]): Promise<string> {
  const sources = applyEdits(edits);
  const edited: Plugin = {
    name: 'edited',
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = sources.get(path);
        return contents === undefined ? undefined : { contents, loader: 'ts' };
      }),
  };
  const directory = newDirectory(t);
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  const outfile = join(directory, 'application.mjs');
  const entryPoints = [join(ROOT, 'harness/sdk/postgres/outbox-history/application.ts')];
  await build({
    ...(options as BuildOptions),
    entryPoints,
    outfile,
    packages: 'external',
    plugins: [edited],
  });
  return outfile;
}

export class Application {
  readonly id: string;
  readonly reports: Report[] = [];
  readonly #child: ChildProcess;
  readonly #exit: Promise<unknown>;
  #stderr = '';
  #isKilled = false;

  constructor(t: TestContext, bundle: string, setup: Setup) {
    this.id = setup.id;
    this.#child = fork(bundle, [JSON.stringify(setup)], {
      env: { ...inherited(), NODE_V8_COVERAGE: '' },
      execArgv: [],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child.on('message', (report: Report) => this.reports.push(report));
    this.#child.stderr?.on('data', (text) => {
      this.#stderr += text;
    });
    this.#exit = once(this.#child, 'close');
    t.after(() => this.kill());
  }

  /** Fails if the process has exited by itself. */
  assertRunning(): void {
    const status = this.#child.exitCode ?? this.#child.signalCode;
    assert(
      this.#isKilled || status === null,
      `${this.id} has exited with ${status}: ${this.#stderr}`,
    );
  }

  count(type: Report['type']): number {
    return this.reports.filter((report) => report.type === type).length;
  }

  send(command: Command): void {
    // `assertRunning` explains a closed channel.
    this.#child.send(command, () => {});
  }

  /** Runs `cause`, and waits for a new report of this type. */
  async expect(type: Report['type'], cause = () => {}): Promise<void> {
    const before = this.count(type);
    cause();
    await waitFor(`${this.id} to report '${type}'`, () => {
      this.assertRunning();
      return this.count(type) > before;
    });
  }

  /** Waits until its writers have ended their transactions. */
  pause(): Promise<void> {
    return this.expect('paused', () => this.send({ type: 'pause' }));
  }

  /** Stops the process. Its writers are paused first, because their locks would block the other copy. */
  async freeze(): Promise<void> {
    await this.pause();
    await this.expect('frozen', () => this.send({ type: 'freeze' }));
  }

  async wake(): Promise<void> {
    await this.expect('woken', () => this.#child.kill('SIGCONT'));
    this.send({ type: 'write' });
  }

  async kill(): Promise<void> {
    this.#isKilled = true;
    this.#child.kill('SIGKILL');
    await this.#exit;
  }
}
