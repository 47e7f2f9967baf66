/** An earlier commit, built from the git history. */
import { execFileSync } from 'node:child_process';
import type { TestContext } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { TestCluster } from '../../harness/support/nodes/checked-cluster.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import type { Environment, NodeProcess } from '../../harness/support/nodes/processes.ts';
import { FAST } from '../../harness/support/nodes/timeouts.ts';
import { FORMATS, type Format } from './formats.ts';

export class Build {
  readonly t: TestContext;
  readonly commit: string;
  readonly runtime: OldRelease;
  /** The ids of the commit and of its ancestors. */
  readonly #ancestry: readonly string[];

  static async of(t: TestContext, commit: string): Promise<Build> {
    return new Build(t, commit, await OldRelease.of(t, commit));
  }

  private constructor(t: TestContext, commit: string, runtime: OldRelease) {
    this.t = t;
    this.commit = commit;
    this.runtime = runtime;
    this.#ancestry = execFileSync('git', ['rev-list', commit], { encoding: 'utf8' }).split('\n');
  }

  contains(ancestor: string): boolean {
    return this.#ancestry.some((id) => id.startsWith(ancestor));
  }

  supports(format: Format): boolean {
    return this.contains(FORMATS[format].commit);
  }

  /** A cluster with a fixed master, whose data directories are in `disks`. */
  newCluster(disks: string | true, environment: Environment = {}): TestCluster<NodeProcess> {
    const { runtime } = this;
    return new TestCluster(this.t, { runtime, disks, environment: { ...FAST, ...environment } });
  }

  startCommand(...args: string[]): CommandRun {
    const command = [process.execPath, this.runtime.program('cli'), ...args];
    return new CommandRun(this.t, command, { NODE_V8_COVERAGE: '' });
  }
}
