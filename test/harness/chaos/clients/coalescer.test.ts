import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { Workload } from '../../../../harness/chaos/clients/workload.ts';
import type { Cluster } from '../../../../harness/chaos/clusters/cluster.ts';
import { emptyHistory } from '../../../../harness/chaos/history.ts';
import { serve } from '../../../../harness/server/replication/serve.ts';
import { Dice } from '../../../../harness/server/support.ts';
import { waitFor } from '../../../../harness/support/wait.ts';

/** Sends appends `a` and `b` to a fake node; returns the recorded findings. */
async function appendTwo(t: TestContext, respond: (res: ServerResponse) => void) {
  const url = await serve(t, (_, res) => respond(res));
  const cluster = { url: () => url, incarnation: () => 1 } as unknown as Cluster;
  const run = new Workload(emptyHistory('memory', ['m'], 'm'), cluster);
  // A fixed seed keeps the request deterministic.
  const dice = new Dice(2);
  const appends = ['a', 'b'].map((key) => run.coalescer.append({ key, texts: [key], w: 1 }, dice));
  await Promise.allSettled(appends);
  return run.history.findings;
}

const line = (at: number, count: number, seq: number) =>
  `${JSON.stringify({ at, count, status: 201, body: { seq } })}\n`;

describe('coalesced appends', () => {
  it('record a finding if the response omits or reorders an append', async (t) => {
    const bodies = { 'bad response': line(0, 1, 7), reorder: line(0, 1, 8) + line(1, 1, 7) };
    for (const [name, respond] of Object.entries(bodies)) {
      const findings = await appendTwo(t, (res) => res.end(respond));
      // The response is checked only after it has ended.
      await waitFor(name, () => findings.some((finding) => finding.name === name));
    }
  });
});
