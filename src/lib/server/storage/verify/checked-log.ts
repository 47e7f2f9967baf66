/**
 * Applies a start's rules to the records of a log, but keeps no entries, so its memory does not
 * depend on the size of a segment. Each entry counts as sealed at once, and cannot be read.
 */
import type { Directory } from '../directory.ts';
import type { EntryRecord } from '../record.ts';
import { SealedLog } from '../sealed/sealed-log.ts';
import { SegmentLayout } from '../sealed/segment-layout.ts';
import { RestoredLog } from '../startup/restored-log.ts';

export class CheckedLog extends RestoredLog {
  readonly #sealed: SealedLog;

  constructor(directory: Directory) {
    const sealed = new SealedLog(directory);
    super(sealed);
    this.#sealed = sealed;
  }

  /** Frees what the previous segment has added. */
  beginSegment(): void {
    this.layout = new SegmentLayout();
    this.times.length = 0;
  }

  protected override store({ seq }: EntryRecord): void {
    this.log.skipTo(seq + 1);
  }

  override flush(): void {
    this.#sealed.length = this.log.length;
  }
}
