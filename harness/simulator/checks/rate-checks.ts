/** Checks the rate limits against the deliveries of each master, on its monotonic clock. */
import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import type { ConsumerState } from '../../../src/lib/server/consumers/table/state.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer } from './checker.ts';
import type { DefinitionChecks, Model } from './definition-checks.ts';
import { must } from './invariant-ids.ts';
import { textAt } from './log-checks.ts';

/** The manual's allowance for late deliveries, in ms. */
const SLACK_MS = 50;
const ROUNDING_MS = 1e-6;
/** Stands for the whole consumer among the keys. */
const ALL = '';
const NEVER = Number.NEGATIVE_INFINITY;

type LimitName = 'maxPerMinute' | 'maxPerKeyPerMinute';

/** One consumer at one master. */
interface History {
  readonly takenOverAt: number;
  /** By key, oldest first. */
  readonly deliveries: Map<string, { readonly at: number; readonly model: Model }[]>;
}

export class RateChecks implements Observer {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  readonly #histories = new WeakMap<Master, Map<string, History>>();

  constructor(world: World, definitions: DefinitionChecks) {
    this.#world = world;
    this.#definitions = definitions;
  }

  tookOver({ clock }: Machine, master: Master): void {
    for (const state of getTable(master).consumers.values()) this.#getHistory(master, state, clock);
  }

  #getHistory(master: Master, { id }: ConsumerState, takenOverAt = NEVER): History {
    const histories = this.#histories.get(master) ?? new Map<string, History>();
    const history = histories.get(id) ?? { takenOverAt, deliveries: new Map() };
    this.#histories.set(master, histories.set(id, history));
    return history;
  }

  findKey({ log }: Master, { settings: { orderBy } }: ConsumerState, seq: number) {
    if (orderBy === null) return undefined;
    return this.#world.tagsOf(textAt(log, seq)).find((tag) => tag.startsWith(orderBy));
  }

  /** Checks a message that a master takes now. */
  taken(master: Master, state: ConsumerState, seq: number, now: number): void {
    const key = this.findKey(master, state, seq);
    this.#check(master, state, ALL, now);
    if (key !== undefined) this.#check(master, state, key, now);
  }

  #check(master: Master, state: ConsumerState, key: string, now: number): void {
    const { takenOverAt, deliveries } = this.#getHistory(master, state);
    const model = this.#definitions.get(state);
    const name = nameLimit(key);
    const earlier = this.#listUnderLimit(master, state, key);
    deliveries.set(key, [...(deliveries.get(key) ?? []), { at: now, model }]);
    if (model[name] === 0) return;
    const intervalMs = 60_000 / model[name];
    const subject = `${state.id} with ${name} ${model[name]} delivers '${key}'`;
    const waitedMs = now - takenOverAt;
    const hasWaited = waitedMs + ROUNDING_MS >= intervalMs;
    must('new-master-waits', hasWaited, `${subject} ${waitedMs} ms after the takeover`);
    if (takenOverAt > NEVER) this.#world.reached(`${name}-taken-over`);
    for (const [index, at] of earlier.entries()) {
      const count = earlier.length - index + 1;
      const isWithin = count <= 1 + (now - at + SLACK_MS) / intervalMs;
      must('rates-hold', isWithin, `${subject} ${count} times in ${now - at} ms`);
    }
    if (now - (earlier.at(-1) ?? NEVER) < intervalMs + SLACK_MS)
      this.#world.reached(`${name}-used`);
  }

  /** The times of the deliveries since the limit last changed. */
  #listUnderLimit(master: Master, state: ConsumerState, key: string): number[] {
    const name = nameLimit(key);
    const current = this.#definitions.get(state);
    const models = new Set<Model>();
    for (let one: Model | null = current; one?.[name] === current[name]; one = one.previous)
      models.add(one);
    const deliveries = this.#getHistory(master, state).deliveries.get(key) ?? [];
    return deliveries.filter(({ model }) => models.has(model)).map(({ at }) => at);
  }

  /** Whether a whole interval has passed, so that the limit must allow a delivery. @param key by default all keys */
  mustAllow(master: Master, state: ConsumerState, now: number, key = ALL): boolean {
    const limit = this.#definitions.get(state)[nameLimit(key)];
    const { takenOverAt, deliveries } = this.#getHistory(master, state);
    const last = deliveries.get(key)?.at(-1)?.at ?? takenOverAt;
    return limit === 0 || now > last + 60_000 / limit + ROUNDING_MS;
  }

  /** Whether the limit of this key forbids a delivery. */
  mustHold(master: Master, state: ConsumerState, now: number, key: string): boolean {
    const limit = this.#definitions.get(state).maxPerKeyPerMinute;
    const last = this.#listUnderLimit(master, state, key).at(-1) ?? NEVER;
    return limit > 0 && now < last + 60_000 / limit - SLACK_MS;
  }
}

function nameLimit(key: string): LimitName {
  return key === ALL ? 'maxPerMinute' : 'maxPerKeyPerMinute';
}
