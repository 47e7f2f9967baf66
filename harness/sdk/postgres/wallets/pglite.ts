/** Checks the routes of one copy of the wallet service, which runs without any server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import type { TestContext } from 'node:test';
import { textOf } from '../../../manual/pages.ts';
import { waitFor } from '../../../support/wait.ts';
import { call, Service, scrapeLag } from './service.ts';

const REJECTED = [
  [409, '/wallets/bob/transfers', '{"cents":201,"to":"ann"}'],
  [409, '/wallets/bob/payouts', '{"cents":201,"account":"open"}'],
  [400, '/wallets/bob/transfers', '{"cents":1,"to":"bob"}'],
  [400, '/wallets/bob/transfers', '{"cents":1}'],
  [400, '/wallets/bob/top-ups', '{"cents":-1}'],
  [400, '/wallets/bob/top-ups', '{"cents":0.5}'],
  [400, '/wallets/bob/top-ups', 'null'],
  [400, '/wallets/bob/top-ups', '{'],
  [400, '/wallets/a,b/top-ups', '{"cents":1}'],
  [404, '/wallets/bob/loans', '{"cents":1}'],
] as const;

export async function checkWalletsOnPglite(t: TestContext, directory: string): Promise<void> {
  const copy = await new Service(t, directory).start();
  const headers = { 'idempotency-key': 'first' };
  const send = async (path: string, body: string) =>
    (await call(copy, path, { method: 'POST', headers, body })).status;

  await t.test("applies the README's commands once, and refunds the failed payout", async () => {
    const rows = [...textOf('examples/README.md').matchAll(/`POST (\S+)` \| `(.+?)`/g)];
    for (const [, path = '', body = ''] of [...rows, ...rows])
      assert.equal(await send(path, body), 200);
    const expected = '[{"wallet":"ann","cents":300},{"wallet":"bob","cents":200}]\n';
    await waitFor('the refund', async () => (await call(copy, '/balances')).text === expected);
    assert.match(copy.run.errors, /^(job 4 failed: .*rejected the payout\n){3}$/);
    assert.equal(await scrapeLag(copy, 'balances-v1'), '0');
  });

  for (const [status, path, body] of REJECTED) {
    await t.test(`returns ${status} for ${path} with ${body}`, async () => {
      assert.equal(await send(path, body), status);
    });
  }

  await t.test('pays out to another account', async () => {
    assert.equal(await send('/wallets/bob/payouts', '{"cents":50,"account":"open"}'), 200);
    await waitFor('the payment', () => copy.run.output.includes('paid 50 cents to open'));
  });

  await t.test('finishes a running request at SIGTERM, and exits with 0', async () => {
    const body = '{"cents":1}';
    const running = request(`${copy.url}/wallets/bob/top-ups`, {
      method: 'POST',
      headers: { ...headers, expect: '100-continue', 'content-length': body.length },
    });
    await once(running, 'continue');
    copy.run.child.kill('SIGTERM');
    await waitFor('a closed port', async () => !(await call(copy, '/').catch(() => null)));
    const [response] = await once(running.end(body), 'response');
    assert.equal(response.resume().statusCode, 200);
    await copy.run.succeeded();
  });
}
