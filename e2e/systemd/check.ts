/**
 * `npm run systemd-check`: follows docs/operate/production.md under a real systemd, with the tarball.
 * The files and commands come from the manual. It needs Docker, and exits with 77 without it.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { it } from 'node:test';
import { readSection, textOf } from '../../harness/manual/pages.ts';
import { findBlock, PAGE } from '../../harness/manual/production-machine.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { Container, ENV_FILE, findObstacle, prepareDocker, removeContainers } from './container.ts';

const EXIT_SKIPPED = 77;
const UNIT_FILE = '/etc/systemd/system/replicated-log.service';
const CRON_FILE = '/etc/cron.daily/replicated-log';
const DATA_DIR = '/var/lib/replicated-log';
const SETTINGS = findBlock('NODE_ID=').replaceAll('SECRET', () => randomBytes(24).toString('hex'));
const MOVE_AWAY = findBlock('mktemp');
const START = findBlock('systemctl start');
const RESTORE = findBlock('replicated-log restore');
const ALL_THREE = /^ok: appends are possible: 3 of 3/m;

/** The steps of "One node", up to its start. */
async function setUp(machine: Container, settings = ''): Promise<void> {
  await machine.write(ENV_FILE, SETTINGS);
  await machine.set(settings);
  await machine.write(UNIT_FILE, findBlock('[Service]'));
  await machine.run(findBlock('systemctl enable'));
}

async function assertLog(machine: Container, ...messages: string[]): Promise<void> {
  const output = await machine.call('read --nodes 8080 --read-concern local');
  assert.deepEqual(output.split('\n').slice(0, -1), messages);
}

function readProperty(machine: Container, name: string): Promise<string> {
  return machine.run(`systemctl show replicated-log --value -p ${name} | tr -d '\\n'`);
}

const obstacle = findObstacle();
if (obstacle) {
  console.error(`the systemd check cannot run: ${obstacle}`);
  process.exit(EXIT_SKIPPED);
}
await prepareDocker();

it('the production page, from one node to three', async (t) => {
  t.after(removeContainers);
  const addresses: string[] = [];
  const a = await Container.boot(addresses);
  const b = await Container.boot(addresses);
  const c = await Container.boot(addresses);
  /** Each step needs the previous ones, so a failure ends the test. */
  const step = async (name: string, run: () => Promise<void>) => {
    let hasPassed = false;
    await t.test(name, async () => {
      await run();
      hasPassed = true;
    });
    assert(hasPassed, `failed step: ${name}`);
  };

  await step('starts on a mounted disk, with its tokens', async () => {
    for (const path of [ENV_FILE, UNIT_FILE, CRON_FILE]) assert(PAGE.includes(`Write \`${path}\``));
    await a.mountDisk(DATA_DIR);
    await setUp(a);
    await a.waitForHealth();
    await a.call('append Kept');
    assert.match((await a.attempt('replicated-log read --nodes 8080')).errors, /READ_TOKEN/);
  });

  await step('confines the node, and hides its files from other users', async () => {
    const pid = await readProperty(a, 'MainPID');
    assert.equal(await a.run(`stat -c %U /proc/${pid}`), 'replicated-log\n');
    assert.match(await a.run(`cat /proc/${pid}/status`), /^NoNewPrivs:\s+1$/m);
    assert.match(await a.run(`findmnt -nl -N ${pid} -o OPTIONS /`), /^ro,/m);
    const { errors } = await a.attempt(`runuser -u nobody ls ${DATA_DIR}`);
    assert.match(errors, /Permission denied/);
  });

  await step('restarts after a crash, and after a reboot', async () => {
    await a.run('systemctl kill --signal=KILL replicated-log');
    await waitFor('a restart', async () => (await readProperty(a, 'NRestarts')) === '1');
    await a.waitForHealth();
    await a.reboot();
    await a.waitForHealth();
    await assertLog(a, 'Kept');
  });

  await step('does not start without its disk', async () => {
    await a.run(`systemctl stop replicated-log; umount ${DATA_DIR}; mv /etc/fstab fstab
      echo 'missing-disk ${DATA_DIR} ext4 nofail' >/etc/fstab; systemctl daemon-reload`);
    assert.match((await a.attempt(START)).errors, /dependency/);
    assert.equal(await a.run(`ls -A ${DATA_DIR}`), '');
    await a.run(`mv fstab /etc/fstab; systemctl daemon-reload; ${START}`);
    await a.waitForHealth();
  });

  await step('backs up silently, and fails without the backup disk', async () => {
    await a.mountDisk('/mnt/backup');
    await a.run(findBlock('mkdir'));
    await a.write(CRON_FILE, findBlock('#!/bin/sh'));
    await a.run(`chmod +x ${CRON_FILE}; umount /mnt/backup`);
    const asCron = `env -i PATH=/usr/bin:/bin ${CRON_FILE}`;
    const { code, errors } = await a.attempt(asCron);
    assert.equal(code, 1);
    assert.match(errors, /is its disk mounted/);
    assert.equal(await a.run('ls -A /mnt/backup'), '');
    assert.equal(await a.run(`mount /mnt/backup; ${asCron} 2>&1`), '');
  });

  await step('restores as root onto the mounted disk, and backs up again', async () => {
    await a.call('append Lost');
    await a.run(MOVE_AWAY);
    assert.equal(await a.run(`ls -A ${DATA_DIR}`), 'lost+found\n');
    assert.match(await a.run(`replicated-log verify ${DATA_DIR}-old.*`), /^ok: seq 1 to 2,/);
    await a.run(`${RESTORE}\n${START}`);
    await a.waitForHealth();
    await a.call('append Restored');
    await assertLog(a, 'Kept', 'Restored');
    assert.equal((await a.attempt(CRON_FILE)).code, 1);
    await a.run(`${findBlock('mv /mnt/backup')}\n${CRON_FILE}`);
  });

  await step('grows to three', async () => {
    await b.mountDisk(DATA_DIR);
    await setUp(b, `NODE_ID=b\n${findBlock('JOIN=')}`);
    await setUp(c, `NODE_ID=c\n${findBlock('JOIN=')}`);
    await a.waitForHealth(/^[bc] +reader .*\n[bc] +reader /m);
    await waitFor('both members', async () => !(await a.attempt(findBlock('members add'))).code);
    for (const machine of [a, b, c]) await machine.set(findBlock(',c=http'));
    await a.waitForHealth(ALL_THREE);
  });

  await step('fails over', async () => {
    await a.run(findBlock('systemctl kill'));
    await b.waitForHealth(/^[bc] +master /m);
    await b.call('append Failover');
    assert.notEqual(await readProperty(a, 'ActiveState'), 'active');
    await a.run(START);
    await a.waitForHealth(ALL_THREE);
  });

  const messages = ['Kept', 'Restored', 'Failover'];
  const waitUntilComplete = async (machine: Container) => {
    const script = "fetch('http://localhost:8080/health').then((r) => r.text()).then(console.log)";
    await waitFor('a complete log', async () =>
      (await machine.attempt(`node -e "${script}"`)).output.includes('"complete":true'),
    );
    await machine.waitForHealth(ALL_THREE);
  };

  await step('replaces a node with its current disk', async () => {
    const runbook = readSection('docs/operate/runbooks.md', 'Replace a node');
    await b.run(/`(systemctl .*?)`/.exec(runbook)?.[1] ?? assert.fail(runbook));
    await waitUntilComplete(b);
    await assertLog(b, ...messages);
  });

  await step('replaces each node with an empty one, with and without a mounted disk', async () => {
    for (const machine of [a, b, c]) {
      const readDiskId = () => machine.run(`cat ${DATA_DIR}/disk.json`);
      const oldDiskId = await readDiskId();
      await machine.run(`${MOVE_AWAY}\n${START}`);
      await waitUntilComplete(machine);
      assert.notEqual(await readDiskId(), oldDiskId);
      await assertLog(machine, ...messages);
    }
  });

  await step('restores all three with one log id', async () => {
    await a.run(CRON_FILE);
    await a.call('append Lost');
    for (const machine of [a, b, c]) await machine.run(MOVE_AWAY);
    const [, logId] = /log id is now (\S+)/.exec(await a.run(RESTORE)) ?? [];
    for (const machine of [b, c]) {
      await a.copyTo(machine, '/mnt/backup/replicated-log');
      await machine.run(`${RESTORE} --log-id ${logId}`);
    }
    for (const machine of [a, b, c]) await machine.run(START);
    await a.waitForHealth(ALL_THREE);
    await a.call('append --w all Again');
    for (const machine of [a, b, c]) await assertLog(machine, ...messages, 'Again');
  });
});

it('a gateway for streams, with its backup and restore', async (t) => {
  t.after(removeContainers);
  const machine = await Container.boot();
  const send = (method: string, body = 'null') => {
    const headers = "{ authorization: 'Bearer for-streams' }";
    const request = `fetch('http://localhost:8090/chat', { method: '${method}', headers: ${headers}, body: ${body} })`;
    const script = `${request}.then(async (r) => console.log(r.status, await r.text()))`;
    return waitFor('the gateway', async () => {
      const { code, output } = await machine.attempt(`node -e "${script}"`);
      return code === 0 && !output.startsWith('503') && output.trim();
    });
  };
  await setUp(machine, 'STREAMS_TOKEN=for-streams');
  await machine.run(findBlock('replicated-log-streams.service'));
  assert.equal(await send('PUT', "'Kept'"), '201');
  await machine.run(`mkdir -p /mnt/backup; ${findBlock('mkdir')}`);
  await machine.write(CRON_FILE, findBlock('#!/bin/sh', textOf('docs/operate/streams.md')));
  assert.equal(
    await machine.run(`chmod +x ${CRON_FILE}; env -i PATH=/usr/bin:/bin ${CRON_FILE} 2>&1`),
    '',
  );
  assert.equal(await send('POST', "'Lost'"), '204');

  await machine.run(`systemctl stop replicated-log-streams\n${MOVE_AWAY}`);
  await machine.run(`${RESTORE.replace('backup/replicated-log', '$&/2*')}\n${START}`);
  await machine.reboot();
  assert.equal(await send('GET'), '200 Kept');
});

it('mistakes in the env file', async (t) => {
  t.after(removeContainers);
  const machine = await Container.boot();

  await t.test('a placeholder token ends the node with 78, without a restart', async () => {
    await setUp(machine, findBlock('NODE_ID='));
    await waitFor('a failure', async () => (await readProperty(machine, 'SubState')) === 'failed');
    assert.equal(await readProperty(machine, 'ExecMainStatus'), '78');
  });

  await t.test('systemd ignores tokens with export, which ends the node with 78', async () => {
    await machine.write(ENV_FILE, SETTINGS.replaceAll(/^\w+_TOKEN=/gm, 'export $&'));
    await machine.attempt(START);
    const readJournal = () => machine.run('journalctl -u replicated-log');
    await waitFor('the message', async () =>
      (await readJournal()).includes('CLUSTER_TOKEN and API_TOKEN must be set'),
    );
    await waitFor('a failure', async () => (await readProperty(machine, 'SubState')) === 'failed');
    assert.equal(await readProperty(machine, 'ExecMainStatus'), '78');
    assert.match(await readJournal(), /export API_TOKEN=\w{48}/);
  });
});
