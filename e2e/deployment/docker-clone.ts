/** A clone in which tests start the Docker demo, as users do. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { noTerminal, runInTerminal } from '../../harness/deploy/terminal.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const hasEngine = spawnSync('docker', ['info']).status === 0;
export const skip = hasEngine ? noTerminal : 'Docker is not available';
/** The files that the image build and the make targets need. */
export const PROJECT_FILES = [
  'src',
  'deploy',
  'tools/cluster',
  'tools/require-node.cjs',
  'LICENSE',
  'package.json',
  'Makefile',
  'Dockerfile',
  '.dockerignore',
];
const COMPOSE_FILES = ['docker-compose.yml', 'docker-compose.failover.yml'];

/**
 * Creates a clone in a path with a space. Its cluster has its own project name, ports and images.
 */
export async function clone(t: TestContext) {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'a clone '));
  for (const name of PROJECT_FILES) fs.cpSync(name, join(cwd, name), { recursive: true });
  const port = await freePorts(4);
  const project = `replicated-log-typed-${process.pid}-${port}`;
  for (const name of COMPOSE_FILES) {
    const text = fs.readFileSync(name, 'utf8');
    fs.writeFileSync(join(cwd, name), text.replace('image: replicated-log', `image: ${project}`));
  }
  const names = [
    ['MASTER', 'S1', 'S2', 'S3'],
    ['A', 'B', 'C'],
  ];
  const ports = names.flatMap((group) =>
    group.map((name, index) => [`${name}_PORT`, `${port + index}`]),
  );
  const { PATH, HOME, DOCKER_CONFIG } = process.env;
  const env: NodeJS.ProcessEnv = {
    PATH,
    HOME,
    DOCKER_CONFIG,
    COMPOSE_PROJECT_NAME: project,
    ...Object.fromEntries(ports),
  };
  t.after(() => {
    const down = 'down --volumes --remove-orphans --rmi all --timeout 1'.split(' ');
    for (const file of COMPOSE_FILES) {
      execFileSync('docker', ['compose', '-f', file, ...down], { cwd, env, stdio: 'ignore' });
    }
    fs.rmSync(cwd, { recursive: true });
  });
  const nodes = [0, 1, 2].map((index) => `http://127.0.0.1:${port + index}`);
  return {
    shell: (command: string) => runInTerminal(command, { cwd, env }),
    nodes,
    cwd,
    image: project,
  };
}

/** Appends a message with w=2, and waits until the second node serves it. */
export async function appendAndRead(nodes: readonly string[], message: string): Promise<void> {
  const signal = AbortSignal.timeout(4 * DEADLINE_MS);
  const { acked } = await new ReplicatedLogClient({ nodes, signal }).append(message, { w: 2 });
  assert(acked.length >= 2);
  await waitForMessage(nodes[1], message);
}

/** Waits until a node, which may still be starting, serves this message. */
export async function waitForMessage(url = '', message = ''): Promise<void> {
  const read = () => fetch(`${url}/messages`).then((response) => response.text());
  await waitFor(`${url} to show ${message}`, async () =>
    (await read().catch(() => '')).includes(`"${message}"`),
  );
}

/** Whether an internal route returns 401 without the cluster token. */
export async function requiresClusterToken(url = ''): Promise<boolean> {
  return (await fetch(`${url}/heartbeat`)).status === 401;
}
