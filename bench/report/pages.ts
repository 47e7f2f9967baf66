/**
 * Writes the figures of a run into a page, between `<!-- bench: NAME... -->` and `<!-- /bench -->`.
 * A name is a scenario, or `machine`.
 */
import { DETAIL_COLUMNS } from '../measure/load-table.ts';
import { hasAllPeers } from '../peers/versions.ts';
import type { Results } from '../results.ts';
import { NAMES } from './names.ts';
import { formatMarkdown, type Table } from './table.ts';

/** Each scenario is on exactly one of these pages. */
export const RESULT_PAGES = ['docs/internals/benchmark.md', 'bench/README.md'];

const BLOCK = /^(<!-- bench: ([\w -]+) -->\n)[\s\S]*?^(?=<!-- \/bench -->)/gm;

/** The scenarios whose tables the page has. */
export function listScenarios(page: string): string[] {
  const names = [...page.matchAll(BLOCK)].flatMap(([, , list = '']) => list.split(' '));
  return names.filter((name) => name !== 'machine');
}

/** Whether this run alone has all figures of the page, at full size and with every peer. */
export function canFill(page: string, results: Results): boolean {
  const hasTables = (name: string) => findTables(results, name).length > 0;
  return !results.isQuick && hasAllPeers(results.peers) && listScenarios(page).every(hasTables);
}

export function fillPage(page: string, results: Results): string {
  return page.replace(BLOCK, (_, marker: string, list: string) => {
    if (list === 'machine') return `${marker}\n${describeRun(results)}\n`;
    const tables = list.split(' ').flatMap((name) => findTables(results, name));
    return `${marker}\n${mergeTables(tables.map(simplify)).map(formatMarkdown).join('\n')}\n`;
  });
}

function findTables({ scenarios }: Results, name: string): readonly Table[] {
  return scenarios.find((each) => each.name === name)?.outcome?.tables ?? [];
}

function describeRun({ machine, peers, libraries }: Results): string {
  const { date, cores, cpu, memoryGiB, runtime } = machine;
  const versions = Object.entries({ ...peers, ...libraries }).map((pair) => pair.join(' '));
  return `Measured on ${date} with ${runtime}, on Linux with ${cores} cores (${cpu}) and ${memoryGiB} GiB.
Other software: ${versions.join(', ')}.
`;
}

function simplify({ title, columns, rows }: Table): Table {
  const isShown = (_: unknown, index: number) => !DETAIL_COLUMNS.includes(columns[index] as string);
  return {
    title,
    columns: columns.filter(isShown),
    rows: rows.map(([name = '', ...cells]) => [NAMES[`${name}`] ?? name, ...cells].filter(isShown)),
  };
}

/** Joins the tables that have the same columns. */
function mergeTables(tables: readonly Table[]): Table[] {
  const merged = new Map<string, Table>();
  for (const table of tables) {
    const key = table.columns.join('|');
    merged.set(key, { ...table, rows: [...(merged.get(key)?.rows ?? []), ...table.rows] });
  }
  return [...merged.values()];
}
