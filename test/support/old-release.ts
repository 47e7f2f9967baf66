/** Nodes of earlier releases, whose sources are in the history of this repository. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { realPorts } from './described.ts';
import { newDirectory } from './directory.ts';
import { NodeProcess } from './node-process.ts';
import { Starters } from './starters.ts';

/** What counts as released, the oldest first: a new release is one more here. `test/promises/` plays each against today's product. */
export const RELEASES = ['70c6cdc', '80aa89c', '6d1e352'] as const;

/** What every later release works together with, and whose data it opens. */
export const [RELEASED] = RELEASES;

/** Which releases wrote each format of the log on disk, and what was new in it. */
export const FORMATS: readonly (readonly [commit: string, format: string])[] = [
  ['ffd9321', 'replicated-log/1'],
  ['c83d3bf', 'replicated-log/1, with records of completeness'],
  ['f7bdb7e', 'replicated-log/2'],
  [RELEASED, 'replicated-log/2, with notes of the time and a list of members'],
  ['628d6e2', 'replicated-log/2, with times of messages'],
];

/** Why releases cannot be tried here; false if they can. */
export const missing = reasonOf(RELEASED);

function reasonOf(commit: string): string | false {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { stdio: 'ignore' });
    return false;
  } catch {
    return `the history of this checkout does not have ${commit}`;
  }
}

/** A file of a release. */
export function releasedText(commit: string, path: string): string {
  return execFileSync('git', ['show', `${commit}:${path}`], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
}

/** The files of a release whose names end so. */
export function releasedPaths(commit: string, end: string): string[] {
  const args = ['ls-tree', '-r', '--name-only', '--full-tree', commit];
  const paths = execFileSync('git', args, { encoding: 'utf8' }).split('\n');
  return paths.filter((path) => path.endsWith(end));
}

/** A folder with these files and folders of a release; removed after the test. */
export function releasedFolder(t: TestContext, commit: string, ...paths: string[]): string {
  const folder = newDirectory(t);
  const archive = execFileSync('git', ['archive', commit, ...paths], { maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  return folder;
}

const { compileWhole } = await import(new URL('whole.mjs', import.meta.url).href);

/** A node whose answers are not those that openapi.yaml describes today. */
class OldNode extends NodeProcess {
  override async listening(): Promise<this> {
    await super.listening();
    realPorts.delete(this.port);
    return this;
  }
}

/** What to start a node under, so that it is one of that release; see `NodeProcess`. Removed after the test. */
export class OldRelease {
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
  }

  static async of(t: TestContext, commit: string): Promise<OldRelease> {
    const path = releasedFolder(t, commit, 'package.json', 'src');
    // The oldest had no command.
    const programs = ['master', 'secondary', 'cli'].filter((name) =>
      existsSync(`${path}/src/${name}.ts`),
    );
    await compileWhole(`${path}/src`, programs, `${path}/whole`);
    return new OldRelease(path);
  }

  under(entry: 'master' | 'secondary'): readonly string[] {
    // The command of today's node, which follows, is not run; and nobody asks how much of the old one is covered.
    const program = `exec "${process.execPath}" "${this.program(entry)}"`;
    return ['sh', '-c', `unset NODE_V8_COVERAGE; ${program}`];
  }

  /** What node runs: a node, or the command. */
  program(entry: 'master' | 'secondary' | 'cli'): string {
    return `${this.#path}/whole/${entry}.js`;
  }

  /** What starts clusters of it, in memory. */
  get starters(): Starters<NodeProcess> {
    return new Starters((entry, environment) => {
      return new OldNode(entry, environment, this.under(entry));
    });
  }

  /** Its answers are not those that openapi.yaml describes today. */
  exempt<Node extends { readonly port: number }>(node: Node): Node {
    realPorts.delete(node.port);
    return node;
  }
}
