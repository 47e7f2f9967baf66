/** Nodes run interactively, on a terminal that can be paused, interrupted and closed. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { append, health, request } from '../../harness/support/http/client.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { TRANSPORT, urlAt } from '../../harness/support/nodes/transport.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

const CTRL_C = '\x03';
/** Pauses the output of a terminal. */
const CTRL_S = '\x13';
/** Resumes it. */
const CTRL_Q = '\x11';

type Environment = Readonly<Record<string, string | number>>;

/** A node on its own pseudo-terminal. */
class TerminalNode {
  readonly run: CommandRun;
  readonly url: string;

  /** @param before shell text that precedes the node's command */
  constructor(t: TestContext, port: number, environment: Environment, before = 'exec') {
    const { command, env } = programOf('master');
    const settings = { PORT: port, ...TRANSPORT, ...environment };
    const line = `${before} ${command.join(' ')}`;
    this.run = new CommandRun(t, ['script', '-qefc', line, '/dev/null'], {
      ...env,
      ...Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, `${value}`])),
    });
    this.url = urlAt(port);
  }

  /** Sends keystrokes to the terminal. */
  type(keys: string): void {
    this.run.child.stdin?.write(keys);
  }

  /** Resolves once the node accepts appends. */
  async ready(): Promise<this> {
    await waitFor('the node to start', () => {
      assert(this.run.child.exitCode === null, this.run.output);
      return /\blistening\b/.test(this.run.output) && /\brecovered\b/.test(this.run.output);
    });
    return this;
  }
}

async function start(t: TestContext, environment: Environment = {}) {
  return new TerminalNode(t, await freePort(), environment).ready();
}

/** A master whose only secondary never starts, so that `w: 2` appends wait. */
async function startWithoutSecondary(t: TestContext) {
  return start(t, { SECONDARIES: `s1=${urlAt(await freePort())}`, QUORUM_APPEND: 'false' });
}

/** The response to an append that is waiting when the node stops, or the connection error. */
async function responseAtStop(node: TerminalNode, stop: () => Promise<unknown>) {
  const response = append(node, { message: 'm', w: 2 }).catch((error: Error) => error);
  await waitFor('the append to wait', async () => (await health(node)).waiting === 1);
  await stop();
  return response;
}

describe('a node on a terminal', () => {
  it('starts with a new directory and exits with 0 on Ctrl-C', async (t) => {
    const disks = newDirectory(t);
    const port = await freePort();
    for (const [id, environment] of Object.entries({
      alone: {},
      member: { MEMBERS: `member=${urlAt(port)}`, NODE_ID: 'member' },
    })) {
      const DATA_DIR = join(disks, id);
      const node = await new TerminalNode(t, port, { DATA_DIR, ...environment }).ready();
      assert.equal((await append(node, { message: 'm' })).status, 201);
      node.type(CTRL_C);
      const { code, output } = await node.run.ended;
      assert.equal(code, 0, output);
      assert.match(output, /log-loaded {2}dataDir=\//);
      assert.match(output, / stopped\r\n$/);
      assert.doesNotMatch(output, / error | defect |undefined/);
    }
  });

  it('keeps serving while the terminal is paused, and prints the buffered lines afterwards', async (t) => {
    const node = await start(t, { LOG_LEVEL: 'debug' });
    node.type(CTRL_S);
    const count = 100;
    // The first lines may still get through.
    for (let seq = 1; seq <= count; seq += 1) {
      assert.equal((await append(node, { message: 'm', w: 1 })).status, 201);
    }
    assert.equal((await request(`${node.url}/livez`)).status, 200);
    assert.doesNotMatch(node.run.output, new RegExp(`seq=${count} `));
    node.type(CTRL_Q);
    await waitFor('the last line', () => node.run.output.includes(`seq=${count} `));
    const shown = [...node.run.output.matchAll(/ append {2}seq=(\d+) /g)].map(([, seq]) => seq);
    assert.deepEqual(
      shown,
      Array.from({ length: count }, (_, index) => `${index + 1}`),
    );
    node.type(CTRL_C);
    assert.equal((await node.run.ended).code, 0);
  });

  it('treats simultaneous signals as one, and exits with 1 on a second Ctrl-C', async (t) => {
    const node = await startWithoutSecondary(t);
    const response = await responseAtStop(node, async () => node.type(CTRL_C + CTRL_C));
    assert('status' in response, `${response}`);
    assert.deepEqual([response.status, response.body.appended], [503, true]);
    assert.equal((await node.run.ended).code, 0);

    const hurried = await startWithoutSecondary(t);
    const { child, ended } = hurried.run;
    const lost = await responseAtStop(hurried, () =>
      waitFor('the node to exit', () => {
        if (child.exitCode === null) hurried.type(CTRL_C);
        return child.exitCode !== null;
      }),
    );
    assert(lost instanceof Error);
    assert.equal((await ended).code, 1);
  });

  it('shuts down gracefully when the terminal closes, with and without TLS', async (t) => {
    const disks = newDirectory(t);
    const { certFile, keyFile } = new Authority(t).issue();
    const tls = { TLS_CERT_FILE: certFile, TLS_KEY_FILE: keyFile };
    for (const [id, environment] of Object.entries({ plain: {}, tls })) {
      const DATA_DIR = join(disks, id);
      const node = await start(t, { DATA_DIR, ...environment });
      assert.equal(locksIn(DATA_DIR).length, 1);
      node.run.child.kill('SIGKILL');
      // A killed node would leave its lock file behind.
      await waitFor('the node to remove its lock', () => locksIn(DATA_DIR).length === 0);
    }
  });

  it('survives the loss of its terminal under nohup', async (t) => {
    const [port, file] = [await freePort(), join(newDirectory(t), 'log')];
    const before = `exec 3>&1 >${file} 2>&1; echo pid $$. >&3; exec 3>&- nohup`;
    const node = new TerminalNode(t, port, {}, before);
    const [, pid] = await waitFor('its pid', () => /pid (\d+)\./.exec(node.run.output));
    t.after(() => process.kill(Number(pid), 'SIGKILL'));
    await waitFor('the node to accept appends', () =>
      readFileSync(file, 'utf8').includes('recovered'),
    );
    node.run.child.kill('SIGKILL');
    const terminal = () => execFileSync('ps', ['-o', 'tty=', '-p', `${pid}`], { encoding: 'utf8' });
    await waitFor('the terminal to close', () => terminal().trim() === '?');
    assert.equal((await append(node, { message: 'm' })).status, 201);
    assert.equal((await request(`${node.url}/livez`)).status, 200);
  });
});

function locksIn(directory: string): string[] {
  return readdirSync(directory).filter((name) => name.startsWith('lock'));
}
