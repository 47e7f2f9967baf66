/** Runs the code blocks of docs/operate/remove-a-secret.md, and searches files and logs for the secret. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { delimiter, join } from 'node:path';
import type { TestContext } from 'node:test';
import { readSection } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import type { Members } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

export const PAGE = 'docs/operate/remove-a-secret.md';
/** The page's SQL has both texts. */
export const SECRET = 'ann@example.org';
export const MASK = 'erased@example.org';
/** At this level the nodes log the most about each message. */
export const DEBUG = { LOG_LEVEL: 'debug' };

/** The one code block under the heading that contains `text`. */
export function findBlock(heading: string, text: string, page = PAGE): string {
  const blocks = readSection(page, heading).matchAll(/^```\w+\n([\s\S]*?)\n```$/gm);
  const [block, ...others] = [...blocks]
    .map(([, code = '']) => code)
    .filter((code) => code.includes(text));
  assert(block !== undefined && others.length === 0, `${heading} needs one block with ${text}`);
  return block;
}

/** The contents of the files below a directory, by their relative paths. */
export function readFiles(directory: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (const name of fs.readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const path = join(directory, name);
    try {
      if (fs.statSync(path).isFile()) files.set(name, fs.readFileSync(path));
    } catch (error) {
      // A running node renames its temporary files.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  return files;
}

/** The files below a directory that have the secret. Independent of the page's `grep`. */
export function findSecret(directory: string): string[] {
  return [...readFiles(directory)]
    .filter(([, bytes]) => bytes.includes(SECRET))
    .map(([name]) => name);
}

/** Follows the page in a working directory of its own, in which `data` has the nodes' directories. */
export class Operator {
  readonly directory: string;
  readonly #t: TestContext;
  readonly #cluster: Members;
  readonly #environment: NodeJS.ProcessEnv;

  constructor(t: TestContext, cluster: Members) {
    this.#t = t;
    this.#cluster = cluster;
    this.directory = newDirectory(t);
    fs.writeFileSync(join(this.directory, 'secret.txt'), `${SECRET}\n`);
    fs.symlinkSync(cluster.directory(''), join(this.directory, 'data'));

    const { command, env } = programOf('cli');
    const bin = newDirectory(t);
    const script = `#!/bin/sh\nexec ${command.map((word) => `'${word}'`).join(' ')} "$@"\n`;
    fs.writeFileSync(join(bin, 'replicated-log'), script, { mode: 0o755 });
    const PATH = bin + delimiter + env.PATH;
    this.#environment = { ...env, PATH, REPLICATED_LOG_NODES: cluster.urls.join() };
  }

  /** Runs the commands of a block, and returns the output of the last. Rejects if one fails. */
  async run(block: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
    let last = '';
    for (const command of block.split(/(?<![|&])\n/)) {
      const line = ['bash', '--norc', '-o', 'pipefail', '-c', `cd '${this.directory}'\n${command}`];
      const run = new CommandRun(this.#t, line, { ...this.#environment, ...variables });
      const { code, output, errors } = await run.ended;
      // `grep` exits with 1 without a match, and with 2 if a running node renames a file.
      if (command.startsWith('grep '))
        assert.match(errors, /^(?:grep: data\/.+: No such file.*\n)*$/);
      else assert.equal(code, 0, `${command}\nexits with ${code}: ${errors}`);
      last = output;
    }
    return last;
  }

  /** Does the work of an editor in `edits.ndjson`. */
  edit(change: (text: string) => string): void {
    const path = join(this.directory, 'edits.ndjson');
    fs.writeFileSync(path, change(fs.readFileSync(path, 'utf8')));
  }

  /** Takes the backup that step 5 deletes, and waits until it and all nodes have the secret in these files. */
  async takeOldBackup(...files: RegExp[]): Promise<void> {
    await this.run('replicated-log backup backup');
    const copies = [
      ...this.#cluster.nodes.map(({ directory }) => directory),
      join(this.directory, 'backup'),
    ];
    await waitFor('the secret on all disks', () =>
      copies.every((path) => files.every((file) => file.test(findSecret(path).join()))),
    );
  }

  /** Step 1, in its first form. */
  async exportAndEdit(): Promise<void> {
    await this.run(findBlock('1.', 'grep'));
    this.edit((text) => text.replaceAll(SECRET, MASK));
  }

  /** Step 2. */
  async backUp(): Promise<void> {
    await this.run(findBlock('2.', 'backup'));
  }

  /** Step 3. Returns what `grep` has printed. */
  completeBackup(): Promise<string> {
    return this.run(findBlock('3.', 'grep'));
  }

  async waitForOk(): Promise<void> {
    const isOk = async () => /^ok: /m.test(await this.run('replicated-log health || true'));
    await waitFor('health to report ok', isOk);
  }

  async startNodes(): Promise<void> {
    await Promise.all(this.#cluster.nodes.map((node) => node.start()));
    await this.waitForOk();
  }

  /** The search of step 5. */
  async searchNodes(): Promise<void> {
    assert.equal(await this.run(findBlock('5.', 'grep')), '');
  }

  /** The end of step 5, and the next scheduled backup. */
  async replaceOldBackup(): Promise<void> {
    await this.run(findBlock('5.', 'new-backup'));
    assert.deepEqual(fs.readdirSync(this.directory).sort(), ['backup', 'data']);
    await this.run('replicated-log backup backup');
  }

  /** Kills the nodes, and asserts that the secret is in no file, and that no node has ever logged it. */
  async assertSecretIsGone(): Promise<void> {
    const { nodes } = this.#cluster;
    await Promise.all(nodes.map((node) => node.kill()));
    assert.deepEqual([this.#cluster.directory(''), this.directory].flatMap(findSecret), []);
    const logged = nodes.flatMap((node) => node.incarnations).flatMap(({ log }) => log);
    assert.deepEqual(
      logged.filter((line) => JSON.stringify(line).includes(SECRET)),
      [],
    );
  }
}
