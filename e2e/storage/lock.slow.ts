import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, it, type TestContext } from 'node:test';
import { append, open, openError, using } from '../../harness/server/storage/support.ts';
import { messagesOf } from '../../harness/server/support.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { commandOf } from '../../harness/support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import type { StorageError } from '../../src/lib/server/storage/disk.ts';
import { lockDirectory } from '../../src/lib/server/storage/lock.ts';

const HOLDER = join(import.meta.dirname, '../../harness/server/storage/holder.ts');

/**
 * Spawns a process that tries to lock the directory. Returns the process and its first line of
 * output.
 */
async function holder(t: TestContext, path: string): Promise<[child: ChildProcess, said: string]> {
  const [command, ...args] = commandOf(HOLDER) as [string, ...string[]];
  const child = spawn(command, [...args, path], { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill('SIGKILL'));
  const lines = createInterface({ input: child.stdout as NodeJS.ReadableStream });
  const [output] = await once(lines, 'line', { signal: AbortSignal.timeout(DEADLINE_MS) });
  return [child, output as string];
}

async function kill(child: ChildProcess): Promise<void> {
  const exit = once(child, 'exit');
  child.kill('SIGKILL');
  await exit;
}

function locks(path: string): string[] {
  return fs.readdirSync(path).filter((name) => name.startsWith('lock-'));
}

describe('the directory lock', () => {
  it("fails with exit code 73 and names the permission if it cannot probe another user's lock", async (t) => {
    const path = newDirectory(t);
    const name = 'lock-0123456789abcdef.sock';
    fs.writeFileSync(join(path, name), '');
    // A file mode would not stop root.
    t.mock.method(Socket.prototype, 'connect', function (this: Socket) {
      return this.destroy(Object.assign(new Error('denied'), { code: 'EACCES' }));
    });
    const { exitCode, message } = await openError(path);
    assert.match(message, /\.sock: cannot check .* lock: EACCES; .* read and write DATA_DIR/);
    assert.deepEqual([exitCode, locks(path)], [73, [name]]);
  });

  it('fails with exit code 75 while another process holds it, even a suspended one', async (t) => {
    const path = newDirectory(t);
    const { storage } = await open(path);
    assert.equal((await holder(t, path))[1], '75');
    await storage.close();
    const [child, output] = await holder(t, path);
    assert.equal(output, 'open');
    assert.equal((await openError(path)).exitCode, 75);
    child.kill('SIGSTOP');
    for (let i = 0; i < 20; i += 1) assert.equal((await openError(path)).exitCode, 75, 'stopped');
    await kill(child);
    assert.equal(locks(path).length, 1, 'the killed process leaves a stale socket');
    await using(path, () =>
      assert.equal(locks(path).length, 1, 'the stale socket is replaced by ours'),
    );
    assert.deepEqual(locks(path), []);
  });

  it('fences its holder when a process on another machine takes it over', async (t) => {
    const path = newDirectory(t);
    const failures: StorageError[] = [];
    const onFailed = (error: Error) => failures.push(error as StorageError);
    const first = await open(path, { fsync: 'always', onFailed });
    append(first.replica, ['one']);
    await waitFor('the entry to be durable', () => first.replica.durableLength === 1);
    for (const name of locks(path)) fs.unlinkSync(join(path, name));
    const second = await open(path, { fsync: 'always' });
    assert.equal(second.replica.log.length, 1);
    append(first.replica, ['of the first']);
    append(second.replica, ['of the second']);
    await waitFor('the first holder to fail', () => failures.length > 0);
    assert.deepEqual([failures[0]?.exitCode, first.replica.durableLength], [75, 1]);
    await waitFor('the entry to be durable', () => second.replica.durableLength === 2);
    await first.storage.close();
    await second.storage.close();
    await using(path, ({ replica }) => {
      assert.deepEqual(messagesOf(replica.log), ['one', 'of the second']);
    });
  });

  it('is released if the log in the directory is corrupt', async (t) => {
    const path = newDirectory(t);
    fs.writeFileSync(join(path, 'log.ndjson'), 'something else\n');
    for (let i = 0; i < 2; i += 1) assert.equal((await openError(path)).exitCode, 65);
    assert.deepEqual(locks(path), []);
  });

  it('removes stale lock files, even if they are not sockets, and leaves other files alone', async (t) => {
    const path = newDirectory(t);
    fs.writeFileSync(join(path, 'lock-0123456789abcdef.sock'), '');
    fs.writeFileSync(join(path, 'lock-mine.sock'), '');
    await using(path, () => {});
    assert.deepEqual(locks(path), ['lock-mine.sock']);
  });

  // Bun reports the symlink loop as ECONNREFUSED.
  const skip = process.versions.bun !== undefined;
  it('fails with exit code 75 if an existing socket cannot be probed', { skip }, async (t) => {
    const path = newDirectory(t);
    const loop = join(path, 'lock-0123456789abcdef.sock');
    fs.symlinkSync(loop, loop);
    assert.equal((await openError(path)).exitCode, 75);
  });

  it('works if the directory path exceeds the socket path limit', async (t) => {
    const path = join(newDirectory(t), 'd'.repeat(150), 'é'.repeat(60));
    await using(path, async () => {
      assert.equal((await openError(path)).exitCode, 75);
      assert.equal((await holder(t, path))[1], '75');
    });
    assert.deepEqual(locks(path), []);
  });

  it('fails with exit code 73 if the socket cannot be created', {
    skip: !fs.existsSync('/proc/1'),
  }, async () => {
    await assert.rejects(lockDirectory('/proc'), {
      exitCode: 73,
      message: /^\/proc: cannot create the Unix domain socket that locks it: E[A-Z]+$/,
    });
  });

  it('never has two holders under concurrent attempts', async (t) => {
    const path = newDirectory(t);
    let holders = 0;
    let successes = 0;
    for (let round = 0; round < 10; round += 1) {
      const attempts = Array.from({ length: 6 }, async () => {
        const lock = await lockDirectory(path).catch(() => null);
        if (lock === null) return;
        holders += 1;
        successes += 1;
        assert.equal(holders, 1);
        await new Promise((resolve) => setImmediate(resolve));
        assert.equal(locks(path).length >= 1, true);
        holders -= 1;
        await lock.release();
      });
      await Promise.all(attempts);
    }
    assert.ok(successes >= 1);
    assert.deepEqual(locks(path), []);
  });
});
