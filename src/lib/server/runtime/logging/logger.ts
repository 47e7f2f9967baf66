/**
 * Structured logging: one line per event on stdout, never containing message text or tokens.
 * Logging never blocks, so a process that reads stdout slowly cannot stall the node. Unread lines
 * are buffered up to a limit; further lines are dropped and counted.
 */
import { inspect } from 'node:util';
import type { LogEvent } from '../../core/rejection.ts';
import { stdoutWriter, type WriteLine } from './log-output.ts';
import { printableJson } from './printable.ts';

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];
export type LogFormat = 'pretty' | 'json';

/** The maximum size of buffered, unread lines. Further lines are dropped. */
export const LOG_UNREAD_BYTES_MAX = 4 * 1024 * 1024;

/** The longest range whose seqs a pretty line lists. */
export const LISTED_SEQS_MAX = 100;

type Fields = Readonly<Record<string, unknown>>;

export class Logger {
  /** Whether `audit` ignores the configured level. */
  auditsAtEveryLevel = false;
  readonly #nodeId: string;
  readonly #threshold: number;
  readonly #format: LogFormat;
  readonly #write: WriteLine;
  #unreadBytes = 0;
  /** Lines dropped since the last one that was written. */
  #dropped = 0;
  #onDrained: () => void = () => {};

  constructor(
    nodeId: string,
    level: LogLevel,
    format: LogFormat,
    write: WriteLine = stdoutWriter(),
  ) {
    this.#nodeId = nodeId;
    this.#threshold = LOG_LEVELS.indexOf(level);
    this.#format = format;
    this.#write = write;
  }

  /** Whether `debug` is enabled. Check it where building the fields is expensive. */
  get isVerbose(): boolean {
    return this.#threshold === 0;
  }

  debug(event: string, fields?: Fields): void {
    this.log('debug', event, fields);
  }

  info(event: string, fields?: Fields): void {
    this.log('info', event, fields);
  }

  warn(event: string, fields?: Fields): void {
    this.log('warn', event, fields);
  }

  error(event: string, fields?: Fields): void {
    this.log('error', event, fields);
  }

  /** Logs an event emitted by the core. */
  logEvent({ level, event, fields }: LogEvent): void {
    this.log(level, event, fields);
  }

  log(level: LogLevel, event: string, fields: Fields = {}): void {
    if (LOG_LEVELS.indexOf(level) >= this.#threshold) this.#line(level, event, fields);
  }

  /** Logs at `info` regardless of the configured level. */
  announce(event: string, fields: Fields): void {
    this.#line('info', event, fields);
  }

  /** Logs an administrative act at `info`. */
  audit(event: string, fields: Fields): void {
    if (this.auditsAtEveryLevel) this.announce(event, fields);
    else this.info(event, fields);
  }

  /** Resolves when all lines have been written, or after `ms`. */
  async written(ms: number): Promise<void> {
    if (this.#unreadBytes === 0) return;
    await new Promise<void>((resolve) => {
      this.#onDrained = resolve;
      setTimeout(resolve, ms);
    });
  }

  #line(level: LogLevel, event: string, fields: Fields): void {
    const time = new Date().toISOString();
    const text = (serializable: Fields): string =>
      this.#format === 'json'
        ? printableJson({ time, level, node: this.#nodeId, event, ...serializable })
        : `${time.slice(11, 23)} ${level.padEnd(5)} ${this.#nodeId}  ${event}${pretty(serializable)}${seqList(serializable)}`;
    let line: string;
    try {
      line = text(fields);
    } catch {
      // Logging must never throw, even for a bigint or a circular reference.
      line = text({ fields: inspect(fields, { customInspect: false }) });
    }
    this.#output(`${line}\n`);
  }

  #output(line: string): void {
    const bytes = Buffer.byteLength(line);
    // After the first drop, keep dropping until the count has been logged. This leaves one gap
    // instead of many.
    if (this.#dropped > 0 || this.#unreadBytes + bytes > LOG_UNREAD_BYTES_MAX) {
      this.#dropped += 1;
      return;
    }
    this.#unreadBytes += bytes;
    this.#write(line, () => {
      this.#unreadBytes -= bytes;
      if (this.#unreadBytes === 0) this.#onDrained();
      if (this.#dropped > 0 && this.#unreadBytes <= LOG_UNREAD_BYTES_MAX / 2) this.#reportDropped();
    });
  }

  #reportDropped(): void {
    const lines = this.#dropped;
    this.#dropped = 0;
    this.#line('warn', 'log-lines-dropped', { lines });
  }
}

/**
 * Formats fields as `name=value`. Strings with control characters are JSON-escaped to prevent log
 * injection.
 */
function pretty(fields: Fields): string {
  const isPlain = (value: unknown) => typeof value === 'string' && !/\p{Cc}/u.test(value);
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `  ${name}=${isPlain(value) ? value : printableJson(value)}`)
    .join('');
}

/**
 * Lists each seq of an event about several entries, so that `grep -w seq=7` also finds the frames
 * and batches that contain 7. The range is `from` to `to`, or `count` entries from `seq`.
 */
function seqList({ seq, from = seq, count = 1, to }: Fields): string {
  if (typeof from !== 'number' || typeof count !== 'number') return '';
  const length = typeof to === 'number' ? to - from + 1 : count;
  if (length < 2 || length > LISTED_SEQS_MAX) return '';
  return `  (${Array.from({ length }, (_, index) => `seq=${from + index}`).join(' ')})`;
}
