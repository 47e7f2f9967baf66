/**
 * `MAX_LOG_BYTES` bounds memory: entries of every shape use about as much as is counted for them.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { append, health } from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { residentMebibytes } from '../../harness/support/nodes/usage.ts';
import { commandOf, isBun } from '../../harness/support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';

const FILLER = join(import.meta.dirname, './fill-replica.ts');
const MEBIBYTE = 2 ** 20;
const COUNTED_MEBIBYTES = 64;
/** The factor that docs/operate/capacity.md states. */
const FACTOR = 1.6;
const skip = isBun || !existsSync('/proc');

describe('MAX_LOG_BYTES', () => {
  const shapes: [what: string, messageLength: number, perAppend: number, keyLength: number][] = [
    ['empty messages', 0, 1, 0],
    ['empty messages in batches', 0, 1000, 0],
    ['empty messages with keys', 0, 1, 20],
    ['100-byte messages with keys', 100, 1, 20],
    ['short messages with the longest keys', 1, 1, 255],
    ['batches with keys', 20, 100, 20],
    ['messages that fill half a segment', 600_000, 1, 0],
  ];
  for (const [what, ...shape] of shapes) {
    it(`tracks resident memory: ${what}`, { skip, timeout: 4 * DEADLINE_MS }, async () => {
      const [command = '', ...filler] = commandOf(FILLER);
      const counts = [...shape, COUNTED_MEBIBYTES * MEBIBYTE].map(String);
      // V8's young generation holds no entries, and on Node 26 it would grow as large as this small log.
      const options = ['--expose-gc', '--max-semi-space-size=16', ...filler, ...counts];
      const { stdout } = await promisify(execFile)(command, options, {
        // Coverage would add to the memory use.
        env: { PATH: process.env.PATH, NODE_V8_COVERAGE: '' },
      });
      const { counted, grown } = JSON.parse(stdout);
      const share = grown / counted;
      assert(share > 0.75 && share < FACTOR, `${grown} bytes for ${counted}: ${share}`);
    });
  }

  it('bounds the memory of a node, even if all messages are empty', { skip }, async (t) => {
    const master = await processes.startMaster(t, [], {
      MAX_LOG_BYTES: COUNTED_MEBIBYTES * MEBIBYTE,
    });
    const batch = { messages: new Array<string>(10_000).fill(''), w: 1 };
    for (let i = 0; i < 50; i += 1) assert.equal((await append(master, batch)).status, 201);
    const before = await residentMebibytes(master);
    const begun = (await health(master)).length;
    let full = await append(master, batch);
    while (full.status === 201) full = await append(master, batch);
    assert.equal(full.status, 507);
    assert.equal(full.body.limit, COUNTED_MEBIBYTES * MEBIBYTE);
    const { length } = await health(master);
    assert.equal(full.body.used, length * 7);
    const counted = ((length - begun) * 7) / MEBIBYTE;
    const isWithin = async () => {
      // Keep the node busy, so that it collects garbage.
      assert.equal((await append(master, batch)).status, 507);
      return (await residentMebibytes(master)) - before < FACTOR * counted;
    };
    await waitFor(`memory use to fall below ${FACTOR} times ${counted} MiB`, isWithin);
  });
});
