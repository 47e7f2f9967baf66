/** The fake members a, b and c, which all serve reads, and record which of them has served each. */
import type { TestContext } from 'node:test';
import { fakeNode, type Handler, json } from './support.ts';

const IDS = ['a', 'b', 'c'];
const ENTRY = { seq: 1, message: 'm' };

/** At first c is the master. */
export async function startFakeMembers(t: TestContext) {
  const readsAt: string[] = [];
  let master = { id: 'c', url: 'http://c.invalid', epoch: 1 };
  const serveAs =
    (nodeId: string): Handler =>
    (res, { url, headers }) => {
      const { epoch } = master;
      if (url === '/health') {
        const role = nodeId === master.id ? 'master' : 'secondary';
        const members = IDS.map((id) => ({ id, url: `http://${id}.invalid` }));
        return json(res, 200, { status: 'ok', nodeId, role, epoch, length: 1, master, members });
      }
      readsAt.push(nodeId);
      const position = { 'log-length': 0, 'log-epoch': epoch, 'log-position': '0' };
      if (url.startsWith('/messages/1')) json(res, 200, ENTRY);
      else if (headers.accept === 'application/x-ndjson') res.writeHead(200, position).end();
      else json(res, 200, [], position);
    };
  return {
    nodes: await Promise.all(IDS.map((id) => fakeNode(t, serveAs(id)))),
    readsAt,
    elect(id: string): void {
      master = { id, url: `http://${id}.invalid`, epoch: master.epoch + 1 };
    },
  };
}
