/**
 * Finds the commands of a cycle whose `commandId` is already stored. An id among an entity's cached events
 * is in its `SeenIds`, and is looked up. An id in a later event is found by the read that catches up, and
 * no outcome is reported without that read or an append that such an event would have rejected.
 */

import { ALTERNATIVES_MAX } from '../../../protocol/tags/tags.ts';
import type { Entry } from '../../client/responses.ts';
import { isPromise, mapInOrder } from '../awaitable.ts';
import type { Command } from './command.ts';
import { buildIdTag, readDuplicateReceipt, readHashWord } from './command-tags.ts';
import type { Cycle } from './cycle.ts';
import { readBatches } from './reads.ts';

/** For each of the two generations. */
const SENT_IDS_MAX = 10_000;

/** Hashes of the ids that this process has sent lately, so that a repeat runs no decider in another of its caches. */
let sentIds = new Set<number>();
let olderSentIds = new Set<number>();

export function noteSentIds({ idTags }: Command): void {
  for (const tag of idTags) {
    if (sentIds.size === SENT_IDS_MAX) [olderSentIds, sentIds] = [sentIds, new Set()];
    sentIds.add(readHashWord(tag, 0));
  }
}

function wasSent(idTag: string): boolean {
  const hash = readHashWord(idTag, 0);
  return sentIds.has(hash) || olderSentIds.has(hash);
}

export class CommandIds {
  readonly #commandsByTag = new Map<string, Command[]>();
  readonly #cycle: Cycle;

  constructor(cycle: Cycle) {
    this.#cycle = cycle;
  }

  /** Sets the `idTags` of the commands, and returns those that need a lookup. */
  async register(): Promise<string[]> {
    const possibleRepeats = new Set<string>();
    for (const command of this.#cycle.commands) {
      const { commandId, entities } = command;
      if (commandId === undefined) continue;
      if (command.idTags.length === 0) {
        const hashing = mapInOrder(entities, ({ tags }) => buildIdTag(tags, commandId));
        command.idTags = isPromise(hashing) ? await hashing : hashing;
      }
      for (const [at, entity] of entities.entries()) {
        const tag = command.idTags[at] as string;
        this.#commandsByTag.set(tag, [...(this.#commandsByTag.get(tag) ?? []), command]);
        if (entity.position === null) continue;
        const mayBeUnread = !entity.needsRead && wasSent(tag);
        if (mayBeUnread || entity.seenIds.mayHave(tag)) possibleRepeats.add(tag);
      }
    }
    return [...possibleRepeats];
  }

  /** Starts the reads that search the log for these tags, and resolve the commands whose ids they find. */
  lookUp(idTags: readonly string[]): Promise<void>[] {
    const alternatives = idTags.map((tag) => [tag]);
    const filters: string[][][] = [];
    while (alternatives.length > 0) filters.push(alternatives.splice(0, ALTERNATIVES_MAX));
    return filters.map(async (filter) => {
      for await (const { entries } of readBatches(this.#cycle, filter, this.#cycle.parts.from))
        this.settleDuplicates(entries);
    });
  }

  /** Resolves the commands whose ids these entries have. */
  settleDuplicates(entries: readonly Entry[]): void {
    if (this.#commandsByTag.size === 0) return;
    for (const entry of entries)
      for (const tag of entry.tags ?? [])
        for (const command of this.#commandsByTag.get(tag) ?? [])
          command.resolve(readDuplicateReceipt(entry));
  }
}
