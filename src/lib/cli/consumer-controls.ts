/** `replicated-log consumers pause`, `resume`, `filter`, `replay`, `reset` and `delete`. */

import { setTimeout as sleep } from 'node:timers/promises';
import type {
  ConsumerInfo,
  ReplayPreview,
  ReplicatedLogClient,
  ResetPreview,
} from '../../client.ts';
import { describeMatches as describeSorted } from '../protocol/consumers/difference-text.ts';
import { CancelScope } from '../sdk/client/cancel-scope.ts';
import { ConsumerRequests } from '../sdk/client/consume/requests.ts';
import { isRetryable } from '../sdk/client/errors.ts';
import { NodePool } from '../sdk/client/routing/node-pool.ts';
import { copyFilter, matchesFilter, type TagFilter } from '../sdk/client/tags.ts';
import { Transport } from '../sdk/client/transport.ts';
import { findToken, THRESHOLDS } from './cluster.ts';
import type { Call } from './command.ts';
import { note, UsageError } from './errors.ts';
import { LossNotice, PREVIEW_TIMEOUT_MS } from './loss-notice.ts';
import { describeTime, formatCapped, printResult } from './output.ts';
import { parseFilterFlag, parseKeyFlag } from './tags.ts';

const PREVIEW_RETRY_MS = 100;

/** The arguments of an action of `consumers`. */
export interface ActionCall {
  readonly call: Call;
  readonly client: ReplicatedLogClient;
  readonly name: string;
  readonly seqs: readonly number[];
}

export async function pause({ call, client, name }: ActionCall): Promise<void> {
  await printResult(call, await client.pauseConsumer(name), `paused the consumer ${name}`);
}

export async function resume({ call, client, name }: ActionCall): Promise<void> {
  await printResult(call, await client.resumeConsumer(name), `resumed the consumer ${name}`);
}

export async function deleteConsumer({ call, client, name }: ActionCall): Promise<void> {
  await client.deleteConsumer(name);
  await printResult(call, { name, deleted: true }, `deleted the consumer ${name}`);
}

export async function setFilter(action: ActionCall): Promise<void> {
  const { call, client, name } = action;
  call.requireAtMostOne('tags', 'all');
  const tags = call.has('all') ? null : parseFilterFlag(call, 'tags');
  if (tags === undefined)
    throw new UsageError('filter needs --tags TAGS, or --all for all messages');
  if (call.has('dry-run')) return previewFilter(action, tags);
  const before = await tryPreview((signal) => client.consumer(name, { signal }));
  const change = () => client.setConsumerFilter(name, { tags });
  const notice = before && tags && describeNarrowing(call, before.tags, tags);
  const info = await (notice ? notice.apply(change) : change());
  await printResult(
    call,
    info,
    `the consumer ${name} now gets ${describeMatches(info.tags)}\n${formatBacklog(info)}`,
  );
}

async function previewFilter({ call, client, name }: ActionCall, tags: TagFilter | null) {
  const { tags: current } = await client.consumer(name);
  const preview = await createRequests(client).previewFilter(new CancelScope([]), name, tags);
  const format = (count: number) => `${count}${preview.partial ? ' or more' : ''}`;
  const text = `the consumer ${name} gets ${describeMatches(current)}, and would get ${describeMatches(tags)}
unfinished messages with the old filter: ${format(preview.before)}
unfinished messages with the new filter: ${format(preview.after)}
unfinished messages that would be skipped: ${format(preview.dropped)}`;
  await printResult(call, { name, ...preview }, text);
}

/** For a request that has no method in the public client. */
function createRequests({ nodes }: ReplicatedLogClient): ConsumerRequests {
  const transport = new Transport({
    token: findToken(),
    timeoutMs: PREVIEW_TIMEOUT_MS,
    tailCheckMs: PREVIEW_TIMEOUT_MS,
    backoffBaseMs: 50,
    backoffMaxMs: 1000,
    onRetry: undefined,
  });
  return new ConsumerRequests(transport, new NodePool(nodes, transport, undefined));
}

/** Null if the new filter matches every message that the old one does. */
function describeNarrowing(
  call: Call,
  before: TagFilter | null,
  after: TagFilter,
): LossNotice | null {
  const isCovered = (old: readonly string[]) => matchesFilter(copyFilter(after), old);
  if (before !== null && copyFilter(before).every(isCovered)) return null;
  const notice = new LossNotice(call, 'change');
  notice.add(`the consumer has been getting ${describeMatches(before)}`);
  const needsSeveralTags = copyFilter(after).some((tags) => tags.length > 1);
  const hint = needsSeveralTags ? '; to match either tag, repeat --tags' : '';
  notice.warn(
    `it will get only ${describeMatches(after)}, and may drop other unfinished messages${hint}`,
  );
  return notice;
}

function describeMatches(filter: TagFilter | null): string {
  return describeSorted(filter && copyFilter(filter));
}

export async function replay(action: ActionCall): Promise<void> {
  const { call, client, name } = action;
  call.requireAtMostOne('key', 'new-keys');
  const position = pickTarget(call, call.seqOr('from', 'start'));
  if (position === null)
    throw new UsageError('replay needs --from SEQ, --from start or --since TIME');
  const key = parseKeyFlag(call);
  const target = { ...position, key };
  const subject = `${key === undefined ? '' : `the key ${key} of `}the consumer ${name}`;
  if ('since' in target && call.has('since') && !call.isJson)
    note(`--since is ${describeTime(target.since)}`);
  if (call.has('dry-run')) {
    const preview = await client.previewConsumerReplay(name, target);
    const text = `would replay ${subject}${formatReplay(preview)}`;
    return printResult(call, { name, ...preview }, text + (await describeTrim(action, preview)));
  }
  const preview = await tryPreview((signal) =>
    client.previewConsumerReplay(name, { ...target, signal }),
  );
  const newKeys = call.has('new-keys') || undefined;
  const info = await client.replayConsumer(name, { ...target, newKeys });
  const text = `replaying ${subject}${preview === null ? '' : formatReplay(preview)}`;
  const trim = await describeTrim(action, preview);
  await printResult(call, { ...info, preview }, `${text}${trim}\n${formatBacklog(info)}`);
}

export async function reset(action: ActionCall): Promise<void> {
  const { call, client, name } = action;
  call.rejectFuture('since', 'to skip all messages, pass --from end');
  const target = pickTarget(call, call.seqOr('from', 'start', 'end'));
  if (target === null)
    throw new UsageError('reset needs --from SEQ, --from start, --from end or --since TIME');
  const since = 'since' in target && call.has('since') ? target.since : null;
  if (call.has('dry-run')) {
    const preview = await client.previewConsumerReset(name, target);
    describeReset(call, name, since, preview).print();
    const text = `a reset would move the consumer ${name}${formatReset(preview)}`;
    return printResult(call, { name, ...preview }, text + (await describeTrim(action, preview)));
  }
  const preview = await tryPreview((signal) =>
    client.previewConsumerReset(name, { ...target, signal }),
  );
  const newKeys = call.has('new-keys') || undefined;
  const notice = describeReset(call, name, since, preview);
  const info = await notice.apply(() => client.resetConsumer(name, { ...target, newKeys }));
  const text = `reset the consumer ${name}${preview === null ? '' : formatReset(preview)}`;
  const trim = await describeTrim(action, preview);
  await printResult(call, { ...info, preview }, `${text}${trim}\n${formatBacklog(info)}`);
}

function describeReset(call: Call, name: string, since: Date | null, preview: ResetPreview | null) {
  const notice = new LossNotice(call, 'reset');
  if (since !== null) notice.addTime('since', since);
  notice.addLoss(name, preview?.dropped ?? null);
  if (since !== null && preview?.dropped)
    notice.warn(
      `a reset drops the unfinished messages before that time; to keep them, use consumers replay ${name} instead`,
    );
  return notice;
}

/** An extra line if `--since` has selected the start of a trimmed log. No node knows the times of trimmed messages. */
async function describeTrim({ call, client }: ActionCall, preview: ReplayPreview | null) {
  if (preview === null || !call.has('since') || call.isJson) return '';
  const log = await tryPreview((signal) => client.read({ last: 0, signal }));
  if (log === null || log.start === 1 || preview.from > log.start) return '';
  return `\nmessages before seq ${preview.from} are trimmed, and some may be from after that time`;
}

/**
 * A preview only adds to the output. If the request is invalid, the change reports that. It waits for a master as the
 * change does, which would otherwise go uncounted during a restart.
 */
async function tryPreview<Preview>(request: (signal: AbortSignal) => Promise<Preview>) {
  const signal = AbortSignal.timeout(PREVIEW_TIMEOUT_MS);
  const deadline = performance.now() + THRESHOLDS.unreachableMs;
  for (;;) {
    try {
      return await request(signal);
    } catch (error) {
      if (!isRetryable(error) || signal.aborted || performance.now() > deadline) return null;
    }
    await sleep(PREVIEW_RETRY_MS);
  }
}

function pickTarget<From>(
  call: Call,
  from: From | 'start' | undefined,
): { from: From } | { since: Date } | null {
  call.requireAtMostOne('from', 'since');
  // Unlike a seq, a time cannot be trimmed before the request arrives.
  if (from === 'start') return { since: new Date(0) };
  if (from !== undefined) return { from };
  const since = call.time('since');
  return since === undefined ? null : { since };
}

function formatReplay({ from, replayed }: ReplayPreview): string {
  return ` from seq ${from}\nmessages delivered again: ${formatCapped(replayed)}`;
}

function formatReset({ from, replayed, dropped }: ResetPreview): string {
  return ` to seq ${from}
messages delivered again: ${formatCapped(replayed)}
unfinished messages dropped: ${formatCapped(dropped)}`;
}

function formatBacklog({ backlog, paused }: ConsumerInfo): string {
  return `backlog: ${formatCapped(backlog)}${paused ? '; the consumer is still paused' : ''}`;
}
