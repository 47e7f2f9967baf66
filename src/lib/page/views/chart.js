/**
 * Charts of the last three minutes. Lines differ in dash pattern as well as colour, and each has a
 * text label.
 */

import { health, peersOf } from '../data/cluster.js';
import { answerTimes, samples } from '../data/samples.js';
import { element, setAttributes, setText } from './dom.js';
import { duration, number } from './format.js';
import { openPanel } from './panel.js';

const SVG = 'http://www.w3.org/2000/svg';
const [WIDTH, HEIGHT] = [300, 90];
/** Samples further apart than this, in ms, are not connected: the tab was hidden in between. */
const GAP_MS = 5000;

/**
 * A line or scatter series and its label.
 * @typedef {{points: {atMs: number, value: number | undefined}[], words: string, isDots?: boolean}}
 *   Line
 */

/** @param {string} name @param {Record<string, string | number>} attributes */
function svg(name, attributes) {
  return setAttributes(document.createElementNS(SVG, name), attributes);
}

/** @param {Line} line @param {number} highest @returns {string} */
function pathOf({ points, isDots }, highest) {
  const now = performance.now();
  // The time axis starts at one minute, so that the first samples are not squeezed into dots.
  const spanMs = Math.max(60_000, now - (samples[0]?.atMs ?? now));
  let lastMs = Number.NEGATIVE_INFINITY;
  const parts = points.map(({ atMs, value }) => {
    if (value === undefined) return '';
    const x = WIDTH * (1 - (now - atMs) / spanMs);
    const y = HEIGHT - 3 - (HEIGHT - 6) * (value / highest);
    const isJoined = !isDots && atMs - lastMs < GAP_MS;
    lastMs = atMs;
    return `${isJoined ? 'L' : 'M'}${x.toFixed(1)} ${y.toFixed(1)}${isJoined ? '' : 'h0'}`;
  });
  return parts.join('');
}

/**
 * Creates a chart and the function that redraws it.
 * @param {string} title @param {(value: number) => string} scale @param {() => Line[]} linesNow
 */
function chart(title, scale, linesNow) {
  const picture = svg('svg', { role: 'img', viewBox: `0 0 ${WIDTH} ${HEIGHT}` });
  const top = element('span', 'muted');
  const figures = element('ul', 'figures');
  const refresh = () => {
    const lines = linesNow();
    const values = lines.flatMap(({ points }) => points.map(({ value }) => value ?? 0));
    const highest = Math.max(1, ...values);
    const paths = lines.map((line, i) => {
      // Gives sixteen distinct combinations of colour and dash pattern.
      const look = line.isDots ? 'dots' : `hue-${i % 4} dash-${(i + Math.floor(i / 4)) % 4}`;
      return svg('path', { class: `line ${look}`, d: pathOf(line, highest) });
    });
    picture.replaceChildren(...paths);
    picture.setAttribute('aria-label', `${title}: ${lines.map(({ words }) => words).join(', ')}`);
    setText(top, `max ${scale(highest)}`);
    const items = lines.map(({ words }, i) => {
      const key = svg('svg', { viewBox: '0 0 22 6', 'aria-hidden': 'true' });
      key.append(svg('path', { class: paths[i]?.getAttribute('class') ?? '', d: 'M0 3H22' }));
      return element('li', '', ...(lines.length > 1 ? [key] : []), words);
    });
    figures.replaceChildren(...items);
  };
  return {
    root: element('div', 'chart', element('h3', '', title), top, picture, figures),
    refresh,
  };
}

/** @returns {Line[]} */
function rateLines() {
  const points = samples.map(({ atMs, appendsPerSecond: value }) => ({ atMs, value }));
  return [{ points, words: `${number(Math.round(points.at(-1)?.value ?? 0))} by all clients` }];
}

/** @returns {Line[]} */
function answerLines() {
  const times = answerTimes.map(({ value }) => value);
  if (times.length === 0) return [{ points: [], words: 'no appends from this tab yet' }];
  const median = times.toSorted((a, b) => a - b)[Math.floor((times.length - 1) / 2)];
  const words = `last ${duration(times[times.length - 1])}, median ${duration(median)}`;
  return [{ points: answerTimes, words, isDots: true }];
}

/** @returns {Line[]} */
function lagLines() {
  return (health === null ? [] : peersOf(health)).map(({ id }) => {
    const points = samples.map(({ atMs, lags }) => ({ atMs, value: lags[id] }));
    const now = points.at(-1)?.value;
    return { points, label: `${id} ${now === undefined ? 'unreachable' : number(now)}` };
  });
}

/** Opens the charts panel. */
export function openCharts() {
  const charts = [
    chart('Messages per second', (rate) => number(Math.ceil(rate)), rateLines),
    chart('Append latency (this tab)', duration, answerLines),
    chart('Replication lag (messages)', number, lagLines),
  ];
  const roots = charts.map(({ root }) => root);
  openPanel('Charts', roots, () => {
    for (const { refresh } of charts) refresh();
  });
}
