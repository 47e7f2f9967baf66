/** Tests the Docker demo as users start it: with Compose v1 or v2 alone, and with `make`. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ReplicatedLogClient } from '../../src/client.ts';
import { freePorts } from '../support/nodes/port.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { noTerminal, runInTerminal } from './terminal.ts';

const hasEngine = spawnSync('docker', ['info']).status === 0;
const skip = hasEngine ? noTerminal : 'Docker is not available';
const hasOldCompose = spawnSync('docker-compose', ['version']).stdout?.includes('version 1.');
/** The files that the image build and the make targets need. */
const FILES = [
  'src',
  'deploy',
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
async function clone(t: TestContext) {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'a clone '));
  for (const name of FILES) fs.cpSync(name, join(cwd, name), { recursive: true });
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
    typed: (command: string) => runInTerminal(command, { cwd, env }),
    nodes,
    cwd,
    image: project,
  };
}

/** Appends a message with w=2, and waits until the second node serves it. */
async function appendAndRead(nodes: readonly string[], message: string): Promise<void> {
  const signal = AbortSignal.timeout(4 * DEADLINE_MS);
  const { acked } = await new ReplicatedLogClient({ nodes, signal }).append(message, { w: 2 });
  assert(acked.length >= 2);
  await waitForMessage(nodes[1], message);
}

/** Waits until a node, which may still be starting, serves this message. */
async function waitForMessage(url = '', message = ''): Promise<void> {
  const read = () => fetch(`${url}/messages`).then((response) => response.text());
  await waitFor(`${url} to show ${message}`, async () =>
    (await read().catch(() => '')).includes(`"${message}"`),
  );
}

/** Whether an internal route returns 401 without the cluster token. */
async function requiresClusterToken(url = ''): Promise<boolean> {
  return (await fetch(`${url}/heartbeat`)).status === 401;
}

describe('the Docker demo', { skip, timeout: 20 * DEADLINE_MS }, () => {
  it('starts with `docker compose up`, and make manages the same cluster', async (t) => {
    const { typed: shell, nodes, cwd } = await clone(t);
    await shell('docker compose up -d --wait');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    assert.match(await shell('make up'), /^Resuming the existing log with 1 message\.$/m);
    assert.equal(fs.existsSync(join(cwd, '.env')), false, 'make up generates no second token');
    const lines = (await shell('make logs')).trim().split('\n');
    const times = lines.map((line) => line.slice(0, '12:34:56.789'.length));
    assert.deepEqual(times, times.toSorted());
    assert(
      lines.some((line) => /\bdebug s1 /.test(line)),
      'the logs include debug lines of s1',
    );
    await shell('make down');
  });

  it('rebuilds the named node, and does not recreate unchanged containers', async (t) => {
    const { typed: shell, cwd } = await clone(t);
    const versionOf = async (node: string) =>
      (await shell(`docker compose exec -T ${node} replicated-log --version`)).trim();
    await shell('docker compose up -d s1');
    const first = await versionOf('s1');
    const manifest = join(cwd, 'package.json');
    const text = fs.readFileSync(manifest, 'utf8');
    fs.writeFileSync(manifest, text.replace(`"version": "${first}"`, '"version": "9.8.7"'));
    await shell('docker compose up -d --build s1');
    assert.equal(await versionOf('s1'), '9.8.7');

    const running = () => shell('docker compose ps -q master s1 s2');
    await shell('docker compose up -d');
    const before = await running();
    for (const options of ['--build', '', '--build', '--build s2', '']) {
      await shell(`docker compose up -d ${options}`);
      assert.equal(await running(), before, `up -d ${options}`);
    }
  });

  it('reports a container as healthy only once its node has caught up', async (t) => {
    const { typed: shell, nodes } = await clone(t);
    await shell('docker compose up -d --wait');
    await appendAndRead(nodes, 'Hello');
    await shell('S1_FAULT_DELAY_MS=4000 docker compose up -d --wait s1');
    const response = await fetch(`${nodes[1]}/messages`);
    assert.deepEqual(await response.json(), ['Hello']);
  });

  it('scales read replicas, each on its own host port', async (t) => {
    const { typed: shell, nodes } = await clone(t);
    await shell('docker compose up -d --wait --scale reader=2');
    await appendAndRead(nodes, 'Hello');
    for (const index of [1, 2]) {
      const port = await shell(`docker compose port --index ${index} reader 8083`);
      await waitForMessage(`http://${port.trim()}`, 'Hello');
    }
    const summary = /127\.0\.0\.1:\d+, s1 at :\d+, s2 at :\d+, reader1 at :\d+\./;
    assert.match(await shell('make up READERS=1'), summary);
    await shell('make down');
  });

  it('starts the streams gateway with STREAMS=yes', async (t) => {
    const { typed: shell } = await clone(t);
    const printed = await shell(`make up STREAMS=yes STREAMS_PORT=${await freePorts(1)}`);
    const url = `${/The streams gateway is at (\S+):/.exec(printed)?.[1]}/chat`;
    assert.equal((await fetch(url, { method: 'PUT', body: 'Hello' })).status, 201);
    await shell('make stop NODE=streams && make start NODE=streams');
    await waitFor('the stream', () =>
      fetch(url).then(
        async (response) => (await response.text()) === 'Hello',
        () => false,
      ),
    );
    await shell('make down');
  });

  it('adds MORE_SECONDARIES, which plain Compose commands also see', async (t) => {
    const { typed: shell, nodes } = await clone(t);
    const signal = AbortSignal.timeout(8 * DEADLINE_MS);
    assert.match(await shell('make up MORE_SECONDARIES=1'), /s2 at :\d+, s3 at :\d+\./);
    const { acked } = await new ReplicatedLogClient({ nodes, signal }).append('Hello', { w: 4 });
    assert.deepEqual(acked.toSorted(), ['master', 's1', 's2', 's3']);
    await shell('docker compose stop s3');
    assert.match(await shell('make start NODE=s3'), /^started s3$/m);
    await shell('make down');
    assert.match(await shell('make up'), /s2 at :\d+\./);
    await shell('make down');
  });

  it('starts with docker-compose 1.29', { skip: !hasOldCompose && 'not installed' }, async (t) => {
    const { typed: shell, nodes } = await clone(t);
    await shell('DATA_DIR=data docker-compose up -d');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    await shell('docker-compose down && DATA_DIR=data docker-compose up -d');
    await waitForMessage(nodes[1], 'Hello');
    await shell('docker-compose down --volumes --rmi local');
  });

  it('starts a failover cluster with Compose, which make then detects', async (t) => {
    const { typed: shell, nodes } = await clone(t);
    await shell('docker compose -f docker-compose.failover.yml up -d --wait');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    assert.match(await shell('make stop NODE=c'), /^stopped c$/m);
    await shell('make down');
  });

  it('promotes the read replicas of more-members.yml to members', async (t) => {
    const { typed: shell, nodes } = await clone(t);
    const compose = 'docker compose -f docker-compose.failover.yml -f deploy/more-members.yml';
    await shell(`${compose} up -d --wait`);
    await appendAndRead(nodes, 'Hello');
    await shell(`${compose} exec a replicated-log members add d`);
    const list = await shell(`${compose} exec b replicated-log members add e`);
    assert.deepEqual(
      [...list.matchAll(/^(\w) +(?:master|member) /gm)].map(([, id]) => id),
      ['a', 'b', 'c', 'd', 'e'],
    );
    await shell(`${compose} down --volumes --timeout 1`);
  });

  it('has an entrypoint that passes Node options and script paths to node', async (t) => {
    const { typed: shell, image } = await clone(t);
    await shell(`docker build --quiet --tag ${image} .`);
    const run = async (args: string) => (await shell(`docker run --rm ${image} ${args}`)).trim();
    const { version } = JSON.parse(fs.readFileSync('package.json', 'utf8'));
    assert.equal(await run('--version'), version);
    assert.match(await run('--help'), /^Usage: replicated-log COMMAND/);
    assert.equal(await run(`-e 'console.log("of", process.pid)'`), 'of 1');
    const nodeHelp = /^A node takes its settings from environment variables/;
    for (const path of ['src/secondary.ts', './src/secondary.ts', 'node src/master.ts']) {
      assert.match(await run(`${path} --help`), nodeHelp, path);
    }
    assert.match(await run('--max-old-space-size=99 src/master.ts --help'), nodeHelp);
  });
});
