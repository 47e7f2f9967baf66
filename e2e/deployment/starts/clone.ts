/** A copy of the checkout in which `make` starts clusters, on ports and under names of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Ended } from '../../../harness/support/command.ts';
import { freePorts } from '../../../harness/support/nodes/port.ts';
import { inherited } from '../../../harness/support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { PROJECT_FILES } from '../docker-clone.ts';
import type { Deployment, Settings, Source } from './table.ts';

/** The files that have the default ports, or the default name of the image. */
const FILES_WITH_DEFAULTS = [
  'docker-compose.yml',
  'docker-compose.failover.yml',
  'deploy/swarm.yml',
  'deploy/swarm-failover.yml',
  'tools/cluster/local.mjs',
];
/** The compile cache has the sources under their real paths. */
const LINKED = ['src', 'node_modules'];
const DEFAULT_PORT = /(?<=_PORT:-|PORT_BASE \|\| )808\d/g;
/** Three nodes, and a swarm's port for read replicas. */
const PORTS = 4;
/** A swarm requires a token. */
const API_TOKEN = 'the-token-of-its-clients';

export class Clone implements Deployment {
  readonly path = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'a clone ')));
  /** The name of the Compose project and of the stack. */
  readonly name: string;
  readonly port: number;
  readonly otherPort: number;
  /** The lines of `.env` that every start has. */
  constants: Settings;
  readonly #target: 'up' | 'swarm';
  #environment: Settings = {};

  /** @param port the first of the ports that `reservePorts` has returned */
  constructor(target: 'up' | 'swarm', port: number) {
    this.#target = target;
    this.port = port;
    this.otherPort = port + PORTS;
    this.name = `replicated-log-start-${port}`;
    const CLUSTER_TOKEN = 'the-token-of-this-clone';
    this.constants = { CLUSTER_TOKEN, COMPOSE_PROJECT_NAME: this.name, STACK: this.name };
    if (target === 'swarm') this.constants = { ...this.constants, API_TOKEN };
    for (const name of PROJECT_FILES.filter((name) => !LINKED.includes(name)))
      fs.cpSync(name, join(this.path, name), { recursive: true });
    for (const name of LINKED) fs.symlinkSync(resolve(name), join(this.path, name));
    fs.mkdirSync(join(this.path, 'bin'));
    for (const name of FILES_WITH_DEFAULTS) {
      const source = fs
        .readFileSync(name, 'utf8')
        .replace(DEFAULT_PORT, (usual) => String(port + Number(usual) - 8080))
        .replace('image: replicated-log', `image: ${this.name}`);
      fs.writeFileSync(join(this.path, name), source);
    }
    this.writeEnvFile({});
  }

  static reservePorts(): Promise<number> {
    return freePorts(2 * PORTS);
  }

  /** Puts a shell script first on the `PATH`. */
  addProgram(name: string, script: string): void {
    fs.writeFileSync(join(this.path, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  writeEnvFile(settings: Settings): void {
    const lines = formatSettings({ ...this.constants, ...settings });
    fs.writeFileSync(join(this.path, '.env'), `${lines.join('\n')}\n`);
  }

  /** The environment of a command. */
  get env(): NodeJS.ProcessEnv {
    const { HOME, PATH, DOCKER_CONFIG } = process.env;
    const paths = { HOME, DOCKER_CONFIG, PATH: `${join(this.path, 'bin')}:${PATH}` };
    return { ...inherited(), NODE_V8_COVERAGE: '', ...paths, ...this.#environment };
  }

  /** Runs a shell command, and resolves whatever its exit code. */
  async run(command: string): Promise<Ended> {
    const child = spawn('sh', ['-c', command], { cwd: this.path, env: this.env });
    child.stdin.end();
    const streams = [text(child.stdout), text(child.stderr)] as const;
    const [[code, signal], output, errors] = await Promise.all([once(child, 'close'), ...streams]);
    return { code, signal, output, errors };
  }

  /** Stores the settings in their source, and returns the arguments for the command line. */
  configure(settings: Settings, source: Source, kept: Settings): string[] {
    this.writeEnvFile(source === '.env' ? settings : {});
    this.#environment = { ...kept, ...(source === 'the environment' && settings) };
    return source === 'the command line' ? formatSettings(settings) : [];
  }

  start(settings: Settings, source: Source, kept: Settings): Promise<Ended> {
    return this.run(['make', this.#target, ...this.configure(settings, source, kept)].join(' '));
  }

  async stop(): Promise<void> {
    await this.run(this.#target === 'up' ? 'make down' : 'make swarm-down');
  }

  follow(command: string): Promise<Ended> {
    return this.run(command);
  }

  async append(message: string): Promise<void> {
    await (await this.#connect()).append(message, { w: 3 });
  }

  async read(): Promise<string[]> {
    return [...(await (await this.#connect()).read({ readConcern: 'linearizable' })).messages];
  }

  /** A client of the cluster that is running, on either of the two ports. */
  async #connect(): Promise<ReplicatedLogClient> {
    const isUp = (port: number) => fetch(`http://127.0.0.1:${port}/livez`).catch(() => null);
    const first = await waitFor('a node to respond', async () => {
      for (const port of [this.port, this.otherPort]) if (await isUp(port)) return port;
      return null;
    });
    const nodes = [0, 1, 2].map((index) => `http://127.0.0.1:${first + index}`);
    const signal = AbortSignal.timeout(2 * DEADLINE_MS);
    return new ReplicatedLogClient({ nodes, signal, token: this.constants.API_TOKEN });
  }

  removeFiles(): void {
    fs.rmSync(this.path, { recursive: true, force: true });
  }
}

function formatSettings(settings: Settings): string[] {
  return Object.entries(settings).map(([name, value]) => `${name}=${value}`);
}
