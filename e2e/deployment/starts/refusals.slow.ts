/** `make swarm` and `make up` reject unsafe settings before they change a node, with a stand-in for the engine. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { OLD_TOKEN, replaceTokens } from '../../../harness/deploy/named-tokens.ts';
import { FakeEngineClone } from './fake-engine.ts';
import { assertSucceeded, type Settings } from './table.ts';

const THREE_MACHINES = ['m1', 'm2', 'm3'];
const DISKS = { DATA_DIR: 'data' };
const PINNED_DISKS = { ...DISKS, MASTER_MACHINE: 'm1', S1_MACHINE: 'm2', S2_MACHINE: 'm3' };
const PINNED_MEMBERS = { FAILOVER: '1', A_MACHINE: 'm1', B_MACHINE: 'm2', C_MACHINE: 'm3' };

describe('make swarm on three machines', () => {
  const rejected: [Settings, RegExp][] = [
    [{ API_TOKEN: '' }, /^API_TOKEN must be set/],
    [{ API_TOKEN: '', ALLOW_ANONYMOUS: 'false' }, /^API_TOKEN must be set/],
    [{ TLS_DIR: 'certs' }, /^a swarm does not support TLS_DIR/],
    [{ TLS_CERT_FILE: 'tls.crt' }, /^a swarm does not support TLS_CERT_FILE/],
    [{ TOKENS_DIR: '/missing' }, /^TOKENS_DIR must contain tokens\.json/],
    [DISKS, /Set these in \.env: S1_MACHINE S2_MACHINE MASTER_MACHINE$/m],
    [{ ...PINNED_DISKS, MORE_SECONDARIES: '1' }, /\.env: MORE_MACHINE$/m],
    [{ FAILOVER: '1', B_MACHINE: 'm2' }, /\.env: A_MACHINE C_MACHINE$/m],
    [{ ...PINNED_MEMBERS, READERS: '1' }, /\.env: READER_MACHINE$/m],
  ];
  for (const [settings, error] of rejected) {
    it(`deploys nothing with ${JSON.stringify(settings)}`, async (t) => {
      const clone = await FakeEngineClone.create(t, 'swarm');
      clone.engine = { ...clone.engine, machines: THREE_MACHINES };
      const { code, errors } = await clone.start(settings, '.env', {});
      assert.notEqual(code, 0);
      assert.match(errors, error);
      assert.deepEqual(clone.engine.restarts, []);
    });
  }

  const accepted: Settings[] = [
    { API_TOKEN: '', ALLOW_ANONYMOUS: 'true', MORE_SECONDARIES: '1' },
    { ...PINNED_DISKS, READERS: '1' },
    PINNED_MEMBERS,
  ];
  for (const settings of accepted) {
    it(`deploys ${JSON.stringify(settings)}`, async (t) => {
      const clone = await FakeEngineClone.create(t, 'swarm');
      clone.engine = { ...clone.engine, machines: THREE_MACHINES };
      assertSucceeded(await clone.start(settings, '.env', {}));
    });
  }
});

describe('make swarm', () => {
  it('pins disks to the only machine, because another may join', async (t) => {
    const clone = await FakeEngineClone.create(t, 'swarm');
    assertSucceeded(await clone.start(DISKS, '.env', {}));
    const machines = Object.values(clone.engine.nodes).map(({ machine }) => machine);
    assert.deepEqual(machines, ['m1', 'm1', 'm1']);
  });

  it('changes no node if Compose rejects the files', async (t) => {
    const clone = await FakeEngineClone.create(t, 'swarm');
    assertSucceeded(await clone.run('make swarm'));
    clone.engine = { ...clone.engine, restarts: [] };
    const { code, errors } = await clone.run('make swarm S2_PORT=none');
    assert.notEqual(code, 0);
    assert.match(errors, /^invalid port\nmake.*\n$/);
    assert.deepEqual(clone.engine.restarts, []);
  });
});

describe('make up in Docker', () => {
  for (const [settings, isStarted] of [
    [{}, false],
    [{ API_TOKEN: 'the-token-of-clients' }, true],
    [{ ALLOW_ANONYMOUS: 'true' }, true],
  ] as const) {
    it(`${isStarted ? 'starts' : 'starts no'} nodes on a public port with ${JSON.stringify(settings)}`, async (t) => {
      const clone = await FakeEngineClone.create(t, 'up');
      clone.engine = { ...clone.engine, hostAddress: '0.0.0.0' };
      const { errors } = await clone.start(settings, '.env', {});
      assert.equal(/other than loopback, so set API_TOKEN/.test(errors), !isStarted);
      assert.equal(clone.engine.restarts.length > 0, isStarted);
    });
  }

  for (const [settings, error] of [
    [{ TOKENS_FILE: 'tokens/tokens.json' }, /^a container cannot read TOKENS_FILE/],
    [{ TOKENS_DIR: 'tokens' }, /TOKENS_DIR must start with/],
    [{ TOKENS_DIR: './tokens' }, /^TOKENS_DIR needs API_TOKEN/],
  ] as const) {
    it(`starts no nodes with ${JSON.stringify(settings)}`, async (t) => {
      const clone = await FakeEngineClone.create(t, 'up');
      replaceTokens(clone.path, OLD_TOKEN);
      assert.match((await clone.start(settings, '.env', {})).errors, error);
      assert.deepEqual(clone.engine.restarts, []);
    });
  }

  it('makes an existing .env private when it adds a token', async (t) => {
    const clone = await FakeEngineClone.create(t, 'up');
    const file = join(clone.path, '.env');
    clone.writeEnvFile({ CLUSTER_TOKEN: '' });
    fs.chmodSync(file, 0o644);
    assertSucceeded(await clone.run('make up'));
    assert.match(fs.readFileSync(file, 'utf8'), /^CLUSTER_TOKEN=\w{48}$/m);
    assert.equal(fs.statSync(file).mode & 0o777, 0o600);
  });
});
