/** GET /metrics on real nodes: its values, and whether promtool accepts it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import {
  append,
  frameOf,
  type HasUrl,
  mustAppend,
  put,
  replicate,
  request,
} from '../../harness/support/http/client.ts';
import { startCluster, startSecondary } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { METRIC_NAMES } from '../../src/lib/server/runtime/metrics/metrics.ts';

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
const skip = hasPromtool ? false : 'promtool is not installed';

/** The sorted names of all metrics that these nodes export. */
async function namesAt(...nodes: HasUrl[]): Promise<string[]> {
  const pages = await Promise.all(nodes.map(textOf));
  const names = pages.flatMap((page) =>
    [...page.matchAll(/^# TYPE (\w+)/gm)].map(([, name]) => name),
  );
  return [...new Set(names as string[])].sort();
}

/** Scrapes `/metrics` with Prometheus's Accept header. */
async function textOf(node: HasUrl): Promise<string> {
  const accept = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5';
  const response = await request(`${node.url}/metrics`, { headers: { accept } });
  assert.equal(response.status, 200);
  assert.equal(response.headers.get('content-type'), 'text/plain; version=0.0.4; charset=utf-8');
  return response.body;
}

/** The value of one series, given by its name and labels as exported. */
async function seriesOf(node: HasUrl, series: string): Promise<number> {
  const line = (await textOf(node)).split('\n').find((each) => each.startsWith(`${series} `));
  assert(line !== undefined, `there is no ${series}`);
  return Number(line.slice(series.length + 1));
}

describe('GET /metrics', () => {
  it('reports appends, duplicates, waiting clients and secondary lag', async (t) => {
    const { master, s2 } = await startCluster(t);
    const of = (series: string) => seriesOf(master, `replicated_log_${series}`);
    await mustAppend(master, { messages: ['a', 'b'], w: 1 });
    await mustAppend(master, { message: 'c', w: 3 }, { 'idempotency-key': 'k' });
    await mustAppend(master, { message: 'c', w: 1 }, { 'idempotency-key': 'k' });
    assert.equal(await of('appended_messages_total'), 3);
    assert.equal(await of('duplicate_appends_total'), 1);
    const count = (w: number) => of(`append_duration_seconds_count{w="${w}"}`);
    assert.deepEqual([await count(1), await count(2), await count(3)], [2, 0, 1]);
    const [entries, seconds] = ['entries', 'seconds'].map(
      (unit) => `secondary_lag_${unit}{secondary="s2"}`,
    ) as [string, string];
    assert.deepEqual([await of(entries), await of(seconds)], [0, 0]);

    await s2.stop('SIGKILL');
    const unhealthy = 'secondary_status{secondary="s2",status="Unhealthy"}';
    await waitFor('s2 to be Unhealthy', async () => (await of(unhealthy)) === 1);
    // s2 was in sync at its last heartbeat, but its current lag is unknown.
    assert(!(await textOf(master)).includes(entries));
    const atFirst = await of(seconds);
    assert(atFirst > 0);
    await waitFor('the lag to grow', async () => (await of(seconds)) > atFirst);

    const leaving = new AbortController();
    const waiting = append(master, { message: 'd', w: 3 }, {}, leaving.signal).catch(() => {});
    await waitFor('the append to wait', async () => (await of('waiting_clients')) === 1);
    await waitFor('the oldest wait to grow', async () => (await of('oldest_wait_seconds')) > 0.1);
    assert.equal(await of(entries), 1);
    const failed = 'replication_attempts_total{secondary="s2",result="failed"}';
    await waitFor('a failed attempt', async () => (await of(failed)) > 0);
    assert.equal(await of('status{status="degraded"}'), 1);
    assert.equal(await of('read_only'), 0);
    assert.equal(await of('quorum_available'), 2);
    assert((await of('replication_sent_bytes_total{secondary="s1"}')) > 0);
    leaving.abort();
    await waiting;
  });

  it('reports the lag of a secondary as the age of its first missing message', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    await put(`${secondaries[0]?.url}/faults`, { delayMs: 60_000 });
    const lag = () => seriesOf(master, 'replicated_log_secondary_lag_seconds{secondary="s1"}');
    const before = Date.now();
    await mustAppend(master, { message: 'a', w: 1 });
    await waitFor('the lag to grow', async () => (await lag()) > 0.1);
    await mustAppend(master, { message: 'b', w: 1 });
    const seconds = await lag();
    assert(seconds > 0.1 && seconds <= (Date.now() - before) / 1000, `${seconds}`);
  });

  it('counts the frames and entries that a secondary receives', async (t) => {
    const s = await startSecondary(t);
    for (const frame of [frameOf(1, 'a', 'b'), frameOf(2, 'b', 'c'), frameOf(9, 'z')]) {
      await replicate(s, [{ ...frame, epoch: 2 }]);
    }
    await replicate(s, [frameOf(1, 'a')]);
    assert.equal(await seriesOf(s, 'replicated_log_length'), 3);
    assert.equal(await seriesOf(s, 'replicated_log_epoch'), 2);
    assert.equal(await seriesOf(s, 'replicated_log_held_messages'), 1);
    assert.equal(await seriesOf(s, 'replicated_log_duplicate_entries_total'), 1);
    assert.equal(await seriesOf(s, 'replicated_log_frames_total{result="applied"}'), 3);
    assert.equal(await seriesOf(s, 'replicated_log_frames_total{result="refused"}'), 1);
  });

  it('exports every known metric', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    assert.deepEqual(await namesAt(master, ...secondaries), METRIC_NAMES.all.toSorted());
  });

  it('reports the role of a member, whether it knows a master, and its elections', async (t) => {
    const [members, old, target, other] = await processes.startElected(t);
    const all = [...METRIC_NAMES.all, ...METRIC_NAMES.ofMembers, ...METRIC_NAMES.ofDisks].sort();
    assert.deepEqual(await namesAt(...members.nodes), all);
    assert.equal(await seriesOf(old, 'replicated_log_role{role="master"}'), 1);
    assert.equal(await seriesOf(other, 'replicated_log_role{role="master"}'), 0);
    assert.equal(await seriesOf(other, 'replicated_log_role{role="secondary"}'), 1);
    for (const member of members.nodes) {
      assert.equal(await seriesOf(member, 'replicated_log_master_known'), 1);
    }
    const won = 'replicated_log_elections_total{result="won"}';
    const wonBefore = await seriesOf(target, won);
    const { status } = await members.handOver(old, target);
    await members.master();
    const handovers = 'replicated_log_handovers_total';
    const outcome = status === 200 ? 'done' : 'failed';
    assert.equal(await seriesOf(old, `${handovers}{result="${outcome}"}`), 1);
    if (status === 200) assert(((await seriesOf(target, won)) as number) > wonBefore);

    // A lone member has no master and counts the time without one.
    const without = 'replicated_log_without_master_seconds_total';
    await Promise.all([old.kill(), target.kill()]);
    await waitFor('the member to lose its master', async () => {
      return (await seriesOf(other, 'replicated_log_master_known')) === 0;
    });
    const before = await seriesOf(other, without);
    await waitFor(
      'the time without a master to grow',
      async () => (await seriesOf(other, without)) > before,
    );
  });

  it('passes promtool without warnings', { skip }, async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a' });
    for (const node of [master, ...secondaries]) {
      const input = await textOf(node);
      const { status, stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], { input });
      assert.deepEqual([status, `${stdout}${stderr}`], [0, '']);
    }
  });
});
