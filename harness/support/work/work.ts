/** Measures the work that a node does in each turn of its event loop. */

import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { newDirectory } from '../directory.ts';
import { SMALL_SEGMENTS } from '../disk/segment-files.ts';
import { NodeProcess } from '../nodes/node-process.ts';
import { commandOf, inherited } from '../runtime.ts';
import { waitFor } from '../wait.ts';

export interface Work {
  /** Blocks loaded from disk, with or without blocking. */
  blocks: number;
  /** Synchronous reads of segments and indexes. */
  blockingReads: number;
  /** Steps of searches for tags. Each covers one block, or one chunk in memory. */
  searchSteps: number;
}

export interface WorkReport {
  /** The largest count of any turn. */
  readonly largest: Work;
  readonly total: Work;
}

const PROGRAM = join(import.meta.dirname, 'counted-master.ts');

/** A single master with a disk and small segments, which runs until the test ends. */
export class CountedMaster {
  readonly #directory: string;
  #process: NodeProcess | undefined;

  constructor(t: TestContext) {
    // Registered first, so that the process ends before its directory is removed.
    t.after(() => this.#process?.kill());
    this.#directory = newDirectory(t);
  }

  get url(): string {
    return (this.#process as NodeProcess).url;
  }

  /** Starts the master, or restarts it. */
  async start(): Promise<this> {
    await this.#process?.stop();
    const settings = { PORT: 0, DATA_DIR: this.#directory, FSYNC: 'never', LOG_FORMAT: 'json' };
    const program = { command: commandOf(PROGRAM), env: inherited() };
    this.#process = new NodeProcess(program, { ...SMALL_SEGMENTS, ...settings });
    await this.#process.listening();
    return this;
  }

  /** The work that the master does while `run` is in progress. */
  async countWork(run: () => Promise<unknown>): Promise<WorkReport> {
    await this.#takeReport();
    await run();
    return this.#takeReport();
  }

  async #takeReport(): Promise<WorkReport> {
    const master = this.#process as NodeProcess;
    const { length } = master.events('work-counted');
    master.signal('SIGUSR2');
    const line = await waitFor('the counts', () => master.events('work-counted')[length]);
    return line as unknown as WorkReport;
  }
}
