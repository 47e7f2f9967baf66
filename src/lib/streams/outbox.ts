/**
 * A front end's commands, until they come back in the log. Those that come at the same time are one message: an entry costs the
 * nodes and every front end much more than a command.
 */
import { ProblemError } from '../../client.ts';
import { Gatherer } from '../http/gatherer.ts';
import { newKey } from '../http/new-key.ts';
import { afterTurn } from '../http/turn.ts';
import type { Logged, Write } from './commands.ts';
import { type Outcome, Refused } from './outcome.ts';

/** How long a read waits for the cluster, and after how long a waiting command keeps new ones out, in ms. */
export const PATIENCE_MS = 10_000;
/** Commands that may wait at once, and their bytes. */
const [WAITING_MAX, WAITING_BYTES_MAX] = [10_000, 256 * 1024 * 1024];
/** About how many bytes a command has beside its data. */
const COMMAND_BYTES = 1024;
/** How long commands gather at most while a group is on its way, in ms. */
const GATHER_MS = 2;

interface Waiting extends Write {
  readonly bytes: number;
  readonly settle: (outcome: Outcome | Refused, seq: number) => void;
}

export class Outbox {
  readonly #append: (id: string, writes: readonly Write[]) => Promise<void>;
  readonly #gatherer = new Gatherer<Waiting>((all, onBack) => this.#send(all, onBack), afterTurn);
  readonly #sent = new Map<string, { writes: Waiting[]; at: number; onBack: () => void }>();
  #count = 0;
  #bytes = 0;

  /** @param append appends a group to the log, with its id as the idempotency key */
  constructor(append: (id: string, writes: readonly Write[]) => Promise<void>) {
    this.#append = append;
  }

  add({ command, data }: Write, onDone?: (seq: number) => void): Promise<Outcome> {
    const [oldest] = this.#sent.values();
    const isStuck = oldest !== undefined && performance.now() - oldest.at > PATIENCE_MS;
    if (isStuck || this.#count >= WAITING_MAX || this.#bytes > WAITING_BYTES_MAX)
      throw new Refused(503, 'overloaded', 'earlier writes still wait; nothing was written');
    const bytes = data.length + COMMAND_BYTES;
    this.#count += 1;
    this.#bytes += bytes;
    return new Promise((resolve, reject) => {
      const settle: Waiting['settle'] = (outcome, seq) => {
        this.#count -= 1;
        this.#bytes -= bytes;
        if (outcome instanceof Refused) return reject(outcome);
        if (outcome.result === 'done') onDone?.(seq);
        resolve(outcome);
      };
      this.#gatherer.add('', { command, data, bytes, settle });
    });
  }

  #send(writes: Waiting[], onBack: () => void): number {
    const id = newKey();
    this.#sent.set(id, { writes, at: performance.now(), onBack });
    this.#append(id, writes).catch((error: Error) => this.fail(error, [id]));
    return GATHER_MS;
  }

  /** Takes what has become of a command in the log, which may be of another front end. */
  cameBack({ id, index, seq }: Logged, outcome: Outcome | null): void {
    const sent = this.#sent.get(id);
    const waiting = sent?.writes[index];
    if (sent === undefined || waiting === undefined) return;
    // This front end has seen every entry since it sent the command, so it knows that no copy of it has counted.
    if (outcome === null) this.#gatherer.add('', waiting);
    else waiting.settle(outcome, seq);
    if (index === sent.writes.length - 1 && this.#sent.delete(id)) sent.onBack();
  }

  /** Ends the wait of these groups. */
  fail(error: Error, ids: Iterable<string> = this.#sent.keys()): void {
    for (const id of ids) {
      for (const { settle } of this.#sent.get(id)?.writes ?? []) settle(refusalOf(error), 0);
      this.#sent.delete(id);
    }
  }
}

/** A node that refuses a group for its size has not appended it. After any other end nobody knows. */
function refusalOf(error: Error): Refused {
  if (error instanceof ProblemError && [413, 507].includes(error.status))
    return new Refused(error.status, error.problem, `the log refuses it: ${error.detail}`);
  return new Refused(504, 'maybe-written', `it may have been written: ${error.message}`);
}
