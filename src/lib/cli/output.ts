/** CLI output: results go to stdout, everything else to stderr. */
import { once } from 'node:events';
import type { Entry } from '../../client.ts';
import { BACKLOG_MAX } from '../protocol/consumers/limits.ts';
import { escapeControls, printableJson } from '../server/runtime/logging/printable.ts';
import type { Call, Options } from './command.ts';
import { formatDistance } from './duration.ts';
import { CommandError, EXIT, reportError } from './errors.ts';

/** The buffer is flushed when it has this many characters. */
const FLUSH_LENGTH = 64 * 1024;

/** Buffered stdout. Lines from the same event loop turn share one write. */
export class Output {
  #buffer = '';
  #isFlushScheduled = false;

  constructor() {
    process.stdout.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') process.exit(EXIT.brokenPipe);
      process.exit(reportError(new CommandError(`stdout: ${error.message}`, EXIT.output), false));
    });
  }

  /** Writes a line, with back-pressure. */
  async line(text: string): Promise<void> {
    this.#buffer += `${text}\n`;
    if (this.#buffer.length >= FLUSH_LENGTH) await this.flush();
    else if (!this.#isFlushScheduled) {
      this.#isFlushScheduled = true;
      setImmediate(() => this.flush());
    }
  }

  /** Writes the buffered lines, and waits for `drain` if stdout is full. */
  async flush(): Promise<void> {
    const text = this.#buffer;
    this.#buffer = '';
    this.#isFlushScheduled = false;
    if (text !== '' && !process.stdout.write(text)) await once(process.stdout, 'drain');
  }

  /** Resolves when all output has been handed to the OS. */
  async end(): Promise<void> {
    await this.flush();
    await new Promise((resolve) => process.stdout.write('', resolve));
  }
}

/** Prints the single result of a command, as JSON or as text. */
export async function printResult(call: Call, value: object, text: string): Promise<void> {
  const output = new Output();
  await output.line(call.isJson ? printableJson(value) : escapeControls(text));
  await output.end();
}

/** Prints one line of JSON for each item, or the table. */
export async function printList(call: Call, items: readonly object[], text: string): Promise<void> {
  const output = new Output();
  const lines = call.isJson ? items.map((item) => printableJson(item)) : [escapeControls(text)];
  for (const line of lines) await output.line(line);
  await output.end();
}

/** Formats a count of a consumer's messages. Nodes stop counting them at a limit. */
export function formatCapped(count: number): string {
  return count >= BACKLOG_MAX ? `${count} or more` : String(count);
}

/** Formats a count with its noun, such as `1 segment` or `1,200 messages`. */
export function formatCount(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats the seqs of a stored log, such as `seq 1 to 5`. */
export function formatRange({ start, length }: { start: number; length: number }): string {
  return length < start ? 'no messages' : `seq ${start} to ${length}`;
}

/** The options that select the columns of printed entries. */
export const COLUMNS: Options = {
  long: {
    value: null,
    short: 'l',
    help: 'print seq and time before each message, separated by tabs',
  },
  'show-tags': {
    value: null,
    help: 'print the tags before each message, joined by commas and followed by a tab',
  },
  'show-writer': {
    value: null,
    help: 'print the name of the token that appended each message, or -, before its tags',
  },
};

/**
 * Formats an entry as JSON, or as its message, preceded by seq and time with `--long`, its writer with
 * `--show-writer` and its tags with `--show-tags`. On a terminal, control characters are escaped so
 * that a message cannot affect anything beyond its own line.
 */
export function entryLine(call: Call, entry: Entry): string {
  if (call.isJson) return printableJson(entry);
  const message = process.stdout.isTTY ? escapeControls(entry.message) : entry.message;
  const tagged = call.has('show-tags')
    ? `${escapeControls(entry.tags?.join() ?? '')}\t${message}`
    : message;
  const text = call.has('show-writer') ? `${escapeControls(entry.by ?? '-')}\t${tagged}` : tagged;
  return call.has('long') ? `${entry.seq}\t${localTime(entry.time)}\t${text}` : text;
}

/** Formats a time in the local zone, in a form that `--since` accepts; `-` if there is no time. */
function localTime(time: string | undefined): string {
  if (time === undefined) return '-';
  const date = new Date(time);
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, -1).replace('T', ' ');
}

/** Formats a time so that a wrong zone is noticed: `2026-12-24 18:00:00 +01:00 (2026-12-24T17:00:00.000Z, 2h ago)`. */
export function describeTime(time: Date): string {
  const utc = time.toISOString();
  const offsetMinutes = -time.getTimezoneOffset();
  const offset = new Date(Math.abs(offsetMinutes) * 60_000).toISOString().slice(11, 16);
  const local = `${localTime(utc).slice(0, -4)} ${offsetMinutes < 0 ? '-' : '+'}${offset}`;
  return `${local} (${utc}, ${formatDistance(time.getTime() - Date.now())})`;
}

/** A progress line on the terminal, overwritten by each update. */
export class StatusLine {
  #isShown = false;

  show(text: string): void {
    if (!process.stderr.isTTY) return;
    // Some terminals report 0 columns.
    const columns = process.stderr.columns || 80;
    process.stderr.write(`\r\x1b[K${text.slice(0, columns - 1)}`);
    this.#isShown = true;
  }

  clear(): void {
    if (this.#isShown) process.stderr.write('\r\x1b[K');
    this.#isShown = false;
  }
}
