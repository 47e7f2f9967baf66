/** The load table: per-repetition ratios, CPU by process, and saturated processes. */
import assert from 'node:assert/strict';
import test from 'node:test';
import type { Slice } from '../../bench/measure/load.ts';
import {
  computeRatio,
  computeThroughput,
  cpuByProcess,
  loadTable,
  saturated,
  versus,
} from '../../bench/measure/load-table.ts';
import { appending, type Repetitions, type Target } from '../../bench/measure/targets.ts';

const server = { port: 1, pids: {} };

function slice(requests: number, cpuMsBy: Record<string, number> = {}, machineMs = 0): Slice {
  const percentiles = { p50: 1, p99: 2, p999: 3, max: 4 };
  return { requests, elapsedMs: 1000, cpuMs: 0, cpuMsBy, machineMs, ...percentiles };
}

function toRepetitions(...all: [Target, Slice[]][]): Repetitions {
  return new Map(all);
}

test('a ratio is the median of the ratios of each repetition, not the ratio of the medians', () => {
  const floor = appending('floor', server);
  const ours = appending('w=3', server);
  const slow = [slice(100), slice(10), slice(1000)];
  const half = [slice(50), slice(5), slice(900)];
  const both = toRepetitions([floor, slow], [ours, half]);
  assert.deepEqual(computeRatio(both, ours, versus('floor')), { median: 0.5, low: 0.5, high: 0.7 });
  assert.equal(computeRatio(both, floor, versus('floor'))?.median, 1);
  assert.equal(computeRatio(both, ours, versus('redis')), null, 'no ratio without the baseline');
});

test('a ratio compares the same variant, and throughput counts each message of a batch', () => {
  const floor = appending('floor', server, { variant: 'x10', messages: 10 });
  const other = appending('floor', server);
  const ours = appending('w=3', server, { variant: 'x10', messages: 10 });
  const all = toRepetitions([other, [slice(1)]], [floor, [slice(8)]], [ours, [slice(4)]]);
  assert.equal(computeThroughput(all, ours).median, 40);
  assert.equal(computeRatio(all, ours, versus('floor'))?.median, 0.5);
});

test('reports CPU per request and the saturated processes', () => {
  const slices = [
    slice(100, { load: 100, master: 950 }, 1500),
    slice(300, { load: 100, master: 950 }),
  ];
  assert.deepEqual(cpuByProcess(slices), { load: 500, master: 4750 });
  assert.equal(saturated(slices, 4), 'master');
  assert.equal(saturated([slice(1, { master: 10 }, 1900)], 2), 'all cores');
});

test('omits empty columns', () => {
  const target = appending('floor', server);
  const table = loadTable('title', toRepetitions([target, [slice(1234)]]), {
    'to Redis': versus('redis'),
  });
  const columns = ['target', 'messages/s', 'p50 ms', 'p99 ms', 'p99.9 ms', 'CPU, us a request'];
  assert.deepEqual(table.columns, columns);
  assert.deepEqual(table.rows, [['floor', 1234, 1, 2, 3, {}]]);
});
