/** The documentation tables that are generated from the sources. `npm run tables` writes them. */

import { SETTINGS, type SettingRule } from '../../src/lib/protocol/consumers/settings.ts';
import { TIMER_MS_MAX } from '../../src/lib/server/http/limits.ts';
import {
  formatDefault,
  formatHelp,
  type Setting,
} from '../../src/lib/server/runtime/config/setting.ts';
import { SECTIONS } from '../../src/lib/server/runtime/config/settings.ts';
import { textOf } from './pages.ts';

type Row = readonly (string | number)[];

/** The table rows of the settings, grouped by section heading. */
const rowsOf = (row: (name: string, setting: Setting<unknown>) => Row[]) =>
  Object.entries(SECTIONS).map(([title, settings]) => {
    return [
      title,
      Object.entries(settings).flatMap(([name, setting]) => row(name, setting)),
    ] as const;
  });

/**
 * A setting's default, and its range unless the upper bound is only the maximum of a timer or an
 * integer.
 */
function valuesOf(setting: Setting<unknown>): string {
  const { range } = setting;
  const isShown = range && ![TIMER_MS_MAX, Number.MAX_SAFE_INTEGER].includes(range[1]);
  return [formatDefault(setting), ...(isShown ? [range.join(' to ')] : [])].join('; ');
}

function formatConsumerSetting([name, rule]: [string, SettingRule]): Row {
  const format = (value: unknown) =>
    typeof value === 'number' ? value.toLocaleString('en') : `\`${value}\``;
  const range = rule.kind === 'integer' ? `; ${rule.range.map(format).join(' to ')}` : '';
  const omitted = rule.ifOmitted === 'keep' ? 'kept if omitted' : 'reset if omitted';
  return [`\`${name}\``, format(rule.default) + range, rule.isFixed ? 'fixed' : omitted, rule.help];
}

/** The rows of each table, by page and heading. */
const TABLES: Readonly<Record<string, readonly (readonly [heading: string, rows: Row[]])[]>> = {
  'docs/reference/settings.md': rowsOf((name, setting) => [
    [`\`${name}\``, valuesOf(setting), formatHelp(setting)],
  ]),
  'docs/reference/consumers.md': [
    ['Settings', Object.entries(SETTINGS).map(formatConsumerSetting)],
  ],
};

export const PAGES_WITH_TABLES = Object.keys(TABLES);

/** A page's current text, and its text with regenerated tables. */
export function pageWithTables(page: string): { readonly is: string; readonly should: string } {
  const is = textOf(page);
  const should = (TABLES[page] ?? []).reduce((text, [heading, rows]) => {
    const [before = '', section, ...more] = text.split(`## ${heading}\n`);
    const head = section && /^(?:(?!\n## ).)*?\n\|[-:|]+\|\n/s.exec(section)?.[0];
    if (!head || more.length > 0) throw new Error(`${page} needs one table under '${heading}'`);
    const body = rows.map((row) => `| ${row.join(' | ')} |\n`).join('');
    const rest = section.slice(head.length).replace(/^(?:\|.*\n)*/, '');
    return `${before}## ${heading}\n${head}${body}${rest}`;
  }, is);
  return { is, should };
}
