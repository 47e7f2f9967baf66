/**
 * The simulated machines of local nodes. Each has a data directory and a state directory that
 * controls its failures (see `machine.mjs`).
 */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export class Machines {
  /** The parent of the data directories. */
  readonly path = fs.mkdtempSync(join(tmpdir(), 'replicated-log-chaos-'));

  constructor() {
    process.once('exit', this.remove);
  }

  /** The node's data directory. */
  directory(node: string): string {
    const directory = join(this.path, node);
    fs.mkdirSync(directory, { recursive: true });
    return directory;
  }

  /**
   * Copies a node's data directory for each of these nodes of another cluster. Returns the parent
   * of the copies.
   */
  copy(node: string, targets: readonly string[]): string {
    const parent = fs.mkdtempSync(join(this.path, 'copy-'));
    for (const target of targets) copyFiles(this.directory(node), join(parent, target));
    return parent;
  }

  /** The module to preload into a node. `redirects` maps each peer's port to a proxy port. */
  preloadUrl(node: string, redirects: Readonly<Record<string, string>>): URL {
    const state = new URLSearchParams({ state: this.directory(`${node}.machine`), ...redirects });
    return new URL(`machine.mjs?${state}`, import.meta.url);
  }

  /**
   * Starts a fault. `full`: the disk has only `bytes` free. `sync`: the next sync fails, so the
   * node exits. `nameless`: DNS lookups fail.
   */
  fail(node: string, fault: 'full' | 'sync' | 'nameless', bytes = 0): void {
    fs.writeFileSync(this.#statePath(node, fault), String(bytes));
  }

  /** Sets the node's wall clock ahead of the true time, or behind it. It survives restarts. */
  setClock(node: string, offsetMs: number): void {
    const path = this.#statePath(node, 'clock');
    // The node reads the file at any moment, so it is replaced atomically.
    fs.writeFileSync(`${path}.new`, String(offsetMs));
    fs.renameSync(`${path}.new`, path);
  }

  /** Ends a fault. False if a one-shot fault has already fired. */
  repair(node: string, fault: 'full' | 'sync' | 'nameless'): boolean {
    try {
      fs.unlinkSync(this.#statePath(node, fault));
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Called before each start. After a failed sync, the next incarnation still reads the unsynced
   * data from the page cache. Before the incarnation after that, a power loss discards the data
   * unless it was rewritten.
   */
  losePower(node: string): void {
    const unwritten = this.#statePath(node, 'unwritten');
    const cached = this.#statePath(node, 'remembered');
    if (fs.existsSync(cached)) {
      const { path, ino, size } = JSON.parse(fs.readFileSync(cached, 'utf8'));
      if (fs.existsSync(path) && fs.statSync(path).ino === ino) fs.truncateSync(path, size);
      fs.rmSync(cached);
    }
    if (fs.existsSync(unwritten)) fs.renameSync(unwritten, cached);
  }

  /** Removes all files of all nodes. */
  readonly remove = () => fs.rmSync(this.path, { recursive: true, force: true });

  #statePath(node: string, name: string): string {
    return join(this.directory(`${node}.machine`), name);
  }
}

function copyFiles(from: string, to: string): void {
  fs.mkdirSync(to);
  for (const file of fs.readdirSync(from, { withFileTypes: true })) {
    try {
      if (file.isFile()) fs.copyFileSync(join(from, file.name), join(to, file.name));
    } catch (error) {
      // The running node renames and deletes segments.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}
