/**
 * The examples of a page: what a reader pastes, and what the page says comes of it. They are
 *
 * - blocks of code: commands if they are indented or ```sh, a program if ```js or ```python, or if it begins with an
 *   import. Another block directly below is the end of the output, in which `...` stands for anything;
 * - in earlier releases also indented blocks in which `$` is before each command, and the output below it;
 * - cells of tables that begin with commands. Each code in the column 'you see' is a part of the output.
 */

export interface Example {
  /** The number of its first line on the page. */
  readonly line: number;
  readonly language: string;
  readonly text: string;
  /** The last lines of the output, if the page shows them. */
  shown: readonly string[];
  /** Parts of the output, in their order. */
  readonly parts: readonly string[];
}

/** A fenced block, an indented one, or the row of a table. */
const PIECE =
  /^```(?<language>\w*)\n(?<fenced>[\s\S]*?)^```\n|(?<=\n\n)(?<indented>(?: {4}.*\n|\n(?= {4}))+)|^\|(?<row>.*)\|\n/gm;
/** Commands that print nothing, the last one perhaps with an output. */
const TYPED = /((?:^\$ (?:.*\\\n)*.*\n+)+)((?:(?!\$ ).*\n)*)/gm;
/** Codes at the beginning of a cell, below a title. */
const CODES = /^(?:\*\*[^*]+\*\* <br> )?((?:`[^`]+`(?: <br> )?)+)/;
/** What tells a command from other codes. */
const COMMAND =
  /^(?:[A-Z\d_]+=\S* )*(?:curl|docker|fault|kubectl|make|node|npm|npx|post|replicated-log) /;

const codesOf = (cell = '') => [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);

/** The examples of a block in which `$` is before each command. */
function examplesTyped(code: string, firstLine: number): Example[] {
  return [...`${code}\n`.matchAll(TYPED)].map(
    ({ 0: _, 1: commands = '', 2: output = '', index }) => ({
      line: firstLine + code.slice(0, index).split('\n').length - 1,
      language: 'sh',
      text: commands.replaceAll(/^\$ /gm, '').trim(),
      shown: output.split('\n').filter((line) => line !== ''),
      parts: [],
    }),
  );
}

/** The examples of the text of a page, from top to bottom. */
export function examplesOf(text: string): Example[] {
  const examples: Example[] = [];
  /** The piece before: where it ended, and its example. */
  let [end, above]: [number, Example | null] = [0, null];
  let head: string[] = [];
  for (const { 0: piece, index, groups = {} } of text.matchAll(PIECE)) {
    const { language = 'sh', fenced, indented, row } = groups;
    const between = text.slice(end, index);
    const line = text.slice(0, index).split('\n').length;
    let example: Example | null = null;
    if (row !== undefined) {
      const cells = row.split(/(?<!\\)\|/).map((cell) => cell.trim().replaceAll('\\|', '|'));
      if (between !== '') head = cells;
      const commands = cells
        .map((cell) => codesOf(CODES.exec(cell)?.[1]))
        .find(([first = '']) => COMMAND.test(first));
      const parts = codesOf(cells[head.indexOf('you see')]);
      if (commands) example = { line, language, text: commands.join('\n'), shown: [], parts };
    } else if (indented !== undefined || ['sh', 'console', 'js', 'python'].includes(language)) {
      const code = (fenced ?? indented?.replaceAll(/^ {4}/gm, '') ?? '').trim();
      const kind = language === 'sh' && code.startsWith('import ') ? 'js' : language;
      if (code.startsWith('$ ')) examples.push(...examplesTyped(code, line));
      else example = { line, language: kind, text: code, shown: [], parts: [] };
    } else if (above !== null && between === '\n') {
      above.shown = (fenced ?? '').trimEnd().split('\n');
    }
    if (example !== null) examples.push(example);
    [end, above] = [index + piece.length, example];
  }
  return examples;
}
