import assert from 'node:assert/strict';
import { it } from 'node:test';
import { health, mustAppend, request } from '../../harness/support/http/client.ts';
import { FAST, startRecovered } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';

it('with QUORUM_APPEND=false, a master without a quorum is degraded, but ready', async (t) => {
  const master = await startRecovered(t, [await freePort()], { ...FAST, QUORUM_APPEND: false });
  await mustAppend(master, { message: 'a', w: 1 });
  assert.equal((await health(master)).status, 'degraded');
  assert.equal((await request(`${master.url}/readyz`)).status, 200);
});
