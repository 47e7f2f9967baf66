/**
 * Charts of the last three minutes. Lines differ in dash pattern as well as colour, and each has a
 * text label.
 */

import { health, peersOf } from '../data/cluster.js';
import { appendLatencies, samples } from '../data/samples.js';
import { element, setAttributes, setText } from './dom.js';
import { duration, number } from './format.js';
import { openPanel } from './panel.js';

const SVG = 'http://www.w3.org/2000/svg';
const [WIDTH, HEIGHT] = [300, 90];
/** Samples further apart than this, in ms, are not connected: the tab was hidden in between. */
const GAP_MS = 5000;

/**
 * A line or scatter series and its label.
 * @typedef {{points: {atMs: number, value: number | undefined}[], label: string, isDots?: boolean}}
 *   Line
 */

/** @param {string} name @param {Record<string, string | number>} attributes */
function svg(name, attributes) {
  return setAttributes(document.createElementNS(SVG, name), attributes);
}

/** @param {Line} line @param {number} highest @returns {string} */
function pathOf({ points, isDots }, highest) {
  const nowMs = performance.now();
  // The time axis starts at one minute, so that the first samples are not squeezed into dots.
  const spanMs = Math.max(60_000, nowMs - (samples[0]?.atMs ?? nowMs));
  let lastMs = Number.NEGATIVE_INFINITY;
  const parts = points.map(({ atMs, value }) => {
    if (value === undefined) return '';
    const x = WIDTH * (1 - (nowMs - atMs) / spanMs);
    const y = HEIGHT - 3 - (HEIGHT - 6) * (value / highest);
    const isJoined = !isDots && atMs - lastMs < GAP_MS;
    lastMs = atMs;
    return `${isJoined ? 'L' : 'M'}${x.toFixed(1)} ${y.toFixed(1)}${isJoined ? '' : 'h0'}`;
  });
  return parts.join('');
}

/**
 * Creates a chart and the function that redraws it.
 * @param {string} title @param {(value: number) => string} scale @param {() => Line[]} getLines
 */
function chart(title, scale, getLines) {
  const plot = svg('svg', { role: 'img', viewBox: `0 0 ${WIDTH} ${HEIGHT}` });
  const top = element('span', 'muted');
  const legend = element('ul', 'figures');
  const refresh = () => {
    const lines = getLines();
    const values = lines.flatMap(({ points }) => points.map(({ value }) => value ?? 0));
    const highest = Math.max(1, ...values);
    const paths = lines.map((line, i) => {
      // Gives sixteen distinct combinations of colour and dash pattern.
      const style = line.isDots ? 'dots' : `hue-${i % 4} dash-${(i + Math.floor(i / 4)) % 4}`;
      return svg('path', { class: `line ${style}`, d: pathOf(line, highest) });
    });
    plot.replaceChildren(...paths);
    plot.setAttribute('aria-label', `${title}: ${lines.map(({ label }) => label).join(', ')}`);
    setText(top, `max ${scale(highest)}`);
    const items = lines.map(({ label }, i) => {
      const key = svg('svg', { viewBox: '0 0 22 6', 'aria-hidden': 'true' });
      key.append(svg('path', { class: paths[i]?.getAttribute('class') ?? '', d: 'M0 3H22' }));
      return element('li', '', ...(lines.length > 1 ? [key] : []), label);
    });
    legend.replaceChildren(...items);
  };
  return {
    root: element('div', 'chart', element('h3', '', title), top, plot, legend),
    refresh,
  };
}

/** @returns {Line[]} */
function rateLines() {
  const points = samples.map(({ atMs, appendsPerSecond: value }) => ({ atMs, value }));
  return [{ points, label: `${number(Math.round(points.at(-1)?.value ?? 0))} by all clients` }];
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
  return (health === null ? [] : peersOf(health)).map(({ id }) => {
    const points = samples.map(({ atMs, lags }) => ({ atMs, value: lags[id] }));
    const latest = points.at(-1)?.value;
    return { points, label: `${id} ${latest === undefined ? 'unreachable' : number(latest)}` };
  });
}

/** Opens the charts panel. */
export function openCharts() {
  const charts = [
    chart('Messages per second', (rate) => number(Math.ceil(rate)), rateLines),
    chart('Append latency (this tab)', duration, latencyLines),
    chart('Replication lag (messages)', number, lagLines),
  ];
  const roots = charts.map(({ root }) => root);
  openPanel('Charts', roots, () => {
    for (const { refresh } of charts) refresh();
  });
}
