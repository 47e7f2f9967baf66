/** Tests the Docker demo as users start it: with Compose v1 or v2 alone, and with `make`. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ReplicatedLogClient } from '../../src/client.ts';
import { freePorts } from '../support/port.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { noTerminal, type } from './terminal.ts';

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
  const own = `replicated-log-typed-${process.pid}-${port}`;
  for (const name of COMPOSE_FILES) {
    const text = fs.readFileSync(name, 'utf8');
    fs.writeFileSync(join(cwd, name), text.replace('image: replicated-log', `image: ${own}`));
  }
  const names = [
    ['MASTER', 'S1', 'S2', 'S3'],
    ['A', 'B', 'C'],
  ];
  const ports = names.flatMap((of) => of.map((name, at) => [`${name}_PORT`, `${port + at}`]));
  const { PATH, HOME, DOCKER_CONFIG } = process.env;
  const env: NodeJS.ProcessEnv = {
    PATH,
    HOME,
    DOCKER_CONFIG,
    COMPOSE_PROJECT_NAME: own,
    ...Object.fromEntries(ports),
  };
  t.after(() => {
    const down = 'down --volumes --remove-orphans --rmi all --timeout 1'.split(' ');
    for (const file of COMPOSE_FILES) {
      execFileSync('docker', ['compose', '-f', file, ...down], { cwd, env, stdio: 'ignore' });
    }
    fs.rmSync(cwd, { recursive: true });
  });
  const nodes = [0, 1, 2].map((at) => `http://127.0.0.1:${port + at}`);
  return { typed: (command: string) => type(command, { cwd, env }), nodes, cwd, image: own };
}

/** Appends a message with w=2, and waits until the second node serves it. */
async function use(nodes: readonly string[], message: string): Promise<void> {
  const signal = AbortSignal.timeout(4 * DEADLINE_MS);
  const { acked } = await new ReplicatedLogClient({ nodes, signal }).append(message, { w: 2 });
  assert(acked.length >= 2);
  await shows(nodes[1], message);
}

/** Waits until a node, which may still be starting, serves this message. */
async function shows(url = '', message = ''): Promise<void> {
  const read = () => fetch(`${url}/messages`).then((answer) => answer.text());
  await waitFor(`${url} to show ${message}`, async () =>
    (await read().catch(() => '')).includes(`"${message}"`),
  );
}

/** Whether an internal route returns 401 without the cluster token. */
async function isClosed(url = ''): Promise<boolean> {
  return (await fetch(`${url}/heartbeat`)).status === 401;
}

describe('the Docker demo', { skip, timeout: 20 * DEADLINE_MS }, () => {
  it('starts with `docker compose up`, and make manages the same cluster', async (t) => {
    const { typed, nodes, cwd } = await clone(t);
    await typed('docker compose up -d --wait');
    await use(nodes, 'Hello');
    assert(await isClosed(nodes[1]));
    assert.match(await typed('make up'), /^Resuming the existing log with 1 message\.$/m);
    assert.equal(fs.existsSync(join(cwd, '.env')), false, 'make up generates no second token');
    const lines = (await typed('make logs')).trim().split('\n');
    const times = lines.map((line) => line.slice(0, '12:34:56.789'.length));
    assert.deepEqual(times, times.toSorted());
    assert(
      lines.some((line) => /\bdebug s1 /.test(line)),
      'the logs include debug lines of s1',
    );
    await typed('make down');
  });

  it('rebuilds the named node, and does not recreate unchanged containers', async (t) => {
    const { typed, cwd } = await clone(t);
    const versionOf = async (node: string) =>
      (await typed(`docker compose exec -T ${node} replicated-log --version`)).trim();
    await typed('docker compose up -d s1');
    const first = await versionOf('s1');
    const manifest = join(cwd, 'package.json');
    const text = fs.readFileSync(manifest, 'utf8');
    fs.writeFileSync(manifest, text.replace(`"version": "${first}"`, '"version": "9.8.7"'));
    await typed('docker compose up -d --build s1');
    assert.equal(await versionOf('s1'), '9.8.7');

    const running = () => typed('docker compose ps -q master s1 s2');
    await typed('docker compose up -d');
    const before = await running();
    for (const options of ['--build', '', '--build', '--build s2', '']) {
      await typed(`docker compose up -d ${options}`);
      assert.equal(await running(), before, `up -d ${options}`);
    }
  });

  it('reports a container as healthy only once its node has caught up', async (t) => {
    const { typed, nodes } = await clone(t);
    await typed('docker compose up -d --wait');
    await use(nodes, 'Hello');
    await typed('S1_FAULT_DELAY_MS=4000 docker compose up -d --wait s1');
    const answer = await fetch(`${nodes[1]}/messages`);
    assert.deepEqual(await answer.json(), ['Hello']);
  });

  it('scales read replicas, each on its own host port', async (t) => {
    const { typed, nodes } = await clone(t);
    await typed('docker compose up -d --wait --scale reader=2');
    await use(nodes, 'Hello');
    for (const index of [1, 2]) {
      const port = await typed(`docker compose port --index ${index} reader 8083`);
      await shows(`http://${port.trim()}`, 'Hello');
    }
    const counted = /127\.0\.0\.1:\d+, s1 at :\d+, s2 at :\d+, reader1 at :\d+\./;
    assert.match(await typed('make up READERS=1'), counted);
    await typed('make down');
  });

  it('starts the streams gateway with STREAMS=yes', async (t) => {
    const { typed } = await clone(t);
    const printed = await typed(`make up STREAMS=yes STREAMS_PORT=${await freePorts(1)}`);
    const url = `${/The streams gateway is at (\S+):/.exec(printed)?.[1]}/chat`;
    assert.equal((await fetch(url, { method: 'PUT', body: 'Hello' })).status, 201);
    await typed('make stop NODE=streams && make start NODE=streams');
    await waitFor('the stream', () =>
      fetch(url).then(
        async (answer) => (await answer.text()) === 'Hello',
        () => false,
      ),
    );
    await typed('make down');
  });

  it('adds MORE_SECONDARIES, which plain Compose commands also see', async (t) => {
    const { typed, nodes } = await clone(t);
    const signal = AbortSignal.timeout(8 * DEADLINE_MS);
    assert.match(await typed('make up MORE_SECONDARIES=1'), /s2 at :\d+, s3 at :\d+\./);
    const { acked } = await new ReplicatedLogClient({ nodes, signal }).append('Hello', { w: 4 });
    assert.deepEqual(acked.toSorted(), ['master', 's1', 's2', 's3']);
    await typed('docker compose stop s3');
    assert.match(await typed('make start NODE=s3'), /^started s3$/m);
    await typed('make down');
    assert.match(await typed('make up'), /s2 at :\d+\./);
    await typed('make down');
  });

  it('starts with docker-compose 1.29', { skip: !hasOldCompose && 'not installed' }, async (t) => {
    const { typed, nodes } = await clone(t);
    await typed('DATA_DIR=data docker-compose up -d');
    await use(nodes, 'Hello');
    assert(await isClosed(nodes[1]));
    await typed('docker-compose down && DATA_DIR=data docker-compose up -d');
    await shows(nodes[1], 'Hello');
    await typed('docker-compose down --volumes --rmi local');
  });

  it('starts a failover cluster with Compose, which make then detects', async (t) => {
    const { typed, nodes } = await clone(t);
    await typed('docker compose -f docker-compose.failover.yml up -d --wait');
    await use(nodes, 'Hello');
    assert(await isClosed(nodes[1]));
    assert.match(await typed('make stop NODE=c'), /^stopped c$/m);
    await typed('make down');
  });

  it('promotes the read replicas of more-members.yml to members', async (t) => {
    const { typed, nodes } = await clone(t);
    const compose = 'docker compose -f docker-compose.failover.yml -f deploy/more-members.yml';
    await typed(`${compose} up -d --wait`);
    await use(nodes, 'Hello');
    await typed(`${compose} exec a replicated-log members add d`);
    const list = await typed(`${compose} exec b replicated-log members add e`);
    assert.deepEqual(
      [...list.matchAll(/^(\w) +(?:master|member) /gm)].map(([, id]) => id),
      ['a', 'b', 'c', 'd', 'e'],
    );
    await typed(`${compose} down --volumes --timeout 1`);
  });

  it('has an entrypoint that passes Node options and script paths to node', async (t) => {
    const { typed, image } = await clone(t);
    await typed(`docker build --quiet --tag ${image} .`);
    const run = async (args: string) => (await typed(`docker run --rm ${image} ${args}`)).trim();
    const { version } = JSON.parse(fs.readFileSync('package.json', 'utf8'));
    assert.equal(await run('--version'), version);
    assert.match(await run('--help'), /^Usage: replicated-log COMMAND/);
    assert.equal(await run(`-e 'console.log("of", process.pid)'`), 'of 1');
    const ofNode = /^A node takes its settings from environment variables/;
    for (const path of ['src/secondary.ts', './src/secondary.ts', 'node src/master.ts']) {
      assert.match(await run(`${path} --help`), ofNode, path);
    }
    assert.match(await run('--max-old-space-size=99 src/master.ts --help'), ofNode);
  });
});
