/**
 * A gateway's replica of the streams: it tails the committed part of one log, and appends commands
 * to it. A command gets its response only when it comes back through the tail, so a failover cannot
 * undo an acknowledged command.
 */
import type { ReplicatedLogClient } from '../../client.ts';
import { onImmediate } from '../http/immediate-queue.ts';
import { type Command, encode, NO_DATA } from './commands.ts';
import { CLUSTER_TIMEOUT_MS, Outbox } from './outbox.ts';
import { type Outcome, RequestError } from './outcome.ts';
import { Replay } from './replay.ts';
import type { StateMachine } from './state-machine.ts';

/** A linearizable read of the log's length, without messages. */
const READ_INDEX = { last: 0, readConcern: 'linearizable', waitMs: CLUSTER_TIMEOUT_MS } as const;

/**
 * Creates a cluster client that is closed by `signal`. `nodes` defaults to the configured nodes, in
 * their order.
 */
export type Connect = (signal: AbortSignal, nodes?: readonly string[]) => ReplicatedLogClient;

export class LogConsumer {
  readonly client: ReplicatedLogClient;
  /** Null until the first read has identified the log. */
  replay: Replay | null = null;
  readonly #connect: Connect;
  readonly #end = new AbortController();
  #logId: string | null = null;
  #epoch = 0;
  /** Aborts the tail, so that it reconnects to the master of a newer epoch. */
  #reconnect = new AbortController();
  #isLoaded = false;
  readonly #outbox = new Outbox(async (id, writes) => {
    const messages = encode({ id, known: (this.replay as Replay).seq, writes });
    this.#observeEpoch((await this.client.append(messages, { w: 'majority', key: id })).epoch);
  });
  /**
   * Readers waiting for a stream to change, by path, and the read waiting for a seq to be applied.
   */
  readonly #watchers = new Map<string, Set<(isChanged: boolean) => void>>();
  #pendingCatchUp: { readonly seq: number; readonly go: () => void } | null = null;
  /** The read-index request in flight, and the next one, which later callers share. */
  #inFlightRead: Promise<unknown> = Promise.resolve();
  #nextRead: Promise<StateMachine> | null = null;

  constructor(connect: Connect) {
    this.#connect = connect;
    this.client = connect(this.#end.signal);
  }

  get isClosed(): boolean {
    return this.#end.signal.aborted;
  }

  /**
   * Tails the log. Rejects if the log is trimmed past this gateway's position, or is replaced by
   * another log.
   */
  async run(onLoaded: (replay: Replay, machine: StateMachine) => void): Promise<never> {
    const { start, length, logId } = await this.client.read(READ_INDEX);
    const replay = new Replay(start, this.#outbox.onApplied.bind(this.#outbox));
    [this.replay, this.#logId] = [replay, logId];
    const checkProgress = () => {
      if (!this.#isLoaded && replay.seq >= length && replay.machine !== null) {
        this.#isLoaded = true;
        replay.machine.onChange = (path) => this.#wake(path, true);
        onLoaded(replay, replay.machine);
      }
      if (this.#pendingCatchUp !== null && this.#pendingCatchUp.seq <= replay.seq)
        this.#pendingCatchUp.go();
    };
    checkProgress();
    for (let after = `${start - 1}`; ; this.#reconnect = new AbortController()) {
      const { signal } = this.#reconnect;
      const reader = this.#connect(this.#end.signal, await masterFirst(this.client));
      try {
        for await (const entry of reader.tail({ after, readConcern: 'majority', signal })) {
          after = entry.id;
          replay.consume(entry.message, entry.time === undefined ? 0 : Date.parse(entry.time));
          checkProgress();
        }
      } catch (error) {
        if (!signal.aborted || error !== signal.reason) throw error;
      }
    }
  }

  /** Stops the consumer, and ends all pending reads and writes. */
  end(reason: Error): void {
    this.#end.abort(reason);
    this.#outbox.fail(reason);
    this.#pendingCatchUp?.go();
    this.wakeAll();
  }

  /**
   * Resolves with a state that includes every write acknowledged by any gateway before this call.
   * Rejects with 503 on timeout.
   */
  current(): Promise<StateMachine> {
    // A request in flight may predate this call, so its result cannot be shared.
    this.#nextRead ??= this.#inFlightRead.then(() => {
      this.#nextRead = null;
      const confirming = this.#catchUp().catch(({ message }: Error) => {
        throw new RequestError(503, 'not-linearizable', message);
      });
      this.#inFlightRead = confirming.catch(() => {});
      return confirming;
    });
    return this.#nextRead;
  }

  async #catchUp(): Promise<StateMachine> {
    const { length: seq, logId, epoch } = await this.client.read(READ_INDEX);
    this.#observeEpoch(epoch);
    const isCaughtUp = () => (this.replay?.seq ?? -1) >= seq;
    if (!isCaughtUp() && (this.#logId ?? logId) === logId) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((go) => {
        [this.#pendingCatchUp, timer] = [{ seq, go }, setTimeout(go, CLUSTER_TIMEOUT_MS)];
      });
      clearTimeout(timer);
      this.#pendingCatchUp = null;
    }
    if ((this.#logId ?? logId) !== logId)
      this.end(new Error('the cluster now has a different log'));
    if (!isCaughtUp() || this.isClosed)
      throw new Error('this gateway is still catching up with the log');
    if (this.replay?.machine) return this.replay.machine;
    throw new Error('the log is trimmed and has no snapshot: is RETAIN_* set on the nodes?');
  }

  /** Moves the tail to the new master after a failover, because the master sees commits first. */
  #observeEpoch(epoch: number): void {
    if (this.#epoch > 0 && epoch > this.#epoch) this.#reconnect.abort();
    this.#epoch = Math.max(this.#epoch, epoch);
  }

  /**
   * Appends a command and resolves with its outcome. There is no timeout once the command has been
   * sent.
   * @param onDone called if the command succeeds, before the next command is applied
   */
  async write(command: Command, data = NO_DATA, onDone?: (seq: number) => void): Promise<Outcome> {
    if (!this.#isLoaded || this.isClosed) await this.current();
    return await this.#outbox.add({ command, data }, onDone);
  }

  /**
   * Calls `onEnd` once: with true soon after the stream changes, or with false from `wakeAll`.
   * Returns a cancel function.
   */
  watch(path: string, onEnd: (isChanged: boolean) => void): () => void {
    const watchers = this.#watchers.get(path) ?? new Set();
    this.#watchers.set(path, watchers.add(onEnd));
    return () => {
      watchers.delete(onEnd);
      if (watchers.size === 0 && this.#watchers.get(path) === watchers) this.#watchers.delete(path);
    };
  }

  /** Wakes all waiting readers. */
  wakeAll(): void {
    for (const path of this.#watchers.keys()) this.#wake(path, false);
  }

  /**
   * Deferred to the end of the event loop iteration, so that a reader gets all of the iteration's
   * appends at once.
   */
  #wake(path: string, isChanged: boolean): void {
    for (const onEnd of this.#watchers.get(path) ?? []) onImmediate(() => onEnd(isChanged));
    this.#watchers.delete(path);
  }
}

async function masterFirst(client: ReplicatedLogClient): Promise<readonly string[]> {
  const probes = client.nodes.map(async (url) => {
    if ((await client.health(url)).role !== 'master') throw new Error('not the master');
    return [url, ...client.nodes.filter((other) => other !== url)];
  });
  return Promise.any(probes).catch(() => client.nodes);
}
