/** Formats rows as a text table. */

/**
 * One column per field, headed by its name in capitals. Numbers are right-aligned, and null is
 * shown as a dash.
 * @param optional a field whose column is omitted if no row has it
 */
export function table<Row>(
  rows: readonly Row[],
  fields: readonly (keyof Row & string)[],
  optional?: keyof Row,
): string {
  const shown = fields.filter((field) => field !== optional || rows.some((row) => row[field]));
  const columns = shown.map((field) => {
    const texts = [field.toUpperCase(), ...rows.map((row) => String(row[field] ?? '-'))];
    const width = texts.reduce((widest, { length }) => Math.max(widest, length), 0);
    const isNumeric = rows.some((row) => typeof row[field] === 'number');
    return texts.map((text) => (isNumeric ? text.padStart(width) : text.padEnd(width)));
  });
  const formatLine = (index: number) => columns.map((column) => column[index]).join('  ');
  return Array.from({ length: 1 + rows.length }, (_, index) => formatLine(index).trimEnd()).join(
    '\n',
  );
}
