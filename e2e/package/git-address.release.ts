/** Installs the package from a git URL, which makes npm build it, and uses it in a terminal. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { checkShop } from '../../harness/deploy/shop.ts';
import { noTerminal, runInTerminal } from '../../harness/deploy/terminal.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** npm installs the latest commit, not the working tree. */
const ADDRESS = `git+file://${ROOT.replace(/\/$/, '')}`;
const skip = process.env.FROM_GIT ? noTerminal : 'downloads 100 packages; set FROM_GIT=1 to run it';

describe('npm install from a git URL', { skip }, () => {
  it('installs the CLI, the client and the shop', async (t) => {
    const cwd = newDirectory(t);
    fs.writeFileSync(join(cwd, 'package.json'), '{}');
    const shell = (command: string) => runInTerminal(command, { cwd, env: USER_ENV });
    await shell(`npm install --no-audit --no-fund ${ADDRESS}`);

    const port = await freePorts(3);
    const program = join(cwd, 'node_modules/.bin/replicated-log');
    const demo = new CommandRun(t, [program, 'demo', '--port', `${port}`], {});
    await waitFor('the demo', () => demo.output.includes('Ctrl-C'));
    const receipt = await shell(`npx replicated-log append Hello --w 2 --nodes ${port}`);
    assert.match(receipt, /seq 1 on master, s/); // Not anchored: npx prints a spinner first.
    await waitFor('the secondary to serve the message', async () => {
      const read = await shell(`npx replicated-log read --nodes ${port + 1} --read-concern local`);
      return read.includes('Hello');
    });
    const names = `node -p 'Object.keys(require("replicated-log")).join()'`;
    assert.match(await shell(names), /\bReplicatedLogClient\b/);
    demo.child.kill('SIGINT');
    await demo.ended;

    await checkShop(cwd);
  });
});
