/** A chart of values over time. Lines differ in dash pattern as well as colour, and each has a text label. */

import { element, setAttributes } from './dom.js';
import { clock } from './format.js';

const SVG = 'http://www.w3.org/2000/svg';
/** The space around the plot area, which holds the tick labels, in px. */
const MARGIN = { left: 38, right: 6, top: 8, bottom: 20 };
/** The least distance between two time labels, in px. */
const TICK_PX_MIN = 70;
const TICK_STEPS_MS = [20_000, 60_000, 120_000, 300_000];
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

/**
 * The ranges of both axes, and the right and bottom edges of the plot area.
 * @typedef {{nowMs: number, spanMs: number, top: number, right: number, bottom: number}} Scale
 */

/** @param {Line[]} lines @param {number} spanMs @param {DOMRect} size @returns {Scale} */
function computeScale(lines, spanMs, { width, height }) {
  const nowMs = performance.now();
  const shown = lines.flatMap(({ points }) => points.filter(({ atMs }) => nowMs - atMs <= spanMs));
  const half = Math.max(2, ...shown.map(({ value = 0 }) => value)) / 2;
  const magnitude = 10 ** Math.floor(Math.log10(half));
  const step = [1, 2, 3, 5].find((factor) => factor * magnitude >= half) ?? 10;
  const top = 2 * step * magnitude;
  return { nowMs, spanMs, top, right: width - MARGIN.right, bottom: height - MARGIN.bottom };
}

/** @param {Scale} scale @param {number} atMs */
function toX({ nowMs, spanMs, right }, atMs) {
  return right - ((right - MARGIN.left) * (nowMs - atMs)) / spanMs;
}

/** @param {Scale} scale @param {number} value */
function toY({ top, bottom }, value) {
  return bottom - ((bottom - MARGIN.top) * value) / top;
}

/** The grid lines and the labelled ticks: three values, and round clock times. @param {Scale} scale */
function drawAxes(scale) {
  const { nowMs, spanMs, top, right, bottom } = scale;
  const parts = [0, top / 2, top].flatMap((value) => {
    const y = toY(scale, value);
    return [
      svg('path', { class: value === 0 ? 'axis' : 'grid', d: `M${MARGIN.left} ${y}H${right}` }),
      svg('text', { class: 'tick-y', x: MARGIN.left - 6, y: y + 4 }, compact.format(value)),
    ];
  });
  parts.push(svg('path', { class: 'axis', d: `M${MARGIN.left} ${MARGIN.top}V${bottom}` }));
  const clockMs = Date.now();
  const stepMsMin = (spanMs * TICK_PX_MIN) / (right - MARGIN.left);
  const stepMs = TICK_STEPS_MS.find((ms) => ms >= stepMsMin) ?? spanMs;
  for (let ageMs = clockMs % stepMs; ageMs <= spanMs; ageMs += stepMs) {
    const x = toX(scale, nowMs - ageMs);
    parts.push(svg('path', { class: 'axis', d: `M${x} ${bottom}v4` }));
    // A label at the right edge would be clipped.
    if (x > right - 20) continue;
    parts.push(svg('text', { class: 'tick-x', x, y: bottom + 16 }, clock.format(clockMs - ageMs)));
  }
  return parts;
}

/** An unknown value leaves a gap. @param {Line} line @param {Scale} scale @returns {string} */
function buildPath({ points, isDots }, scale) {
  let lastMs = Number.NEGATIVE_INFINITY;
  const parts = points.map(({ atMs, value }) => {
    const x = toX(scale, atMs);
    const isJoined = !isDots && atMs - lastMs < GAP_MS;
    const isShown = value !== undefined && x >= MARGIN.left;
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
export function createChart(title, unit, getLines) {
  const plot = svg('svg', { role: 'img', 'aria-label': title });
  const legend = element('ul', 'figures');
  /** @param {number | undefined} firstMs the time of the first sample @param {number} windowMs */
  const refresh = (firstMs, windowMs) => {
    const size = plot.getBoundingClientRect();
    if (size.width === 0) return;
    const lines = getLines();
    const ageMs = firstMs === undefined ? 0 : performance.now() - firstMs;
    // The time axis starts at one minute, so that the first samples are not squeezed into dots.
    const scale = computeScale(lines, Math.min(windowMs, Math.max(60_000, ageMs)), size);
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
