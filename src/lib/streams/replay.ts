/**
 * Turns the entries of a log into a machine; it has no I/O. A log that is trimmed begins somewhere before a snapshot. Its entries
 * are kept until a snapshot is whole; the machine is then made from that, and takes all that came after its `begin`.
 */
import { Decoder, type Logged } from './commands.ts';
import { Machine } from './machine.ts';
import type { Outcome } from './outcome.ts';
import { machineOf } from './snapshot.ts';

/** Bytes that a node keeps for an entry beside its text. */
const ENTRY_BYTES = 64;

/** Called for each command, before the next one changes the machine. */
type OnOutcome = (logged: Logged, outcome: Outcome | null) => void;

export class Replay {
  /** Null until a snapshot is whole. */
  machine: Machine | null;
  /** The seq of the last entry. */
  seq: number;
  /** The first entry that no front end has written; Infinity if there is none. */
  firstForeign = Number.POSITIVE_INFINITY;
  readonly #decoder = new Decoder();
  readonly #onOutcome: OnOutcome;
  #early: Logged[] = [];
  /** Those of the pieces of the next group. */
  #bytes = 0;

  /** @param start the seq of the first entry */
  constructor(start: number, onOutcome: OnOutcome) {
    this.machine = start === 1 ? new Machine() : null;
    this.seq = start - 1;
    this.#onOutcome = onOutcome;
  }

  /** Takes the next entry, with its time in ms since 1970. Throws a `LaterFormat`. */
  take(message: string, time: number): void {
    this.seq += 1;
    this.#bytes += message.length + ENTRY_BYTES;
    const group = this.#decoder.read(message, this.seq);
    if (group === null) return;
    const [seq, bytes] = [this.#decoder.seq, this.#bytes];
    this.#bytes = 0;
    if (group === 'foreign') this.firstForeign = Math.min(this.firstForeign, this.seq);
    else {
      const { id, known, writes } = group;
      for (const [index, { command, data }] of writes.entries())
        this.#apply({ id, index, command, data, known, seq, time, bytes: index ? 0 : bytes });
    }
  }

  #apply(logged: Logged): void {
    const { command, seq } = logged;
    if (this.machine === null) {
      this.#early.push(logged);
      if (command.op === 'end') this.#load(command.of, command.index);
      return;
    }
    let outcome: Outcome | null;
    try {
      outcome = this.machine.apply(logged);
    } catch (error) {
      // Somebody has written half a command by hand. It must not stop every front end for good.
      if (!(error instanceof TypeError)) throw error;
      this.firstForeign = Math.min(this.firstForeign, seq);
      return;
    }
    this.#onOutcome(logged, outcome);
  }

  #load(of: number, count: number): void {
    const begin = this.#early.findIndex(({ seq, command }) => seq === of && command.op === 'begin');
    if (begin < 0) return;
    const later = this.#early.slice(begin + 1);
    const parts = new Map<number, Buffer>();
    for (const { command, data } of later) {
      if (command.op === 'part' && command.of === of) parts.set(command.index, data);
    }
    if (parts.size !== count) return;
    this.machine = machineOf(Array.from({ length: count }, (_, at) => parts.get(at) as Buffer));
    this.#early = [];
    for (const logged of later) this.#apply(logged);
  }
}
