/** A member's address in `MEMBERS` does not lead to it for a while, as when DNS is late. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FaultyProxy } from '../../harness/chaos/clusters/proxy.ts';
import { append, request } from '../../harness/support/http/client.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** A member announces its address after five election timeouts without a master. */
const ANNOUNCE_SOON = { ELECTION_TIMEOUT_MS: 1000 };

it('accepts a member while two are listed by source address, and returns both to their URLs in MEMBERS', async (t) => {
  const names = new Map<string, FaultyProxy>();
  const peerUrl = async (port: number, id: string) => {
    const proxy = await new FaultyProxy(port).listen();
    t.after(() => proxy.close());
    names.set(id, proxy);
    return urlAt(proxy.port);
  };
  const members = await processes.startMembers(t, 3, {}, { peerUrl });
  const master = await members.waitUntilHealthy();
  const others = members.others(master);
  const nameOf = ({ id }: Member) => names.get(id) as FaultyProxy;
  const waitUntilListed = ({ id }: Member, port: number) =>
    waitFor(`${id} to be listed at port ${port}`, async () => {
      const listed: { url: string }[] = (await request(`${master.url}/members`)).body.members;
      return listed.some(({ url }) => url === urlAt(port));
    });
  const restartAt = async (member: Member, port: number) => {
    await member.restart({ ...ANNOUNCE_SOON, PORT: port });
    await waitUntilListed(member, port);
  };

  const ports = new Map<Member, number>();
  for (const member of [...others, others[0] as Member]) {
    const port = await freePort();
    ports.set(member, port);
    await restartAt(member, port);
  }
  for (const [member, port] of ports) nameOf(member).retarget(port);
  for (const member of others) await waitUntilListed(member, nameOf(member).port);
  assert.equal((await append(master, { message: 'all', w: 3 })).status, 201);
});
