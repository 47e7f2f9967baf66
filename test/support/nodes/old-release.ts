/** Runs nodes of earlier releases, built from this repository's history. */
import { existsSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { releasedFolder } from '../../releases/history.ts';
import { realPorts } from '../http/response-validation.ts';
import { NodeProcess } from './node-process.ts';
import { Starters } from './starters.ts';

const { bundlePrograms } = await import(new URL('../../runner/bundle.mjs', import.meta.url).href);

/** A node whose responses are not validated against the current openapi.yaml. */
class OldNode extends NodeProcess {
  override async listening(): Promise<this> {
    await super.listening();
    realPorts.delete(this.port);
    return this;
  }
}

/**
 * A build of an earlier release, removed after the test. `wrapperFor` makes a `NodeProcess` run it.
 */
export class OldRelease {
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
  }

  static async of(t: TestContext, commit: string): Promise<OldRelease> {
    const path = releasedFolder(t, commit, 'package.json', 'src');
    // The oldest commits have no CLI.
    const programs = ['master', 'secondary', 'cli'].filter((name) =>
      existsSync(`${path}/src/${name}.ts`),
    );
    await bundlePrograms(`${path}/src`, programs, `${path}/whole`);
    return new OldRelease(path);
  }

  wrapperFor(entry: 'master' | 'secondary'): readonly string[] {
    // The wrapper ignores the current node's command that follows it, and turns coverage off.
    const program = `exec "${process.execPath}" "${this.program(entry)}"`;
    return ['sh', '-c', `unset NODE_V8_COVERAGE; ${program}`];
  }

  /** The path of the bundle for a node or the command. */
  program(entry: 'master' | 'secondary' | 'cli'): string {
    return `${this.#path}/whole/${entry}.js`;
  }

  /** Starts in-memory clusters of this release. */
  get starters(): Starters<NodeProcess> {
    return new Starters((entry, environment) => {
      return new OldNode(entry, environment, this.wrapperFor(entry));
    });
  }

  /** Exempts a node from validation against the current openapi.yaml. */
  skipValidation<Node extends { readonly port: number }>(node: Node): Node {
    realPorts.delete(node.port);
    return node;
  }
}
