/**
 * Applies a start's rules to the records of a log, but keeps no entries, so its memory does not
 * depend on the size of a segment. Each entry counts as sealed at once, and cannot be read.
 */
import type { Directory } from '../directory.ts';
import type { EntryRecord, MetaRecord } from '../record.ts';
import { SealedLog } from '../sealed/sealed-log.ts';
import { SegmentLayout } from '../sealed/segment-layout.ts';
import { RestoredLog } from '../startup/restored-log.ts';

export class CheckedLog extends RestoredLog {
  readonly #sealed: SealedLog;
  /** The timestamp of the next entry; 0 for none. */
  #nextTime = 0;
  #lastStoredSeq = 0;
  #lastStoredTime = 0;

  constructor(directory: Directory) {
    const sealed = new SealedLog(directory);
    super(sealed);
    this.#sealed = sealed;
  }

  /** The last entry's timestamp in ms since 1970; null if it has none, or a truncation has ended the log. */
  get lastTime(): number | null {
    const isLast = this.#lastStoredSeq === this.nextSeq - 1 && this.#lastStoredSeq >= this.start;
    return isLast && this.#lastStoredTime > 0 ? this.#lastStoredTime : null;
  }

  /** Frees what the previous segment has added. */
  beginSegment(): void {
    this.layout = new SegmentLayout();
    this.times.length = 0;
    this.#nextTime = 0;
  }

  override add(record: MetaRecord): string | null {
    if ('time' in record) this.#nextTime = record.time;
    return super.add(record);
  }

  protected override store({ seq }: EntryRecord): void {
    this.log.skipTo(seq + 1);
    this.#lastStoredSeq = seq;
    this.#lastStoredTime = this.#nextTime;
  }

  override flush(): void {
    this.#sealed.length = this.log.length;
  }
}
