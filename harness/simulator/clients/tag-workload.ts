/**
 * Gives messages tags and appends conditions, and reads with filters at every node. Both are checked
 * against the tags that the clients sent, without any index.
 */

import { TagFilter } from '../../../src/lib/protocol/tags/tags.ts';
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import type { Log } from '../../../src/lib/server/core/log/log.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import { type After, Condition } from '../../../src/lib/server/core/tags/condition.ts';
import { TagSearch } from '../../../src/lib/server/core/tags/tag-search.ts';
import type { Observer, SentAppends } from '../checks/checker.ts';
import { must, mustEqual } from '../checks/invariant-ids.ts';
import { idAt, textAt } from '../checks/log-checks.ts';
import { type Filter, matchesFilter } from '../checks/oracle.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { DIGESTS, positionAt } from './tail.ts';
import { Choices } from './workloads.ts';

export const KEY_PREFIX = 'key:';
export const KEY_TAGS = [1, 2, 3].map((number) => `${KEY_PREFIX}${number}`);
const TOPIC_TAGS = ['red', 'big'];
/** Conditions on the rare tags often hold. */
const RARE_TAGS = ['ann', 'bob', 'zoë', 'dan'];

/** The condition of an append. */
export interface Unless {
  readonly filter: Filter;
  readonly after: After;
  /** If `after` is a position: the id of the last entry that the client read. */
  readonly entry: string | null;
}

export class TagWorkload implements Observer {
  readonly #world: World;
  readonly #choices: Choices;
  readonly #tags = new Map<string, readonly string[]>();

  constructor(world: World, seed: number) {
    this.#world = world;
    this.#choices = new Choices(seed + 9_000_011);
  }

  /** The tags of the message with this text, which are the same in every retry. */
  tagsOf(text: string): readonly string[] {
    const some = (tags: readonly string[], share: number) =>
      tags.filter(() => this.#choices.happens(share));
    const tags = this.#tags.get(text) ?? [
      ...some(TOPIC_TAGS, 0.5),
      ...some(KEY_TAGS, 0.35),
      ...some(RARE_TAGS, 0.05),
    ];
    this.#tags.set(text, tags);
    return tags;
  }

  #newFilter(): NonNullable<Filter> {
    const choices = this.#choices;
    const tag = () => choices.pick(choices.pick([TOPIC_TAGS, KEY_TAGS, RARE_TAGS]));
    const alternative = () => [...new Set(Array.from({ length: choices.upTo(2) }, tag))];
    return Array.from({ length: choices.pick([1, 1, 2, 3]) }, alternative);
  }

  // --- conditions --------------------------------------------------------------------------------

  /** For some appends, a condition based on a local read at any node; null for the others. */
  newUnless(): Unless | null {
    const choices = this.#choices;
    const { running } = this.#world;
    if (running.length === 0 || !choices.happens(0.35)) return null;
    const { node } = choices.pick(running);
    const filter = choices.happens(0.1) ? null : this.#newFilter();
    if (choices.happens(0.2)) return { filter, after: null, entry: null };
    const seq = Math.max(node.log.start - 1, node.length - choices.pick([0, 0, 1, 4]));
    if (seq === 0 || choices.happens(0.3)) return { filter, after: seq, entry: null };
    const after = { position: positionAt(node, seq), digests: DIGESTS };
    return { filter, after, entry: idAt(node.log, seq) };
  }

  /** The condition of one attempt at this log. Its search may have run ahead for a few steps. */
  newCondition({ filter, after }: Unless, log: Log): Condition {
    const condition = new Condition(filter && new TagFilter(filter), after);
    for (let steps = this.#choices.upTo(4); steps > 1; steps -= 1) condition.searchStep(log);
    return condition;
  }

  /**
   * An entry has the same predecessors in every log (`total-order`), so a condition that holds when
   * the master accepts the append also holds if the append is committed.
   */
  appended({ id, node: { log } }: Machine, { unless, texts }: SentAppends, accepted: Accepted) {
    if (unless === null || accepted.isDuplicate) return;
    const { seq } = accepted;
    const after = resolveAfterSeq(unless, log);
    const history = this.#world.checker.logs.fullHistory(log, seq - 1);
    const isRead =
      after < seq && (unless.entry === null || history[after - 1]?.id === unless.entry);
    must('condition-holds', isRead, `${id} appended ${texts[0]} to a log that was not read`);
    const match = history
      .slice(after)
      .find(({ text }) => matchesFilter(unless.filter, this.tagsOf(text)));
    must('condition-holds', !match, `${id} appended ${texts[0]} although ${match?.id} matches`);
    this.#world.reached('condition-held');
  }

  /** A conflict names the newest match. */
  conflicted({ id, node: { log } }: Machine, unless: Unless, conflict: Conflict): void {
    this.#world.reached(`conflict-${conflict.reason}`);
    if (conflict.reason !== 'match') return;
    const from = Math.max(log.start, resolveAfterSeq(unless, log) + 1);
    const newest = this.#scan(log, unless.filter, from, log.length).at(-1);
    const message = `${id} reported a conflict at seq ${conflict.seq}, but the newest match is ${newest}`;
    mustEqual('condition-holds', conflict.seq, newest, message);
  }

  // --- filtered reads ----------------------------------------------------------------------------

  afterEvent({ id, node: { log } }: Machine): void {
    const choices = this.#choices;
    if (log.length < log.start || !choices.happens(0.02)) return;
    const filter = this.#newFilter();
    const from = log.start - 1 + choices.upTo(log.length + 1 - log.start);
    const to = choices.happens(0.5) ? log.length : from - 1 + choices.upTo(log.length + 1 - from);
    const isBackward = choices.happens(0.5);
    const search = new TagSearch(log, new TagFilter(filter), from, to, isBackward);
    const found: number[] = [];
    while (!search.isDone) found.push(...search.step(choices.upTo(5)));
    const expected = this.#scan(log, filter, from, to);
    if (isBackward) expected.reverse();
    const message = `${id}: ${JSON.stringify(filter)} matches ${expected} in ${from}..${to}, but a read returned ${found}`;
    mustEqual('filter-is-exact', found, expected, message);
    if (found.length === 0) return;
    if (log.truncations > 0) this.#world.reached('filtered-after-truncation');
    if (log.start > 1) this.#world.reached('filtered-after-trim');
    if (to <= log.coldLength) this.#world.reached('filtered-cold');
  }

  /** The seqs of the matches at `from..to`, from a read of every message. */
  #scan(log: Log, filter: Filter, from: number, to: number): number[] {
    const seqs = Array.from({ length: to + 1 - from }, (_, i) => from + i);
    return seqs.filter((seq) => matchesFilter(filter, this.tagsOf(textAt(log, seq))));
  }
}

type Conflict = Extract<Rejection, { problem: 'conflict' }>;

/** The seq after which no message may match. */
function resolveAfterSeq({ after }: Unless, log: Log): number {
  if (after === null) return log.start - 1;
  return typeof after === 'number' ? after : after.position.seq;
}
