/** After a reboot, the saved pid of a node of `make up` may belong to another program. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Checkout } from '../../harness/deploy/checkout.ts';
import { AS_MACOS } from '../../harness/platforms/platforms.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('make down', () => {
  for (const [name, env] of [
    ['this OS', {}],
    ['macOS', AS_MACOS],
  ] as const) {
    it(`stops the nodes, but no other process with a saved pid, on ${name}`, async (t) => {
      const ports = new Map<string, number>();
      for (const node of ['master', 's1', 's2']) ports.set(node, await freePort());
      const checkout = new Checkout(ports);
      t.after(() => checkout.remove());
      await checkout.up({ ...env, WITHOUT: 's2' });
      const other = new CommandRun(t, ['tail', '-f', join(checkout.path, 'src/master.ts')], {});
      const file = join(checkout.path, '.cluster/s2.json');
      const state = JSON.parse(fs.readFileSync(file, 'utf8'));
      fs.writeFileSync(file, JSON.stringify({ ...state, pid: other.child.pid }));

      assert.equal(await checkout.cluster(['down'], env), 'stopped master\nstopped s1\n');
      other.child.kill('SIGINT');
      assert.equal((await other.ended).signal, 'SIGINT');
    });

    it(`stops the nodes that earlier releases have started, on ${name}`, async (t) => {
      const checkout = new Checkout();
      t.after(() => checkout.remove());
      const root = fs.realpathSync(checkout.path);
      const master = join(root, 'src/master.ts');
      const secondary = join(root, 'src/secondary.ts');
      const preload = join(root, 'deploy/log-limit.mjs');
      // Only the command lines matter. Without a package type, Node 20 runs a .ts file as a script.
      fs.writeFileSync(join(root, 'src/package.json'), '{}');
      for (const path of [master, secondary])
        fs.writeFileSync(path, 'console.log("up"); setInterval(() => {}, 1000);');
      fs.writeFileSync(preload, '');
      const nodes = {
        // 0.1.0-a has no preload.
        master: [master],
        s1: ['--import', 'tsx', secondary],
        s2: ['--import', 'tsx', '--import', pathToFileURL(preload).href, secondary],
      };
      fs.mkdirSync(join(root, '.cluster'));
      for (const [node, args] of Object.entries(nodes)) {
        const run = new CommandRun(t, [process.execPath, ...args], {});
        await waitFor(`${node} to start`, () => run.output.includes('up'));
        const state = JSON.stringify({ pid: run.child.pid, env: {} });
        fs.writeFileSync(join(root, `.cluster/${node}.json`), state);
      }

      assert.equal(
        await checkout.cluster(['down'], env),
        'stopped master\nstopped s1\nstopped s2\n',
      );
    });
  }
});
