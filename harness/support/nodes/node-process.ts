/** A node of a test as a child process. Its responses are validated against openapi.yaml. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import type { Incarnation, Runtime } from '../../../src/lib/launcher/node.ts';
import { killAllServers, ServerProcess } from '../../../src/lib/launcher/server-process.ts';
import type { Entry, Environment } from '../../../src/lib/launcher/topology.ts';
import { realPorts } from '../http/response-validation.ts';
import { type Program, programOf } from '../runtime.ts';
import { TRANSPORT, urlAt } from './transport.ts';

export type { LogLine } from '../../../src/lib/launcher/server-process.ts';
export type { Environment } from '../../../src/lib/launcher/topology.ts';

const ROOT = join(import.meta.dirname, '../../..');

// A test that fails early leaves nodes running, which would keep its process alive.
if (process.env.NODE_TEST_CONTEXT !== undefined) after(killAllServers);

export class NodeProcess extends ServerProcess {
  /** @param program the entry point of the current code, or another program */
  constructor(program: Entry | Program, environment: Environment) {
    const { command, env } = typeof program === 'string' ? programOf(program) : program;
    // Bun loads `.env` from its working directory, and the file from `make up` must not apply here.
    const cwd = process.env.RUNTIME === undefined ? ROOT : tmpdir();
    super({ command, environment: { ...env, ...TRANSPORT, ...environment }, cwd });
    this.exited().then(() => realPorts.delete(this.port));
  }

  override get url(): string {
    return urlAt(this.port);
  }

  override async listening(): Promise<this> {
    await super.listening();
    realPorts.add(this.port);
    return this;
  }

  /** Stops reading the node's stdout. */
  pauseLog(): void {
    this.lines.pause();
  }

  resumeLog(): void {
    this.lines.resume();
  }
}

/** Runs the current code in child processes, with `RUNTIME` if that is set. */
export const PROCESSES: Runtime<NodeProcess> = {
  spawn: (entry, environment) => new NodeProcess(entry, environment),
};

/** Like `PROCESSES`, but limits each file of a node to a few hundred kilobytes. */
export const SMALL_DISK: Runtime<NodeProcess> = {
  spawn(entry, environment) {
    const { command, env } = programOf(entry);
    const limited = ['sh', '-c', 'ulimit -f 512; exec "$@"', 'sh', ...command];
    // The files of the coverage would exceed the limit too.
    const withoutFiles = { ...env, NODE_V8_COVERAGE: '' };
    return new NodeProcess({ command: limited, env: withoutFiles }, environment);
  },
};

/** Kills these nodes at the same time with SIGKILL. */
export async function kill(...nodes: Incarnation[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
}
