/** `replicated-log consume`: a worker that runs a program for each message of a consumer. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { ConsumeOptions, Delivery } from '../../../client.ts';
import { expiredText, failedText, skippedText } from '../../client/consume/reports.ts';
import { printableJson } from '../../runtime/logging/printable.ts';
import { createClient, NODES, TOKEN_NOTE } from '../cluster.ts';
import type { Call, Command } from '../command.ts';
import { CommandError, EXIT, note, UsageError } from '../errors.ts';
import { FILTER, parseFilterFlag } from '../tags.ts';
import { requireName } from './consumers.ts';

/** How a shell or `env` exits if it cannot execute a program, or cannot find it. */
const NOT_STARTED_CODES: readonly number[] = [EXIT.notExecutable, EXIT.notFound];
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/** In a process group of its own, a program does not get the terminal's Ctrl-C. Windows would open a console for it. */
const HAS_GROUPS = process.platform !== 'win32';

export const consume: Command = {
  name: 'consume',
  summary: 'run a program for each message, sharing the work with other workers',
  operands: 'NAME -- COMMAND [ARGUMENT...]',
  options: {
    ...FILTER,
    from: { value: 'SEQ', help: "start at this seq, or at 'end'; default: the start of the log" },
    'order-by': {
      value: 'PREFIX',
      help: 'process messages in order if their first tag with this prefix is the same',
    },
    concurrency: { value: 'N', help: 'run up to N commands at once; default 1' },
    'ack-timeout': {
      value: 'SECONDS',
      help: 'redeliver the messages of a worker that has been unresponsive for this long; default 30',
    },
    'max-attempts': { value: 'N', help: 'a message is a dead letter after N failures; default 5' },
    'max-in-flight': {
      value: 'N',
      help: 'the limit of unfinished messages at all workers together; default 1000',
    },
    'hold-retention': { value: null, help: 'make retention wait for this consumer' },
    ...NODES,
  },
  notes: `Creates the consumer NAME if necessary, and runs until Ctrl-C, which lets running commands finish. A second Ctrl-C interrupts them.
COMMAND runs without a shell, and gets the message on stdin. Exit code 0 acknowledges the message; otherwise it is retried. If COMMAND cannot be started, or exits with 126 or 127, the worker releases the message and exits.
The environment of COMMAND has REPLICATED_LOG_CONSUMER, REPLICATED_LOG_SEQ, REPLICATED_LOG_TIME, REPLICATED_LOG_TAGS, REPLICATED_LOG_ATTEMPT and REPLICATED_LOG_IDEMPOTENCY_KEY.
${TOKEN_NOTE}`,

  async run(call) {
    const [name, program, ...args] = call.operands;
    if (name === undefined || !program || call.literalCount !== args.length + 1)
      throw new UsageError(
        'expected consume NAME -- COMMAND, such as: consume mailer -- ./send.sh',
      );
    requireName(name);
    const options = { ...pickSettings(call), ...createReporters(call, name) };
    const client = createClient(call);
    // Fails fast if no node responds at startup. After that, the worker retries without limit.
    await client.health();
    const runner = new Runner(name, program, args);
    for (const signal of STOP_SIGNALS) process.on(signal, () => runner.stop(signal, call.isJson));
    await client.consume(name, { ...options, signal: runner.signal }, (entry) => runner.run(entry));
    if (runner.startError !== null) throw runner.startError;
    return EXIT.done;
  },
};

function pickSettings(call: Call): ConsumeOptions {
  const timeoutMs = call.seconds('ack-timeout');
  return {
    tags: parseFilterFlag(call, 'tags'),
    from: call.text('from') === 'end' ? 'end' : call.positiveInt('from'),
    orderBy: call.text('order-by'),
    concurrency: call.positiveInt('concurrency'),
    ackTimeoutMs: timeoutMs && Math.round(timeoutMs),
    maxAttempts: call.positiveInt('max-attempts'),
    maxInFlight: call.positiveInt('max-in-flight'),
    holdRetention: call.has('hold-retention'),
  };
}

/** Reports go to stderr even with `--json`, because stdout belongs to the commands. */
function createReporters(call: Call, name: string): ConsumeOptions {
  const report = (text: string, fields: object) => {
    if (call.isJson) process.stderr.write(`${printableJson(fields)}\n`);
    else note(`consumer ${name}: ${text}`);
  };
  return {
    onError: (error, entry) => {
      const { seq, attempt } = entry;
      report(failedText(error, entry), { seq, attempt, error: (error as Error).message });
    },
    onSkipped: (skipped) => report(skippedText(skipped), { skipped }),
    onStopped: (stopped) => report(stopped, { stopped }),
    onExpired: (expired) => report(expiredText(expired), { expired }),
  };
}

/** Runs the program for each message, and stops the worker. */
class Runner {
  /** Why the program could not be started; null if it always could. */
  startError: CommandError | null = null;
  readonly #name: string;
  readonly #program: string;
  readonly #args: readonly string[];
  readonly #stop = new AbortController();
  readonly #children = new Set<ChildProcess>();

  constructor(name: string, program: string, args: readonly string[]) {
    this.#name = name;
    this.#program = program;
    this.#args = args;
  }

  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** Stops gracefully at first. The second time, passes the signal to the programs and exits. */
  stop(signal: NodeJS.Signals, isQuiet: boolean): void {
    if (!this.signal.aborted) {
      if (this.#children.size > 0 && !isQuiet)
        note('waiting for the running commands; press Ctrl-C again to interrupt them');
      this.#stop.abort();
      return;
    }
    for (const { pid } of this.#children) {
      try {
        if (pid !== undefined) process.kill(HAS_GROUPS ? -pid : pid, signal);
      } catch {
        // It has just exited.
      }
    }
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  }

  /** Resolves if the program exits with 0. */
  async run(entry: Delivery): Promise<void> {
    const [code, signal] = await this.#spawn(entry).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT')
        throw this.#notStarted('it or its interpreter was not found', EXIT.notFound);
      const cause = error.code === 'EACCES' ? 'it is not executable' : error.message;
      throw this.#notStarted(cause, EXIT.notExecutable);
    });
    if (NOT_STARTED_CODES.includes(code)) throw this.#notStarted(`exit code ${code}`, code);
    if (code !== 0) throw new Error(signal ? `killed by ${signal}` : `exit code ${code}`);
  }

  async #spawn({ seq, time = '', tags = [], attempt, idempotencyKey, message }: Delivery) {
    const env = {
      ...process.env,
      REPLICATED_LOG_CONSUMER: this.#name,
      REPLICATED_LOG_SEQ: String(seq),
      REPLICATED_LOG_TIME: time,
      REPLICATED_LOG_TAGS: tags.join(),
      REPLICATED_LOG_ATTEMPT: String(attempt),
      REPLICATED_LOG_IDEMPOTENCY_KEY: idempotencyKey,
    };
    const child = spawn(this.#program, this.#args, {
      env,
      stdio: ['pipe', 'inherit', 'inherit'],
      detached: HAS_GROUPS,
    });
    this.#children.add(child);
    // The program need not read its input.
    child.stdin?.on('error', () => {}).end(message);
    return once(child, 'exit').finally(() => this.#children.delete(child));
  }

  /** Stops the worker, because every other message would fail too. Throwing the result releases the message. */
  #notStarted(cause: string, exitCode: number): unknown {
    this.startError ??= new CommandError(`cannot run ${this.#program}: ${cause}`, exitCode);
    this.#stop.abort();
    return this.signal.reason;
  }
}
