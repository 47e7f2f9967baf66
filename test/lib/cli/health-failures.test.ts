/** What `health` reports about a node that does not respond. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { describe, it } from 'node:test';
import { clientOf, fakeNode, type Handler } from '../../../harness/sdk/client/support.ts';
import { freePort } from '../../../harness/support/nodes/port.ts';
import { requestHealth } from '../../../src/lib/cli/cluster.ts';
import { listFailures } from '../../../src/lib/cli/cluster-view.ts';

async function findCause(url: string, options = {}): Promise<string> {
  const [warning = ''] = listFailures([await requestHealth(clientOf([{ url }], options), url)]);
  return warning.replace(`cannot connect to ${url}: `, '');
}

describe('health names', () => {
  it('an unknown host', async (t) => {
    const error = Object.assign(new Error('no address'), { code: 'ENOTFOUND' });
    t.mock.method(dns, 'lookup', (_name: string, _options: object, done: (error: Error) => void) =>
      process.nextTick(done, error),
    );
    assert.match(await findCause('http://node.invalid:8080'), /^unknown host; .*ENOTFOUND/);
  });

  it('a closed port', async () => {
    assert.match(await findCause(`http://127.0.0.1:${await freePort()}`), /^connection refused; /);
  });

  it('a timeout', async (t) => {
    const { url } = await fakeNode(t, () => {});
    assert.match(await findCause(url, { timeoutMs: 50 }), /^timed out; .*firewall/);
  });

  const table: [name: string, respond: Handler, cause: RegExp][] = [
    [
      'a redirect',
      (res) => res.writeHead(308, { location: '/a' }).end(),
      /^it returned a redirect/,
    ],
    ['the status of a proxy', (res) => res.writeHead(502).end(), /^502 /],
    ['a reset', (res) => res.socket?.resetAndDestroy(), /^fetch failed: ECONNRESET$/],
  ];
  for (const [name, respond, cause] of table) {
    it(name, async (t) => assert.match(await findCause((await fakeNode(t, respond)).url), cause));
  }
});
