/**
 * A log in the recovery model: an id, entries, and epoch start markers. An entry is the number of
 * the append that created it. A marker is a ballot id and the first seq of that ballot.
 */
import { clearBytes, compareBytes, copyBytes, type StateMemory } from '../checker/memory.ts';
import type { Config } from './config.ts';

/** A marker is one byte: the ballot id, followed by this many bits for the seq. 0 is no marker. */
const SEQ_BITS = 3;
const SEQ_MASK = (1 << SEQ_BITS) - 1;

export class Log {
  /** The id, the length, the entries, and the markers from oldest to newest. */
  readonly #bytes: Uint8Array;
  readonly #markers: Uint8Array;

  constructor(memory: StateMemory, { entries, ballots }: Config) {
    this.#bytes = memory.allocate(2 + entries + ballots);
    this.#markers = this.#bytes.subarray(2 + entries);
  }

  /** The id of the ballot that created the log; 0 if there is no log. */
  get id(): number {
    return this.#bytes[0] as number;
  }
  set id(value: number) {
    this.#bytes[0] = value;
  }

  get length(): number {
    return this.#bytes[1] as number;
  }
  set length(value: number) {
    this.#bytes[1] = value;
  }

  get exists(): boolean {
    return this.id !== 0;
  }

  /** The entry at this seq, which starts at 1; 0 if the log is shorter. */
  entryAt(seq: number): number {
    return this.#bytes[1 + seq] as number;
  }

  append(entry: number): void {
    this.length += 1;
    this.#bytes[1 + this.length] = entry;
  }

  get markerCount(): number {
    let count = 0;
    while (count < this.#markers.length && this.#markers[count] !== 0) count += 1;
    return count;
  }

  markerBallotId(index: number): number {
    return (this.#markers[index] as number) >> SEQ_BITS;
  }

  markerSeq(index: number): number {
    return (this.#markers[index] as number) & SEQ_MASK;
  }

  /** The ballot id of the newest marker; 0 if there is none. */
  get lastBallotId(): number {
    const count = this.markerCount;
    return count === 0 ? 0 : this.markerBallotId(count - 1);
  }

  hasMarker(ballotId: number): boolean {
    for (let i = 0; i < this.#markers.length; i += 1) {
      if (this.markerBallotId(i) === ballotId) return true;
    }
    return false;
  }

  /** Writes the start marker of a ballot. It replaces the marker of an epoch without entries. */
  startEpoch(ballotId: number): void {
    const seq = this.length + 1;
    const count = this.markerCount;
    const isLastEpochEmpty = count > 0 && this.markerSeq(count - 1) === seq;
    this.#markers[isLastEpochEmpty ? count - 1 : count] = (ballotId << SEQ_BITS) | seq;
  }

  /** How many entries the logs share, judging only by their markers, as a real node does. */
  sharedLength(other: Log): number {
    for (let seq = 1; seq <= this.length; seq += 1) {
      const writer = this.#ballotIdAt(seq);
      if (writer === 0 || writer !== other.#ballotIdAt(seq)) return seq - 1;
    }
    return this.length;
  }

  #ballotIdAt(seq: number): number {
    let index = this.markerCount - 1;
    while (index >= 0 && this.markerSeq(index) > seq) index -= 1;
    return index < 0 ? 0 : this.markerBallotId(index);
  }

  /** Keeps the first `length` entries, and the markers up to `lastMarkerSeq`. */
  truncate(length: number, lastMarkerSeq: number): void {
    for (let seq = length + 1; seq <= this.length; seq += 1) this.#bytes[1 + seq] = 0;
    this.length = length;
    for (let i = 0; i < this.#markers.length; i += 1) {
      if (this.markerSeq(i) > lastMarkerSeq) this.#markers[i] = 0;
    }
  }

  clear(): void {
    clearBytes(this.#bytes);
  }

  copyFrom(other: Log): void {
    copyBytes(other.#bytes, this.#bytes);
  }

  compare(other: Log): number {
    return compareBytes(this.#bytes, other.#bytes);
  }
}
