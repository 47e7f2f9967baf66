/** Other tests conclude from the recorder's results that an alert came in time, or not at all. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AlertRecorder } from '../../harness/deploy/alert-recorder.ts';
import { withoutPromtool } from '../../harness/deploy/promtool.ts';
import { kill, startMaster, startRecovered } from '../../harness/support/nodes/local.ts';

describe('AlertRecorder', { skip: withoutPromtool }, () => {
  it('returns the first and the last scrape at which an alert fires', async (t) => {
    const master = await startRecovered(t, []);
    const recorder = new AlertRecorder(t);
    for (let minute = 0; minute < 3; minute += 1) await recorder.scrape(master);
    assert.deepEqual(recorder.evaluate(), []);
    await kill(master);
    for (let minute = 3; minute < 7; minute += 1) await recorder.scrape(master);
    await recorder.scrape();
    assert.deepEqual(
      recorder
        .evaluate()
        .map(({ name, labels, first, last }) => [name, labels.instance, first, last]),
      [['ReplicatedLogNodeDown', new URL(master.url).host, 4, 6]],
    );
  });

  it('throws if every scrape was rejected', async (t) => {
    const token = 'the-token-of-this-test';
    const master = await startMaster(t, [], { API_TOKEN: token });
    const withToken = new AlertRecorder(t, token);
    const withoutToken = new AlertRecorder(t);
    await withToken.scrape(master);
    await withoutToken.scrape(master);
    assert.deepEqual(withToken.evaluate(), []);
    assert.throws(() => withoutToken.evaluate(), /no scrape has returned metrics/);
  });
});
