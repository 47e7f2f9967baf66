/**
 * The cached state of an entity with `beginsWith`. It is built from the newest beginning on, and is initial while the log
 * has none. A trim removes the oldest entries first, so it removes no event of a state without that state's beginning.
 */
import type { CurrentBatch } from '../../client/read/read-current.ts';
import type { Entry } from '../../client/responses.ts';
import { parseJson } from '../codec.ts';
import { type DecodedEntry, Entity } from './entity.ts';
import type { LoadedEntity } from './types.ts';

const NOT_BEGUN = 0;

export class ExpiringEntity extends Entity {
  /** The seq of the first event in `state`. */
  #beginSeq = NOT_BEGUN;
  /** The first retained seq at the last read. */
  #logStart = 1;
  /** The error of an event after `#beginSeq`. It makes `state` unusable, but a later beginning discards both. */
  #failure: { readonly error: unknown } | null = null;

  override reset(): void {
    super.reset();
    this.#beginSeq = NOT_BEGUN;
    this.#logStart = 1;
    this.#failure = null;
  }

  override async apply(batch: CurrentBatch): Promise<void> {
    // A new master may lack the last trim, so entries that this state has omitted are back.
    if (batch.start < this.#logStart) {
      this.position = null;
      return;
    }
    this.#logStart = batch.start;
    if (this.#beginSeq !== NOT_BEGUN && this.#beginSeq < batch.start) this.#restart(NOT_BEGUN);
    for (const entry of batch.entries) {
      if (!this.lacks(entry)) continue;
      if (this.#isBeginning(entry)) this.#restart(entry.seq);
      if (this.#beginSeq !== NOT_BEGUN && this.#failure === null)
        await this.#tryApply(batch, entry);
      if (this.position === null) return;
      if (this.lacks(entry)) this.advanceTo(entry);
    }
  }

  override finishRead(endSeq: number): void {
    if (this.#failure === null) {
      super.finishRead(endSeq);
      return;
    }
    // The error may be temporary, so the next call applies the events again.
    this.position = null;
    throw this.#failure.error;
  }

  /** @throws TypeError if a command's events, appended at `version`, would skip or repeat the beginning */
  requireOrder(version: number, entries: readonly DecodedEntry[]): void {
    for (const [at, { event }] of entries.entries()) this.#requireType(event.type, version + at);
  }

  override async evolveAll(
    current: LoadedEntity<unknown>,
    entries: readonly DecodedEntry[],
  ): Promise<LoadedEntity<unknown>> {
    const beginAt = entries.findLastIndex(({ event }) => event.type === this.rules.beginsWith);
    if (beginAt >= 0) return super.evolveAll(this.createInitial(), entries.slice(beginAt));
    return current.version === 0 ? current : super.evolveAll(current, entries);
  }

  #requireType(type: string, version: number): void {
    const { beginsWith } = this.rules;
    if (version === 0 && type !== beginsWith)
      throw new TypeError(
        `the entity '${this.tags}' has expired or has not begun, so its command cannot append '${type}'; at version 0, the first event must be '${beginsWith}'`,
      );
    if (version > 0 && type === beginsWith)
      throw new TypeError(
        `the entity '${this.tags}' has already begun, so its command cannot append '${type}'; return that event only at version 0`,
      );
  }

  /** Also true of an event that fails its schema, so that older and newer code agree on a version. */
  #isBeginning({ message }: Entry): boolean {
    return parseJson(message)?.type === this.rules.beginsWith;
  }

  #restart(beginSeq: number): void {
    Object.assign(this, this.createInitial());
    this.#beginSeq = beginSeq;
    this.#failure = null;
  }

  async #tryApply(batch: CurrentBatch, entry: Entry): Promise<void> {
    try {
      await this.applyEntry(entry);
    } catch (error) {
      this.#failure = { error };
      this.position = batch.end;
    }
  }
}
