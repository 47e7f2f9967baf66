/** `replicated-log consumers pause`, `resume` and `reset`. */

import type { ReplicatedLogClient, ResetPreview } from '../../client.ts';
import { BACKLOG_MAX } from '../consumers/limits.ts';
import type { Call, Options } from './command.ts';
import { UsageError } from './errors.ts';
import { printResult } from './output.ts';

/** How long a reset waits for the counts that it prints, in ms. */
const PREVIEW_TIMEOUT_MS = 5000;

export const RESET_OPTIONS: Options = {
  from: { value: 'SEQ', help: "reset: continue at this seq, or at the log's 'start' or 'end'" },
  since: {
    value: 'TIME',
    help: "reset: continue at this time: 2h (ago), yesterday, '2026-12-24 18:00'",
  },
  'new-keys': {
    value: null,
    help: 'reset: change the idempotency keys, so that results are appended again',
  },
  'dry-run': {
    value: null,
    help: 'reset: change nothing, and count the messages that would be replayed or dropped',
  },
};

export async function setPaused(
  call: Call,
  client: ReplicatedLogClient,
  name: string,
  action: 'pause' | 'resume',
): Promise<void> {
  const info = await client[`${action}Consumer`](name);
  await printResult(call, info, `${action}d the consumer ${name}`);
}

export async function reset(call: Call, client: ReplicatedLogClient, name: string): Promise<void> {
  const target = pickTarget(call);
  if (call.has('dry-run')) {
    const preview = await client.previewConsumerReset(name, target);
    const text = `a reset would move the consumer ${name}${formatPreview(preview)}`;
    return printResult(call, { name, ...preview }, text);
  }
  // The preview only adds to the output. If the request is invalid, the reset reports that.
  const preview = await client
    .previewConsumerReset(name, { ...target, signal: AbortSignal.timeout(PREVIEW_TIMEOUT_MS) })
    .catch(() => null);
  const newKeys = call.has('new-keys') || undefined;
  const info = await client.resetConsumer(name, { ...target, newKeys });
  const lines = [
    `reset the consumer ${name}${preview === null ? '' : formatPreview(preview)}`,
    `backlog: ${formatCount(info.backlog)}${info.paused ? '; the consumer is still paused' : ''}`,
  ];
  await printResult(call, { ...info, preview }, lines.join('\n'));
}

function pickTarget(call: Call): { from: number | 'end' } | { since: Date } {
  call.requireAtMostOne('from', 'since');
  const from = call.seqOr('from', 'start', 'end');
  // Unlike a seq, a time cannot be trimmed before the request arrives.
  if (from === 'start') return { since: new Date(0) };
  if (from !== undefined) return { from };
  const since = call.time('since');
  if (since !== undefined) return { since };
  throw new UsageError('reset needs --from SEQ, --from start, --from end or --since TIME');
}

function formatPreview({ from, replayed, dropped }: ResetPreview): string {
  return ` to seq ${from}
messages delivered again: ${formatCount(replayed)}
unfinished messages dropped: ${formatCount(dropped)}`;
}

/** Nodes stop counting at a limit. */
function formatCount(count: number): string {
  return count >= BACKLOG_MAX ? `${count} or more` : String(count);
}
