/**
 * A model of what the operator has made of each consumer: its pause, delays, filter, resets and replays. Every
 * change gives a new model, and a new master continues with the model of the table that it has adopted. The other
 * checks compare deliveries with this model, never with the definition in the table.
 */

import type {
  SettingsRequest,
  SortedFilter,
} from '../../../src/lib/protocol/consumers/settings.ts';
import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import type { ConsumerState } from '../../../src/lib/server/consumers/table/state.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Prepare } from '../../../src/lib/server/core/rpc.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer } from './checker.ts';
import { must } from './invariant-ids.ts';
import { isNewer } from './oracle.ts';

/** A consumer's pass over the log, from its creation or a reset to the next reset. */
export interface Pass {
  /** Unique. The first pass has the consumer's id. */
  readonly name: string;
  /** The position at which it began. */
  readonly first: number;
  /** The ids of the uncommitted entries before `first`. If they are lost, the pass covers their seqs too. */
  readonly uncommitted: readonly string[];
  /** The consumer's count of skipped messages when it began. */
  readonly skippedBefore: number;
}

export interface Replay {
  /** Unique. */
  readonly name: string;
  /** The messages that must be finished again if they match. */
  readonly seqs: ReadonlySet<number>;
}

export interface Model {
  readonly id: string;
  readonly pass: Pass;
  /** The replays in this pass, oldest first. */
  readonly replays: readonly Replay[];
  /** One for the creation, and one for each request with `newKeys`. */
  readonly keyRanges: readonly { readonly from: number; readonly name: string }[];
  readonly tags: SortedFilter | null;
  /** By seq: the texts that matched only one side of a filter change. They may or may not be delivered. */
  readonly optional: ReadonlyMap<number, string>;
  readonly isPaused: boolean;
  /** While a paused consumer has a new filter: its filter at the pause, and the seqs that a correction need not restore. */
  readonly atPause: {
    readonly tags: SortedFilter | null;
    readonly optional: ReadonlySet<number>;
  } | null;
  readonly delayMs: number;
  readonly retryMs: number;
  readonly maxPerMinute: number;
  readonly maxPerKeyPerMinute: number;
  /** The idempotency keys of its resets and replays. */
  readonly resetKeys: readonly string[];
  /** The model before the last change. */
  readonly previous: Model | null;
}

interface Confirmation {
  readonly ballot: Prepare;
  readonly model: Model;
}

interface Takeover {
  readonly ballot: Prepare;
  /** By consumer id. */
  readonly models: ReadonlyMap<string, Model>;
}

export function findReplay({ replays }: Model, seq: number): Replay | undefined {
  return replays.findLast(({ seqs }) => seqs.has(seq));
}

/** A job is a message that must be finished once. A reset or a replay of the message begins another job. */
export function nameJob(model: Model, seq: number): string {
  return `${(findReplay(model, seq) ?? model.pass).name}${seq}`;
}

/** The same for all jobs that must have the same idempotency key. */
export function nameKey({ keyRanges }: Model, seq: number): string {
  return `${keyRanges.findLast(({ from }) => from <= seq)?.name}${seq}`;
}

export function includesChange(model: Model | null, change: Model): boolean {
  return model !== null && (model === change || includesChange(model.previous, change));
}

export class DefinitionChecks implements Observer {
  readonly #world: World;
  /** By consumer id: the model at its creation. */
  readonly #created = new Map<string, Model>();
  readonly #current = new WeakMap<ConsumerState, Model>();
  /** By the `definedAt` of a table, and then by consumer id. */
  readonly #tables = new Map<string, ReadonlyMap<string, Model>>();
  readonly #confirmations: Confirmation[] = [];
  readonly #takeovers: Takeover[] = [];
  /** The ids of the consumers that have lost a confirmed change through a fault that permits it. */
  readonly #reverted = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  created(id: string, first: number, settings: Partial<SettingsRequest> = {}): void {
    const { delayMs = 0, retryMs = 1000, tags = null } = settings;
    const pass = { name: id, first, uncommitted: [], skippedBefore: 0 };
    const history = { replays: [], optional: new Map(), resetKeys: [], previous: null };
    const keyRanges = [{ from: 1, name: id }];
    this.#created.set(id, {
      id,
      pass,
      delayMs,
      retryMs,
      maxPerMinute: 0,
      maxPerKeyPerMinute: 0,
      tags,
      keyRanges,
      isPaused: false,
      atPause: null,
      ...history,
    });
  }

  /** The model of a consumer at a master. */
  get(state: ConsumerState): Model {
    return this.#current.get(state) ?? (this.#created.get(state.id) as Model);
  }

  /** A master has applied this change. */
  changed(state: ConsumerState, change: Partial<Model>): void {
    const previous = this.get(state);
    this.#current.set(state, { ...previous, ...change, previous });
  }

  /** Whether the consumer has kept all confirmed changes, in a log that has kept all committed entries. */
  isIntact({ id }: ConsumerState, logId: string | null): boolean {
    return !this.#reverted.has(id) && this.#world.checker.durability.holds(logId);
  }

  /** A master has sent a success response that depends on this model. */
  confirmed(master: Master, model: Model): void {
    if (model.previous === null) return;
    const ballot = master.leadership as Prepare;
    if (this.#confirmations.some((one) => one.model === model && one.ballot === ballot)) return;
    const confirmation = { ballot, model };
    this.#confirmations.push(confirmation);
    for (const takeover of this.#takeovers) this.#checkKept(confirmation, takeover);
  }

  #checkKept({ ballot, model }: Confirmation, takeover: Takeover): void {
    if (takeover.ballot.logId !== ballot.logId || !isNewer(takeover.ballot, ballot)) return;
    if (includesChange(takeover.models.get(model.id) ?? null, model)) {
      if (model.resetKeys.length > 0) this.#world.reached('failover-after-reset');
      if (model.replays.length > 0) this.#world.reached('failover-after-replay');
      if (model.optional.size > 0) this.#world.reached('failover-after-filter');
      if (model.isPaused) this.#world.reached('failover-while-paused');
      return;
    }
    this.#reverted.add(model.id);
    const change = `${model.pass.name}, ${model.isPaused ? 'paused' : 'running'}, delayMs ${model.delayMs}`;
    const message = `${takeover.ballot.writer} took over without the confirmed definition (${change})`;
    must('definitions-are-final', this.#mayLoseDefinitions(ballot.logId), message);
  }

  /** A misrouted node counts twice. A node whose disk is full may keep its table under an older ballot. */
  #mayLoseDefinitions(logId: string): boolean {
    const { checker, states } = this.#world;
    const hasExcuse = ['misrouted', 'disk-full', 'all-disks-full'].some((one) => states.has(one));
    return hasExcuse || !checker.durability.holds(logId);
  }

  // --- events ------------------------------------------------------------------------------------

  /** The first node that has a table is the master that has defined it. */
  afterEvent({ node }: Machine): void {
    const { head, consumers } = getTable(node);
    if (head === null || this.#tables.has(head.definedAt)) return;
    const models = Array.from(consumers.values(), (state) => [state.id, this.get(state)] as const);
    this.#tables.set(head.definedAt, new Map(models));
  }

  tookOver(_: Machine, master: Master): void {
    const { head, consumers } = getTable(master);
    const models = this.#tables.get(head?.definedAt ?? '') ?? new Map<string, Model>();
    for (const state of consumers.values()) this.#current.set(state, models.get(state.id) as Model);
    const takeover = { ballot: master.leadership as Prepare, models };
    this.#takeovers.push(takeover);
    for (const confirmation of this.#confirmations) this.#checkKept(confirmation, takeover);
  }
}
