/** Every kind of worker sends its settings again after a restore, and does not warn after a timely ack. */
import assert from 'node:assert/strict';
import { backUp, newBackupPath, runRestore } from '../../../harness/backup/support.ts';
import { gate } from '../../../harness/sdk/client/consume/support.ts';
import { fakeNode, json } from '../../../harness/sdk/client/support.ts';
import { startProxy } from '../../../harness/support/http/http-proxy.ts';
import { kill } from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { type Fixture, JOB_TAG, JOBS } from './fixture.ts';
import type { Scenario } from './scenarios.ts';

const COMMON = { settings: { tags: [JOB_TAG] }, messages: ['late-result'] } as const;

/** Holds extensions back until the first ack. It reports a short ack timeout, which the master does not have. */
function startSlowExtensionProxy({ t, url: target }: Fixture) {
  const acked = gate();
  return fakeNode(t, async (res, { method, url, headers, body }) => {
    const { ack = [], extend = [] } = JSON.parse(body || '{}');
    if (extend.length > 0 && ack.length === 0) await acked.opened;
    const prefer = ack.length > 0 ? '' : String(headers.prefer ?? '');
    try {
      const response = await fetch(target + url, {
        method,
        headers: { 'content-type': 'application/json', prefer },
        body: body || null,
        signal: t.signal,
      });
      const content = (await response.json()) as { ackTimeoutMs?: number };
      if (content.ackTimeoutMs) content.ackTimeoutMs = 600;
      json(res, response.status, content);
    } catch {
      res.destroy();
    }
    if (ack.length > 0) acked.open();
  });
}

export const REPORT_SCENARIOS: readonly Scenario[] = [
  {
    ...COMMON,
    name: 'does not report a timely ack as late while an extension is due',
    async run(f) {
      const worker = f.start({}, (await startSlowExtensionProxy(f)).url);
      await waitFor('the time of three extensions', () => /may hang/.test(worker.errors));
      f.allowResults();
      await f.waitForStatus({ acked: 1 });
      assert.doesNotMatch(await f.stop(worker), /processed twice/);
    },
  },
  ...(['busy', 'idle'] as const).map(
    (state): Scenario => ({
      ...COMMON,
      name: `applies its settings again after a restore, while it is ${state}`,
      async run(f) {
        const [backup, DATA_DIR] = [newBackupPath(f.t), newBackupPath(f.t)];
        const newer = { maxPerMinute: 6000, holdRetention: true };
        await f.client.createConsumer(JOBS, COMMON.settings);
        // The restored consumer delivers nothing, so that an idle worker stays idle.
        await f.client.pauseConsumer(JOBS);
        await backUp(f.t, [f], backup);
        await runRestore(f.t, backup, DATA_DIR);
        if (state === 'busy') await f.client.resumeConsumer(JOBS);
        const proxy = await startProxy(f.t, f);
        f.start(newer, proxy.url);
        await waitFor('a pull', () => proxy.requests.some(({ url }) => url?.endsWith('/pull')));
        if (state === 'busy') await waitFor('the delivery', () => f.started.length === 1);

        await kill(f.master);
        await processes.startMaster(f.t, [], { PORT: new URL(f.url).port, DATA_DIR });
        f.allowResults();
        await f.waitForStatus({ ...newer, paused: true });
      },
    }),
  ),
  {
    settings: { tags: [JOB_TAG] },
    messages: [],
    name: 'keeps a newer filter after a restore, and ends with 409 after the restore of an earlier one',
    async run(f) {
      const prepareRestore = async () => {
        const [backup, DATA_DIR] = [newBackupPath(f.t), newBackupPath(f.t)];
        await backUp(f.t, [f], backup);
        await runRestore(f.t, backup, DATA_DIR);
        return () => processes.startMaster(f.t, [], { PORT: new URL(f.url).port, DATA_DIR });
      };
      await f.client.append('other');
      const worker = f.start({ holdRetention: true });
      await waitFor('the consumer', async () => (await f.client.consumers()).length > 0);
      const startEarlier = await prepareRestore();
      await f.client.createConsumer(JOBS, { tags: [JOB_TAG], holdRetention: false });
      await f.client.setConsumerFilter(JOBS, [[JOB_TAG], ['new']]);
      const startNewer = await prepareRestore();

      await kill(f.master);
      const newer = await startNewer();
      await f.waitForStatus({ holdRetention: true, filterChanges: 1 });
      await kill(newer);
      await startEarlier();
      await waitFor('the error', () => /409|consumer-differs/.test(worker.errors));
    },
  },
];
