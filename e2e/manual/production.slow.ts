/** Follows docs/operate/production.md with the tarball. `production-year.release.ts` adds an application. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { findBlock, growToThree, Machine, PAGE } from '../../harness/manual/production-machine.ts';
import { waitFor } from '../../harness/support/wait.ts';

const WAY_OUT =
  /delete the file `(\w+)` in its DATA_DIR.*only itself in MEMBERS.*JOIN.*members add/;

describe('docs/operate/production.md', { concurrency: 2 }, () => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'production-'));
  after(() => fs.rmSync(folder, { recursive: true, maxRetries: 5 }));

  it('has a unit file that passes systemd-analyze verify', (t) => {
    const unit = findBlock('[Service]');
    const [, file] = /^EnvironmentFile=(.*)$/m.exec(unit) ?? [];
    assert(PAGE.includes(`Write \`${file}\``));
    const [, state] = /^StateDirectory=(.*)$/m.exec(unit) ?? [];
    assert.match(findBlock('NODE_ID='), new RegExp(`^DATA_DIR=/var/lib/${state}$`, 'm'));
    if (spawnSync('systemd-analyze', ['--version']).status !== 0)
      return t.skip('systemd is not installed');
    const path = join(folder, 'replicated-log.service');
    // `replicated-log` is not installed here, and systemd checks that the executable exists.
    fs.writeFileSync(path, unit.replace('=replicated-log ', `=${process.execPath} `));
    execFileSync('systemd-analyze', ['verify', path], { stdio: 'pipe' });
  });

  it('has a unit with a static user, who gets the files that root has restored', () => {
    const unit = findBlock('[Service]');
    // With a dynamic user, DATA_DIR is a link, and moving it away leaves the log in place.
    assert.doesNotMatch(unit, /^DynamicUser=/m);
    const [, user] = /^User=(.*)$/m.exec(unit) ?? [];
    assert.match(findBlock('systemctl enable'), new RegExp(`^useradd --system .*${user}$`, 'm'));
    const [, dataDir] = /^DATA_DIR=(.*)$/m.exec(findBlock('NODE_ID=')) ?? [];
    assert(unit.includes(`\nExecStartPre=+chown -R ${user}: ${dataDir}\n`));
  });

  it('has a cron script that fails and writes nothing without the backup disk', async (t) => {
    const [a] = await Machine.create(t, folder);
    a.start();
    await a.waitForHealth();
    const { code, errors } = await a.run(findBlock('#!/bin/sh')).ended;
    assert.equal(code, 1);
    assert.match(errors, /is its disk mounted/);
    assert.deepEqual(fs.readdirSync(join(a.root, 'mnt/backup')), []);
  });

  it('restores into a DATA_DIR that stays in place, and then backs up again', async (t) => {
    const [a] = await Machine.create(t, folder);
    fs.mkdirSync(join(a.dataDir, 'lost+found'), { recursive: true });
    a.start();
    await a.waitForHealth();
    await a.call('append Kept');
    await a.complete(findBlock('mkdir'));
    await a.complete(findBlock('#!/bin/sh'));
    await a.call('append Lost');

    await a.stop('SIGKILL');
    await a.complete(findBlock('mktemp').replace('systemctl stop replicated-log', ''));
    assert.deepEqual(fs.readdirSync(a.dataDir), ['lost+found']);
    await a.complete(findBlock('replicated-log restore'));
    a.start();
    await a.waitForHealth();
    assert.equal(await a.call('read'), 'Kept\n');
    await a.complete(findBlock('mv /mnt/backup'));
    assert.equal(await a.complete(findBlock('#!/bin/sh')), '');
  });

  it('runs a node without retention, whose backup survives a trim by mistake', async (t) => {
    const [a] = await Machine.create(t, folder);
    a.start();
    await a.waitForHealth();
    assert.match(await a.call('health'), /retention: none$/m);
    await a.call('append Kept');
    await a.complete(findBlock('mkdir'));
    await a.complete(findBlock('#!/bin/sh'));
    await a.call('trim --before 2');
    await a.complete(findBlock('#!/bin/sh'));
    assert.match(await a.call('verify /mnt/backup/replicated-log'), /^ok: seq 1 to 1,/);
  });

  it('has placeholder tokens that make a node exit with 78', async (t) => {
    const [a] = await Machine.create(t, folder);
    a.set(findBlock('NODE_ID='));
    const { code, errors } = await a.start().ended;
    assert.equal(code, 78);
    assert.match(errors, /^configuration: CLUSTER_TOKEN /m);
  });

  it('grows a cluster that survives the loss of its first node and of that disk', async (t) => {
    const [a, b, c] = await Machine.create(t, folder);
    const node = a.start();
    await a.waitForHealth();
    assert.match(node.output, /"listening","url":"http:\/\/0\.0\.0\.0:/);
    await a.call('append Hello');
    await growToThree(a, b, c);

    await a.stop('SIGKILL');
    await b.waitForHealth(/^[bc] +master /m);
    await b.call('append World');

    // The others are down, so only its settings keep a from creating a log.
    await Promise.all([b.stop(), c.stop()]);
    fs.rmSync(a.dataDir, { recursive: true });
    const empty = a.start();
    await waitFor('a to wait for the others', () => /all members must respond/.test(empty.output));
    b.start();
    c.start();
    await a.waitForHealth(/^ok: appends are possible: 3 of 3/m);
    await a.call('append --w all Again');
    assert.equal(await a.call(`read --nodes ${a.url}`), 'Hello\nWorld\nAgain\n');
  });

  it('names the way out for a single node that got three MEMBERS, which loses nothing', async (t) => {
    const machines = await Machine.create(t, folder);
    const [a, b, c] = machines;
    const onlyItself = `MEMBERS=${a.settings.MEMBERS}`;
    const withoutMembers = 'MEMBERS=\nNODE_ID=';
    a.set(withoutMembers);
    a.start();
    await a.waitForHealth();
    await a.call('append Hello');

    for (const machine of [b, c]) {
      machine.set(findBlock(',c=http'));
      machine.start();
    }
    // In the second round, b and c may have copied the log as read replicas.
    for (const settings of [withoutMembers, `NODE_ID=a\n${onlyItself}`]) {
      await a.stop();
      a.set(`NODE_ID=a\n${findBlock(',c=http')}`);
      a.start();
      await a.waitForHealth(WAY_OUT);
      await a.stop();

      a.set(withoutMembers);
      const { code, errors } = await a.start().ended;
      assert.equal(code, 78);
      const [, file = ''] = WAY_OUT.exec(errors) ?? assert.fail(errors);
      fs.rmSync(join(a.dataDir, file));
      a.set(settings);
      a.start();
      await a.waitForHealth(/appends are possible: 1 of 1/);
    }
    await a.call('append World');
    for (const machine of [b, c]) {
      await machine.stop();
      machine.set(onlyItself);
    }
    await growToThree(a, b, c);
    await a.call('append --w all Again');
    assert.equal(await c.call(`read --nodes ${c.url}`), 'Hello\nWorld\nAgain\n');

    // A master has been elected now, so the same advice could fork the log.
    await Promise.all(machines.map((machine) => machine.stop('SIGKILL')));
    const member = a.start();
    await waitFor('a lost election', () => /"not-elected".*\n/.test(member.output));
    await a.stop();
    a.set(withoutMembers);
    const rejected = await a.start().ended;
    assert.equal(rejected.code, 78);
    assert.doesNotMatch(member.output + rejected.errors, WAY_OUT);
  });
});
