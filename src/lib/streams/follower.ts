/**
 * A gateway's replica of the streams: it tails the committed part of one log, and appends commands
 * to it. A command gets its response only when it comes back through the tail, so a failover cannot
 * undo an acknowledged command.
 */
import type { ReplicatedLogClient } from '../../client.ts';
import { afterTurn } from '../http/turn.ts';
import { type Command, encode, NO_DATA } from './commands.ts';
import type { Machine } from './machine.ts';
import { Outbox, PATIENCE_MS } from './outbox.ts';
import { type Outcome, Refused } from './outcome.ts';
import { Replay } from './replay.ts';

/** A linearizable read of the log's length, without messages. */
const CONFIRMED = { last: 0, readConcern: 'linearizable', waitMs: PATIENCE_MS } as const;

/**
 * Creates a cluster client that is closed by `signal`. `nodes` defaults to the configured nodes, in
 * their order.
 */
export type Connect = (signal: AbortSignal, nodes?: readonly string[]) => ReplicatedLogClient;

export class Follower {
  readonly client: ReplicatedLogClient;
  /** Null until the first read has identified the log. */
  replay: Replay | null = null;
  readonly #connect: Connect;
  readonly #end = new AbortController();
  #logId: string | null = null;
  #epoch = 0;
  /** Aborts the tail, so that it reconnects to the master of a newer epoch. */
  #move = new AbortController();
  #isLoaded = false;
  readonly #outbox = new Outbox(async (id, writes) => {
    const messages = encode({ id, known: (this.replay as Replay).seq, writes });
    this.#heardOf((await this.client.append(messages, { w: 'majority', key: id })).epoch);
  });
  /**
   * Readers waiting for a stream to change, by path, and the read waiting for a seq to be applied.
   */
  readonly #watchers = new Map<string, Set<(isChanged: boolean) => void>>();
  #behind: { readonly seq: number; readonly go: () => void } | null = null;
  /** The read-index request in flight, and the next one, which later callers share. */
  #asking: Promise<unknown> = Promise.resolve();
  #next: Promise<Machine> | null = null;

  constructor(connect: Connect) {
    this.#connect = connect;
    this.client = connect(this.#end.signal);
  }

  get isOver(): boolean {
    return this.#end.signal.aborted;
  }

  /**
   * Tails the log. Rejects if the log is trimmed past this gateway's position, or is replaced by
   * another log.
   */
  async run(onLoaded: (replay: Replay, machine: Machine) => void): Promise<never> {
    const { start, length, logId } = await this.client.read(CONFIRMED);
    const replay = new Replay(start, this.#outbox.cameBack.bind(this.#outbox));
    [this.replay, this.#logId] = [replay, logId];
    const look = () => {
      if (!this.#isLoaded && replay.seq >= length && replay.machine !== null) {
        this.#isLoaded = true;
        replay.machine.onChange = (path) => this.#wake(path, true);
        onLoaded(replay, replay.machine);
      }
      if (this.#behind !== null && this.#behind.seq <= replay.seq) this.#behind.go();
    };
    look();
    for (let after = `${start - 1}`; ; this.#move = new AbortController()) {
      const { signal } = this.#move;
      const reader = this.#connect(this.#end.signal, await masterFirst(this.client));
      try {
        for await (const entry of reader.tail({ after, readConcern: 'majority', signal })) {
          after = entry.id;
          replay.take(entry.message, entry.time === undefined ? 0 : Date.parse(entry.time));
          look();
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
    this.#behind?.go();
    this.wakeAll();
  }

  /**
   * Resolves with a state that includes every write acknowledged by any gateway before this call.
   * Rejects with 503 on timeout.
   */
  current(): Promise<Machine> {
    // A request in flight may predate this call, so its result cannot be shared.
    this.#next ??= this.#asking.then(() => {
      this.#next = null;
      const confirming = this.#confirm().catch(({ message }: Error) => {
        throw new Refused(503, 'not-linearizable', message);
      });
      this.#asking = confirming.catch(() => {});
      return confirming;
    });
    return this.#next;
  }

  async #confirm(): Promise<Machine> {
    const { length: seq, logId, epoch } = await this.client.read(CONFIRMED);
    this.#heardOf(epoch);
    const hasAll = () => (this.replay?.seq ?? -1) >= seq;
    if (!hasAll() && (this.#logId ?? logId) === logId) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((go) => {
        [this.#behind, timer] = [{ seq, go }, setTimeout(go, PATIENCE_MS)];
      });
      clearTimeout(timer);
      this.#behind = null;
    }
    if ((this.#logId ?? logId) !== logId)
      this.end(new Error('the cluster now has a different log'));
    if (!hasAll() || this.isOver) throw new Error('this gateway is still catching up with the log');
    if (this.replay?.machine) return this.replay.machine;
    throw new Error('the log is trimmed and has no snapshot: is RETAIN_* set on the nodes?');
  }

  /** Moves the tail to the new master after a failover, because the master sees commits first. */
  #heardOf(epoch: number): void {
    if (this.#epoch > 0 && epoch > this.#epoch) this.#move.abort();
    this.#epoch = Math.max(this.#epoch, epoch);
  }

  /**
   * Appends a command and resolves with its outcome. There is no timeout once the command has been
   * sent.
   * @param onDone called if the command succeeds, before the next command is applied
   */
  async write(command: Command, data = NO_DATA, onDone?: (seq: number) => void): Promise<Outcome> {
    if (!this.#isLoaded || this.isOver) await this.current();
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
    for (const onEnd of this.#watchers.get(path) ?? []) afterTurn(() => onEnd(isChanged));
    this.#watchers.delete(path);
  }
}

async function masterFirst(client: ReplicatedLogClient): Promise<readonly string[]> {
  const asked = client.nodes.map(async (url) => {
    if ((await client.health(url)).role !== 'master') throw new Error('not the master');
    return [url, ...client.nodes.filter((other) => other !== url)];
  });
  return Promise.any(asked).catch(() => client.nodes);
}
