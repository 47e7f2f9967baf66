/**
 * Turns the entries of a log into a machine; it has no I/O. A log that is trimmed begins somewhere before a snapshot. Its entries
 * are kept until a snapshot is whole; the machine is then made from that, and takes all that came after its `begin`.
 */
import { Decoder, type Written } from './commands.ts';
import { Machine } from './machine.ts';
import type { Outcome } from './outcome.ts';
import { machineOf } from './snapshot.ts';

/** Bytes that a node keeps for an entry beside its text. */
const ENTRY_BYTES = 64;

/** Called for each command, before the next one changes the machine. */
type OnOutcome = (id: string, outcome: Outcome | null, seq: number) => void;
type Applied = readonly [written: Written, seq: number, time: number, bytes: number];

export class Replay {
  /** Null until a snapshot is whole. */
  machine: Machine | null;
  /** The seq of the last entry. */
  seq: number;
  /** The first entry that no front end has written; Infinity if there is none. */
  firstForeign = Number.POSITIVE_INFINITY;
  readonly #decoder = new Decoder();
  readonly #onOutcome: OnOutcome;
  #early: Applied[] = [];
  /** Those of the pieces of the next command. */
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
    const written = this.#decoder.read(message);
    if (written === null) return;
    const [seq, bytes] = [this.seq, this.#bytes];
    this.#bytes = 0;
    if (written === 'foreign') this.firstForeign = Math.min(this.firstForeign, seq);
    else if (this.machine !== null) this.#apply(this.machine, [written, seq, time, bytes]);
    else {
      this.#early.push([written, seq, time, bytes]);
      if (written.command.op === 'end') this.#load(written.command.of, written.command.index);
    }
  }

  #apply(machine: Machine, applied: Applied): void {
    const [{ id }, seq] = applied;
    let outcome: Outcome | null;
    try {
      outcome = machine.apply(...applied);
    } catch (error) {
      // Somebody has written half a command by hand. It must not stop every front end for good.
      if (!(error instanceof TypeError)) throw error;
      this.firstForeign = Math.min(this.firstForeign, seq);
      return;
    }
    this.#onOutcome(id, outcome, seq);
  }

  #load(of: number, count: number): void {
    const begin = this.#early.findIndex(([, seq]) => seq === of);
    if (begin < 0) return;
    const later = this.#early.slice(begin + 1);
    const parts = new Map<number, Buffer>();
    for (const [{ command, data }] of later) {
      if (command.op === 'part' && command.of === of) parts.set(command.index, data);
    }
    if (parts.size !== count) return;
    this.machine = machineOf(Array.from({ length: count }, (_, at) => parts.get(at) as Buffer));
    this.#early = [];
    for (const applied of later) this.#apply(this.machine, applied);
  }
}
