/** The panel with the charts of the cluster's last three minutes. */

/** @import { Line } from '../chart.js' */
import { nodeViews } from '../../data/cluster.js';
import { appendLatencies, samples, WINDOW_MS } from '../../data/samples.js';
import { createChart } from '../chart.js';
import { duration, number } from '../format.js';
import { openPanel } from '../panel.js';

/** @returns {Line[]} */
function rateLines() {
  const points = samples.map(({ atMs, appendsPerSecond }) => ({ atMs, value: appendsPerSecond }));
  const latest = points.at(-1)?.value;
  const label = latest === undefined ? 'unknown' : `${number(Math.round(latest))} by all clients`;
  return [{ points, label }];
}

/** @returns {Line[]} */
function latencyLines() {
  const times = appendLatencies.map(({ value }) => value);
  if (times.length === 0) return [{ points: [], label: 'no appends from this tab yet' }];
  const median = times.toSorted((a, b) => a - b)[Math.floor((times.length - 1) / 2)];
  const label = `last ${duration(times[times.length - 1])}, median ${duration(median)}`;
  return [{ points: appendLatencies, label, isDots: true }];
}

/** @returns {Line[]} */
function lagLines() {
  const replicas = nodeViews().filter(({ role }) => role !== 'master');
  if (replicas.length === 0) return [{ points: [], label: 'no secondaries' }];
  return replicas.map(({ id }) => {
    const points = samples.map(({ atMs, lags }) => ({ atMs, value: lags[id] }));
    const latest = points.at(-1)?.value;
    return { points, label: `${id}: ${latest === undefined ? 'unknown' : number(latest)}` };
  });
}

/** Opens the charts panel. */
export function openCharts() {
  const charts = [
    createChart('Append rate', 'messages/s', rateLines),
    createChart('Append latency of this tab', 'ms', latencyLines),
    createChart('Replication lag', 'messages', lagLines),
  ];
  const roots = charts.map(({ root }) => root);
  openPanel('Charts', roots, () => {
    for (const { refresh } of charts) refresh(samples[0]?.atMs, WINDOW_MS);
  });
}
