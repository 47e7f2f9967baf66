/**
 * Tracks a gateway's commands until they come back through the log. Concurrent commands are
 * coalesced into one message, because an entry costs the nodes and every gateway much more than a
 * command does.
 */
import { ProblemError } from '../../client.ts';
import { newKey } from '../sdk/client/append/idempotency-key.ts';
import { onImmediate } from '../server/http/inbound/immediate-queue.ts';
import { Coalescer } from '../server/wire/coalescer.ts';
import type { LoggedCommand, Write } from './commands.ts';
import { type Outcome, RequestError } from './outcome.ts';

/**
 * The timeout of a read from the cluster. New writes are also rejected once a pending write is this
 * old.
 */
export const CLUSTER_TIMEOUT_MS = 10_000;
/** The maximum number of pending commands. */
export const WAITING_MAX = 10_000;
/** The maximum total size of pending commands. */
export const WAITING_BYTES_MAX = 256 * 1024 * 1024;
/** The approximate overhead of a command, in addition to its data. */
const COMMAND_BYTES = 1024;
/** The maximum time that commands are coalesced while a group is in flight. */
const LINGER_MS = 2;

interface PendingWrite extends Write {
  readonly bytes: number;
  readonly settle: (outcome: Outcome | RequestError, seq: number) => void;
}

export class PendingCommands {
  readonly #append: (id: string, writes: readonly Write[]) => Promise<void>;
  readonly #coalescer = new Coalescer<PendingWrite>(
    (all, onBack) => this.#send(all, onBack),
    onImmediate,
  );
  readonly #sent = new Map<string, { writes: PendingWrite[]; at: number; onBack: () => void }>();
  #count = 0;
  #bytes = 0;

  /** @param append appends a group to the log, with its id as the idempotency key */
  constructor(append: (id: string, writes: readonly Write[]) => Promise<void>) {
    this.#append = append;
  }

  add({ command, data }: Write, onDone?: (seq: number) => void): Promise<Outcome> {
    const [oldest] = this.#sent.values();
    const isStuck = oldest !== undefined && performance.now() - oldest.at > CLUSTER_TIMEOUT_MS;
    if (isStuck || this.#count >= WAITING_MAX || this.#bytes > WAITING_BYTES_MAX)
      throw new RequestError(
        503,
        'overloaded',
        'earlier writes are still pending; nothing was written',
      );
    const bytes = data.length + COMMAND_BYTES;
    this.#count += 1;
    this.#bytes += bytes;
    return new Promise((resolve, reject) => {
      const settle: PendingWrite['settle'] = (outcome, seq) => {
        this.#count -= 1;
        this.#bytes -= bytes;
        if (outcome instanceof RequestError) return reject(outcome);
        if (outcome.result === 'done') onDone?.(seq);
        resolve(outcome);
      };
      this.#coalescer.add('', { command, data, bytes, settle });
    });
  }

  #send(writes: PendingWrite[], onBack: () => void): number {
    const id = newKey();
    this.#sent.set(id, { writes, at: performance.now(), onBack });
    this.#append(id, writes).catch((error: Error) => this.fail(error, [id]));
    return LINGER_MS;
  }

  /** Handles the outcome of an applied command. Commands of other gateways are ignored. */
  onApplied({ id, index, seq }: LoggedCommand, outcome: Outcome | null): void {
    const sent = this.#sent.get(id);
    const pending = sent?.writes[index];
    if (sent === undefined || pending === undefined) return;
    // Resending is safe: this gateway has seen every entry since it sent the command, so no copy of
    // it took effect.
    if (outcome === null) this.#coalescer.add('', pending);
    else pending.settle(outcome, seq);
    if (index === sent.writes.length - 1 && this.#sent.delete(id)) sent.onBack();
  }

  /** Rejects the pending commands of these groups; by default, of all groups. */
  fail(error: Error, ids: Iterable<string> = this.#sent.keys()): void {
    for (const id of ids) {
      for (const { settle } of this.#sent.get(id)?.writes ?? []) settle(toRequestError(error), 0);
      this.#sent.delete(id);
    }
  }
}

/**
 * A group rejected with 413 or 507 was not appended. After any other error the outcome is unknown.
 */
function toRequestError(error: Error): RequestError {
  // The node's own advice includes trims and retention, which would delete streams.
  if (error instanceof ProblemError && error.problem === 'log-full' && 'limit' in error.fields)
    return new RequestError(507, 'log-full', 'the log rejected the write: raise MAX_LOG_BYTES');
  if (error instanceof ProblemError && [413, 507].includes(error.status))
    return new RequestError(
      error.status,
      error.problem,
      `the log rejected the write: ${error.detail}`,
    );
  return new RequestError(
    504,
    'maybe-written',
    `the write may or may not have been applied: ${error.message}`,
  );
}
