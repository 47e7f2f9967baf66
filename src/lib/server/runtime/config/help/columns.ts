/** Word wrapping and column layout for terminal help. */

/** The maximum line length. */
const LINE_LENGTH = 80;
/** The maximum offset of the second column. */
const COLUMN_MAX = 34;

/** Formats rows as two columns. Long text wraps within the second column. */
export function formatColumns(rows: readonly (readonly [name: string, text: string])[]): string {
  const longest = Math.max(...rows.map(([name]) => name.length));
  const column = Math.min(COLUMN_MAX, longest + 4);
  const indent = `\n${' '.repeat(column)}`;
  return rows
    .map(([name, text]) => {
      const start = `  ${name}`;
      const lines = wrapLine(text, LINE_LENGTH - column).join(indent);
      return start.length < column - 1 ? start.padEnd(column) + lines : start + indent + lines;
    })
    .join('\n');
}

/** Wraps each line of `text` to the terminal width. */
export function wrapText(text: string): string {
  return text
    .split('\n')
    .flatMap((line) => (line.length > LINE_LENGTH ? wrapLine(line, LINE_LENGTH) : [line]))
    .join('\n');
}

/** Splits `text` into lines of at most `length` characters. Longer words are not broken. */
function wrapLine(text: string, length: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const line = lines.at(-1);
    if (line === undefined || line.length + 1 + word.length > length) lines.push(word);
    else lines[lines.length - 1] = `${line} ${word}`;
  }
  return lines;
}
