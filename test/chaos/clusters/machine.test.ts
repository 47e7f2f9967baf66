import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../lib/replication/serve.ts';
import { newDirectory } from '../../support/directory.ts';
import { run } from './engine.ts';

/** Runs a program with the given state files; returns its output and the state directory. */
async function runWithFaults(
  t: TestContext,
  state: Readonly<Record<string, string>>,
  program: string,
  redirects = '',
) {
  const directory = newDirectory(t);
  for (const [name, text] of Object.entries(state)) writeFileSync(join(directory, name), text);
  const machine = new URL(`machine.mjs?state=${directory}${redirects}`, import.meta.url).href;
  const source = `import * as fs from 'node:fs';
    const codeOf = (call) => { try { return call() ?? 'done'; } catch ({ code }) { return code; } };
    const path = '${directory}/file';
    ${program}`;
  const args = [`--import=${machine}`, '--input-type=module', '--eval', source];
  return { directory, printed: (await run(process.execPath, args)).stdout.trim().split('\n') };
}

describe('simulated OS failures', () => {
  it('return ENOSPC once the free bytes are used, until a file is deleted', async (t) => {
    const { printed } = await runWithFaults(
      t,
      { full: '3' },
      `const fd = fs.openSync(path, 'w');
      const write = () => codeOf(() => fs.writeSync(fd, Buffer.from('four'), 0, 4, 0));
      console.log(write(), write());
      fs.unlinkSync(path);
      console.log(write());`,
    );
    assert.deepEqual(printed, ['3 ENOSPC', '3']);
  });

  it('shift the wall clock by the current offset', async (t) => {
    const { printed } = await runWithFaults(
      t,
      { clock: '-3600000' },
      `const printHours = () => console.log(Math.round((Date.now() - new Date()) / 3_600_000));
      printHours();
      fs.writeFileSync(path.replace(/file$/, 'clock'), '7200000');
      printHours();`,
    );
    assert.deepEqual(printed, ['-1', '2']);
  });

  it('fail one sync with EIO and record the synced size', async (t) => {
    const { printed, directory } = await runWithFaults(
      t,
      {},
      `const fd = fs.openSync(path, 'w');
      fs.writeSync(fd, Buffer.from('on the disk'), 0, 11, 0);
      fs.fdatasyncSync(fd);
      fs.writeSync(fd, Buffer.from('lost'), 0, 4, 11);
      fs.writeFileSync(path.replace(/file$/, 'sync'), '');
      fs.fdatasync(fd, (error) => console.log(error.code, codeOf(() => fs.fdatasyncSync(fd))));`,
    );
    assert.deepEqual(printed, ['EIO done']);
    const { path, size } = JSON.parse(readFileSync(join(directory, 'unwritten'), 'utf8'));
    assert.deepEqual([path, size], [join(directory, 'file'), 11]);
  });

  it('keep the failing sync for the log when the consumers are saved first', async (t) => {
    const { printed } = await runWithFaults(
      t,
      { sync: '' },
      `const sync = (name) => codeOf(() => fs.fdatasyncSync(fs.openSync(path.replace(/file$/, name), 'w')));
      console.log(sync('consumers.json.next'), sync('consumers.json.new'), sync('log'), sync('log'));`,
    );
    assert.deepEqual(printed, ['EIO EIO EIO done']);
  });

  it('redirect one port and leave other ports alone', async (t) => {
    const ports: string[] = [];
    for (const name of ['member', 'other', 'proxy']) {
      ports.push(new URL(await serve(t, (_, res) => res.end(name))).port);
    }
    const program = `for (const port of [${ports.slice(0, 2)}]) {
      const response = await fetch('http://127.0.0.1:' + port, { headers: { connection: 'close' } });
      console.log(await response.text());
    }`;
    const { printed } = await runWithFaults(t, {}, program, `&${ports[0]}=${ports[2]}`);
    assert.deepEqual(printed, ['proxy', 'other']);
  });

  it('fail connections with EAI_AGAIN while DNS is down', async (t) => {
    const { printed } = await runWithFaults(
      t,
      { nameless: '' },
      `await fetch('http://127.0.0.1:8081').catch(({ cause }) => console.log(cause.code));`,
    );
    assert.deepEqual(printed, ['EAI_AGAIN']);
  });
});
