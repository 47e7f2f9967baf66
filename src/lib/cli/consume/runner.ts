/** Runs the program for each message, and decides whether its end is an ack, a nack, a snooze or a release. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { constants } from 'node:os';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import type { Delivery } from '../../../client.ts';
import { isOutputClosed } from '../../platform/closed-output.ts';
import { signalTree } from '../../platform/process-tree.ts';
import { CommandError, EXIT } from '../errors.ts';
import { startChild } from './child.ts';
import { chooseOutcomePath, takeOutcome } from './outcome.ts';
import { StartFailures } from './start-failures.ts';

/** What a shell or `env` means by these exit codes. */
const NOT_STARTED: Readonly<Record<number, string>> = {
  [EXIT.notExecutable]: 'a command is not executable',
  [EXIT.notFound]: 'a command was not found',
};
/** A shell exits with this code plus the number of the signal that has killed its command. */
const SIGNAL_EXIT_BASE = 128;
/** How long after a program the worker may get a signal that was sent to both, in ms. */
const SIGNAL_DELAY_MS = 1000;
/** The same for an exit that shows no signal. It is short, because every ordinary failure waits for it. */
const HANDLED_SIGNAL_DELAY_MS = 50;
/** After this long without a new message, the consumer seems to have none, in ms. */
const IDLE_MS = 2000;

interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

interface Run extends Exit {
  /** What the program's outcome file asks for, as the error to throw; null if the exit decides. */
  readonly outcome: Error | null;
}

export class Runner {
  /** Why the program cannot be started; null if it can. */
  startError: CommandError | null = null;
  /** Whether the worker has stopped because its output has no reader. */
  isPipeBroken = false;
  readonly #name: string;
  readonly #line: readonly string[];
  readonly #stop = new AbortController();
  readonly #stopSignals = new Set<NodeJS.Signals>();
  readonly #children = new Set<ChildProcess>();
  /** Emits `exit` when a child has left `#children`. */
  readonly #events = new EventEmitter().setMaxListeners(0);
  readonly #startFailures = new StartFailures();
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param line the program and its arguments */
  constructor(name: string, line: readonly string[]) {
    this.#name = name;
    this.#line = line;
  }

  /** Stops the worker. A handler that throws its reason releases the message. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  get isBusy(): boolean {
    return this.#children.size > 0;
  }

  /** The messages that have lost an attempt because the program cannot be started. */
  get blamelessSeqs(): number[] {
    return this.startError === null ? [] : this.#startFailures.seqs;
  }

  /** Stops gracefully. */
  stop(signal: NodeJS.Signals): void {
    this.#stopSignals.add(signal);
    this.#stop.abort();
  }

  stopForBrokenPipe(): void {
    // Ctrl-C also ends the rest of the pipeline.
    this.isPipeBroken ||= !this.signal.aborted;
    this.#stop.abort();
  }

  /** Passes a signal to the running programs. */
  interrupt(signal: NodeJS.Signals): void {
    for (const child of this.#children) signalTree(child, signal);
  }

  /**
   * Resolves if the program exits with 0, and has written no outcome.
   * @param timeout kills the program
   * @param variables further environment variables of the program
   */
  async run(entry: Delivery, timeout: AbortSignal | null, variables = {}): Promise<void> {
    const { outcome, ...exit } = await this.#spawn(entry, timeout, variables).catch(
      (error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT')
          this.#stopNotStarted('it or its interpreter was not found', EXIT.notFound);
        else
          this.#stopNotStarted(
            error.code === 'EACCES' ? 'it is not executable' : error.message,
            EXIT.notExecutable,
          );
        throw this.signal.reason;
      },
    );
    if (outcome !== null) throw removeStack(outcome);
    if (exit.code === 0) return;
    if (await this.#isBlameless(exit)) throw this.signal.reason;
    throw removeStack(new Error(describeExit(exit)));
  }

  async #spawn(entry: Delivery, timeout: AbortSignal | null, variables: object): Promise<Run> {
    const outcomePath = chooseOutcomePath();
    const env = {
      ...process.env,
      ...variables,
      REPLICATED_LOG_CONSUMER: this.#name,
      REPLICATED_LOG_SEQ: String(entry.seq),
      REPLICATED_LOG_TIME: entry.time ?? '',
      REPLICATED_LOG_TAGS: entry.tags?.join() ?? '',
      REPLICATED_LOG_BY: entry.by ?? '',
      REPLICATED_LOG_ATTEMPT: String(entry.attempt),
      REPLICATED_LOG_IDEMPOTENCY_KEY: entry.idempotencyKey,
      REPLICATED_LOG_OUTCOME: outcomePath,
    };
    const child = startChild(this.#line, env, entry.message);
    // The message is delivered again without waiting for the program, so the program gets no time to clean up.
    const kill = () => signalTree(child, 'SIGKILL');
    timeout?.addEventListener('abort', kill);
    this.#children.add(child);
    try {
      const [code, signal] = await once(child, 'exit');
      const outcome = takeOutcome(outcomePath);
      if (outcome !== null || !(code in NOT_STARTED)) this.#startFailures.noteRun();
      else if (this.#startFailures.noteFailure(entry)) this.#restartIdleTimer(code);
      return { code, signal, outcome };
    } finally {
      timeout?.removeEventListener('abort', kill);
      this.#children.delete(child);
      this.#events.emit('exit');
    }
  }

  /** Whether a failure is not the fault of its message. If so, the worker is stopping. */
  async #isBlameless(exit: Exit): Promise<boolean> {
    if (exit.code !== null && exit.code in NOT_STARTED && (await this.#isBroken())) {
      this.#stopBroken(exit.code);
      return true;
    }
    const signal = findSignal(exit);
    if (isOutputClosed(signal === 'SIGPIPE')) {
      this.stopForBrokenPipe();
      return true;
    }
    const isStopSignal = signal === 'SIGTERM' || signal === 'SIGINT';
    await this.#waitForStop(isStopSignal ? SIGNAL_DELAY_MS : HANDLED_SIGNAL_DELAY_MS);
    // systemd sends SIGTERM to all processes, and a program that handles it may exit with any code.
    if (this.#stopSignals.has('SIGTERM')) return true;
    // After SIGHUP the terminal is closed, so a program fails when it prints.
    return this.#stopSignals.has('SIGHUP') || (signal !== null && this.#stopSignals.has(signal));
  }

  /**
   * Waits up to `ms` for the worker's own signal. Node may report a program's exit first even if the worker was signalled
   * first, because different threads can receive that signal and SIGCHLD.
   */
  async #waitForStop(ms: number): Promise<void> {
    await sleep(ms, null, { signal: this.signal }).catch(() => {});
    // After a stall, timers run before the signals that arrived meanwhile.
    await setImmediate();
  }

  /** Waits for the running programs, because any of them may show that the program works. */
  async #isBroken(): Promise<boolean> {
    while (this.#startFailures.isBroken && this.isBusy) await once(this.#events, 'exit');
    return this.#startFailures.isBroken;
  }

  #restartIdleTimer(code: number): void {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => {
      if (!this.#startFailures.isBrokenIfIdle || this.signal.aborted) return;
      if (this.isBusy) this.#restartIdleTimer(code);
      else this.#stopBroken(code);
    }, IDLE_MS);
  }

  #stopBroken(code: number): void {
    const count = this.#startFailures.seqs.length;
    this.#stopNotStarted(
      `${describeExit({ code, signal: null })} for ${count} messages in a row`,
      code,
    );
  }

  /** Stops the worker, because every other message would fail too. */
  #stopNotStarted(cause: string, exitCode: number): void {
    this.startError ??= new CommandError(`cannot run ${this.#line[0]}: ${cause}`, exitCode);
    this.#stop.abort();
  }
}

/** The worker's stack says nothing about the program. */
function removeStack(error: Error): Error {
  return Object.assign(error, { stack: '' });
}

/** The signal that has killed the program, or the last command of a script; null if there is none. */
function findSignal({ code, signal }: Exit): NodeJS.Signals | null {
  const [name] =
    Object.entries(constants.signals).find(([, number]) => code === SIGNAL_EXIT_BASE + number) ??
    [];
  return signal ?? (name as NodeJS.Signals | undefined) ?? null;
}

/** The error of a nack, which a dead letter keeps. */
function describeExit(exit: Exit): string {
  if (exit.code === null) return `killed by ${exit.signal}`;
  const meaning = NOT_STARTED[exit.code] ?? findSignal(exit);
  return `exit code ${exit.code}${meaning === null ? '' : ` (${meaning})`}`;
}
