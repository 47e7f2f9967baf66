/**
 * A temporary copy of the sources, with at most one mutant. Seeds and unit tests run as bundles in a
 * child process, because a mutant may loop forever.
 */
import { execFile, fork } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildContext, type BuildOptions, context } from 'esbuild';
import { options } from '../runner/bundle.mjs';
import { type Mutant, mutateSource, readSource, type Simulator, type UnitTest } from './mutant.ts';
import type { SeedResult } from './worker.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const COPIED = [
  'package.json',
  'src',
  'test/lib',
  'test/mutants',
  'test/simulator',
  'test/support',
];

export class Workspace {
  readonly #folder = mkdtempSync(join(tmpdir(), 'mutant-'));
  /** By entry point. A context parses only the files that have changed. */
  readonly #contexts = new Map<string, BuildContext>();
  #worker: string | undefined;
  #planted: Mutant | null = null;

  constructor() {
    for (const path of COPIED) {
      // esbuild does not trust the cache of a file with a recent timestamp.
      cpSync(join(ROOT, path), join(this.#folder, path), {
        recursive: true,
        preserveTimestamps: true,
      });
    }
    symlinkSync(join(ROOT, 'node_modules'), join(this.#folder, 'node_modules'));
  }

  /** Replaces the previous mutant. */
  plant(mutant: Mutant): void {
    const lib = join(this.#folder, 'src/lib');
    const previous = this.#planted;
    if (previous !== null) writeFileSync(join(lib, previous.file), readSource(previous));
    writeFileSync(join(lib, mutant.file), mutateSource(mutant));
    this.#planted = mutant;
  }

  /**
   * Runs seeds in order, until `isLast` accepts a result or the time is over.
   * @throws {Error} if the child process exits by itself
   */
  async runSeeds(
    simulator: Simulator,
    seeds: readonly number[],
    timeoutMs: number,
    isLast: (result: SeedResult) => boolean,
  ): Promise<SeedResult[]> {
    const entry = simulator === 'elections/small' ? 'elections/small/worlds.ts' : 'kinds.ts';
    const bundle = await this.#bundle(`test/simulator/${entry}`);
    this.#worker ??= await this.#bundle('test/mutants/worker.ts');
    const child = fork(this.#worker, [bundle, simulator], {
      execArgv: [],
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
    });
    const results: SeedResult[] = [];
    // If the child has ended, its exit reports that.
    const sendNext = () => child.send(seeds[results.length] as number, () => {});
    child.on('message', (result: SeedResult) => {
      results.push(result);
      if (isLast(result) || results.length === seeds.length) child.kill('SIGKILL');
      else sendNext();
    });
    sendNext();
    const status = await new Promise((resolve) => {
      child.once('exit', (code, signal) => resolve(code ?? signal));
    });
    if (child.killed) return results;
    throw new Error(`the simulator exited with ${status} at seed ${seeds[results.length]}`);
  }

  /**
   * Runs one unit test, and returns whether it passes.
   * @throws {Error} if the test does not exist, does not end, or hits an undefined name
   */
  async passes([file, name]: UnitTest, timeoutMs: number): Promise<boolean> {
    const bundle = await this.#bundle(`test/lib/${file}`);
    const pattern = `^${name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}$`;
    const args = ['--test-reporter=tap', `--test-name-pattern=${pattern}`, bundle];
    const limits = { timeout: timeoutMs, killSignal: 'SIGKILL', maxBuffer: 2 ** 26 } as const;
    const output = await new Promise<string>((resolve) => {
      execFile(process.execPath, args, limits, (_, stdout) => resolve(stdout));
    });
    if (output.includes('ReferenceError')) throw new Error(`an undefined name in ${file}: ${name}`);
    const escaped = name.replace(/[\\#]/g, '\\$&');
    const results = [...output.matchAll(/^ *(ok|not ok) \d+ - (.*)$/gm)].filter(
      ([, , found]) => found === escaped,
    );
    if (results.length === 0) throw new Error(`no result from ${file}: ${name}`);
    return results.every(([, status]) => status === 'ok');
  }

  async remove(): Promise<void> {
    for (const bundler of this.#contexts.values()) await bundler.dispose();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** The bundle is next to its entry point, where the model checker looks for the sources. */
  async #bundle(entry: string): Promise<string> {
    const path = join(this.#folder, entry);
    const outfile = path.replace(/\.ts$/, '.mjs');
    const bundler =
      this.#contexts.get(entry) ??
      (await context({
        ...(options as BuildOptions),
        entryPoints: [path],
        outfile,
        packages: 'external',
        // Mutants are suspicious code by design.
        logLevel: 'silent',
      }));
    this.#contexts.set(entry, bundler);
    await bundler.rebuild();
    return outfile;
  }
}
