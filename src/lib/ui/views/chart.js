/**
 * Charts of the last three minutes. Lines differ in dash pattern as well as colour, and each has a
 * text label.
 */

import { nodeViews } from '../data/cluster.js';
import { appendLatencies, samples, WINDOW_MS } from '../data/samples.js';
import { element, setAttributes } from './dom.js';
import { clock, duration, number } from './format.js';
import { openPanel } from './panel.js';

const SVG = 'http://www.w3.org/2000/svg';
/** The width of the chart, in SVG units. */
const WIDTH = 300;
/** The height of the chart, in SVG units. */
const HEIGHT = 116;
/** The edges of the plot area. The tick labels are outside it. */
const PLOT = { left: 38, right: 294, top: 8, bottom: 96 };
const compact = new Intl.NumberFormat('en-US', { notation: 'compact' });
/** Samples further apart than this, in ms, are not connected: the tab was hidden in between. */
const GAP_MS = 5000;

/**
 * A line or scatter series and its label.
 * @typedef {{points: {atMs: number, value: number | undefined}[], label: string, isDots?: boolean}}
 *   Line
 */

/** @param {string} name @param {Record<string, string | number>} attributes */
function svg(name, attributes, text = '') {
  const created = setAttributes(document.createElementNS(SVG, name), attributes);
  created.textContent = text;
  return created;
}

/** The ranges of both axes. @typedef {{nowMs: number, spanMs: number, top: number}} Scale */

/** @param {Line[]} lines @returns {Scale} */
function computeScale(lines) {
  const nowMs = performance.now();
  // The time axis starts at one minute, so that the first samples are not squeezed into dots.
  const spanMs = Math.min(WINDOW_MS, Math.max(60_000, nowMs - (samples[0]?.atMs ?? nowMs)));
  const shown = lines.flatMap(({ points }) => points.filter(({ atMs }) => nowMs - atMs <= spanMs));
  const half = Math.max(2, ...shown.map(({ value = 0 }) => value)) / 2;
  const magnitude = 10 ** Math.floor(Math.log10(half));
  const step = [1, 2, 3, 5].find((factor) => factor * magnitude >= half) ?? 10;
  return { nowMs, spanMs, top: 2 * step * magnitude };
}

/** @param {Scale} scale @param {number} atMs */
function toX({ nowMs, spanMs }, atMs) {
  return PLOT.right - ((PLOT.right - PLOT.left) * (nowMs - atMs)) / spanMs;
}

/** @param {Scale} scale @param {number} value */
function toY({ top }, value) {
  return PLOT.bottom - ((PLOT.bottom - PLOT.top) * value) / top;
}

/** The grid lines and the labelled ticks: three values, and round clock times. @param {Scale} scale */
function drawAxes(scale) {
  const { nowMs, spanMs, top } = scale;
  const parts = [0, top / 2, top].flatMap((value) => {
    const y = toY(scale, value);
    return [
      svg('path', { class: value === 0 ? 'axis' : 'grid', d: `M${PLOT.left} ${y}H${PLOT.right}` }),
      svg('text', { class: 'tick-y', x: PLOT.left - 6, y: y + 4 }, compact.format(value)),
    ];
  });
  parts.push(svg('path', { class: 'axis', d: `M${PLOT.left} ${PLOT.top}V${PLOT.bottom}` }));
  const clockMs = Date.now();
  const stepMs = spanMs > 90_000 ? 60_000 : 20_000;
  for (let ageMs = clockMs % stepMs; ageMs <= spanMs; ageMs += stepMs) {
    const x = toX(scale, nowMs - ageMs);
    parts.push(svg('path', { class: 'axis', d: `M${x} ${PLOT.bottom}v4` }));
    // A label at the right edge would be clipped.
    if (x > WIDTH - 26) continue;
    parts.push(svg('text', { class: 'tick-x', x, y: HEIGHT - 4 }, clock.format(clockMs - ageMs)));
  }
  return parts;
}

/** An unknown value leaves a gap. @param {Line} line @param {Scale} scale @returns {string} */
function buildPath({ points, isDots }, scale) {
  let lastMs = Number.NEGATIVE_INFINITY;
  const parts = points.map(({ atMs, value }) => {
    const x = toX(scale, atMs);
    const isJoined = !isDots && atMs - lastMs < GAP_MS;
    const isShown = value !== undefined && x >= PLOT.left;
    lastMs = isShown ? atMs : Number.NEGATIVE_INFINITY;
    if (!isShown) return '';
    const position = `${x.toFixed(1)} ${toY(scale, value).toFixed(1)}`;
    return isJoined ? `L${position}` : `M${position}h0`;
  });
  return parts.join('');
}

/**
 * Creates a chart and the function that redraws it.
 * @param {string} title @param {string} unit of the vertical axis @param {() => Line[]} getLines
 */
function chart(title, unit, getLines) {
  const plot = svg('svg', { role: 'img', viewBox: `0 0 ${WIDTH} ${HEIGHT}` });
  const legend = element('ul', 'figures');
  const refresh = () => {
    const lines = getLines();
    const scale = computeScale(lines);
    const paths = lines.map((line, i) => {
      // Gives sixteen distinct combinations of colour and dash pattern.
      const style = line.isDots ? 'dots' : `hue-${i % 4} dash-${(i + Math.floor(i / 4)) % 4}`;
      return svg('path', { class: `line ${style}`, d: buildPath(line, scale) });
    });
    plot.replaceChildren(...drawAxes(scale), ...paths);
    plot.setAttribute('aria-label', `${title}: ${lines.map(({ label }) => label).join(', ')}`);
    const items = lines.map(({ label }, i) => {
      const key = svg('svg', { viewBox: '0 0 22 6', 'aria-hidden': 'true' });
      key.append(svg('path', { class: paths[i]?.getAttribute('class') ?? '', d: 'M0 3H22' }));
      return element('li', '', ...(lines.length > 1 ? [key] : []), label);
    });
    legend.replaceChildren(...items);
  };
  return {
    root: element(
      'div',
      'chart',
      element('h3', '', title, ' ', element('span', 'muted', unit)),
      plot,
      legend,
    ),
    refresh,
  };
}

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
    chart('Append rate', 'messages/s', rateLines),
    chart('Append latency of this tab', 'ms', latencyLines),
    chart('Replication lag', 'messages', lagLines),
  ];
  const roots = charts.map(({ root }) => root);
  openPanel('Charts', roots, () => {
    for (const { refresh } of charts) refresh();
  });
}
