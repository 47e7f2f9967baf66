/**
 * Shows the lines of several nodes in one terminal, on stderr, because stdout is for what the command itself says. Each
 * line stays whole, and they come in the order of their times, so that a message can be followed from node to node. Where
 * they are for a person, the names of the nodes make a column, on a terminal in colours.
 */
import { createInterface } from 'node:readline';

/** Green, blue, magenta: what can be read on light and dark. */
const COLOURS = [32, 34, 35];

/** How long a line waits for earlier ones of other nodes, in ms. */
const ORDER_MS = 100;

interface Line {
  readonly name: string;
  readonly text: string;
}

export class DemoLog {
  /** How each name is shown. */
  readonly #names: ReadonlyMap<string, string>;
  readonly #write: (text: string) => void;
  /** What was not printed yet. */
  #lines: Line[] = [];
  #isPrinting = false;

  constructor(names: readonly string[], write = (text: string) => void process.stderr.write(text)) {
    this.#write = write;
    const width = Math.max(...names.map((name) => name.length));
    const { NO_COLOR, TERM } = process.env;
    const isColoured = process.stderr.isTTY && !NO_COLOR && TERM !== 'dumb';
    const shown = names.map((name, index): [string, string] => {
      const text = name.padEnd(width);
      return [name, isColoured ? `\x1b[${COLOURS[index % COLOURS.length]}m${text}\x1b[0m` : text];
    });
    this.#names = new Map(shown);
    process.once('exit', () => this.#isPrinting && this.#print());
  }

  /** Takes the lines that a node writes. */
  follow(name: string, lines: NodeJS.ReadableStream): void {
    createInterface({ input: lines }).on('line', (text) => {
      this.#lines.push({ name, text });
      if (this.#isPrinting && this.#lines.length === 1) setTimeout(() => this.#print(), ORDER_MS);
    });
  }

  /** Prints all lines from now on, and those that these nodes have written before. */
  begin(names: readonly string[]): void {
    this.#lines = this.#lines.filter(({ name }) => names.includes(name));
    this.#isPrinting = true;
    this.#print();
  }

  #print(): void {
    const lines = this.#lines.sort((one, other) => timeOf(one).localeCompare(timeOf(other)));
    this.#lines = [];
    this.#write(lines.map((line) => `${this.#inColumns(line)}\n`).join(''));
  }

  /** The name follows the time and the level. A line in JSON begins otherwise, and stays as it is. */
  #inColumns({ name, text }: Line): string {
    const [start = '', found] = /^\S+ +\w+ +(\S+)/.exec(text) ?? [];
    if (found !== name) return text;
    return start.slice(0, -name.length) + this.#names.get(name) + text.slice(start.length);
  }
}

/** The time of day with which a line begins, be it in JSON or not. */
function timeOf({ text }: Line): string {
  return /\d\d:\d\d:\d\d\.\d{3}/.exec(text)?.[0] ?? '';
}
