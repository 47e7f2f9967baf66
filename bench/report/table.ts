/** Tables of figures, written as aligned text or as Markdown. */
import type { Spread } from '../measure/statistics.ts';

/** A string, a number, a median with quartiles, or several named numbers. */
export type Cell = string | number | null | Spread | Readonly<Record<string, number>>;

export interface Table {
  readonly title: string;
  /** Column names, with units. */
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}

/** A table of single figures. Each label ends with its unit. */
export function listFigures(title: string, figures: Readonly<Record<string, Cell>>): Table {
  return { title, columns: ['measurement', 'result'], rows: Object.entries(figures) };
}

/** Formats with three significant digits and thousands separators. */
export function numberText(value: number): string {
  const size = Math.abs(value);
  if (!Number.isFinite(value)) return '-';
  if (size >= 100 || Number.isInteger(value)) return Math.round(value).toLocaleString('en-US');
  if (size < 0.01) return value.toPrecision(1);
  return value.toFixed(size >= 10 ? 1 : 2);
}

export function cellText(cell: Cell): string {
  if (cell === null) return '';
  if (typeof cell === 'string') return cell;
  if (typeof cell === 'number') return numberText(cell);
  if (isSpread(cell)) {
    const { median, low, high } = cell;
    if (low === high) return numberText(median);
    return `${numberText(median)} (${numberText(low)}-${numberText(high)})`;
  }
  return Object.entries(cell)
    .map(([name, value]) => `${name} ${numberText(value)}`)
    .join(', ');
}

function isSpread(cell: Cell): cell is Spread {
  return typeof cell === 'object' && cell !== null && 'median' in cell;
}

/** Renders aligned columns: numbers right-aligned, text left-aligned. */
export function textTable({ title, columns, rows }: Table): string {
  const lines = [columns, ...rows.map((row) => row.map(cellText))];
  const widths = columns.map((_, i) => Math.max(...lines.map((line) => line[i]?.length ?? 0)));
  const isRight = columns.map((_, i) => rows.every((row) => typeof row[i] !== 'string'));
  const written = lines.map((line) =>
    line
      .map((text, i) => (isRight[i] ? text.padStart(widths[i] ?? 0) : text.padEnd(widths[i] ?? 0)))
      .join('  ')
      .trimEnd(),
  );
  return `${title}\n\n  ${written.join('\n  ')}\n`;
}

export function markdownTable(table: Table): string {
  return `**${table.title}**\n\n${formatMarkdown(table)}`;
}

/** Omits the title. */
export function formatMarkdown({ columns, rows }: Table): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  const rule = columns.map((_, i) =>
    rows.every((row) => typeof row[i] !== 'string') ? '---:' : '---',
  );
  const body = rows.map((row) => line(row.map((cell) => cellText(cell).replaceAll('|', '\\|'))));
  return `${[line(columns), line(rule), ...body].join('\n')}\n`;
}
