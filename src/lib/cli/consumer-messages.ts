/** `replicated-log consumers pending`, `dead`, `message`, `retry` and `discard`. */

import type { PendingMessage } from '../../client.ts';
import { PENDING_STATES } from '../protocol/consumers/pending-states.ts';
import type { Call } from './command.ts';
import type { ActionCall } from './consumer-controls.ts';
import { formatDistance } from './duration.ts';
import { CommandError, EXIT, note, UsageError } from './errors.ts';
import { printList, printResult } from './output.ts';
import { table } from './table.ts';
import { parseFilterFlag, parseKeyFlag } from './tags.ts';

/** How much of a message or an error a table shows, in characters. */
const CELL_LENGTH_MAX = 60;

export async function listPending({ call, client, name }: ActionCall): Promise<void> {
  const state = call.oneOf('state', PENDING_STATES);
  const key = parseKeyFlag(call);
  if (state === 'blocked' && key === undefined)
    throw new UsageError('--state blocked needs --key KEY');
  const messages = await client.pendingMessages(name, { ...parseListFlags(call), state, key });
  const now = Date.now();
  const rows = messages.map((one) => {
    const due = one.dueAt && formatDistance(Date.parse(one.dueAt) - now);
    return { ...formatRow(one), state: one.state, key: one.key, due };
  });
  const columns = ['seq', 'state', 'key', 'attempts', 'due', 'error', 'by', 'message'] as const;
  await printList(call, messages, table(rows, columns, 'by'));
  if (!call.isJson && key === undefined && messages.some((one) => one.key !== undefined))
    note('--key KEY also lists the messages that wait behind one of these');
}

export async function listDead({ call, client, name }: ActionCall): Promise<void> {
  const letters = await client.deadLetters(name, parseListFlags(call));
  await printList(
    call,
    letters,
    table(letters.map(formatRow), ['seq', 'attempts', 'error', 'by', 'message'], 'by'),
  );
}

/** The error is last, and is not shortened. */
export async function showMessageStatus({ call, client, name, seqs }: ActionCall): Promise<void> {
  const [seq, ...others] = seqs;
  if (seq === undefined || others.length > 0)
    throw new UsageError('expected consumers message NAME SEQ, with exactly one seq');
  const status = await client.messageStatus(name, seq);
  const { attempt, dueAt, error } = status;
  const due = dueAt && formatDistance(Date.parse(dueAt) - Date.now());
  const row = { ...status, attempts: attempt, due, error: error?.replace(/\s+/g, ' ') };
  await printResult(
    call,
    status,
    table([row], ['seq', 'state', 'key', 'attempts', 'due', 'error']),
  );
}

export async function retry(action: ActionCall): Promise<void> {
  const { call, client, name } = action;
  const tags = parseFilterFlag(call, 'tags');
  const retried = await client.retryMessages(name, {
    seqs: await selectSeqs(action),
    tags,
    delayed: call.has('delayed'),
  });
  await printCount(action, 'retried', retried);
}

/** Undefined for any seq. Only the first pending message of a key can have failed. */
async function selectSeqs({ call, client, name, seqs }: ActionCall) {
  const key = parseKeyFlag(call);
  if (key === undefined) return seqs.length > 0 ? seqs : undefined;
  const first = await client.pendingMessages(name, { key, limit: 1 });
  return first.map(({ seq }) => seq).filter((seq) => seqs.length === 0 || seqs.includes(seq));
}

export async function discard(action: ActionCall): Promise<void> {
  const { call, client, name } = action;
  const seqs = new Set(action.seqs);
  const tags = parseFilterFlag(call, 'tags');
  const key = parseKeyFlag(call);
  if (key !== undefined) {
    if (seqs.size === 0 && tags === undefined) return discardKey(action, key);
    throw new UsageError('--key discards all messages of a key, so it takes no SEQ and no --tags');
  }
  if (seqs.size === 0 && tags === undefined)
    throw new UsageError(
      'expected consumers discard NAME SEQ..., or --tags TAGS instead of the seqs',
    );
  const candidates = call.has('delayed')
    ? (await client.pendingMessages(name, { tags })).filter(isDeadOrDelayed)
    : await client.deadLetters(name, { tags });
  const messages = candidates.filter(({ seq }) => seqs.size === 0 || seqs.has(seq));
  await printCount(action, 'discarded', await client.discardMessages(name, messages));
}

/** A blocked message gets an id only when it is first, and workers would then take it, so this needs a pause. */
async function discardKey({ call, client, name }: ActionCall, key: string): Promise<void> {
  if (!(await client.consumer(name)).paused)
    throw new CommandError(
      `--key needs a paused consumer; run consumers pause ${name} first`,
      EXIT.rejected,
    );
  let discarded = 0;
  let next: PendingMessage | undefined;
  for (;;) {
    const [first, second] = await client.pendingMessages(name, { key, limit: 2 });
    if (first === undefined) break;
    discarded += await client.discardMessages(name, [first]);
    next = second;
  }
  await printResult(call, { name, discarded }, `messages discarded: ${discarded}`);
  if (next !== undefined)
    note(
      `the consumer has not reached seq ${next.seq} yet, so the key's messages from there on remain`,
    );
}

/** A retry that is overdue, as in a paused consumer, is `ready` and still has its error. */
function isDeadOrDelayed({ state, error }: PendingMessage): boolean {
  return ['dead', 'retrying', 'snoozed'].includes(state) || error !== undefined;
}

async function printCount({ call, name, seqs }: ActionCall, verb: string, count: number) {
  const noun = call.has('delayed') ? 'messages' : 'dead letters';
  await printResult(call, { name, [verb]: count }, `${noun} ${verb}: ${count}`);
  const missed = new Set(seqs).size - count;
  const hint = call.has('delayed')
    ? `only dead, retrying and snoozed messages can be ${verb}`
    : 'retrying and snoozed messages need --delayed';
  if (missed > 0 && !call.isJson) note(`not ${verb}: ${missed} of the given seqs; ${hint}`);
  else if (count === 0 && (call.has('tags') || call.has('key')) && !call.isJson) note(hint);
}

function parseListFlags(call: Call) {
  const tags = parseFilterFlag(call, 'tags');
  return { tags, from: call.positiveInt('from'), limit: call.positiveInt('limit') };
}

function formatRow({
  seq,
  attempt,
  error = '-',
  by,
  message = '-',
}: Omit<PendingMessage, 'state'>) {
  return { seq, attempts: attempt, error: formatCell(error), by, message: formatCell(message) };
}

function formatCell(text: string): string {
  const start = text.slice(0, CELL_LENGTH_MAX).toWellFormed().replace(/\s/g, ' ');
  return text.length > CELL_LENGTH_MAX ? `${start}...` : start;
}
