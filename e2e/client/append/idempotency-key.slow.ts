import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { build } from 'esbuild';
import { CommandRun } from '../../../harness/support/command.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { keyGenerator, newKey } from '../../../src/lib/sdk/client/append/idempotency-key.ts';

const UUID_V4 = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

describe('newKey', () => {
  it('returns lower-case version 4 UUIDs that count up in their last 8 digits', (t) => {
    t.mock.method(Date, 'now', () => 0);
    const keys = Array.from({ length: 5000 }, () => newKey());
    for (const key of keys) assert.match(key, UUID_V4);
    assert.equal(new Set(keys.map((key) => key.slice(0, -8))).size, 1);
    const counters = keys.map((key) => Number.parseInt(key.slice(-8), 16));
    assert.ok(counters.every((counter, i) => counter === (counters[0] as number) + i));
  });

  it('generates a new prefix when the counter overflows', (t) => {
    t.mock.method(Date, 'now', () => 0);
    const keys = Array.from({ length: 600 }, keyGenerator(2));
    for (const key of keys) assert.match(key, UUID_V4);
    assert.equal(new Set(keys).size, 600);
    assert.equal(new Set(keys.map((key) => key.slice(0, -2))).size, 3);
    assert.deepEqual([keys[255]?.slice(-2), keys[256]?.slice(-2)], ['ff', '00']);
  });

  it('generates a new prefix after a pause of more than 1 s, or a jump of the clock', (t) => {
    let now = 0;
    t.mock.method(Date, 'now', () => now);
    const generate = keyGenerator(8);
    let prefix = generate().slice(0, -8);
    const renewals = [1000, 1000, 1001, 0, -1001, 0].map((stepMs) => {
      now += stepMs;
      const previous = prefix;
      prefix = generate().slice(0, -8);
      return prefix !== previous;
    });
    assert.deepEqual(renewals, [false, false, true, false, true, false]);
  });

  it('generates different keys in the clones of a startup snapshot, even if no time has passed', async (t) => {
    const contents = `import { newKey } from './src/lib/sdk/client/append/idempotency-key.ts';
      Date.now = () => 0;
      newKey();
      require('node:v8').startupSnapshot.setDeserializeMainFunction(() => console.log(newKey()));`;
    const directory = newDirectory(t);
    const outfile = join(directory, 'app.cjs');
    await build({ stdin: { contents, resolveDir: '.' }, bundle: true, platform: 'node', outfile });
    const run = (...args: string[]) =>
      new CommandRun(
        t,
        [process.execPath, '--snapshot-blob', join(directory, 'blob'), ...args],
        {},
      ).succeeded();
    await run('--build-snapshot', outfile);
    assert.notEqual(await run(), await run());
  });

  it('needs only getRandomValues, as in an insecure context, and keeps 90 of its bits', (t) => {
    t.mock.method(crypto, 'randomUUID', () => assert.fail('not in an insecure context'));
    const firstKeyWith = (byte: number) => {
      t.mock.method(crypto, 'getRandomValues', (bytes: Uint8Array) => bytes.fill(byte));
      return keyGenerator(8)();
    };
    assert.equal(firstKeyWith(0), '00000000-0000-4000-8000-000000000000');
    assert.equal(firstKeyWith(255), 'ffffffff-ffff-4fff-bfff-ffff00000000');
  });
});
