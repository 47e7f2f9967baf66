/** Describes the consumers, on any node: their settings and counts, and their dead letters. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { deliveryKeyPrefix } from '../../core/consumers/consumer.ts';
import { DEAD_MAX } from '../../core/consumers/settings.ts';
import { type ConsumerState, DEAD } from '../../core/consumers/state.ts';
import { type ConsumerCounts, countMessages, countOpen } from '../../core/consumers/status.ts';
import { unlessDamaged } from '../../core/log/cold-log.ts';
import type { Role } from '../../core/role.ts';
import { type RequestContext, readyForMore } from '../../http/server/request-context.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { SEARCH_SLICE_MS } from '../limits.ts';
import { deliveryEncoder, STOPPED } from './encoding.ts';

/** The result of a count that takes longer than this is cached, in ms. */
const SLOW_COUNT_MS = 250;
/** A slow count is cached for this multiple of its duration, which bounds its share of the CPU. */
const REUSE_FACTOR = 10;
/** The list of dead letters is written in chunks of about this size. */
const DEAD_CHUNK_BYTES = 16 * 1024;

export type ConsumerView = Awaited<ReturnType<ConsumerViews['describe']>>;

export class ConsumerViews {
  readonly #core: Role;
  readonly #slowCounts = new WeakMap<
    ConsumerState,
    { backlog: number; oldestTime: number; until: number }
  >();

  constructor(core: Role) {
    this.#core = core;
  }

  /** All consumers, by name. */
  async list(): Promise<ConsumerView[]> {
    const states = [...this.#core.consumerTable.consumers.values()];
    const views: ConsumerView[] = [];
    let yieldAt = performance.now() + SEARCH_SLICE_MS;
    for (const state of states.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      views.push(await this.describe(state));
      if (performance.now() < yieldAt) continue;
      await nextTurn();
      yieldAt = performance.now() + SEARCH_SLICE_MS;
    }
    return views;
  }

  async describe(state: ConsumerState) {
    const { name, settings } = state;
    const { oldestTime, ...counts } = await this.#count(state);
    const lagMs = oldestTime === 0 ? 0 : Math.max(0, Date.now() - oldestTime);
    // One alternative is shown in the short form, as it is usually written.
    const tags = settings.tags?.length === 1 ? settings.tags[0] : settings.tags;
    const stopped = counts.dead >= DEAD_MAX ? { stopped: STOPPED } : {};
    return { name, ...settings, tags, ...counts, lagMs, ...stopped };
  }

  async #count(state: ConsumerState): Promise<ConsumerCounts> {
    const began = performance.now();
    const slow = this.#slowCounts.get(state);
    if (slow !== undefined && began < slow.until)
      return { ...countOpen(state), backlog: slow.backlog, oldestTime: slow.oldestTime };
    const steps = countMessages(state, this.#core.log, this.#core.committed);
    let sliceAt = began;
    let busyMs = 0;
    for (;;) {
      const step = steps.next();
      const now = performance.now();
      if (step.done) {
        const until = now + REUSE_FACTOR * busyMs;
        if (busyMs > SLOW_COUNT_MS) this.#slowCounts.set(state, { ...step.value, until });
        return step.value;
      }
      if (now - sliceAt < SEARCH_SLICE_MS) continue;
      busyMs += now - sliceAt;
      await nextTurn();
      sliceAt = performance.now();
    }
  }

  /** Responds with the dead letters in log order: at most `limit`, beginning at seq `from`. */
  async sendDead(
    state: ConsumerState,
    from: number,
    limit: number,
    context: RequestContext,
  ): Promise<void> {
    const { res } = context;
    const { log } = this.#core;
    const dead = [...state.open.values()]
      .filter(({ status, seq }) => status === DEAD && seq >= from)
      .map((message) => ({ ...message }))
      .sort((a, b) => a.seq - b.seq)
      .slice(0, limit);
    const encode = deliveryEncoder(log, state);
    const headers = ['Content-Type', 'application/json', 'Cache-Control', 'no-store'];
    res.writeHead(200, [...headers, ...context.logHeaders()]);
    let text = '{"messages":[';
    for (const [index, { seq, attempts, serial, error }] of dead.entries()) {
      const errorField = `,"error":${JSON.stringify(error)}`;
      // This node may lag, or have damage; the dead letter is then listed without its message.
      const id = deliveryIdText({ prefix: deliveryKeyPrefix(state), seq, serial });
      const bare = () => `{"id":"${id}","seq":${seq},"attempt":${attempts}${errorField}}`;
      const isHere = seq >= log.start && seq <= this.#core.committed;
      text += index === 0 ? '' : ',';
      text += isHere
        ? unlessDamaged(() => encode(seq, attempts, serial, errorField), bare)
        : bare();
      if (text.length < DEAD_CHUNK_BYTES) continue;
      res.write(text);
      text = '';
      await readyForMore(res);
      if (res.destroyed) return;
    }
    res.end(`${text}]}\n`);
  }
}
