/**
 * One attempt to settle some commands: run them on the cached states, and append all their events as one
 * batch, unless the log has a newer event of their entities. That condition confirms every outcome. A
 * round without events is confirmed by a linearizable read. Unsettled commands join the next round.
 */
import {
  ConflictError,
  ProblemError,
  type Receipt,
  type ReplicatedLogClient,
  TrimmedError,
} from '../../../client.ts';
import { advancePosition, continuesPosition } from '../../wire/event-id-format.ts';
import { type Codec, type EncodedEvent, toDecision } from '../codec.ts';
import type { Tracing } from '../tracing.ts';
import type { Command } from './command.ts';
import { buildIdFilters, CommandIds, noteSentIds } from './command-ids.ts';
import { Draft } from './draft.ts';
import type { Entity } from './entity.ts';

/** Entities that are further apart first catch up separately, so that a long history is not read again. */
const SHARED_READ_SEQS_MAX = 1000;
/** A load then overtakes the commands before it, because it needs no append. */
const LOAD_CONFLICTS_MAX = 3;
/** A node has stored nothing, and may accept a part of the batch. */
const CONTENT_STATUSES = [400, 413, 507];

export interface RoundParts {
  readonly log: Pick<ReplicatedLogClient, 'append' | 'readCurrent'>;
  readonly codec: Codec;
  readonly tracing: Tracing | undefined;
  readonly from: number;
}

export class Round {
  readonly #parts: RoundParts;
  readonly #commands: readonly Command[];
  readonly #signal: AbortSignal | undefined;
  readonly #ids = new CommandIds();
  /** Without those that have failed to load. */
  #entities: readonly Entity[];

  constructor(
    parts: RoundParts,
    commands: readonly Command[],
    entities: readonly Entity[],
    signal: AbortSignal | undefined,
  ) {
    this.#parts = parts;
    this.#commands = commands;
    this.#entities = entities;
    this.#signal = signal;
  }

  /** @throws ConflictError, or an error that applies to all commands */
  async run(): Promise<void> {
    const { position } = this.#entities[0] as Entity;
    const readsFirst =
      this.#entities.some((entity) => entity.needsRead || entity.position !== position) ||
      this.#commands.every(({ decider }) => decider === null);
    const lookups = this.#lookUpIds(await this.#ids.register(this.#commands));
    await awaitAll(readsFirst ? [...lookups, this.#catchUp()] : lookups);
    if (readsFirst) {
      const loads = this.#commands.filter(
        ({ decider, conflicts }) => !decider && conflicts >= LOAD_CONFLICTS_MAX,
      );
      if (loads.length > 0) (await this.#runDeciders(loads)).report(0);
    }
    if (this.#commands.every(({ isSettled }) => isSettled)) return;
    let draft = await this.#runDeciders();
    if (draft.events.length === 0 && !readsFirst && (await this.#catchUp()))
      draft = await this.#runDeciders();
    if (draft.events.length === 0) draft.report(0);
    else await this.#commit(draft);
  }

  async #runDeciders(commands = this.#commands): Promise<Draft> {
    const draft = new Draft(this.#parts.codec, this.#parts.tracing, this.#entities);
    await draft.run(commands);
    return draft;
  }

  #lookUpIds(idTags: readonly string[]): Promise<void>[] {
    return buildIdFilters(idTags).map(async (filter) => {
      for await (const { entries } of this.#read(filter, this.#parts.from))
        this.#ids.settleDuplicates(entries);
    });
  }

  /** Brings all entities to the same, current position. Returns whether their states may have changed. */
  async #catchUp(): Promise<boolean> {
    const before = this.#entities.map((entity) => ({
      entity,
      version: entity.version,
      isCached: entity.position !== null,
    }));
    for (const entity of this.#entities) entity.needsRead = true;
    const seqs = this.#entities.map(({ seq }) => seq);
    const isFarApart = Math.max(...seqs) - Math.min(...seqs) > SHARED_READ_SEQS_MAX;
    if (isFarApart) await awaitAll(this.#entities.map((entity) => this.#readNew([entity])));
    let hasChanged = isFarApart;
    while (!(await this.#readNew(this.#entities))) hasChanged = true;
    for (const { entity, version, isCached } of before) {
      if (this.#entities.includes(entity))
        entity.needsRead = isCached && entity.version !== version;
      hasChanged ||= entity.needsRead;
    }
    return hasChanged;
  }

  /** Returns false if it must be repeated, because it has dropped a state or an entity. */
  async #readNew(entities: readonly Entity[]): Promise<boolean> {
    if (entities.length === 0) return true;
    const unloaded = entities.filter(({ position }) => position === null);
    if (!(await this.#tryEach(unloaded, (entity) => entity.reset()))) return false;
    const filter = entities.map(({ tags }) => tags);
    const from = Math.min(...entities.map(({ seq }) => seq)) + 1;
    let endSeq = 0;
    for await (const { entries, end } of this.#read(filter, from)) {
      const outdated = entities.filter(
        ({ position }) => position !== null && !continuesPosition(end, position),
      );
      for (const entity of outdated) entity.position = null;
      if (outdated.length > 0) return false;
      for (const entity of entities) entity.position = end;
      this.#ids.settleDuplicates(entries);
      if (!(await this.#tryEach(entities, (entity) => entity.apply(entries)))) return false;
      endSeq = Number.parseInt(end, 10);
    }
    return this.#tryEach(entities, (entity) => entity.finishRead(endSeq));
  }

  /** Returns false after an error, which rejects only the commands of its entity. */
  async #tryEach(entities: readonly Entity[], work: (entity: Entity) => unknown): Promise<boolean> {
    for (const entity of entities) {
      try {
        await work(entity);
      } catch (error) {
        this.#entities = this.#entities.filter((other) => other !== entity);
        for (const command of this.#commands)
          if (command.entities.includes(entity)) command.reject(error);
        return false;
      }
    }
    return true;
  }

  async *#read(tags: readonly (readonly string[])[], next: number) {
    const { log, from } = this.#parts;
    try {
      for await (const batch of log.readCurrent({ tags, from: next, signal: this.#signal })) {
        if (batch.start > from) throw new TrimmedError('', { start: batch.start });
        if (Number.parseInt(batch.end, 10) < from - 1)
          throw new RangeError(
            `from is ${from}, beyond the end of the log, so new events would not count`,
          );
        yield batch;
      }
    } catch (error) {
      if (!(error instanceof TrimmedError)) throw error;
      const detail = `an entity may lack events, because the log is trimmed before seq ${error.start}. Turn off retention and trims. If no entity needs those events, set the option from: ${error.start}`;
      throw new TrimmedError(detail, error.fields);
    }
  }

  async #commit(draft: Draft): Promise<void> {
    const { events, writes } = draft;
    // Single messages of many rounds are coalesced, whereas each batch costs the node a request.
    const { message, messages, tags } = toDecision(
      events.length > 1 ? events : (events[0] as EncodedEvent),
    );
    const after = this.#entities[0]?.position as string;
    const unless = { tags: this.#entities.map((entity) => entity.tags), after };
    const options = { tags, unless, w: 'majority', signal: this.#signal } as const;
    try {
      // A command was aborted after its decider ran, so the others run again without it.
      if (writes.some(({ command }) => command.isSettled)) return;
      for (const { command } of writes) noteSentIds(command);
      const receipt = await this.#parts.log.append(messages ?? message, options);
      cacheStates(this.#entities, draft, after, receipt);
      draft.report(receipt.seq);
    } catch (error) {
      for (const entity of this.#entities) entity.needsRead = true;
      if (error instanceof ConflictError) throw error;
      // A node may reject the append before it checks the condition, which would have revealed a repeat.
      if (error instanceof ProblemError)
        await Promise.allSettled(this.#lookUpIds(writes.flatMap(({ command }) => command.idTags)));
      const isContent = error instanceof ProblemError && CONTENT_STATUSES.includes(error.status);
      for (const { command, span } of writes) {
        command.runsAlone = isContent && this.#commands.length > 1;
        if (command.runsAlone) continue;
        span?.fail(error);
        command.reject(error);
      }
    } finally {
      for (const { span } of writes) span?.end();
    }
  }
}

function cacheStates(
  entities: readonly Entity[],
  draft: Draft,
  after: string,
  receipt: Receipt,
): void {
  const seq = receipt.seq + receipt.count - 1;
  const position = advancePosition(after, seq, receipt.epoch);
  for (const entity of entities) {
    entity.draftLimit.noteAppend();
    entity.streak.noteAppend(Date.now());
    if (position === null) entity.needsRead = true;
    else {
      draft.applyTo(entity);
      Object.assign(entity, { seq, position });
    }
  }
}

/** Unlike `Promise.all`, it leaves no read running that could change an entity after its round. */
async function awaitAll(promises: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(promises))
    if (result.status === 'rejected') throw result.reason;
}
