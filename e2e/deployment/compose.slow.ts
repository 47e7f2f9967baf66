/**
 * The Compose files pass every setting to the nodes, so that Docker and local processes behave
 * alike, and the stack generated from them is valid for a swarm.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { SETTINGS } from '../../src/lib/server/runtime/config/settings.ts';

const VARIABLES = Object.entries(SETTINGS).map(([name, { nodes }]) => ({ name, nodes }));
/**
 * Settings handled elsewhere: the image sets HOST, TLS has its own file, DATA_DIR is a volume, and
 * ADVERTISE_URL defaults to the container's source address.
 */
const ELSEWHERE = [
  'HOST',
  'TLS_CERT_FILE',
  'TLS_KEY_FILE',
  'REPAIR_URL',
  'DATA_DIR',
  'ADVERTISE_URL',
];

const servicesOf = (file: string) => parse(readFileSync(file, 'utf8'), { merge: true }).services;
/** The names of a service's environment variables. */
const variablesOf = (file: string, service: string) =>
  Object.keys(servicesOf(file)[service].environment);

describe('the compose files', () => {
  for (const [service, kind] of [
    ['master', 'master'],
    ['s1', 'secondary'],
  ] as const) {
    it(`pass through every setting of a ${kind}`, () => {
      const known = [...variablesOf('docker-compose.yml', service), ...ELSEWHERE];
      const needed = VARIABLES.filter((variable) => [kind, 'both'].includes(variable.nodes));
      assert(needed.length > 5);
      const missing = needed.filter(({ name }) => !known.includes(name));
      assert.deepEqual(missing, []);
    });
  }

  for (const file of ['docker-compose.yml', 'docker-compose.failover.yml']) {
    it(`build every node of ${file} into a separate image`, () => {
      const services = servicesOf(file);
      const names = Object.keys(services);
      assert.deepEqual(
        names.filter((name) => services[name].build !== '.'),
        [],
      );
      // An older image lacks the entrypoint, so it fails instead of running without its disk and
      // token.
      const [, entrypoint = ''] =
        /^ENTRYPOINT (.*)$/m.exec(readFileSync('Dockerfile', 'utf8')) ?? [];
      for (const name of names) assert.deepEqual(services[name].entrypoint, JSON.parse(entrypoint));
      // A service without `image` gets its own image from Compose.
      const images = names.map((name) => services[name].image ?? name);
      assert.equal(new Set(images).size, names.length);
    });
  }

  for (const [file, tlsFile] of [
    ['docker-compose.yml', 'deploy/tls.yml'],
    ['docker-compose.failover.yml', 'deploy/tls-failover.yml'],
  ] as const) {
    it(`list all nodes in REPLICATED_LOG_NODES in every container of ${file}`, () => {
      const [plain, tls] = [file, tlsFile].map(servicesOf);
      const nodes = Object.keys(tls).map((name) => `${name}:${plain[name].environment.PORT}`);
      assert.equal(nodes.length, 3);
      for (const [services, scheme] of [
        [plain, 'http'],
        [tls, 'https'],
      ]) {
        const urls = nodes.map((node) => `${scheme}://${node}`).join();
        for (const name of Object.keys(services)) {
          assert.equal(services[name].environment.REPLICATED_LOG_NODES, urls, name);
        }
      }
    });
  }

  it('can be extended with any number of secondaries, each a copy of s2', () => {
    const { stdout } = spawnSync('deploy/more-secondaries.sh', ['9'], { encoding: 'utf8' });
    const { services, volumes } = parse(stdout, { merge: true });
    const baseServices = servicesOf('docker-compose.yml');
    const secondaries = Array.from({ length: 11 }, (_, index) => `s${index + 1}`);
    const urls = secondaries.map((name, index) => `http://${name}:${8081 + index}`);
    const more = secondaries.slice(2);
    assert.deepEqual(Object.keys(services).sort(), [...Object.keys(baseServices), ...more].sort());
    assert(more.every((name) => name in volumes));
    const listed = secondaries.map((name, index) => `${name}=${urls[index]}`).join();
    assert.equal(services.master.environment.SECONDARIES, listed);
    const REPLICATED_LOG_NODES = ['http://master:8080', ...urls].join();
    for (const [name, { environment }] of Object.entries<{ environment: object }>(services)) {
      assert.equal(
        new Map(Object.entries(environment)).get('REPLICATED_LOG_NODES'),
        REPLICATED_LOG_NODES,
        name,
      );
    }
    const s11 = JSON.parse(
      JSON.stringify(baseServices.s2)
        .replaceAll('8082', '8091')
        .replaceAll(/(s|S)2/g, '$111'),
    );
    s11.environment.REPLICATED_LOG_NODES = REPLICATED_LOG_NODES;
    assert.deepEqual(services.s11, s11);
  });

  const hasDocker = spawnSync('docker', ['compose', 'version']).status === 0;
  const skip = !hasDocker && 'Compose is not installed';
  for (const FAILOVER of ['0', '1']) {
    it(`produce a valid swarm stack with FAILOVER=${FAILOVER}`, { skip }, () => {
      const env = { ...process.env, FAILOVER, CLUSTER_TOKEN: '0123456789abcdef' };
      const command = 'deploy/swarm.sh config | docker stack config --compose-file -';
      const { status, stderr } = spawnSync('sh', ['-c', command], { env, encoding: 'utf8' });
      assert.equal(status, 0, stderr);
    });
  }

  it('pin a swarm service to the host named in S1_MACHINE', { skip }, () => {
    const variables = { S1_MACHINE: 'm2', CLUSTER_TOKEN: '0123456789abcdef' };
    const env = { ...process.env, ...variables };
    const { stdout } = spawnSync('deploy/swarm.sh', ['config'], { env, encoding: 'utf8' });
    const { master, s1 } = parse(stdout).services;
    assert.deepEqual(s1.deploy.placement.constraints, ['node.hostname==m2']);
    // No host is named "-", so this constraint matches every host.
    assert.deepEqual(master.deploy.placement.constraints, ['node.hostname!=-']);
  });

  it('cannot be deployed to a swarm with both FAILOVER and MORE_SECONDARIES', () => {
    const env = { ...process.env, FAILOVER: 'yes', MORE_SECONDARIES: '2' };
    const { status, stderr } = spawnSync('deploy/swarm.sh', ['config'], { env, encoding: 'utf8' });
    assert.equal(status, 1);
    assert.match(stderr, /omit MORE_SECONDARIES/);
  });

  it('pass through every setting of a member', () => {
    // Members use MEMBERS instead of the first two, always require a quorum, and recover by
    // election.
    const other = ['SECONDARIES', 'MASTER_URL', 'QUORUM_APPEND', 'RECOVERY_TIMEOUT_MS'];
    const nodes = ['a', 'reader'].flatMap((name) =>
      variablesOf('docker-compose.failover.yml', name),
    );
    const known = [...nodes, ...ELSEWHERE, ...other];
    assert.deepEqual(
      VARIABLES.filter(({ name }) => !known.includes(name)),
      [],
    );
  });
});
