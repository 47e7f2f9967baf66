/**
 * Replays every segment that a start would use, by the rules of `startup/open-log.ts`. Unlike a
 * start, it trusts no index, drops nothing from the disk, and continues after a damaged segment.
 */
import { type Directory, type SegmentName, segmentFile } from '../directory.ts';
import { readIndex } from '../sealed/index-file.ts';
import { readLines } from '../startup/line-reader.ts';
import { hasTornTail, neededSegments } from '../startup/open-log.ts';
import {
  corruptionError,
  type FileEnd,
  readHeader,
  readSegment,
} from '../startup/segment-reader.ts';
import { CheckedLog } from './checked-log.ts';
import type { Findings } from './findings.ts';

/** The log that a node would open. */
export interface LogEnd extends FileEnd {
  readonly logId: string;
  readonly start: number;
  readonly length: number;
  /** In ms since 1970; null if it is not known. */
  readonly lastTime: number | null;
  /** The segment that `end` and `droppedBytes` refer to. */
  readonly segment: SegmentName;
}

export interface Replayed {
  /** The segments before `needed`, which are not replayed. */
  readonly earlier: readonly SegmentName[];
  readonly needed: readonly SegmentName[];
  /** The segments that a start would drop, because they have no header or follow a torn tail. */
  readonly dropped: readonly SegmentName[];
  /** Null if there is no segment, or if the last one is damaged or unreadable. */
  readonly log: LogEnd | null;
}

/** Receives the number of segments that are checked, and their total. */
export type OnProgress = (done: number, total: number) => void;

/** The size of one read. */
const CHUNK_BYTES = 1024 * 1024;

export class SegmentChecker {
  readonly buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  readonly #directory: Directory;
  readonly #findings: Findings;
  readonly #onProgress: OnProgress;

  constructor(directory: Directory, findings: Findings, onProgress: OnProgress) {
    this.#directory = directory;
    this.#findings = findings;
    this.#onProgress = onProgress;
  }

  run(): Replayed {
    const all = this.#directory.segments();
    // With the later segments dropped, the log may need earlier ones again.
    for (let count = all.length; ;) {
      const names = all.slice(0, count);
      const last = names.at(-1);
      const header = last && this.readHeader(last);
      if (header?.hasHeader === false) {
        count -= 1;
        continue;
      }
      const needed = last === undefined ? [] : neededSegments(names, header?.start ?? 1);
      const torn = needed.find((name, index) => this.#hasTornHeader(name, needed[index + 1]));
      if (torn !== undefined) {
        count = all.indexOf(torn);
        continue;
      }
      const log = this.#replayAll(needed);
      if (log === null || log.segment === last) {
        const earlier = names.slice(0, count - needed.length);
        return { earlier, needed, dropped: all.slice(count), log };
      }
      count = all.indexOf(log.segment) + 1;
    }
  }

  /** Returns null if the header is damaged or unreadable. */
  readHeader(name: SegmentName) {
    const read = (fd: number) => readHeader(this.#directory, name, fd, this.buffer);
    return this.#findings.check(segmentFile(name), read);
  }

  /** Stops early at a segment that a crash has torn. */
  #replayAll(names: readonly SegmentName[]): LogEnd | null {
    let checked = new CheckedLog(this.#directory);
    let log: LogEnd | null = null;
    for (const [index, name] of names.entries()) {
      this.#onProgress(index, names.length);
      const previous: LogEnd | null = log;
      const next = names[index + 1];
      log = this.#findings.check(segmentFile(name), (fd) =>
        this.#replay(name, fd, checked, previous, next),
      );
      // Each header has the state that its segment needs.
      if (log === null) checked = new CheckedLog(this.#directory);
      else if (next !== undefined && isTorn(log, next)) return log;
    }
    return log;
  }

  /**
   * Whether a crash can have torn a sealed segment. It was once whole and synced if it has an index,
   * or if the next segment has lost its `.unsynced` suffix.
   */
  #mayBeTorn(name: SegmentName, next: SegmentName): boolean {
    return !next.isSynced && readIndex(this.#directory, name) === null;
  }

  #hasTornHeader(name: SegmentName, next: SegmentName | undefined): boolean {
    return (
      next !== undefined &&
      this.#mayBeTorn(name, next) &&
      this.readHeader(name)?.hasHeader === false
    );
  }

  #replay(
    segment: SegmentName,
    fd: number,
    checked: CheckedLog,
    previous: LogEnd | null,
    next: SegmentName | undefined,
  ): LogEnd {
    const path = this.#directory.pathOf(segmentFile(segment));
    const header = readHeader(this.#directory, segment, fd, this.buffer);
    if (!header.hasHeader)
      throw corruptionError(path, 'damaged: the file does not start with a header');
    if (header.firstSeq !== segment.firstSeq)
      throw corruptionError(path, `was renamed: its header starts at seq ${header.firstSeq}`);
    checked.beginSegment();
    let fileEnd: FileEnd;
    try {
      fileEnd = readSegment(readLines(this.#directory.disk, fd, this.buffer), path, checked);
    } catch (error) {
      // The header is valid by itself, so either file may be the wrong one.
      if (previous !== null && !checked.hasHeader) {
        const reason = `is not continued by ${segmentFile(segment)}; one of the two is damaged, or from another directory`;
        this.#findings.addDamage(segmentFile(previous.segment), reason);
      }
      throw error;
    }
    const { start, nextSeq, lastTime } = checked;
    const logId = checked.logId as string;
    const log = { ...fileEnd, logId, start, length: nextSeq - 1, lastTime, segment };
    if (next !== undefined && isTorn(log, next) && !this.#mayBeTorn(segment, next)) {
      const problem = `damaged: the intact records end at byte ${log.end}, before seq ${nextSeq}, and the next file starts at seq ${next.firstSeq}`;
      throw corruptionError(path, problem);
    }
    return log;
  }
}

function isTorn({ droppedBytes, length }: LogEnd, next: SegmentName): boolean {
  return hasTornTail(droppedBytes, length + 1, next);
}
