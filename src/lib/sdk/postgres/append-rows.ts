/**
 * Appends a batch of rows in order, each under its own key. Any number of relays may do so at once: all send the
 * same rows in the same order, and the keys drop the repeats.
 */

import type { CancelScope } from '../client/cancel-scope.ts';
import type { ReplicatedLogClient } from '../client/client.ts';
import { ProblemError } from '../client/errors.ts';
import { type Body, decodeBody } from './content.ts';
import type { Row } from './relay-store.ts';

/** The calls that the outbox needs of the client. */
export type Log = Pick<ReplicatedLogClient, 'append' | 'health' | 'nodes' | 'read'>;

/** Not every 400, because that of a proxy says nothing about the row. */
const CONTENT_PROBLEMS = ['bad-json', 'bad-request', 'bad-tag', 'idempotency-key-reused'];
/** No message has this tag, so a condition on it checks only its position. */
const UNUSED_TAG = 'outbox:5c0f6f0e-8a53-4f0b-9d0c-3b1de1a7c2e4';

export type Outcome =
  | { readonly kind: 'sent'; readonly seq: number }
  /** The log will never accept this content. */
  | { readonly kind: 'rejected'; readonly error: Error }
  /** The row, and all later ones, must be sent again. */
  | { readonly kind: 'interrupted'; readonly error: unknown };

interface Terms {
  /**
   * Precedes any earlier append of the rows. The master rejects them if it has another log, or has trimmed beyond
   * this position and so may have lost their keys. That fences a relay that was frozen.
   */
  readonly position: string;
  /** Whether the master may reject a large row for lack of room, and accept a small one behind it. */
  readonly mayFill: boolean;
}

/** Resolves with the outcome of each row, at the latest when the scope ends. */
export function appendRows(
  log: Log,
  rows: readonly Row[],
  { position, mayFill }: Terms,
  scope: CancelScope,
): Promise<Outcome[]> {
  const unless = { tags: [UNUSED_TAG], after: position };
  const calls = rows.map((row) => ({ row, controller: new AbortController() }));
  const abortFrom = (index: number, reason: unknown) => {
    for (const { controller } of calls.slice(index)) controller.abort(reason);
  };
  scope.onEnd((reason) => abortFrom(0, reason));

  const outcomes = calls.map(async ({ row, controller }, index): Promise<Outcome> => {
    let body: Body;
    try {
      body = decodeBody(row.body);
    } catch (error) {
      return { kind: 'rejected', error: error as Error };
    }
    try {
      // The client coalesces strings into independent appends. It sends an array with the key of its predecessor,
      // which the master must have.
      const { messages, tags } = body;
      const content = mayFill || messages.length > 1 ? messages : (messages[0] as string);
      const { signal } = controller;
      const { seq } = await log.append(content, {
        key: row.key,
        tags,
        unless,
        w: 'majority',
        signal,
      });
      return { kind: 'sent', seq };
    } catch (error) {
      if (isContentRejection(error) || exceedsLog(body, error))
        return { kind: 'rejected', error: error as Error };
      // The client would continue with the later rows. The earlier ones may still get their receipts.
      if (!controller.signal.aborted) abortFrom(index + 1, error);
      return { kind: 'interrupted', error };
    }
  });
  const interrupt = (error: unknown): Outcome => ({ kind: 'interrupted', error });
  return Promise.all(outcomes.map((outcome) => scope.within(outcome).catch(interrupt)));
}

/** Whether the log has this row. Appends nothing: the master checks the key before the impossible length. */
export async function hasRow(log: Log, row: Row, signal: AbortSignal): Promise<boolean> {
  const { messages, tags } = decodeBody(row.body);
  const options = { key: row.key, tags, expectedLength: Number.MAX_SAFE_INTEGER, signal };
  try {
    await log.append(messages, { ...options, w: 'majority' });
    return true;
  } catch (error) {
    if (error instanceof ProblemError && error.problem === 'length-differs') return false;
    if (isContentRejection(error)) return false;
    throw error;
  }
}

/** Whether the row would not even fit into an empty log. */
function exceedsLog({ messages }: Body, error: unknown): boolean {
  if (!(error instanceof ProblemError) || error.problem !== 'log-full') return false;
  const bytes = messages.reduce((sum, message) => sum + Buffer.byteLength(message), 0);
  return bytes > Number(error.fields.limit);
}

function isContentRejection(error: unknown): error is ProblemError {
  if (!(error instanceof ProblemError)) return false;
  return error.status === 413 || CONTENT_PROBLEMS.includes(error.problem);
}
