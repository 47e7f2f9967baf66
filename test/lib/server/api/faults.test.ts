/** Which nodes `/secondaries/{id}/faults` forwards requests to. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serve } from '../../../../harness/server/api/serve.ts';
import { request } from '../../../../harness/support/http/client.ts';
import { faultRoutes, secondaryFaultRoutes } from '../../../../src/lib/server/api/faults.ts';
import type { NodePort } from '../../../../src/lib/server/api/ports.ts';
import { Secondary } from '../../../../src/lib/server/core/secondary.ts';
import { Partition } from '../../../../src/lib/server/replication/partition.ts';

const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

interface Address {
  readonly id: string;
  readonly url: string;
}

/** A fake core of a master with these secondaries and read replicas. */
function masterOf(secondaries: readonly Address[], readers: readonly Address[] = []): object {
  return { activeMaster: { secondaries: () => secondaries, readers: () => readers } };
}

/** A node port with this core. */
const portOf = (core: object) =>
  ({ core, now: () => 0, partition: new Partition(() => {}) }) as { core: object } as NodePort;
const OPTIONS = { nodeId: 'self', receivesFrames: true, apiToken: null };

describe('/secondaries/{id}/faults', () => {
  it('forwards to the current secondaries and read replicas, and returns 404 for others', async (t) => {
    const secondary = new Secondary({ nodeId: 's1', bootId: 'B', faults: NO_FAULTS }, () => {});
    const url = await serve(t, faultRoutes(portOf({ secondary }), OPTIONS));
    const [a, b] = [
      { id: 'a', url },
      { id: 'b', url },
    ];
    const port: { core: object } = portOf(masterOf([a]));
    const node = await serve(t, secondaryFaultRoutes(port as NodePort, OPTIONS));
    const statuses = () =>
      Promise.all(
        ['a', 'b'].map(async (id) => (await request(`${node}/secondaries/${id}/faults`)).status),
      );
    assert.deepEqual(await statuses(), [200, 404]);
    port.core = masterOf([a], [b]);
    assert.deepEqual(await statuses(), [200, 200]);
    port.core = masterOf([b]);
    assert.deepEqual(await statuses(), [404, 200]);
    // A former master can still clear the faults that it injected.
    port.core = { activeMaster: null, members: [a, b] };
    assert.deepEqual(await statuses(), [200, 200]);
    port.core = { activeMaster: null, members: null };
    const { status, body } = await request(`${node}/secondaries/a/faults`);
    assert.deepEqual(
      [status, body.detail],
      [404, 'no such secondary; the cluster has no secondaries'],
    );
  });
});
