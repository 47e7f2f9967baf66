/** Nodes that still send requests but cannot be reached at their address in the member list. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Authority } from '../../harness/support/http/certificates.ts';
import { append, health, post, request } from '../../harness/support/http/client.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { isTls } from '../../harness/support/nodes/transport.ts';
import { isBun } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

/**
 * A member announces its address after five election timeouts without a master. An election that a
 * stall causes does not change the outcome of these tests.
 */
const ANNOUNCE_SOON = { ELECTION_TIMEOUT_MS: 1000 };

/** Whether an append at this node reaches the master. */
const acceptsAppend = async (node: { readonly url: string }) =>
  (await append(node, { message: 'x' }, { prefer: 'wait=1' })).status === 201;

describe('a master whose PORT differs from MEMBERS', () => {
  it('is found at the address that it calls from, and all members learn that address', async (t) => {
    const members = await processes.startMembers(t);
    const master = await members.waitUntilHealthy();
    const [other, last] = members.others(master) as [typeof master, typeof master];
    const port = await freePorts(1);
    await Promise.all([other.kill(), last.kill()]);
    await master.restart({ ...ANNOUNCE_SOON, PORT: port });
    // The others cannot reach it, so one alone cannot win an election, while it needs only one
    // vote.
    await other.start(ANNOUNCE_SOON);
    const url = `${new URL(master.url).protocol}//127.0.0.1:${port}`;
    await waitFor('an append at the other member', () => acceptsAppend(other));
    assert.equal((await health(other)).master.id, master.id);
    await last.start(ANNOUNCE_SOON);
    await waitFor('all members to learn its address', async () => {
      const lists = await Promise.all(
        [other, last].map((member) => request(`${member.url}/members`)),
      );
      return lists.every(({ body }) => {
        return body.members.some((member: { url: string }) => member.url === url);
      });
    });
    await waitFor('an append at the last member', () => acceptsAppend(last));
  });
});

describe('a member whose PORT differs from MEMBERS', () => {
  it('announces its address, and the master reaches it there', async (t) => {
    const members = await processes.startMembers(t);
    const master = await members.waitUntilHealthy();
    const [other] = members.others(master) as [typeof master];
    const port = await freePorts(1);
    await other.restart({ ...ANNOUNCE_SOON, PORT: port });
    const url = `${new URL(master.url).protocol}//127.0.0.1:${port}`;
    await waitFor('the member to accept appends', () => acceptsAppend({ url }));
    assert.equal((await health({ url })).master.id, master.id);
  });
});

describe('a master whose certificate has expired', () => {
  it('is replaced although its old connections stay open, and the other members log why', {
    skip: (isBun || isTls) && 'Bun cannot change the certificate of a server',
  }, async (t) => {
    const authority = new Authority(t);
    const pair = authority.issue();
    // Only a uses https, so that the test can still query b and c.
    const peerUrl = (port: number, id: string) =>
      `http${id === 'a' ? 's' : ''}://127.0.0.1:${port}`;
    const environment = { ...SHORT_ELECTION_TIMEOUT, NODE_EXTRA_CA_CERTS: authority.file };
    const [a, b, c] = (await processes.newMembers(t, ['a', 'b', 'c'], environment, {
      peerUrl,
    })) as [Member, Member, Member];
    const tls = { TLS_CERT_FILE: pair.certFile, TLS_KEY_FILE: pair.keyFile };
    await Promise.all([a.start(tls), b.start(), c.start()]);
    const masterAt = async () => (await health(b)).master?.id;
    await waitFor('a to be the master', async () => {
      const now = await masterAt();
      const at = [b, c].find((_, index) => now === 'bc'[index]);
      if (at !== undefined) await post(`${at.url}/handover`, { to: 'a' });
      return now === 'a';
    });
    for (const node of [b, c]) await waitFor('an append', () => acceptsAppend(node));

    const past = authority.issue('past', 'IP:127.0.0.1', 0);
    copyFileSync(past.certFile, pair.certFile);
    copyFileSync(past.keyFile, pair.keyFile);
    const winsBefore = a.process.events('elected').length;
    a.process.signal('SIGHUP');
    await waitFor('another master', async () => ['b', 'c'].includes(await masterAt()));
    assert.equal(a.process.events('elected').length, winsBefore, 'a was elected again');
    for (const node of [b, c]) {
      const reasons = node.process.events('master-not-reachable').map(({ reason }) => `${reason}`);
      assert.match(reasons.join(), /its certificate has expired/);
      assert.ok(await acceptsAppend(node));
    }
  });
});
