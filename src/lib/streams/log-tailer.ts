/**
 * A gateway's replica of the streams: it tails the committed part of one log, and appends commands
 * to it. A command gets its response only when it comes back through the tail, so a failover cannot
 * undo an acknowledged command.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MasterHealth, ReplicatedLogClient } from '../../client.ts';
import { onImmediate } from '../http/server/immediate-queue.ts';
import { type Command, encode, NO_DATA } from './commands.ts';
import { type Outcome, RequestError } from './outcome.ts';
import { CLUSTER_TIMEOUT_MS, PendingCommands } from './pending-commands.ts';
import { Replay } from './replay.ts';
import type { StateMachine } from './state-machine.ts';

/** A linearizable read of the log's length, without messages. */
const READ_INDEX = { last: 0, readConcern: 'linearizable', waitMs: CLUSTER_TIMEOUT_MS } as const;
/** How often each node's health is polled, in ms. */
const POLL_INTERVAL_MS = 1000;

export const NO_SNAPSHOT =
  'the log is trimmed and has no snapshot: remove RETAIN_* from the nodes, and keep the running gateways up until one ' +
  'has written a snapshot; if none is left, see "A log without a snapshot" in docs/build/streams.md';

/**
 * Creates a cluster client that is closed by `signal`. `nodes` defaults to the configured nodes, in
 * their order.
 */
export type Connect = (signal: AbortSignal, nodes?: readonly string[]) => ReplicatedLogClient;

export class LogTailer {
  readonly client: ReplicatedLogClient;
  /** Null until the first read has identified the log. */
  replay: Replay | null = null;
  /** The highest start of the log that a node has reported. */
  start = 1;
  /** The limits that the master last reported. */
  limits: NonNullable<MasterHealth['limits']> = {};
  readonly #connect: Connect;
  readonly #end = new AbortController();
  #logId: string | null = null;
  #epoch = 0;
  /** Aborts the tail, so that it reconnects to the master of a newer epoch. */
  #reconnect = new AbortController();
  #isLoaded = false;
  readonly #pendingCommands = new PendingCommands(async (id, writes) => {
    const messages = encode({ id, known: (this.replay as Replay).seq, writes });
    this.#observeEpoch((await this.client.append(messages, { w: 'majority', key: id })).epoch);
  });
  /** The callbacks of the readers that wait for a stream to change, by path. */
  readonly #watchers = new Map<string, Set<(isChanged: boolean) => void>>();
  /** The linearizable read that waits for `seq` to be applied. */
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
   * @param onLoaded called when the replay has reached the end of the log: with null if it found no
   *   snapshot, and once with the streams
   */
  async run(onLoaded: (machine: StateMachine | null) => void): Promise<never> {
    const { start, length, logId, epoch } = await this.client.read(READ_INDEX);
    const replay = new Replay(start, this.#pendingCommands.onApplied.bind(this.#pendingCommands));
    this.replay = replay;
    this.#logId = logId;
    this.start = start;
    this.#epoch = epoch;
    // The first write must already respect the master's limits.
    await this.#masterFirst();
    for (const url of this.client.nodes) this.#poll(url);
    const checkProgress = () => {
      if (!this.#isLoaded && replay.seq >= length && replay.machine !== null) {
        this.#isLoaded = true;
        replay.machine.onChange = (path) => this.#wake(path, true);
        onLoaded(replay.machine);
      } else if (replay.seq === length && replay.machine === null) onLoaded(null);
      if (this.#pendingCatchUp !== null && this.#hasApplied(this.#pendingCatchUp.seq))
        this.#pendingCatchUp.go();
    };
    checkProgress();
    for (let after = `${start - 1}`; ; this.#reconnect = new AbortController()) {
      const { signal } = this.#reconnect;
      const reader = this.#connect(this.#end.signal, await this.#masterFirst());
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

  /** The URLs of the nodes, with the master first if it responds. */
  #masterFirst(): Promise<readonly string[]> {
    const { nodes } = this.client;
    const probes = nodes.map(async (url) => {
      if (!(await this.#probe(url))) throw new Error('not the master');
      return [url, ...nodes.filter((other) => other !== url)];
    });
    return Promise.any(probes).catch(() => nodes);
  }

  /** Each node has its own loop, so that an unresponsive node does not delay the others. */
  async #poll(url: string): Promise<void> {
    while (!this.isClosed) {
      await sleep(POLL_INTERVAL_MS);
      // Reads and writes report nodes that are down.
      await this.#probe(url).catch(() => {});
    }
  }

  /** Records a node's health. Resolves with true if the node is the current master. */
  async #probe(url: string): Promise<boolean> {
    const health = await this.client.health(url);
    if (encodeURIComponent(health.logId ?? '') !== this.#logId) return false;
    this.start = Math.max(this.start, health.start);
    if (health.role !== 'master' || health.epoch < this.#epoch) return false;
    this.limits = health.limits ?? {};
    this.#observeEpoch(health.epoch);
    return true;
  }

  /** Trims the log that this gateway has replayed, and never a log that has replaced it. */
  async trim(before: number): Promise<void> {
    // Nodes of earlier releases ignore `logId`.
    await this.current();
    const start = await this.client.trim(before, { logId: this.#logId });
    this.start = Math.max(this.start, start);
  }

  /** Stops the tailer, and ends all pending reads and writes. */
  end(reason: Error): void {
    this.#end.abort(reason);
    this.#pendingCommands.fail(reason);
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
    const { start, length, logId, epoch } = await this.client.read(READ_INDEX);
    this.#observeEpoch(epoch);
    if (logId === this.#logId) this.start = Math.max(this.start, start);
    if (!this.#hasApplied(length) && (this.#logId ?? logId) === logId) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((go) => {
        this.#pendingCatchUp = { seq: length, go };
        timer = setTimeout(go, CLUSTER_TIMEOUT_MS);
      });
      clearTimeout(timer);
      this.#pendingCatchUp = null;
    }
    if ((this.#logId ?? logId) !== logId)
      this.end(new Error('the cluster now has a different log'));
    if (!this.#hasApplied(length) || this.isClosed)
      throw new Error('this gateway is still catching up with the log');
    if (this.replay?.machine) return this.replay.machine;
    throw new Error(NO_SNAPSHOT);
  }

  /** Whether the replay has reached `seq`, and has either loaded the streams or found no snapshot. */
  #hasApplied(seq: number): boolean {
    const { replay } = this;
    return replay !== null && replay.seq >= seq && (this.#isLoaded || replay.machine === null);
  }

  /** Moves the tail to the new master after a failover, because the master sees commits first. */
  #observeEpoch(epoch: number): void {
    if (epoch > this.#epoch) this.#reconnect.abort();
    this.#epoch = Math.max(this.#epoch, epoch);
  }

  /**
   * Appends a command and resolves with its outcome. There is no timeout once the command has been
   * sent.
   * @param onDone called if the command succeeds, before the next command is applied
   */
  async write(command: Command, data = NO_DATA, onDone?: (seq: number) => void): Promise<Outcome> {
    if (!this.#isLoaded || this.isClosed) await this.current();
    return await this.#pendingCommands.add({ command, data }, onDone);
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
