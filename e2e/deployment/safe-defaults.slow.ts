/** Only the demo runs without tokens, and none of its settings reaches a deployment. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { parse } from 'yaml';
import { deploy, FIXED_MASTER, withoutKustomize } from '../../harness/deploy/kustomization.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { SETTINGS } from '../../src/lib/server/runtime/config/settings.ts';

interface Service {
  readonly environment: Record<string, string | null>;
  readonly volumes?: readonly Record<string, unknown>[];
  readonly ports?: readonly { readonly host_ip?: string }[];
}

const withoutCompose =
  spawnSync('docker', ['compose', 'version']).status !== 0 && 'Compose is not installed';
const TOKENS = { CLUSTER_TOKEN: 'the-token-of-nodes', API_TOKEN: 'the-token-of-clients' };
/** The settings that give a node its place in a cluster, or fit it to its platform. */
const DEPLOYED = [
  ...['PORT', 'NODE_ID', 'SECONDARIES', 'MEMBERS', 'JOIN', 'ADVERTISE_URL', 'DATA_DIR'],
  ...['CLUSTER_TOKEN', 'API_TOKEN', 'TLS_CERT_FILE', 'TLS_KEY_FILE'],
  ...['MAX_LOG_BYTES', 'READER_GONE_MS'],
];

/** The other settings that differ from a node's defaults. */
function listDemoSettings(environment: Service['environment']): string[] {
  const defaults: Record<string, unknown> = {
    ...Object.fromEntries(Object.entries(SETTINGS).map(([name, { fallback }]) => [name, fallback])),
    // These depend on the terminal, and on the kind of cluster.
    LOG_FORMAT: 'json',
    DEFAULT_W: environment.MEMBERS ? 'majority' : 'all',
  };
  return Object.entries(environment)
    .filter(([name, value]) => value && name in defaults && value !== String(defaults[name]))
    .filter(([name]) => !DEPLOYED.includes(name))
    .map(([name, value]) => `${name}=${value}`);
}

/** The services that a command prints, in a copy of the files that has no `.env`. */
function resolveServices(t: TestContext, command: string, settings = {}): [string, Service][] {
  const cwd = newDirectory(t);
  for (const name of [
    'deploy',
    'tools/cluster',
    'docker-compose.yml',
    'docker-compose.failover.yml',
  ])
    fs.cpSync(name, join(cwd, name), { recursive: true });
  const { PATH, HOME, DOCKER_CONFIG } = process.env;
  const env = { PATH, HOME, DOCKER_CONFIG, COMPOSE_PROJECT_NAME: 'log', ...settings };
  const output = execFileSync('sh', ['-ec', command], { cwd, env, encoding: 'utf8' });
  const services = Object.entries<Service>(parse(output).services);
  assert(services.length >= 3);
  return services;
}

describe('every service of Compose', { skip: withoutCompose }, () => {
  const FAILOVER = '-f docker-compose.failover.yml';
  for (const files of [
    '-f docker-compose.yml -f more.yml',
    '-f docker-compose.yml -f deploy/tls.yml',
    `${FAILOVER} -f deploy/more-members.yml`,
    `${FAILOVER} -f deploy/tls-failover.yml`,
  ]) {
    it(`needs no token, and publishes only on loopback, with ${files}`, (t) => {
      const command = `deploy/more-secondaries.sh 1 >more.yml; docker compose ${files} config`;
      for (const [name, { environment, ports }] of resolveServices(t, command, { TLS_DIR: '.' })) {
        assert.equal(environment.ALLOW_ANONYMOUS, 'true', name);
        assert.deepEqual(
          ports?.map((port) => port.host_ip),
          ['127.0.0.1'],
          name,
        );
      }
    });
  }
});

describe('every service of a swarm', { skip: withoutCompose }, () => {
  const CONFIG = 'deploy/swarm.sh config';
  for (const variant of [
    {},
    { DATA_DIR: 'data', MORE_SECONDARIES: '2', READERS: '2' },
    { FAILOVER: '1', READERS: '2' },
  ]) {
    it(`has both tokens and no demo setting, with ${JSON.stringify(variant)}`, (t) => {
      for (const [name, { environment }] of resolveServices(t, CONFIG, { ...TOKENS, ...variant })) {
        assert.deepEqual(listDemoSettings(environment), [], name);
        const { CLUSTER_TOKEN, API_TOKEN } = environment;
        assert.deepEqual({ CLUSTER_TOKEN, API_TOKEN }, TOKENS, name);
      }
    });
  }

  for (const [variable, FAILOVER] of [
    ['ALLOW_ANONYMOUS', '0'],
    ['ALLOW_ANONYMOUS', '1'],
    ['IGNORE_STORED_LOG', '0'],
  ] as const) {
    it(`gets ${variable} if it is set, with FAILOVER=${FAILOVER}`, (t) => {
      const settings = { [variable]: 'true', FAILOVER };
      for (const [name, { environment }] of resolveServices(t, CONFIG, settings))
        assert.equal(environment[variable], 'true', name);
    });
  }
});

describe('TOKENS_DIR', { skip: withoutCompose }, () => {
  for (const command of [
    'deploy/more-secondaries.sh 1 >docker-compose.override.yml; docker compose config',
    'docker compose -f docker-compose.failover.yml -f deploy/more-members.yml config',
    'deploy/swarm.sh config | docker stack config --compose-file -',
    'FAILOVER=1 deploy/swarm.sh config | docker stack config --compose-file -',
  ]) {
    it(`is mounted read-only in every node of \`${command}\``, (t) => {
      const services = resolveServices(t, command, { ...TOKENS, TOKENS_DIR: '/srv/tokens' });
      for (const [name, { environment, volumes }] of services) {
        if (name === 'streams') continue;
        const { type, source, read_only } =
          volumes?.find(({ target }) => target === '/tokens') ?? {};
        const found = [environment.TOKENS_DIR, type, source, read_only];
        assert.deepEqual(found, ['/srv/tokens', 'bind', '/srv/tokens', true], name);
      }
    });
  }
});

describe('Kubernetes', { skip: withoutKustomize }, () => {
  const FOLDERS = ['deploy/kubernetes', 'deploy/kubernetes/failover'];
  for (const folder of FOLDERS) {
    it(`gives every pod of ${folder} both tokens and no demo setting`, () => {
      const { workloads, environmentOf } = deploy(
        folder,
        FIXED_MASTER['with disks, and five secondaries'],
      );
      for (const workload of workloads) {
        const environment = environmentOf(workload, 'pod-1');
        assert.deepEqual(listDemoSettings(environment), []);
        assert(environment.API_TOKEN && environment.CLUSTER_TOKEN);
      }
    });

    for (const [present, missing] of [
      ['CLUSTER_TOKEN', 'API_TOKEN'],
      ['API_TOKEN', 'CLUSTER_TOKEN'],
    ]) {
      it(`applies nothing of ${folder} without ${missing}`, () => {
        const tokens = `${present}=0123456789abcdef\n`;
        assert.throws(() => deploy(folder, undefined, tokens), new RegExp(`${missing}.* missing`));
      });
    }

    it(`applies ${folder} with empty tokens and ALLOW_ANONYMOUS`, () => {
      const { all } = deploy(folder, undefined, 'CLUSTER_TOKEN=\nAPI_TOKEN=\nALLOW_ANONYMOUS=true');
      const { CLUSTER_TOKEN, API_TOKEN, ALLOW_ANONYMOUS, TOKENS_FILE } = all('Secret')[0].data;
      assert.deepEqual([CLUSTER_TOKEN, API_TOKEN, ALLOW_ANONYMOUS], ['', '', btoa('true')]);
      // With it, a node would exit with 78 for the lack of API_TOKEN.
      assert.equal(TOKENS_FILE, undefined);
    });
  }
});

it('the entrypoint of the image exits with 78 instead of hiding the log in its volume', async (t) => {
  const root = newDirectory(t);
  const volume = join(root, 'data');
  fs.mkdirSync(volume);
  fs.writeFileSync(join(volume, 'log-000001-from-1.ndjson'), '');
  const source = fs
    .readFileSync('deploy/image/entrypoint.ts', 'utf8')
    .replaceAll("'/data'", JSON.stringify(volume))
    .replaceAll(/'(\.\.?\/.*?)'/g, (_, path) =>
      JSON.stringify(new URL(`../../deploy/image/${path}`, import.meta.url)),
    );
  fs.writeFileSync(join(root, 'entrypoint.mts'), source);
  const line = [process.execPath, join(root, 'entrypoint.mts'), 'master'];
  // A node that passes the check must end too.
  const { code, errors } = await new CommandRun(t, line, { PORT: 'none' }).ended;
  assert.equal(code, 78);
  assert.match(errors, /^configuration: .*data has a log, but this node would serve an empty log/);
});
