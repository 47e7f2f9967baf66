/**
 * Replays log entries into a state machine, without I/O. A trimmed log starts somewhere before a
 * snapshot, so commands are buffered until a snapshot is complete. The state machine is then
 * restored from the snapshot, and applies everything after its `begin`.
 */
import { Decoder, type LoggedCommand, storedBytes } from './commands.ts';
import type { Outcome } from './outcome.ts';
import { restoreSnapshot } from './snapshot.ts';
import { StateMachine } from './state-machine.ts';

/** The overhead of an entry on a node, in addition to its text. */
const ENTRY_BYTES = 64;

/** Called with each command's outcome, before the next command is applied. */
type OnOutcome = (logged: LoggedCommand, outcome: Outcome | null) => void;

export class CommandApplier {
  /** For a trimmed log, null until a complete snapshot has been read. */
  machine: StateMachine | null;
  /** The seq of the last entry. */
  seq: number;
  /** The seq of the first entry that no gateway wrote; Infinity if there is none. */
  firstForeign = Number.POSITIVE_INFINITY;
  #lastForeign = 0;
  readonly #decoder = new Decoder();
  readonly #onOutcome: OnOutcome;
  #buffered: LoggedCommand[] = [];
  /** The size of the entries since the last group. */
  #bytes = 0;

  /** @param start the seq of the first entry */
  constructor(start: number, onOutcome: OnOutcome) {
    this.machine = start === 1 ? new StateMachine() : null;
    this.seq = start - 1;
    this.#onOutcome = onOutcome;
  }

  /** Consumes the next entry; `time` is in Unix ms. May throw an `UnsupportedFormatError`. */
  consume(message: string, time: number): void {
    this.seq += 1;
    this.#bytes += storedBytes(message) + ENTRY_BYTES;
    const group = this.#decoder.read(message, this.seq);
    if (group === null) return;
    if (group === 'foreign') {
      this.#noteForeign(this.seq);
      return;
    }
    const seq = this.#decoder.seq;
    const bytes = this.#bytes;
    this.#bytes = 0;
    const { id, known, writes } = group;
    for (const [index, { command, data }] of writes.entries())
      this.#apply({ id, index, command, data, known, seq, time, bytes: index ? 0 : bytes });
  }

  /** Records that the log now begins at seq `start`. */
  onTrimmed(start: number): void {
    if (start > this.#lastForeign) this.firstForeign = Number.POSITIVE_INFINITY;
    if (this.machine !== null && start >= this.machine.metadata.floor)
      this.machine.untrimmedBytes = 0;
  }

  #noteForeign(seq: number): void {
    this.firstForeign = Math.min(this.firstForeign, seq);
    this.#lastForeign = Math.max(this.#lastForeign, seq);
  }

  #apply(logged: LoggedCommand): void {
    const { command, seq } = logged;
    if (this.machine === null) {
      if (this.#buffered.length > 0 || command.op === 'begin') this.#buffered.push(logged);
      if (command.op === 'end') this.#load(command.of, command.index);
      return;
    }
    let outcome: Outcome | null;
    try {
      outcome = this.machine.apply(logged);
    } catch (error) {
      // A malformed command appended by hand must not stop every gateway permanently.
      if (!(error instanceof TypeError)) throw error;
      this.#noteForeign(seq);
      return;
    }
    this.#onOutcome(logged, outcome);
  }

  #load(of: number, count: number): void {
    const begin = this.#buffered.findIndex(
      ({ seq, command }) => seq === of && command.op === 'begin',
    );
    if (begin < 0) return;
    const later = this.#buffered.slice(begin + 1);
    const parts = new Map<number, Buffer>();
    for (const { command, data } of later) {
      if (command.op === 'part' && command.of === of) parts.set(command.index, data);
    }
    if (parts.size !== count) return;
    this.machine = restoreSnapshot(
      Array.from({ length: count }, (_, at) => parts.get(at) as Buffer),
    );
    this.#buffered = [];
    for (const logged of later) this.#apply(logged);
  }
}
