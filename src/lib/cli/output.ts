/** What the command prints: results on stdout, everything else on stderr. */
import { once } from 'node:events';
import type { Entry } from '../../client.ts';
import { escapeControls, printableJson } from '../runtime/printable.ts';
import type { Call, Options } from './command.ts';
import { CommandError, EXIT, report } from './failures.ts';

/** Characters of lines that are written at once. */
const PIECE_LENGTH = 64 * 1024;

/** Results on stdout. Lines that come in one turn of the event loop are written together. */
export class Output {
  #text = '';
  #isSoon = false;

  constructor() {
    process.stdout.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') process.exit(EXIT.readerGone);
      process.exit(report(new CommandError(`stdout: ${error.message}`, EXIT.output), false));
    });
  }

  /** Writes a line; waits while the reader is slow. */
  async line(text: string): Promise<void> {
    this.#text += `${text}\n`;
    if (this.#text.length >= PIECE_LENGTH) await this.flush();
    else if (!this.#isSoon) {
      this.#isSoon = true;
      setImmediate(() => this.flush());
    }
  }

  /** Writes all lines, and waits until the reader has room for more. */
  async flush(): Promise<void> {
    const text = this.#text;
    this.#text = '';
    this.#isSoon = false;
    if (text !== '' && !process.stdout.write(text)) await once(process.stdout, 'drain');
  }

  /** Resolves when everything has left this process. */
  async end(): Promise<void> {
    await this.flush();
    await new Promise((resolve) => process.stdout.write('', resolve));
  }
}

/** Prints the one result of a command, as JSON or in words. */
export async function printResult(call: Call, value: object, words: string): Promise<void> {
  const output = new Output();
  await output.line(call.isJson ? printableJson(value) : escapeControls(words));
  await output.end();
}

/** The option of commands that print entries. */
export const LONG: Options = {
  long: {
    value: null,
    short: 'l',
    help: 'print seq and time before each message, with tabs between',
  },
};

/**
 * An entry as JSON, or its message, with `--long` behind its seq and time: as it is, but to a terminal without the control
 * characters that could change more than its line.
 */
export function entryLine(call: Call, entry: Entry): string {
  if (call.isJson) return printableJson(entry);
  const message = process.stdout.isTTY ? escapeControls(entry.message) : entry.message;
  return call.has('long') ? `${entry.seq}\t${localTime(entry.time)}\t${message}` : message;
}

/** The time on the clock of this machine, as `--since` takes it; `-` for none. */
function localTime(time: string | undefined): string {
  if (time === undefined) return '-';
  const date = new Date(time);
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, -1).replace('T', ' ');
}

/** A line on the terminal that tells how far something is, and that the next one replaces. */
export class StatusLine {
  #isShown = false;

  show(text: string): void {
    if (!process.stderr.isTTY) return;
    // Some terminals say that they have no columns.
    const columns = process.stderr.columns || 80;
    process.stderr.write(`\r\x1b[K${text.slice(0, columns - 1)}`);
    this.#isShown = true;
  }

  clear(): void {
    if (this.#isShown) process.stderr.write('\r\x1b[K');
    this.#isShown = false;
  }
}
