/** The Docker demo with rebuilds, more nodes, failover, the gateway and Compose v1. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { backUp } from '../../harness/backup/support.ts';
import { findCommands } from '../../harness/deploy/kubernetes-manual.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import {
  appendAndRead,
  clone,
  requiresClusterToken,
  skip,
  waitForMessage,
} from './docker-clone.ts';

const hasOldCompose = spawnSync('docker-compose', ['version']).stdout?.includes('version 1.');

describe('the Docker demo', { skip }, () => {
  it('keeps the token of `make up` when a node is restarted', async (t) => {
    const { shell, nodes } = await clone(t);
    await shell('API_TOKEN=of-the-first-start make up WHERE=docker');
    await shell('make ps && make stop NODE=s2 && make start NODE=s2');
    const read = (headers = {}) => fetch(`${nodes[2]}/messages`, { headers }).catch(() => null);
    await waitFor('s2 to accept the token', async () => {
      return (await read({ authorization: 'Bearer of-the-first-start' }))?.ok;
    });
    assert.equal((await read())?.status, 401);
    await shell('make down');
  });

  it('with WITHOUT=s2 never runs s2 until `make start`, which keeps the token', async (t) => {
    const { shell, nodes } = await clone(t);
    const printed = await shell('API_TOKEN=of-the-first-start make up WITHOUT=s2 WHERE=docker');
    assert.match(printed, /^Ready: .*, s1 at :\d+\. Append/m);
    const state = await shell(
      "docker inspect -f '{{.State.Status}}' $(docker compose ps -a -q s2)",
    );
    assert.equal(state.trim(), 'created');
    const signal = AbortSignal.timeout(8 * DEADLINE_MS);
    const client = new ReplicatedLogClient({ nodes, signal, token: 'of-the-first-start' });
    assert.deepEqual((await client.append('Hello', { w: 2 })).pending, ['s2']);
    await shell('make start NODE=s2');
    assert.deepEqual((await client.append('World', { w: 3 })).pending, []);
    assert.equal((await fetch(`${nodes[2]}/messages`)).status, 401);
    await shell('make down');
  });

  it('starts a failover cluster with `make up`, and restarts a member', async (t) => {
    const { shell, nodes } = await clone(t);
    await shell('make up FAILOVER=1 WHERE=docker');
    await shell('make stop NODE=a && make ps');
    await appendAndRead(nodes, 'Hello');
    await shell('make start NODE=a');
    await waitForMessage(nodes[0], 'Hello');
    await shell('make down');
  });

  it('rebuilds the named node, and does not recreate unchanged containers', async (t) => {
    const { shell, cwd } = await clone(t);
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
    const { shell, nodes } = await clone(t);
    await shell('docker compose up -d --wait');
    await appendAndRead(nodes, 'Hello');
    await shell('S1_FAULT_DELAY_MS=4000 docker compose up -d --wait s1');
    const response = await fetch(`${nodes[1]}/messages`);
    assert.deepEqual(await response.json(), ['Hello']);
  });

  it('scales read replicas, each on its own host port', async (t) => {
    const { shell, nodes } = await clone(t);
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

  it("restores streams by the manual's steps for Compose", async (t) => {
    const { shell, nodes, cwd } = await clone(t);
    const port = await freePorts(1);
    const url = `http://127.0.0.1:${port}/chat`;
    const heading = 'Restore with Compose';
    const run = (commands: string) =>
      shell(
        `export COMPOSE_FILE=docker-compose.failover.yml STREAMS=1 STREAMS_PORT=${port}\n${commands}`,
      );
    const start = findCommands('backups', heading, 'up -d --wait');
    await run(start);
    assert.equal((await fetch(url, { method: 'PUT', body: 'Kept' })).status, 201);
    await backUp(
      t,
      nodes.map((node) => ({ url: node })),
      join(cwd, 'backup'),
    );

    assert.match(await run(findCommands('backups', heading, 'verify /backup')), /ok: seq/);
    await run(findCommands('backups', heading, 'down -v'));
    await run(start);
    assert.equal(await (await fetch(url)).text(), 'Kept');
  });

  it("removes a secret from every volume by the manual's steps, but not after a late append", async (t) => {
    const { shell, nodes, cwd } = await clone(t);
    const run = (commands: string) =>
      shell(`export COMPOSE_FILE=docker-compose.failover.yml READERS=1\n${commands}`);
    const findStep = (text: string) =>
      findCommands('backups', 'Restore over the nodes with Compose', text);
    // grep exits with 1 if it counts 0.
    const countSecrets = async () =>
      (await run(`${findStep('secret.txt')}true`)).trim().split('\n');
    const signal = AbortSignal.timeout(8 * DEADLINE_MS);
    const client = new ReplicatedLogClient({ nodes, signal });
    const edits = join(cwd, 'edits.ndjson');
    const urls = nodes.map((url) => ({ url }));
    const backUpClean = () => backUp(t, urls, join(cwd, 'clean'), '--replace', edits);

    await run('docker compose up -d --wait');
    const { seq } = await client.append('password=hunter2', { w: 3 });
    fs.writeFileSync(join(cwd, 'secret.txt'), 'hunter2\n');
    fs.writeFileSync(edits, JSON.stringify({ ...(await client.get(seq)), message: 'password=' }));
    await backUpClean();

    // The first volume passes its check, so only the dry run keeps it from being restored.
    await run('docker compose stop a');
    await appendAndRead(nodes, 'Late');
    await assert.rejects(run(findStep('--dry-run')), /has seq 2 to 2, which the backup lacks/);
    assert.equal((await run('docker compose ps -q')).trim(), '');
    assert.deepEqual(await countSecrets(), ['1', '1', '1']);

    await run('rm -r private && docker compose up -d --wait');
    await backUpClean();
    await run(findStep('--dry-run'));
    assert.deepEqual(await countSecrets(), ['0', '0', '0']);
    const reader = `http://${(await run('docker compose port reader 8083')).trim()}`;
    for (const url of [...nodes, reader]) {
      await waitForMessage(url, 'Late');
      assert.deepEqual(await (await fetch(`${url}/messages`)).json(), ['password=', 'Late']);
    }
  });

  it('starts the streams gateway with STREAMS=yes', async (t) => {
    const { shell } = await clone(t);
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
    const { shell, nodes } = await clone(t);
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
    const { shell, nodes } = await clone(t);
    await shell('DATA_DIR=data docker-compose up -d');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    await shell('docker-compose down && DATA_DIR=data docker-compose up -d');
    await waitForMessage(nodes[1], 'Hello');
    await shell('docker-compose down --volumes --rmi local');
  });

  it('starts a failover cluster with Compose, which make then detects', async (t) => {
    const { shell, nodes } = await clone(t);
    await shell('docker compose -f docker-compose.failover.yml up -d --wait');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    assert.match(await shell('make stop NODE=c'), /^stopped c$/m);
    await shell('make down');
  });

  it('promotes the read replicas of more-members.yml to members', async (t) => {
    const { shell, nodes } = await clone(t);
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
    const { shell, image } = await clone(t);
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
