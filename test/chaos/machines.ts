/**
 * The machines of local nodes: each has a directory for its log, and another one that says how it fails (`machine.mjs`).
 */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export class Machines {
  readonly #path = fs.mkdtempSync(join(tmpdir(), 'replicated-log-chaos-'));

  constructor() {
    process.once('exit', this.remove);
  }

  /** Where a node keeps its log. */
  directory(node: string): string {
    const directory = join(this.#path, node);
    fs.mkdirSync(directory, { recursive: true });
    return directory;
  }

  /** Copies the disk of a node for another cluster, as it is now; returns where that is. */
  copy(node: string, to: string): string {
    const copy = fs.mkdtempSync(join(this.#path, `copy-${to}-`));
    const isFile = (path: string) => !fs.statSync(path, { throwIfNoEntry: false })?.isSocket();
    fs.cpSync(this.directory(node), copy, { recursive: true, filter: isFile });
    return copy;
  }

  /** The module to be loaded before a node's program; `detours` says to which port each port of another node leads. */
  moduleOf(node: string, detours: Readonly<Record<string, string>>): URL {
    const state = new URLSearchParams({ state: this.directory(`${node}.machine`), ...detours });
    return new URL(`machine.mjs?${state}`, import.meta.url);
  }

  /**
   * From now on the disk of a node is `full`, but for so many bytes; its next `sync` fails, which ends it; or it is
   * `nameless`: no name server answers it.
   */
  fail(node: string, how: 'full' | 'sync' | 'nameless', bytes = 0): void {
    fs.writeFileSync(this.#stateOf(node, how), String(bytes));
  }

  /** Ends that; false if it has happened already, where it does once. */
  mend(node: string, how: 'full' | 'sync' | 'nameless'): boolean {
    try {
      fs.unlinkSync(this.#stateOf(node, how));
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Where a sync has failed, one run reads what the system remembers. Before the next one the machine loses its power,
   * and what was not written anew is gone.
   */
  losePower(node: string): void {
    const unwritten = this.#stateOf(node, 'unwritten');
    const remembered = this.#stateOf(node, 'remembered');
    if (fs.existsSync(remembered)) {
      const { path, ino, size } = JSON.parse(fs.readFileSync(remembered, 'utf8'));
      if (fs.existsSync(path) && fs.statSync(path).ino === ino) fs.truncateSync(path, size);
      fs.rmSync(remembered);
    }
    if (fs.existsSync(unwritten)) fs.renameSync(unwritten, remembered);
  }

  /** Removes all that nodes have written. */
  readonly remove = () => fs.rmSync(this.#path, { recursive: true, force: true });

  #stateOf(node: string, name: string): string {
    return join(this.directory(`${node}.machine`), name);
  }
}
