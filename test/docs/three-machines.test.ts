/**
 * Checks that docs/operate/three-machines.md yields a cluster that survives the loss of one machine. The
 * nodes run with the page's systemd command and variables, and the test runs the page's commands.
 * Only addresses, directories and the secret differ.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, type TestContext } from 'node:test';
import { withEnvFile } from '../../tools/cluster/env-file.mjs';
import { CommandRun, runCommand } from '../support/command.ts';
import { freePorts } from '../support/nodes/port.ts';
import { programOf } from '../support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { examplesOf } from './examples.ts';
import { textOf } from './pages.ts';

const PAGE = textOf('docs/operate/three-machines.md');
const IDS = ['a', 'b', 'c'];
const [VARIABLES = '', UNIT = ''] = [...PAGE.matchAll(/^```ini\n([\s\S]*?)^```/gm)].map(
  ([, text]) => text,
);
const [, START = ''] = /^ExecStart=replicated-log (.*)$/m.exec(UNIT) ?? [];

/** The arguments of each `replicated-log` command in the examples under a heading. */
function callsUnder(heading: string): string[][] {
  const [, section = ''] = PAGE.split(`\n## ${heading}\n`);
  const [upToNext = ''] = section.split('\n## ');
  const lines = examplesOf(upToNext).flatMap(({ text }) => text.split('\n'));
  return lines.flatMap((line) => {
    const [program, ...args] = line.split(' ');
    return program === 'replicated-log' ? [args] : [];
  });
}

/** A member's environment: the page's env file, with `changes` applied. */
function variablesOf(id: string, folder: string, changes: readonly [string, string][]) {
  const path = join(folder, `${id}.env`);
  const changed = changes.reduce((text, [from, to]) => {
    assert(text.includes(from), `the page does not contain ${from}`);
    return text.replaceAll(from, to);
  }, VARIABLES);
  fs.writeFileSync(path, changed);
  return withEnvFile(path, {});
}

function startNode(t: TestContext, variables: NodeJS.ProcessEnv): CommandRun {
  const { command, env } = programOf('cli');
  return new CommandRun(t, [...command, ...START.split(' ')], { ...env, ...variables });
}

describe('docs/operate/three-machines.md', () => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'three-machines-'));
  after(() => fs.rmSync(folder, { recursive: true }));

  it('has a unit file that passes systemd-analyze verify', (t) => {
    if (spawnSync('systemd-analyze', ['--version']).status !== 0)
      return t.skip('systemd is not installed');
    const path = join(folder, 'replicated-log.service');
    // `replicated-log` is not installed here, and systemd checks that the executable exists.
    fs.writeFileSync(path, UNIT.replace('=replicated-log ', `=${process.execPath} `));
    execFileSync('systemd-analyze', ['verify', path], { stdio: 'pipe' });
    const [, file = ''] = /^EnvironmentFile=(.*)$/m.exec(UNIT) ?? [];
    assert(PAGE.includes(`\n\`${file}\` is the same on all three`));
    const [, state] = /^StateDirectory=(.*)$/m.exec(UNIT) ?? [];
    assert.match(VARIABLES, new RegExp(`^DATA_DIR=/var/lib/${state}$`, 'm'));
  });

  it('has a placeholder token that makes a node exit with 78', async (t) => {
    const { code, errors } = await startNode(t, variablesOf('a', folder, [])).ended;
    assert.equal(code, 78);
    assert.match(errors, /^configuration: CLUSTER_TOKEN .*\n$/);
  });

  it('starts a cluster that accepts appends after its master is killed', {
    timeout: 5 * DEADLINE_MS,
  }, async (t) => {
    const port = await freePorts(3);
    const urls = IDS.map((_, index) => ({ url: `http://127.0.0.1:${port + index}` }));
    const nodes = IDS.map((id) =>
      startNode(
        t,
        variablesOf(id, folder, [
          ['NODE_ID=a', `NODE_ID=${id}`],
          ...urls.map(({ url }, index): [string, string] => [
            `http://10.0.0.${index + 1}:8080`,
            url,
          ]),
          ['/var/lib/', `${folder}/${id}/`],
          ['SECRET', 'of-this-test-alone'],
        ]),
      ),
    );
    const call = (args: readonly string[]) => runCommand(t, urls, args).succeeded();
    const master = await waitFor('a healthy cluster with a master', async () => {
      const { code, output } = await runCommand(t, urls, ['health']).ended;
      return code === 0 && /^ok: /m.test(output) && /^(\w) +master /m.exec(output)?.[1];
    });
    for (const { output } of nodes) {
      assert.match(
        output,
        /"listening","url":"http:\/\/0\.0\.0\.0:/,
        'the node listens on all interfaces',
      );
    }
    for (const args of callsUnder('Start')) await call(args);

    const killed = nodes[IDS.indexOf(master)] as CommandRun;
    killed.child.kill('SIGKILL');
    await killed.ended;
    let output = '';
    for (const args of callsUnder('Test failover')) output = await call(args);
    const shown = examplesOf(PAGE).findLast((example) => example.shown.length > 0)?.shown;
    assert.deepEqual(output.trimEnd().split('\n'), shown);
    for (const { child, ended } of nodes) {
      child.kill();
      await ended;
    }
  });
});
