/** Renders runs as Markdown: the machine and all tables. */
import type { Results, ScenarioResult } from '../results.ts';
import { markdownTable } from './table.ts';

export function markdownReport(all: readonly Results[]): string {
  return `# Benchmark

All figures in a table come from one run on one machine. A ratio is the median of the per-repetition ratios, with its
quartiles.

${all.map(section).join('\n')}`;
}

function section({ machine, isQuick, peers, scenarios }: Results): string {
  const { runtime, cpu, cores, memoryGiB, kernel, date } = machine;
  const versions = Object.entries(peers).map(([name, version]) => `, ${name} ${version}`);
  const quick = isQuick ? ' A quick run, on less data.' : '';
  return `## ${runtime}

${date}: ${cores} cores of ${cpu}, ${memoryGiB} GiB, Linux ${kernel}${versions.join('')}.${quick}

${scenarios.map(scenarioText).join('\n')}`;
}

function scenarioText({ name, failure, outcome }: ScenarioResult): string {
  const tables = outcome?.tables.map(markdownTable) ?? [`Failed: ${failure}\n`];
  return `### ${name}\n\n${tables.join('\n')}`;
}
