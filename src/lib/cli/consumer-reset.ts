/** `replicated-log consumers reset`: moves a consumer, or previews that. */
import type { ReplicatedLogClient } from '../../client.ts';
import { BACKLOG_MAX } from '../core/consumers/settings.ts';
import type { Call, Options } from './command.ts';
import { UsageError } from './errors.ts';
import { printResult } from './output.ts';

export const RESET_OPTIONS: Options = {
  from: { value: 'SEQ', help: "reset: continue at this seq, or at 'end'" },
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

export async function reset(call: Call, client: ReplicatedLogClient, name: string): Promise<void> {
  const target = pickTarget(call);
  if (call.has('dry-run')) {
    const preview = await client.previewConsumerReset(name, target);
    const lines = [
      `a reset would move the consumer ${name} to seq ${preview.from}`,
      `messages delivered again: ${formatCount(preview.replayed)}`,
      `unfinished messages dropped: ${formatCount(preview.dropped)}`,
    ];
    return printResult(call, { name, ...preview }, lines.join('\n'));
  }
  const newKeys = call.has('new-keys') || undefined;
  const info = await client.resetConsumer(name, { ...target, newKeys });
  const state = info.paused ? ', which is still paused' : '';
  const backlog = formatCount(info.backlog);
  await printResult(call, info, `reset the consumer ${name}${state}; backlog: ${backlog}`);
}

function pickTarget(call: Call): { from: number | 'end' } | { since: Date } {
  call.requireAtMostOne('from', 'since');
  const from = call.seqOrEnd('from');
  if (from !== undefined) return { from };
  const since = call.time('since');
  if (since !== undefined) return { since };
  throw new UsageError('reset needs --from SEQ, --from end or --since TIME');
}

/** Nodes stop counting at a limit. */
function formatCount(count: number): string {
  return count >= BACKLOG_MAX ? `${count} or more` : String(count);
}
