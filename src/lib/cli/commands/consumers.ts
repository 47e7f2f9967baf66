/** `replicated-log consumers`: lists the consumers, handles their dead letters, and pauses, resumes, resets or deletes one. */
import type { ConsumerInfo, ReplicatedLogClient, Retry } from '../../../client.ts';
import { isRetryable } from '../../client/errors.ts';
import { escapeControls, printableJson } from '../../runtime/logging/printable.ts';
import { parseConsumerName } from '../../wire/consumer-requests.ts';
import { createClient, explainNoAnswer, NODES, THRESHOLDS, TOKEN_NOTE } from '../cluster.ts';
import type { Call, Command } from '../command.ts';
import { RESET_OPTIONS, reset, setPaused } from '../consumer-controls.ts';
import { formatDuration } from '../duration.ts';
import { EXIT, note, UsageError } from '../errors.ts';
import { Output, printResult } from '../output.ts';
import { table } from '../table.ts';

/** How much of a message or an error the table of dead letters shows, in characters. */
const CELL_LENGTH_MAX = 60;
const COLUMNS = [
  'name',
  'backlog',
  'in-flight',
  'dead',
  'skipped',
  'lag',
  'tags',
  'order-by',
] as const;
const DELAY_COLUMNS = ['delay', 'delayed', 'paused'] as const;
const USAGE =
  'expected consumers, or consumers followed by dead NAME, retry NAME [SEQ...], discard NAME SEQ..., pause NAME, resume NAME, reset NAME or delete NAME';

export const consumers: Command = {
  name: 'consumers',
  summary: 'list the consumers, handle dead letters, or pause, reset or delete a consumer',
  operands: '[ACTION NAME [SEQ...]]',
  options: { ...RESET_OPTIONS, ...NODES },
  notes: `ACTION is dead, retry, discard, pause, resume, reset or delete. Without one, the consumers are listed.
A dead letter is a message that has used up its attempts, or has failed permanently. dead lists them, retry delivers them again (all, if no SEQ is given), and discard acknowledges them without a delivery.
pause stops the deliveries until resume. Workers keep waiting, and their running commands finish.
reset moves the consumer to --from or --since, and forgets what is in flight, delayed or dead. Workers keep running. To process the log again: consumers reset NAME --from start
${TOKEN_NOTE}`,

  async run(call) {
    const [action, name, ...rest] = call.operands;
    // Otherwise `delete NAME --dry-run` would delete.
    const misplaced = Object.keys(RESET_OPTIONS).find((option) => call.has(option));
    if (misplaced !== undefined && action !== 'reset')
      throw new UsageError(`--${misplaced} applies only to consumers reset NAME`);
    const onRetry = ({ failingMs, pauseMs, error }: Retry) => {
      if (failingMs + pauseMs > THRESHOLDS.unreachableMs) throw error;
    };
    const client = createClient(call, { onRetry });
    const seqs = rest.map(Number);
    try {
      if (action === undefined) await list(call, client);
      else if (name === undefined || !rest.every((seq) => /^[1-9]\d{0,14}$/.test(seq)))
        throw new UsageError(USAGE);
      else await act(call, client, action, requireName(name), seqs);
    } catch (cause) {
      const error = await explainNoAnswer(call, cause);
      // A master may have applied a change that it could not confirm.
      const isChange = ['pause', 'resume', 'reset'].includes(action ?? '') && !call.has('dry-run');
      if (isChange && isRetryable(error)) error.message += `; the ${action} may have taken effect`;
      throw error;
    }
    return EXIT.done;
  },
};

/** Returns the name of a consumer, or throws a UsageError with the rule that it breaks. */
export function requireName(name: string): string {
  try {
    return parseConsumerName(name);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

async function act(
  call: Call,
  client: ReplicatedLogClient,
  action: string,
  name: string,
  seqs: readonly number[],
): Promise<void> {
  const hasSeqs = seqs.length > 0;
  if (action === 'dead' && !hasSeqs) await listDead(call, client, name);
  else if (action === 'retry') {
    const retried = await client.retryDeadLetters(name, { seqs: hasSeqs ? seqs : undefined });
    await printResult(call, { name, retried }, `dead letters retried: ${retried}`);
  } else if (action === 'discard' && hasSeqs) {
    const letters = (await client.deadLetters(name)).filter(({ seq }) => seqs.includes(seq));
    await client.discardDeadLetters(name, letters);
    const discarded = letters.length;
    await printResult(call, { name, discarded }, `dead letters discarded: ${discarded}`);
  } else if ((action === 'pause' || action === 'resume') && !hasSeqs) {
    await setPaused(call, client, name, action);
  } else if (action === 'reset') {
    if (hasSeqs) throw new UsageError(`reset takes its seq as an option: --from ${seqs[0]}`);
    await reset(call, client, name);
  } else if (action === 'delete' && !hasSeqs) {
    await client.deleteConsumer(name);
    await printResult(call, { name, deleted: true }, `deleted the consumer ${name}`);
  } else throw new UsageError(USAGE);
}

async function list(call: Call, client: ReplicatedLogClient): Promise<void> {
  const all = await client.consumers();
  // Scripts select the columns by position, also from the end, so the newer ones appear only when they are used.
  const usesDelays = all.some(({ delayMs, paused }) => delayMs || paused);
  const fields = [...COLUMNS, ...(usesDelays ? DELAY_COLUMNS : [])];
  await printList(call, all, table(all.map(formatRow), fields));
  for (const { name, stopped } of call.isJson ? [] : all)
    if (stopped !== undefined) note(`consumer ${name}: ${stopped}`);
}

function formatRow(info: ConsumerInfo) {
  const { tags, inFlight, lagMs, orderBy } = info;
  const filter = tags?.join(Array.isArray(tags[0]) ? ' or ' : ',');
  const lag = `${(lagMs / 1000).toFixed(1)}s`;
  const paused = info.paused ? 'yes' : 'no';
  const delay = info.delayMs ? formatDuration(info.delayMs) : null;
  return { ...info, tags: filter, 'in-flight': inFlight, lag, 'order-by': orderBy, delay, paused };
}

async function listDead(call: Call, client: ReplicatedLogClient, name: string): Promise<void> {
  const letters = await client.deadLetters(name);
  const rows = letters.map(({ seq, attempt, error, message = '-' }) => {
    return { seq, attempts: attempt, error: formatCell(error), message: formatCell(message) };
  });
  await printList(call, letters, table(rows, ['seq', 'attempts', 'error', 'message']));
}

function formatCell(text: string): string {
  const start = text.slice(0, CELL_LENGTH_MAX).toWellFormed().replace(/\s/g, ' ');
  return text.length > CELL_LENGTH_MAX ? `${start}...` : start;
}

/** Prints one line of JSON for each item, or the table. */
async function printList(call: Call, items: readonly object[], text: string): Promise<void> {
  const output = new Output();
  const lines = call.isJson ? items.map((item) => printableJson(item)) : [escapeControls(text)];
  for (const line of lines) await output.line(line);
  await output.end();
}
