/**
 * Extracts the examples from a Markdown page: the code that a user pastes, and its expected output.
 * There are three forms:
 *
 * - Code blocks. Indented and `sh` blocks are commands; `js` and `python` blocks, and blocks that
 *   start with an import, are programs. A block directly below is the end of the output, in which
 *   `...` matches anything.
 * - Transcripts (`console` blocks), with `$` before each command
 *   and its output below.
 * - Table cells that start with commands.
 */

export interface Example {
  /** The line number on the page at which the example starts. */
  readonly line: number;
  readonly language: string;
  readonly text: string;
  /** The last lines of the output, if the page shows them. */
  shown: readonly string[];
}

/** A fenced block, an indented block, or a table row. */
const BLOCK =
  /^```(?<language>\w*)\n(?<fenced>[\s\S]*?)^```\n|(?<=\n\n)(?<indented>(?: {4}.*\n|\n(?= {4}))+)|^\|(?<row>.*)\|\n/gm;
/** Consecutive `$` commands, followed by the output of the last one, if it is shown. */
const PROMPTED = /((?:^\$ (?:.*\\\n)*.*\n+)+)((?:(?!\$ ).*\n)*)/gm;
/** The code spans at the start of a cell, after an optional bold title. */
const LEADING_CODE_SPANS = /^(?:\*\*[^*]+\*\* <br> )?((?:`[^`]+`(?: <br> )?)+)/;
/** Distinguishes a command from other code spans. */
const COMMAND =
  /^(?:[A-Z\d_]+=\S* )*(?:curl|docker|fault|kubectl|make|node|npm|npx|post|replicated-log) /;

const codeSpansOf = (cell = '') => [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);

/** Splits a transcript into examples, each of which ends with the output that is shown. */
function transcriptExamples(code: string, firstLine: number): Example[] {
  return [...`${code}\n`.matchAll(PROMPTED)].map(
    ({ 0: _, 1: commands = '', 2: output = '', index }) => ({
      line: firstLine + code.slice(0, index).split('\n').length - 1,
      language: 'sh',
      text: commands.replaceAll(/^\$ /gm, '').trim(),
      shown: output.split('\n').filter((line) => line !== ''),
    }),
  );
}

/** The examples in a page's text, from top to bottom. */
export function examplesOf(text: string): Example[] {
  const examples: Example[] = [];
  /** The end offset of the previous block, and its example. */
  let [end, above]: [number, Example | null] = [0, null];
  for (const { 0: block, index, groups = {} } of text.matchAll(BLOCK)) {
    const { language = 'sh', fenced, indented, row } = groups;
    const between = text.slice(end, index);
    const line = text.slice(0, index).split('\n').length;
    let example: Example | null = null;
    if (row !== undefined) {
      const cells = row.split(/(?<!\\)\|/).map((cell) => cell.trim().replaceAll('\\|', '|'));
      const commands = cells
        .map((cell) => codeSpansOf(LEADING_CODE_SPANS.exec(cell)?.[1]))
        .find(([first = '']) => COMMAND.test(first));
      if (commands) example = { line, language, text: commands.join('\n'), shown: [] };
    } else if (indented !== undefined || ['sh', 'console', 'js', 'python'].includes(language)) {
      const code = (fenced ?? indented?.replaceAll(/^ {4}/gm, '') ?? '').trim();
      const kind = language === 'sh' && code.startsWith('import ') ? 'js' : language;
      if (code.startsWith('$ ')) examples.push(...transcriptExamples(code, line));
      else example = { line, language: kind, text: code, shown: [] };
    } else if (above !== null && between === '\n') {
      above.shown = (fenced ?? '').trimEnd().split('\n');
    }
    if (example !== null) examples.push(example);
    [end, above] = [index + block.length, example];
  }
  return examples;
}
