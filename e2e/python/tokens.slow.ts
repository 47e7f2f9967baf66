/** The Python client with named tokens, and while the nodes have different tokens. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { startWithTokens } from '../../harness/sdk/client/named-tokens.ts';
import {
  accept,
  fakeNode,
  type Handler,
  inTurn,
  json,
  rejectWith,
} from '../../harness/sdk/client/support.ts';
import { waitFor } from '../../harness/support/wait.ts';

const UNAUTHORIZED = rejectWith(401, 'unauthorized');
const DOWN: Handler = (res) => res.destroy();
const sendEvent =
  (seq: number): Handler =>
  (res) =>
    res
      .writeHead(200, { 'content-type': 'text/event-stream' })
      .end(`id: ${seq}\ndata: {"seq":${seq},"message":"m"}\n\n`);
const REJECTING_MASTER: Handler = (res, { url }) =>
  url === '/health' ? json(res, 200, { role: 'master', epoch: 1 }) : UNAUTHORIZED(res);

/** Prints the result of a call, or the status of its error. */
const SHOW = `
from urllib.error import HTTPError
def show(call):
    try:
        print(call())
    except HTTPError as error:
        print(error.code, "may have been" in error.msg)
`;
const APPEND = 'Log(*nodes).append("m")["seq"]';
const FOLLOW = '[entry["seq"] for _, entry in zip("12", Log(*nodes).follow())]';

const CASES: readonly [name: string, handlers: Handler[], call: string, output: string][] = [
  ['appends after the 401 of one member', [UNAUTHORIZED, accept], APPEND, '1'],
  [
    'waits through an election after the 401 of one member',
    [DOWN, UNAUTHORIZED, inTurn(rejectWith(503, 'no-master'), accept)],
    APPEND,
    '1',
  ],
  [
    'resumes a tail at the only node that accepts its token',
    [inTurn(sendEvent(1), sendEvent(2)), UNAUTHORIZED],
    FOLLOW,
    '[1, 2]',
  ],
  [
    'raises the 401 of all reachable nodes',
    [DOWN, UNAUTHORIZED, (res) => res.writeHead(502).end()],
    FOLLOW,
    '401 False',
  ],
  [
    'raises if only secondaries of a fixed master are listed',
    [UNAUTHORIZED, rejectWith(405, 'method-not-allowed')],
    APPEND,
    '401 False',
  ],
  [
    'raises the 401 of the master',
    [rejectWith(421, 'not-master'), REJECTING_MASTER],
    APPEND,
    '401 False',
  ],
  [
    'reports that an attempt before a 401 may have appended',
    [inTurn(rejectWith(503, 'maybe-appended'), UNAUTHORIZED)],
    APPEND,
    '401 True',
  ],
];

describe('the Python client', { skip, concurrency: 2 }, () => {
  for (const [name, handlers, call, output] of CASES) {
    it(name, async (t) => {
      const nodes = await Promise.all(handlers.map((handler) => fakeNode(t, handler)));
      assert.equal(
        await python(t, nodes, `${SHOW}show(lambda: ${call})`).succeeded(),
        `${output}\n`,
      );
    });
  }

  it('gets the writer in by, and rejects a decision that would have to match one', async (t) => {
    const { log, as } = await startWithTokens(t);
    await as('shop').append('a', { tags: ['order'] });
    const program = `
log, stop, mine = Log(*nodes, token="mail"), threading.Event(), ["order", "~by:shop"]
show = lambda entry: print(entry["tags"], entry["by"])
show(next(log.follow()))
log.decide(mine, lambda entries: show(entries[0]))
log.consume("w", lambda entry: (show(entry), stop.set(), 1 / 0), tags=mine, stop=stop)
show(log.pending_messages("w")[0])
try:
    log.decide(mine, lambda _: {"message": "m", "tags": mine})
except TypeError as error:
    print(str(error)[-12:])`;
    const output = await python(t, log.nodes, program).succeeded();
    assert.equal(output, `${"['order'] shop\n".repeat(4)}without ~by:\n`);
  });

  it('reads and follows with reads through a failover, until its token is revoked', async (t) => {
    const { log, file, as } = await startWithTokens(t, 3);
    const master = await log.master();
    const program = `${SHOW}
log = Log(*nodes, token="kim")
show(log.read)
show(lambda: [print(log.read(tags=["order"], timeout=60)) for _ in log.follow(tags=["order"])])`;
    const run = python(t, [master, ...log.nodes.filter((node) => node !== master)], program);
    await as('shop').append('a', { tags: ['order'], w: 'majority' });
    await waitFor('the first read', () => run.output.includes("'a'"));
    await master.kill();
    await as('shop').append('b', { tags: ['order'], w: 'majority' });
    await waitFor('the second read', () => run.output.includes("'b'"));
    file.keepOnly('shop');
    assert.equal(await run.succeeded(), "403 False\n['a']\n['a', 'b']\n401 False\n");
  });
});
