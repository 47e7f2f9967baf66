/** A mistake in `.env` or on the command line prevents a start, but never a stop. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { SETTINGS } from '../../../src/lib/server/runtime/config/settings.ts';
import { Clone } from './clone.ts';
import { FakeEngineClone } from './fake-engine.ts';
import { assertSucceeded } from './table.ts';

const DOLLAR = { API_TOKEN: '$9fKq2LmZx7Vt4Rb8Wc' };
const DOLLAR_ERROR = /^\.env, line 4: API_TOKEN contains \$/;

async function createLocal(t: TestContext): Promise<Clone> {
  const clone = new Clone('up', await Clone.reservePorts());
  clone.addProgram('docker', 'exit 1');
  t.after(() => clone.stop().then(() => clone.removeFiles()));
  return clone;
}

function saveAsUtf16({ path }: Clone): void {
  const file = join(path, '.env');
  fs.writeFileSync(file, `\ufeff${fs.readFileSync(file, 'utf8')}`, 'utf16le');
}

describe('a $ in .env', () => {
  it('prevents a start of local processes', async (t) => {
    const clone = await createLocal(t);
    const { code, errors } = await clone.start(DOLLAR, '.env', {});
    assert.notEqual(code, 0);
    assert.match(errors, DOLLAR_ERROR);
    assert.doesNotMatch((await clone.run('make ps')).output, /pid/);
  });

  for (const command of ['make up', 'make start NODE=s1', 'make swarm', 'make image']) {
    it(`fails ${command} on a machine with Docker but no Node`, async (t) => {
      const clone = await FakeEngineClone.create(t, 'up');
      clone.addProgram('node', 'exit 127');
      clone.writeEnvFile(DOLLAR);
      const { code, errors } = await clone.run(command);
      assert.notEqual(code, 0);
      assert.match(errors, DOLLAR_ERROR);
      assert.deepEqual([clone.engine.nodes, clone.engine.images], [{}, []]);
    });
  }
});

describe('a running cluster', () => {
  for (const [mistake, edit] of [
    ['has a $', (clone: Clone) => clone.writeEnvFile(DOLLAR)],
    ['has an invalid value', (clone: Clone) => clone.writeEnvFile({ STREAMS: 'maybe' })],
    ['is UTF-16', saveAsUtf16],
  ] as const) {
    it(`of local processes stops if .env ${mistake}`, async (t) => {
      const clone = await createLocal(t);
      assertSucceeded(await clone.run('make up'));
      edit(clone);
      assert.equal((await clone.run('make -s stop NODE=s2')).output, 'stopped s2\n');
      assert.equal((await clone.run('make -s down')).output, 'stopped master\nstopped s1\n');
    });

    it(`in Docker stops if .env ${mistake}, without Node`, async (t) => {
      const clone = await FakeEngineClone.create(t, 'up');
      clone.addProgram('node', 'exit 127');
      assertSucceeded(await clone.run('make up'));
      edit(clone);
      assertSucceeded(await clone.run('make down'));
      assert.deepEqual(clone.engine.nodes, {});
    });
  }

  it('on a swarm is removed if .env has a $', async (t) => {
    const clone = await FakeEngineClone.create(t, 'swarm');
    assertSucceeded(await clone.run('make swarm'));
    clone.writeEnvFile(DOLLAR);
    assertSucceeded(await clone.run('make swarm-down'));
    assert.deepEqual(clone.engine.nodes, {});
  });

  it('on a swarm is removed only by its name if .env is unreadable', async (t) => {
    const clone = await FakeEngineClone.create(t, 'swarm');
    assertSucceeded(await clone.run('make swarm'));
    saveAsUtf16(clone);
    assert.match((await clone.run('make swarm-down')).errors, /name the stack: .* STACK=/);
    assert.notDeepEqual(clone.engine.nodes, {});
    assertSucceeded(await clone.run(`make swarm-down STACK=${clone.name}`));
    assert.deepEqual(clone.engine.nodes, {});
  });
});

describe('the command line of make up', () => {
  const IGNORED = ['PORT', 'SECONDARIES', 'FAULT_DELAY_MS'];
  for (const name of ['READER', 'failover', 'S2_LOG_LEVEL', 'UNRELATED', ...IGNORED]) {
    it(`rejects ${name}, and lists the known variables`, async (t) => {
      const { code, errors } = await (await createLocal(t)).run(`make up READERS=1 ${name}=2`);
      assert.notEqual(code, 0);
      assert.match(
        errors,
        new RegExp(`^make up has no variable ${name}\\. .*\n.* FAILOVER .* READERS`),
      );
    });
  }

  it('accepts the settings of a node, and the variables of the Compose files', async (t) => {
    const setByMake = /^(HOST|PORT|NODE_ID|SECONDARIES|MEMBERS|JOIN|FAULT_(?!INJECTION).*)$/;
    const ofNodes = Object.keys(SETTINGS).filter((name) => !setByMake.test(name));
    const ofCompose = ['docker-compose.yml', 'docker-compose.failover.yml'].flatMap(
      (file) => fs.readFileSync(file, 'utf8').match(/(?<=\$\{)\w+|\b[A-Z_]+(?=:$)/gm) ?? [],
    );
    const names = [...ofNodes, ...ofCompose, 'S12_PORT', 'READER1_PORT', 'FOLLOW'];
    const command = `make up ${names.map((name) => `${name}=`).join(' ')} WHERE=nowhere`;
    // `WHERE` is checked after the names, so no cluster starts.
    assert.match((await (await createLocal(t)).run(command)).errors, /^WHERE must be/);
  });
});
