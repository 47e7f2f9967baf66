/**
 * Formats metrics in the Prometheus text format (version 0.0.4). Names follow the Prometheus
 * conventions: base units, and `_total` for counters.
 */
export const EXPOSITION_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

type Labels = Readonly<Record<string, string | number>>;
/**
 * One sample: its value, its labels, and a name suffix such as `_bucket` for a metric with several
 * series.
 */
export type Sample = readonly [value: number, labels?: Labels, suffix?: string];

/** The Prometheus metric types. A counter resets when the node restarts. */
export type MetricType = 'gauge' | 'counter' | 'histogram' | 'summary';

/** Formats one metric with its `HELP` and `TYPE` lines. */
export function formatMetric(
  name: string,
  type: MetricType,
  help: string,
  samples: Iterable<Sample>,
): string {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`];
  for (const [value, labels = {}, suffix = ''] of samples) {
    const list = Object.entries(labels).map(([key, text]) => `${key}="${escaped(String(text))}"`);
    const labelText = list.length === 0 ? '' : `{${list.join(',')}}`;
    lines.push(`${name}${suffix}${labelText} ${value}`);
  }
  return `${lines.join('\n')}\n`;
}

function escaped(text: string): string {
  return text.replace(/[\\"\n]/g, (c) => (c === '\n' ? '\\n' : `\\${c}`));
}
