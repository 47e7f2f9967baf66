/** What commands print before they drop work, and the countdown before a likely mistake. */
import { setTimeout as sleep } from 'node:timers/promises';
import { printableJson } from '../server/runtime/logging/printable.ts';
import type { Call, Options } from './command.ts';
import { CommandError, EXIT, note } from './errors.ts';
import { describeTime, formatCapped, StatusLine } from './output.ts';

/** How long a change waits for the counts that it prints, in ms. */
export const PREVIEW_TIMEOUT_MS = 5000;
const COUNTDOWN_SECONDS = 10;

export const YES: Options = {
  yes: {
    value: null,
    short: 'y',
    help: `skip the countdown of ${COUNTDOWN_SECONDS} s that follows a warning on a terminal`,
  },
};

export class LossNotice {
  readonly #call: Call;
  readonly #action: 'reset' | 'trim' | 'change';
  readonly #notes: string[] = [];
  /** The notes that report a loss. */
  readonly #losses: string[] = [];
  readonly #warnings: string[] = [];

  constructor(call: Call, action: 'reset' | 'trim' | 'change') {
    this.#call = call;
    this.#action = action;
  }

  add(text: string): void {
    this.#notes.push(text);
  }

  warn(text: string): void {
    this.#warnings.push(text);
  }

  addTime(option: string, time: Date): void {
    this.add(`--${option} is ${describeTime(time)}`);
  }

  addLoss(name: string, count: number | null): void {
    const verb = this.#call.has('dry-run') ? 'would lose' : 'loses';
    const text =
      count === null
        ? `the unfinished messages of the consumer ${name} could not be counted`
        : `consumer ${name} ${verb} ${formatUnfinished(count)}`;
    this.add(text);
    if (count) this.#losses.push(text);
  }

  /** Scripts treat any text on stderr as a problem, so they get only losses, and warnings with their context. */
  print(isFull: boolean = process.stderr.isTTY): void {
    const warnings = this.#warnings;
    const notes = isFull || warnings.length > 0 ? this.#notes : this.#losses;
    if (!isFull && notes.length + warnings.length === 0) return;
    if (this.#call.isJson) process.stderr.write(`${printableJson({ notes, warnings })}\n`);
    else for (const text of [...notes, ...warnings.map((one) => `warning: ${one}`)]) note(text);
  }

  /** Prints the notice, and makes the change unless Ctrl-C ends the countdown. */
  async apply<Result>(change: () => Promise<Result>): Promise<Result> {
    const { isTTY } = process.stderr;
    // After a failure, a script parses all of stderr as one JSON error.
    const isDeferred = this.#call.isJson && !isTTY;
    if (!isDeferred) this.print();
    if (isTTY && this.#warnings.length > 0 && !this.#call.has('yes')) await this.#countDown();
    const result = await change();
    if (isDeferred) this.print();
    return result;
  }

  async #countDown(): Promise<void> {
    const line = new StatusLine();
    const interrupt = new AbortController();
    const onSignal = () => interrupt.abort();
    // Without a handler, the first process of a container would ignore Ctrl-C.
    process.on('SIGINT', onSignal);
    try {
      for (let seconds = COUNTDOWN_SECONDS; seconds > 0; seconds -= 1) {
        line.show(
          `the ${this.#action} begins in ${seconds} s; Ctrl-C cancels it, and --yes skips this wait`,
        );
        await sleep(1000, undefined, { signal: interrupt.signal });
      }
    } catch {
      throw new CommandError(
        `the ${this.#action} is cancelled, and nothing has changed`,
        EXIT.interrupted,
      );
    } finally {
      process.off('SIGINT', onSignal);
      line.clear();
    }
  }
}

export function formatUnfinished(count: number): string {
  return `${formatCapped(count)} unfinished message${count === 1 ? '' : 's'}`;
}
