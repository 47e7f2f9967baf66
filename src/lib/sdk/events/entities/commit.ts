/** Appends the events of a draft, on the condition that its entities have no newer event, and handles the outcome. */

import { advancePosition } from '../../../protocol/reads/event-id-format.ts';
import { ConflictError, ProblemError } from '../../client/errors.ts';
import type { Receipt } from '../../client/responses.ts';
import { type EncodedEvent, toDecision } from '../codec.ts';
import { type CommandIds, noteSentIds } from './command-ids.ts';
import type { Cycle } from './cycle.ts';
import type { Draft } from './draft.ts';

/** A node has stored nothing, and may accept a part of the batch. */
const CONTENT_STATUSES = [400, 413, 507];

/**
 * On success, it caches the new states and settles the commands of the draft. After an error other than a conflict,
 * each command with events is a duplicate, is rejected, or runs again alone.
 * @throws ConflictError
 */
export async function commit(cycle: Cycle, draft: Draft, ids: CommandIds): Promise<void> {
  const { parts, commands, entities, signal } = cycle;
  const { events, writes } = draft;
  // Single messages of many cycles are coalesced, whereas each batch costs the node a request.
  const { message, messages, tags } = toDecision(
    events.length > 1 ? events : (events[0] as EncodedEvent),
  );
  const after = entities[0]?.position as string;
  const unless = { tags: entities.map((entity) => entity.tags), after };
  const options = { tags, unless, w: 'majority', signal } as const;
  try {
    // A command was aborted after its decider ran, so the others run again without it.
    if (writes.some(({ command }) => command.isSettled)) return;
    for (const { command } of writes) noteSentIds(command);
    const receipt = await parts.log.append(messages ?? message, options);
    cacheStates(cycle, draft, after, receipt);
    draft.report(receipt.seq);
  } catch (error) {
    for (const entity of entities) entity.needsRead = true;
    if (error instanceof ConflictError) throw error;
    // A node may reject the append before it checks the condition, which would have revealed a repeat.
    if (error instanceof ProblemError)
      await Promise.allSettled(ids.lookUp(writes.flatMap(({ command }) => command.idTags)));
    const isContent = error instanceof ProblemError && CONTENT_STATUSES.includes(error.status);
    for (const { command, span } of writes) {
      command.runsAlone = isContent && commands.length > 1;
      if (command.runsAlone) continue;
      span?.fail(error);
      command.reject(error);
    }
  } finally {
    for (const { span } of writes) span?.end();
  }
}

function cacheStates(
  { entities, parts }: Cycle,
  draft: Draft,
  after: string,
  receipt: Receipt,
): void {
  const seq = receipt.seq + receipt.count - 1;
  const position = advancePosition(after, seq, receipt.epoch);
  for (const entity of entities) {
    entity.draftLimit.noteAppend();
    entity.streak.noteAppend(Date.now());
    // The next cycle of an entity that may expire reads anyway, and so finds the seq of a new beginning.
    if (position === null || parts.mayExpire) entity.needsRead = true;
    else {
      draft.applyTo(entity);
      Object.assign(entity, { seq, position });
    }
  }
}
