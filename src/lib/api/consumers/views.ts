/** Describes the consumers, on any node: their settings and counts, and their dead letters. */

import type { Consumer } from '../../consumers/consumer.ts';
import { getCoordinator } from '../../consumers/coordinator.ts';
import { DelayedCount } from '../../consumers/delayed-count.ts';
import { deriveIdPrefix } from '../../consumers/idempotency-keys.ts';
import { DEAD_MAX } from '../../consumers/limits.ts';
import type { MeteredLog } from '../../consumers/metered-log.ts';
import { getTable } from '../../consumers/replica.ts';
import {
  beginPreview,
  type ResetPreview,
  type ResetTarget,
  resolveTarget,
} from '../../consumers/reset.ts';
import { type ConsumerState, DEAD, type OpenMessage } from '../../consumers/state.ts';
import {
  type ConsumerCounts,
  completeCount,
  copyConsumer,
  readCounts,
} from '../../consumers/status.ts';
import { unlessDamaged } from '../../core/log/cold-log.ts';
import type { Node } from '../../core/node.ts';
import { TagFilter } from '../../core/tags/tags.ts';
import { toHttpProblem } from '../../http/problems.ts';
import type { HeaderList, RequestContext } from '../../http/server/request-context.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { yieldToOthers } from '../read/read-queue.ts';
import { ResponseWriter } from '../read/response-writer.ts';
import { addDelivery, STOPPED } from './encoding.ts';
import { ConsumerTurns } from './turns.ts';

/** How long a scrape waits for backlogs that are still being counted, in ms. */
const SCRAPE_WAIT_MS = 1000;
/** A list is written in chunks of about this size. */
const CHUNK_BYTES = 64 * 1024;
const JSON_HEADERS = ['Content-Type', 'application/json', 'Cache-Control', 'no-store'];

/** Adds an item of a list after the separator. It adds nothing if it throws. */
type AddItem<Item> = (
  writer: ResponseWriter,
  separator: string,
  item: Item,
  log: MeteredLog,
) => void;

export type ConsumerView = Awaited<ReturnType<ConsumerViews['describe']>>;

export class ConsumerViews {
  readonly turns: ConsumerTurns;
  readonly #core: Node;

  constructor(core: Node) {
    this.#core = core;
    this.turns = new ConsumerTurns(core.log);
  }

  /** All consumers by name, for the metrics. A backlog that takes too long to count is a lower bound. */
  list(): Promise<ConsumerView[]> {
    return this.#list(performance.now() + SCRAPE_WAIT_MS);
  }

  /** Responds with all consumers by name, with their exact backlogs. */
  async sendList(context: RequestContext): Promise<void> {
    const headers = context.logHeaders();
    const views = await this.#list(null);
    await this.#sendItems(context, headers, 'consumers', views, (writer, separator, view) =>
      writer.addText(separator + JSON.stringify(view)),
    );
  }

  async #list(deadline: number | null): Promise<ConsumerView[]> {
    const states = [...getTable(this.#core).consumers.values()];
    const views: ConsumerView[] = [];
    for (const state of states.sort((a, b) => (a.name < b.name ? -1 : 1)))
      views.push(await this.describe(state, deadline));
    return views;
  }

  /** @param deadline when to stop counting; null to wait for the exact backlog */
  async describe(state: ConsumerState, deadline: number | null = null) {
    const { name, settings, acked, paused = false } = state;
    const { oldestTime, delayed, ...counts } = await this.#count(state, deadline);
    const lagMs = oldestTime === 0 ? 0 : Math.max(0, Date.now() - oldestTime);
    // One alternative is shown in the short form, as it is usually written.
    const tags = settings.tags?.length === 1 ? settings.tags[0] : settings.tags;
    const stopped = counts.dead >= DEAD_MAX ? { stopped: STOPPED } : {};
    return { name, ...settings, tags, ...counts, lagMs, delayed, acked, paused, ...stopped };
  }

  /** On the master, all requests and its own background work advance the same count. */
  async #count(
    state: ConsumerState,
    deadline: number | null,
  ): Promise<ConsumerCounts & { readonly delayed: number }> {
    const core = this.#core;
    const { committed } = core;
    const early = await this.turns.run((log) => DelayedCount.moveTo(state, Date.now(), log));
    let copy: Consumer | undefined;
    return this.turns.run((log) => {
      const master = core.activeMaster;
      const coordinator = master?.fencedBy === null ? getCoordinator(master) : undefined;
      const own = coordinator?.get(state.name);
      if (own?.state !== state) copy ??= copyConsumer(state, log);
      const consumer = copy ?? (own as Consumer);
      const count = () => completeCount(consumer, Math.min(committed, core.committed), log, early);
      if (deadline === null) count();
      else if (performance.now() < deadline) unlessDamaged(count, () => {});
      if (consumer === own) coordinator?.saveIfAlone();
      const counts = readCounts(consumer, core.committed, log);
      const delayed = Math.min(early.read(consumer.filter, core.committed, log), counts.backlog);
      return { ...counts, delayed };
    });
  }

  async previewReset(state: ConsumerState, target: ResetTarget): Promise<ResetPreview> {
    const { committed } = this.#core;
    const from = resolveTarget(target, this.#core);
    if (typeof from !== 'number') throw toHttpProblem(from);
    const { tags } = state.settings;
    return this.turns.run(beginPreview(state, tags && new TagFilter(tags), from, committed));
  }

  /** Responds with the dead letters in log order: at most `limit`, beginning at seq `from`. */
  async sendDead(
    state: ConsumerState,
    from: number,
    limit: number,
    context: RequestContext,
  ): Promise<void> {
    const dead = [...state.open.values()]
      .filter(({ status, seq }) => status === DEAD && seq >= from)
      .map((message) => ({ ...message }))
      .sort((a, b) => a.seq - b.seq)
      .slice(0, limit);
    await this.#sendItems(
      context,
      context.logHeaders(),
      'messages',
      dead,
      this.#createDeadFormat(state),
    );
  }

  /**
   * Responds with an object that has one list. A long list is sent in chunks, as the client reads them.
   * @param headers the log's headers from before the items were collected
   */
  async #sendItems<Item>(
    { res }: RequestContext,
    headers: HeaderList,
    name: string,
    items: readonly Item[],
    addItem: AddItem<Item>,
  ): Promise<void> {
    const writer = new ResponseWriter(res, this.#core.log);
    writer.addText(`{"${name}":[`);
    let index = 0;
    const fillChunk = (log: MeteredLog) => {
      for (; index < items.length && !writer.isFull(CHUNK_BYTES) && !res.destroyed; index += 1)
        addItem(writer, index === 0 ? '' : ',', items[index] as Item, log);
    };
    for (;;) {
      await this.turns.run(fillChunk);
      if (res.destroyed) return;
      if (index === items.length) break;
      if (!res.headersSent) res.writeHead(200, [...JSON_HEADERS, ...headers]);
      await writer.flush();
      await yieldToOthers();
    }
    writer.addText(res.headersSent ? ']}\n' : ']}');
    await (res.headersSent ? writer.end() : writer.endAsJson(200, headers));
  }

  /** If this node lags or has damage, a dead letter is listed without its message. */
  #createDeadFormat(state: ConsumerState): AddItem<OpenMessage> {
    return (writer, separator, { seq, attempts, serial, error }, log) => {
      const errorField = `,"error":${JSON.stringify(error)}`;
      const prefix = deriveIdPrefix(state, log.log.epochs, seq);
      const delivery = { prefix, seq, serial, attempt: attempts };
      const id = deliveryIdText(delivery);
      const bare = `${separator}{"id":"${id}","seq":${seq},"attempt":${attempts}${errorField}}`;
      if (!log.isRetained(seq) || seq > this.#core.committed) return writer.addText(bare);
      const source = { log: log.access(seq), state };
      unlessDamaged(
        () => addDelivery(writer, separator, source, delivery, errorField),
        (damage) => {
          if (damage.isTransient) throw damage;
          writer.addText(bare);
        },
      );
    };
  }
}
