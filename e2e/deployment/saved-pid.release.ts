/** After a reboot, the saved pid of a node of `make up` may belong to another program. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Checkout } from '../../harness/deploy/checkout.ts';
import { AS_MACOS } from '../../harness/platforms/platforms.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { freePort } from '../../harness/support/nodes/port.ts';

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
  }
});
