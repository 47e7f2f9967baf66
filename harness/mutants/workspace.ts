/**
 * A temporary copy of the project, with at most one mutant. Seeds and tests run in a child process,
 * because a mutant may loop forever.
 */
import { execFileSync, fork } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BuildContext, type BuildOptions, context, transform } from 'esbuild';
import { PYTHON } from '../python/support.ts';
import { options } from '../support/bundle.mjs';
import { type Mutant, mutateSource, type NamedTest, readSource, type Simulator } from './mutant.ts';
import { runTest } from './run-named.ts';
import type { SeedResult } from './worker.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The files of the working tree that git does not ignore. */
function listFiles(): string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const paths = execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).split('\0');
  // git also lists deleted files, and `node_modules` if that is a link.
  return paths.filter(
    (path) => !['', 'node_modules'].includes(path) && existsSync(join(ROOT, path)),
  );
}

async function checkSyntax({ file }: Mutant, source: string): Promise<void> {
  if (file.endsWith('.py'))
    execFileSync(PYTHON, ['-c', 'import ast, sys; ast.parse(sys.stdin.read())'], { input: source });
  else await transform(source, { loader: 'ts' });
}

export class Workspace {
  readonly #folder = mkdtempSync(join(tmpdir(), 'mutant-'));
  /** By entry point. A context parses only the files that have changed. */
  readonly #contexts = new Map<string, BuildContext>();
  #worker: string | undefined;
  #planted: Mutant | null = null;

  constructor() {
    for (const path of listFiles()) {
      // esbuild does not trust the cache of a file with a recent timestamp.
      cpSync(join(ROOT, path), join(this.#folder, path), {
        recursive: true,
        preserveTimestamps: true,
      });
    }
    // Tests build the package and earlier releases in `.cache`, so a shared one could keep a mutant.
    const packages = readdirSync(join(ROOT, 'node_modules')).filter((name) => name !== '.cache');
    mkdirSync(join(this.#folder, 'node_modules'));
    for (const path of ['.git', ...packages.map((name) => `node_modules/${name}`)])
      symlinkSync(join(ROOT, path), join(this.#folder, path));
  }

  /**
   * Replaces the previous mutant.
   * @throws {Error} for a syntax error, with which any test that starts a process would fail
   */
  async plant(mutant: Mutant): Promise<void> {
    const source = mutateSource(mutant);
    await checkSyntax(mutant, source);
    const previous = this.#planted;
    if (previous !== null) this.#write(previous, readSource(previous));
    this.#write(mutant, source);
    this.#planted = mutant;
  }

  #write({ file }: Mutant, source: string): void {
    writeFileSync(join(this.#folder, file), source);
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
    const bundle = await this.#bundle(`harness/simulator/${entry}`);
    this.#worker ??= await this.#bundle('harness/mutants/worker.ts');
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

  /** Runs one test, and returns whether it passes. Throws as `runTest` does. */
  passes(test: NamedTest): Promise<boolean> {
    return runTest(this.#folder, test);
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
