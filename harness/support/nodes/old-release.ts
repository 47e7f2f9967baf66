/** Runs nodes of earlier releases, built from this repository's history. */
import { dirname } from 'node:path';
import type { TestContext } from 'node:test';
import type { Runtime } from '../../../src/lib/launcher/node.ts';
import type { Entry, Environment } from '../../../src/lib/launcher/topology.ts';
import { releasedProgram } from '../../releases/history.ts';
import { realPorts } from '../http/response-validation.ts';
import { inherited } from '../runtime.ts';
import { NodeProcess } from './node-process.ts';
import { createStarters } from './starters.ts';

/** A node whose responses are not validated against the current openapi.yaml. */
class OldNode extends NodeProcess {
  override async listening(): Promise<this> {
    await super.listening();
    realPorts.delete(this.port);
    return this;
  }
}

/** A build of an earlier release. As a runtime, it runs that release. */
export class OldRelease implements Runtime<NodeProcess> {
  /** Start in-memory clusters of this release. */
  readonly starters = createStarters<NodeProcess>(this);
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
  }

  /** @param commit the id of a commit, such as `BASELINE` */
  static async of(_t: TestContext, commit: string): Promise<OldRelease> {
    return new OldRelease(dirname(await releasedProgram(commit, 'master')));
  }

  spawn(entry: Entry, environment: Environment): NodeProcess {
    const command = [process.execPath, this.program(entry)];
    const env = { ...inherited(), NODE_V8_COVERAGE: undefined };
    return new OldNode({ command, env }, environment);
  }

  /** The path of the bundle for a node or the command. */
  program(entry: Entry | 'cli'): string {
    return `${this.#path}/${entry}.js`;
  }
}
