/**
 * Runs `make up` clusters as local processes for tests, isolated from any cluster in this checkout.
 */
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { waitFor } from '../support/wait.ts';

/** The default token of `request`. It is full of characters that a shell would interpret. */
export const TOKEN = 'it\'s"quoted"`id`\\';

/** A temporary copy of this checkout with its own cluster state, in which Docker is unavailable. */
export class Checkout {
  readonly path = fs.mkdtempSync(join(tmpdir(), 'checkout-'));
  readonly #ports: Record<string, string>;

  /** @param ports the port of each node, by name */
  constructor(ports: ReadonlyMap<string, number> = new Map()) {
    const variables = [...ports].map(([node, port]) => [`${node.toUpperCase()}_PORT`, `${port}`]);
    this.#ports = Object.fromEntries(variables);
    for (const name of [
      'node_modules',
      'package.json',
      'Makefile',
      'docker-compose.yml',
      'docker-compose.failover.yml',
    ]) {
      fs.symlinkSync(join(process.cwd(), name), join(this.path, name));
    }
    // Copies, because tests overwrite files in these.
    for (const name of ['src', 'deploy', 'tools/cluster', 'tools/require-node.cjs'])
      fs.cpSync(name, join(this.path, name), { recursive: true });
    fs.mkdirSync(join(this.path, 'bin'));
    fs.writeFileSync(join(this.path, 'bin/docker'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  }

  /** Runs tools/cluster/cluster.sh and returns its stdout. */
  async cluster(args: readonly string[], settings: Record<string, string> = {}): Promise<string> {
    const env = { ...this.env, ...settings };
    const command = promisify(execFile)('tools/cluster/cluster.sh', args, { cwd: this.path, env });
    return (await command).stdout;
  }

  /** The environment for commands in this checkout. */
  get env(): NodeJS.ProcessEnv {
    const { PATH, HOME, NODE_COMPILE_CACHE } = process.env;
    // Other tests cover the same lines.
    return {
      HOME,
      NODE_COMPILE_CACHE,
      NODE_V8_COVERAGE: '',
      PATH: `${join(this.path, 'bin')}:${PATH}`,
    };
  }

  async up(settings: Record<string, string>): Promise<string> {
    return this.cluster(['up'], { ...this.#ports, ...settings });
  }

  portOf(node: string): string | undefined {
    return this.#ports[`${node.toUpperCase()}_PORT`];
  }

  async remove(): Promise<void> {
    await this.cluster(['down']);
    fs.rmSync(this.path, { recursive: true, force: true });
  }

  async restart(node: string, settings: Record<string, string> = {}): Promise<void> {
    await this.cluster(['stop', node]);
    await this.cluster(['start', node], settings);
  }

  /** Sends a request to a node, and retries while the node is starting. */
  async request(node: string, path: string, token: string | null = TOKEN, body?: object) {
    const headers = {
      ...(token === null ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
    };
    const response = await waitFor(`${node} to respond`, () =>
      fetch(`http://127.0.0.1:${this.portOf(node)}${path}`, {
        headers,
        ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
      }).catch(() => null),
    );
    // biome-ignore lint/suspicious/noExplicitAny: bodies of every shape
    return { status: response.status, body: (await response.json()) as any };
  }
}
