/** `replicated-log consume`: a worker that runs a program for each message of a consumer. */

import type { ConsumeOptions, ReplicatedLogClient } from '../../../client.ts';
import { DELAY_MS_MAX, NACK_DELAY_MS_MAX, RATE_MAX } from '../../protocol/consumers/limits.ts';
import type { SettingName } from '../../protocol/consumers/settings.ts';
import { type CommandContext, PASSES_PREFERENCES } from '../../sdk/client/consume/handler-run.ts';
import { expiredText, failedText, skippedText } from '../../sdk/client/consume/reports.ts';
import type { Delivery, HandlerContext } from '../../sdk/client/consume/types.ts';
import { printableJson } from '../../server/runtime/logging/printable.ts';
import { supportNohup } from '../../server/runtime/process/signals.ts';
import { createClient, NODES, TOKEN_NOTE } from '../cluster.ts';
import type { Call, Command } from '../command.ts';
import { buildResultVariables } from '../consume/result-variables.ts';
import { Runner } from '../consume/runner.ts';
import { handleStopSignals } from '../consume/stop-signals.ts';
import { formatDuration } from '../duration.ts';
import { EXIT, note, UsageError } from '../errors.ts';
import { FILTER, parseFilterFlag } from '../tags.ts';
import { requireName } from './consumers.ts';

/** How long an exiting worker tries to retry dead letters, in ms. */
const RETRY_TIMEOUT_MS = 10_000;

/** Prints the text, or with `--json` the fields. */
type Report = (text: string, fields: object) => void;

export const consume: Command = {
  name: 'consume',
  tokenVariable: 'APPEND_TOKEN',
  summary: 'run a program for each message, sharing the work with other workers',
  operands: 'NAME -- COMMAND [ARGUMENT...]',
  verbatimFrom: 1,
  options: {
    ...FILTER,
    from: { value: 'SEQ', help: "start at this seq, or at 'end'; default: the start of the log" },
    'order-by': {
      value: 'PREFIX',
      help: 'process messages in order if their first tag with this prefix is the same',
    },
    delay: {
      value: 'DURATION',
      help: 'deliver each message this long after its append, such as 30m; default 0',
    },
    'retry-delay': {
      value: 'DURATION',
      help: 'wait this long after the first failure, and twice as long after each further one; default 1s',
    },
    concurrency: { value: 'N', help: 'run up to N commands at once; default 1' },
    'ack-timeout': {
      value: 'DURATION',
      help: 'redeliver the messages of a worker that has been unresponsive for this long; default 30s',
    },
    'max-attempts': { value: 'N', help: 'a message is a dead letter after N failures; default 5' },
    'max-in-flight': {
      value: 'N',
      help: 'the limit of unfinished messages at all workers together; default 1000',
    },
    'max-per-minute': {
      value: 'N',
      help: 'the rate limit of all workers together, including retries; default 0: no limit',
    },
    'max-per-key-per-minute': { value: 'N', help: 'the same limit for each key of --order-by' },
    'handler-timeout': {
      value: 'DURATION',
      help: 'kill a command and its descendants after this long, as a failed attempt; default: no limit',
    },
    'hold-retention': { value: null, help: 'make retention wait for this consumer' },
    'no-hold-retention': {
      value: null,
      help: 'end that hold; with neither flag it stays as it is',
    },
    ...NODES,
  },
  notes: `Creates the consumer NAME if necessary, and runs until Ctrl-C, which lets running commands finish. A second Ctrl-C interrupts them.
COMMAND runs without a shell, and gets the message on stdin. Exit code 0 acknowledges the message; otherwise it is retried. If COMMAND cannot be started, or its output is a broken pipe, the worker releases the message and exits.
COMMAND can override its exit code by writing to the file $REPLICATED_LOG_OUTCOME: 'snooze DURATION' postpones the message without using an attempt, and 'permanent [REASON]' makes it a dead letter at once.
A DURATION is in seconds, or has units: 500ms, 30m, 1h30m, 2d. Without --delay, --retry-delay or a rate limit, an existing consumer keeps its value.
The message has no final newline, so a shell script reads it with message=$(cat), not with read.
The environment of COMMAND also has REPLICATED_LOG_CONSUMER, REPLICATED_LOG_SEQ, REPLICATED_LOG_TIME, REPLICATED_LOG_TAGS, REPLICATED_LOG_BY, REPLICATED_LOG_ATTEMPT and REPLICATED_LOG_IDEMPOTENCY_KEY.
${TOKEN_NOTE}`,

  async run(call) {
    const [name, program, ...args] = call.operands;
    if (name === undefined || !program || call.literalCount !== args.length + 1)
      throw new UsageError(
        'expected consume NAME -- COMMAND, such as: consume mailer -- ./send.sh',
      );
    requireName(name);
    const report = createReport(call, name);
    const options = {
      ...parseSettingFlags(call),
      ...createCallbacks(report, call.has('order-by')),
    };
    const client = createClient(call);
    supportNohup();
    // Fails fast if no node responds at startup. After that, the worker retries without limit.
    await client.health();
    reportDelay(options, report);
    const runner = new Runner(name, [program, ...args]);
    handleStopSignals({
      stop: (signal) => runner.stop(signal),
      interrupt: (signal) => runner.interrupt(signal),
      onInterruptible() {
        if (runner.isBusy && !call.isJson)
          note('waiting for the running commands; press Ctrl-C again to interrupt them');
      },
    });
    process.stderr.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') runner.stopForBrokenPipe();
    });
    const run = (entry: Delivery, context?: HandlerContext) => {
      const { preferences, signal } = context as CommandContext;
      // Without a time limit, a command is not killed when its signal aborts.
      const timeout = options.handlerTimeoutMs === undefined ? null : signal;
      return runner.run(entry, timeout, buildResultVariables(preferences, client.nodes));
    };
    const workerOptions = { ...options, signal: runner.signal, [PASSES_PREFERENCES]: true };
    await client.consume(name, workerOptions, run);
    await retryBlameless(client, name, runner.blamelessSeqs, report);
    if (runner.startError !== null) throw runner.startError;
    return runner.isPipeBroken ? EXIT.brokenPipe : EXIT.done;
  },
};

/** Does not compile if a setting has no flag. */
function parseSettingFlags(call: Call): ConsumeOptions & Record<SettingName, unknown> {
  call.requireAtMostOne('hold-retention', 'no-hold-retention');
  const handlerTimeoutMs = call.seconds('handler-timeout');
  if (handlerTimeoutMs === 0)
    throw new UsageError('--handler-timeout must be above 0; omit it for no limit');
  const maxPerKeyPerMinute = parseRateFlag(call, 'max-per-key-per-minute');
  if (maxPerKeyPerMinute && !call.has('order-by'))
    throw new UsageError('--max-per-key-per-minute needs --order-by, which defines the keys');
  return {
    tags: parseFilterFlag(call, 'tags'),
    from: call.seqOr('from', 'end'),
    orderBy: call.text('order-by'),
    delayMs: call.duration('delay', DELAY_MS_MAX),
    retryMs: call.duration('retry-delay', NACK_DELAY_MS_MAX),
    concurrency: call.positiveInt('concurrency'),
    ackTimeoutMs: call.seconds('ack-timeout'),
    maxAttempts: call.positiveInt('max-attempts'),
    maxInFlight: call.positiveInt('max-in-flight'),
    maxPerMinute: parseRateFlag(call, 'max-per-minute'),
    maxPerKeyPerMinute,
    handlerTimeoutMs,
    holdRetention: call.has('no-hold-retention') ? false : call.has('hold-retention') || undefined,
  };
}

function parseRateFlag(call: Call, name: string): number | undefined {
  const limit = call.nonNegativeInt(name);
  if (limit === undefined || limit <= RATE_MAX) return limit;
  throw new UsageError(`--${name} must be at most ${RATE_MAX}; got '${limit}'`);
}

/** Reports go to stderr even with `--json`, because stdout belongs to the commands. */
function createReport(call: Call, name: string): Report {
  return (text, fields) => {
    if (call.isJson) process.stderr.write(`${printableJson(fields)}\n`);
    else note(`consumer ${name}: ${text}`);
  };
}

/** Replaces the client's options in a text with the flags of this command. */
function nameFlags(text: string): string {
  return text
    .replace('holdRetention', '--hold-retention')
    .replace(/(\d+) ms(?= after its )/, (_, ms) => formatDuration(Number(ms)))
    .replace(/delayMs: (\d+)/g, (_, ms) => `--delay ${formatDuration(Number(ms))}`)
    .replace(/retryMs: (\d+)/g, (_, ms) => `--retry-delay ${formatDuration(Number(ms))}`)
    .replace(/maxPerMinute:?/g, '--max-per-minute')
    .replace(/maxPerKeyPerMinute:?/g, '--max-per-key-per-minute')
    .replace('handlerTimeoutMs', '--handler-timeout');
}

function createCallbacks(report: Report, isOrdered: boolean): ConsumeOptions {
  return {
    onError: (error, entry) => {
      const { seq, attempt } = entry;
      report(failedText(error, entry), { seq, attempt, error: (error as Error).message });
    },
    onSkipped: (skipped) => report(nameFlags(skippedText(skipped)), { skipped }),
    onStopped: (stopped) => report(stopped, { stopped }),
    onExpired: (expired) => report(expiredText(expired, isOrdered), { expired }),
    onWarning: (text) => report(nameFlags(text), { warning: nameFlags(text) }),
  };
}

/** A delay makes a worker look idle, and may be a mistake: `--delay 1800000` is in seconds. */
function reportDelay({ delayMs }: ConsumeOptions, report: Report): void {
  if (delayMs)
    report(`each message is delivered ${formatDuration(delayMs)} after its append`, { delayMs });
}

/** Retries those of these messages that are dead letters. */
async function retryBlameless(
  client: ReplicatedLogClient,
  name: string,
  seqs: readonly number[],
  report: Report,
) {
  if (seqs.length === 0) return;
  await client
    .retryDeadLetters(name, { seqs, signal: AbortSignal.timeout(RETRY_TIMEOUT_MS) })
    .catch((error: Error) => {
      const warning = `messages ${seqs.join(', ')} may be dead letters, and were not retried: ${error.message}`;
      report(warning, { warning });
    });
}
