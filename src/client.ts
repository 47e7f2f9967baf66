/**
 * A client of the replicated log: `append`, `read`, `readAll`, `get`, `tail`, `health`, and for operators `trim`, `handOver`,
 * `members`, `addMember`, `removeMember`, on any number of nodes. It finds the master, and sends every append with an
 * idempotency key: however often it retries, the log has the message once. Reads and tails go on at another node when one
 * fails.
 */
import { AppendQueue } from './lib/client/append/append-queue.ts';
import { Caller } from './lib/client/caller.ts';
import { OtherLogError } from './lib/client/errors.ts';
import { type HandoverOptions, handOver, type Successor } from './lib/client/handover.ts';
import type { Health } from './lib/client/health.ts';
import {
  type ChangedMembers,
  type ChangeOptions,
  changeMembers,
  type MemberList,
  readMembers,
} from './lib/client/members.ts';
import { Nodes, urlOfNode } from './lib/client/nodes.ts';
import {
  type AppendOptions,
  type CallOptions,
  type ClientOptions,
  type ConcernOptions,
  type EntryOptions,
  type ReadOptions,
  rangeOf,
  requireWaitMs,
  type TailOptions,
  type WaitOptions,
  type Written,
} from './lib/client/options.ts';
import { askAny, type Page, readEntries, readOne, readPage } from './lib/client/reading.ts';
import {
  type Entry,
  type HeldEntry,
  heldBy,
  type LogReset,
  type Receipt,
  readHeldEntry,
  type TailEntry,
  type WriteConcern,
} from './lib/client/receipt.ts';
import type { Retry } from './lib/client/retries.ts';
import { Scope } from './lib/client/scope.ts';
import { snapshotReadOptions, snapshotTailOptions } from './lib/client/snapshot.ts';
import { followEntries } from './lib/client/tail.ts';
import { askMaster } from './lib/client/writing.ts';
import { READ_WAIT_MS, TAIL_COMMENT_MS } from './lib/http/limits.ts';

export {
  LogResetError,
  NoAnswerError,
  ProblemError,
  TrimmedError,
} from './lib/client/errors.ts';
// Programs make values of these types as well, for their tests: a field that comes later must be optional.
export type { HandoverOptions, Successor } from './lib/client/handover.ts';
export type {
  CandidateHealth,
  Health,
  KnownMaster,
  MasterHealth,
  Member,
  ReaderHealth,
  SecondaryHealth,
} from './lib/client/health.ts';
export type {
  ChangedMembers,
  ChangeOptions,
  ListedMember,
  MemberList,
} from './lib/client/members.ts';
export type {
  AppendOptions,
  CallOptions,
  ClientOptions,
  ConcernOptions,
  EntryOptions,
  ReadConcern,
  ReadOptions,
  TailOptions,
  WaitOptions,
} from './lib/client/options.ts';
export type { Entry, HeldEntry, LogReset, Page, Receipt, Retry, TailEntry, WriteConcern };

const NOTHING_WRITTEN: Written = { seq: 0, logId: null };

/**
 * `get`, and reads with `afterMyWrites`, show the log that this client appended to last. Once its nodes have another one,
 * the first such call fails with a NoAnswerError, and from then on the client takes that log as if it had appended nothing.
 */
export class ReplicatedLogClient {
  readonly #caller: Caller;
  readonly #nodes: Nodes;
  readonly #appends: AppendQueue;
  readonly #signal: AbortSignal | undefined;
  #written = NOTHING_WRITTEN;

  /**
   * Opens no connection yet.
   * @throws TypeError if `nodes` is empty, a URL cannot be that of a node, or the token cannot be sent; RangeError
   *   if `timeoutMs` is none; an Error if this runtime has no `fetch`
   */
  constructor(options: ClientOptions) {
    if (typeof fetch === 'undefined') {
      throw new Error(`replicated-log needs Node 20.19 or later; this is ${process.version}`);
    }
    const { nodes, token, signal } = options;
    const { timeoutMs = 5000, backoffBaseMs = 50, backoffMaxMs = 2000 } = options;
    const { tailCheckMs = TAIL_COMMENT_MS, onRetry } = options;
    if (!(timeoutMs > 0)) throw new RangeError(`timeoutMs must be above 0; got ${timeoutMs}`);
    const pauses = { backoffBaseMs, backoffMaxMs, onRetry };
    this.#caller = new Caller({ token, timeoutMs, tailCheckMs, ...pauses });
    this.#nodes = new Nodes(nodes, this.#caller, signal);
    this.#signal = signal;
    this.#appends = new AppendQueue(this.#caller, this.#nodes, signal, (seq, logId) =>
      this.#wrote(seq, logId),
    );
  }

  /** The URLs of its nodes. */
  get nodes(): readonly string[] {
    return this.#nodes.urls;
  }

  /** The highest seq of this client's appends to the log that it keeps to; 0 before the first. */
  get lastWritten(): number {
    return this.#written.seq;
  }

  /**
   * Appends a message once, or several at consecutive positions, and resolves when `w` nodes hold it (or after
   * `waitMs`: then the receipt says `pending`). Retries without limit while there is no answer or no node can take
   * it, as during an election. `signal` ends that, but the message may have been appended already: `onSent` tells.
   * Appends get their positions in the order of the calls, also across retries and failover.
   * @throws ProblemError if it is refused for good (4xx, or the log is full): nothing was appended. 421 `not-master`
   *   comes when its nodes have named a master for `2 * timeoutMs` that is none of them; an earlier attempt may have
   *   appended it
   * @throws TypeError, RangeError for a message, key or `waitMs` that cannot be sent
   */
  append(messages: string | readonly string[], options: AppendOptions = {}): Promise<Receipt> {
    // Not `async`: another promise for each append would cost a busy program a fifth of its speed.
    return this.#appends.append(messages, options);
  }

  /**
   * Back-pressure: resolves when at most `max` appends are unsettled; by default when all are settled. The client keeps
   * every unsettled append in memory, so a loop that does not await its appends should await `drain(10_000)` before each.
   * @throws RangeError if `max` is not a number from 0
   */
  drain(max = 0): Promise<void> {
    if (max >= 0) return this.#appends.drain(max);
    return Promise.reject(new RangeError(`max must be a number of appends from 0; got ${max}`));
  }

  #wrote(seq: number, logId: string | null): void {
    const { seq: before, logId: last } = this.#written;
    // An older master does not say which log it is.
    const isSame = last === null || logId === null || last === logId;
    this.#written = { seq: Math.max(isSame ? before : 0, seq), logId };
  }

  /**
   * A page of the log as one node shows it. That may be less than other nodes show, or old if the master cannot
   * reach the node. With `minSeq` or `afterMyWrites` only a node that shows that much answers.
   * @throws ProblemError if it is refused, such as `not-caught-up` when no node shows `minSeq` in time; a TrimmedError if
   *   `from` is before the first message that is kept
   * @throws NoAnswerError if no node answers
   */
  async read(options: ReadOptions = {}): Promise<Page> {
    const snapshot = snapshotReadOptions(options);
    return this.#during(snapshot.signal, (scope) =>
      readPage(this.#caller, this.#nodes, scope, rangeOf(snapshot, this.#written)),
    );
  }

  /**
   * The log up to its present end, entry by entry as they arrive. Goes on at the next node if one fails. Throws as
   * `read` does.
   */
  readAll(options: ReadOptions = {}): AsyncGenerator<Entry, void> {
    // The body of a generator would read the options only at the first `next()`.
    return this.#readAll(snapshotReadOptions(options));
  }

  async *#readAll(options: ReadOptions): AsyncGenerator<Entry, void> {
    const scope = this.#scopeOf(options.signal);
    try {
      yield* readEntries(this.#caller, this.#nodes, scope, rangeOf(options, this.#written));
    } catch (error) {
      throw this.#failed(error);
    } finally {
      scope.close();
    }
  }

  /**
   * One entry. With `w` the master is asked, with retries as in `append`, and answers when that many nodes hold the
   * entry (or after `waitMs`). Without `w` any node that shows it answers.
   * @throws TrimmedError if it is not kept any more; ProblemError `not-found` beyond the end of the log, or of its
   *   committed part with `majority`
   * @throws NoAnswerError if no node answers, without `w`
   */
  get(seq: number, options: WaitOptions & { readonly w: WriteConcern }): Promise<HeldEntry>;
  get(seq: number, options?: EntryOptions): Promise<Entry>;
  async get(seq: number, options: WaitOptions & ConcernOptions = {}): Promise<Entry | HeldEntry> {
    const { w, readConcern = 'local', signal } = options;
    const { waitMs = w === undefined ? READ_WAIT_MS : Number.POSITIVE_INFINITY } = options;
    requireWaitMs(waitMs);
    const { logId } = this.#written;
    return this.#during<Entry | HeldEntry>(signal, (scope) => {
      if (w === undefined) {
        return readOne(this.#caller, this.#nodes, scope, seq, waitMs, readConcern, logId);
      }
      const question = { call: 'get', path: `/messages/${seq}?w=${w}`, logId };
      const read = (body: unknown, { status }: Response) => readHeldEntry(body, status);
      return askMaster(this.#caller, this.#nodes, scope, question, read, waitMs);
    });
  }

  /**
   * Follows the log from seq `from` (default its first message), or after the entry with the id `after`, without end:
   * every entry once and in order, while nodes come and go. If entries that it gave are cut off, another log begins, or
   * what it would give next is trimmed, it calls `onReset` and goes on at the first seq that may differ. If its node
   * stays behind another one, because the master cannot reach it or it hangs, the tail changes to the other one within
   * `(nodes + 1) * tailCheckMs`; one that hangs costs `2 * timeoutMs` more.
   * @throws LogResetError in place of a call of `onReset`, if there is none; the signal's reason when it aborts;
   *   ProblemError if a node refuses (4xx)
   */
  tail(options: TailOptions = {}): AsyncGenerator<TailEntry, void> {
    return this.#tail(snapshotTailOptions(options));
  }

  async *#tail(options: TailOptions): AsyncGenerator<TailEntry, void> {
    const scope = this.#scopeOf(options.signal);
    try {
      yield* followEntries(this.#caller, this.#nodes, scope, options);
    } finally {
      scope.close();
    }
  }

  /**
   * Deletes the messages before seq `before`, as far as they are committed, and resolves with the seq at which the log begins
   * then. Waits for a master as `append` does.
   */
  async trim(before: number, options: CallOptions = {}): Promise<number> {
    const request = { call: 'trim', method: 'DELETE', path: `/messages?before=${before}` } as const;
    const read = ({ start }: { start: number }, { status }: Response) => {
      return { start, status: heldBy(status) };
    };
    const { start } = await this.#during(options.signal, (scope) =>
      askMaster(this.#caller, this.#nodes, scope, request, read, Number.POSITIVE_INFINITY),
    );
    return start;
  }

  /**
   * The health of `node`, or of the first node that answers.
   * @throws NoAnswerError if it does not answer
   */
  async health(node?: string, options: CallOptions = {}): Promise<Health> {
    return this.#during(options.signal, (scope) => {
      if (node !== undefined) return this.#nodes.health(scope, urlOfNode(node));
      return askAny(this.#nodes, scope, (attempt) =>
        this.#nodes.health(attempt.scope, attempt.url),
      );
    });
  }

  /**
   * Makes another member the master of a cluster that elects it, and resolves when that one has taken over. Appends
   * wait meanwhile. Asks once: after a NoAnswerError the master may have changed or not, which `health` tells.
   * @throws ProblemError if the master goes on: `handover-failed` says why, `not-found` that this cluster elects none
   */
  async handOver(options: HandoverOptions = {}): Promise<Successor> {
    return this.#during(options.signal, (scope) =>
      handOver(this.#caller, this.#nodes, scope, options),
    );
  }

  /**
   * The members and readers as the master knows them, or another node if it does not answer.
   * @throws NoAnswerError if no node answers
   */
  async members(options: CallOptions = {}): Promise<MemberList> {
    return this.#during(options.signal, (scope) => readMembers(this.#caller, this.#nodes, scope));
  }

  /**
   * Makes the reader `id` a member, and resolves when a majority knows it (or after `waitMs`: then the status is
   * `pending`). Waits until the reader has caught up, and for a master, as `append` does.
   * @throws ProblemError if that cannot be, such as `no-such-reader`, or `reader-behind` after `waitMs`; nothing has
   *   changed then
   */
  async addMember(id: string, options: ChangeOptions = {}): Promise<ChangedMembers> {
    return this.#changeMembers(id, true, options);
  }

  /**
   * Makes the member `id` a reader, which may be stopped then; else as `addMember`. For a name that is not in the list
   * nothing changes.
   * @throws ProblemError if it has to stay, as the master itself (`is-master`): nothing has changed
   */
  async removeMember(id: string, options: ChangeOptions = {}): Promise<ChangedMembers> {
    return this.#changeMembers(id, false, options);
  }

  #changeMembers(id: string, isMember: boolean, options: ChangeOptions): Promise<ChangedMembers> {
    return this.#during(options.signal, (scope) =>
      changeMembers(this.#caller, this.#nodes, scope, id, isMember, options),
    );
  }

  #scopeOf(signal: AbortSignal | undefined): Scope {
    return new Scope([this.#signal, signal]);
  }

  async #during<Value>(
    signal: AbortSignal | undefined,
    work: (scope: Scope) => Promise<Value>,
  ): Promise<Value> {
    const scope = this.#scopeOf(signal);
    try {
      scope.throwIfOver();
      return await work(scope);
    } catch (error) {
      scope.throwIfOver();
      throw this.#failed(error);
    } finally {
      scope.close();
    }
  }

  /** The error of a call. If it tells of another log, the next call takes that one. */
  #failed(error: unknown): unknown {
    const isOver = error instanceof OtherLogError && error.wanted === this.#written.logId;
    if (isOver) this.#written = NOTHING_WRITTEN;
    return error;
  }
}
