/**
 * Runs the effects of the core between nodes: streams, heartbeats, fetches and probes. Decides nothing. What a master
 * asked for is reported to that master, though the node may have another one by then, or none.
 */
import type { Member } from '../core/election/member-list.ts';
import type { Master } from '../core/master.ts';
import type { Node } from '../core/node.ts';
import type { NodeEffects } from '../core/node-ports.ts';
import type { HeartbeatRequest, OutgoingFrame } from '../core/protocol.ts';
import { type LogEvent, placeOf } from '../core/refusal.ts';
import { sumOfLengths } from '../http/request-context.ts';
import { fetchLog } from '../replication/fetch-client.ts';
import { askHeartbeat } from '../replication/heartbeat-client.ts';
import { leaveConnection } from '../replication/peer-fetch.ts';
import { ReplicationStream } from '../replication/stream-client.ts';
import { encodeFrame } from '../wire/frame.ts';
import type { Logger } from './logger.ts';
import type { MasterCounts } from './metrics/master-counts.ts';
import type { Traces } from './traces.ts';

/** A frame with more bytes is encoded for each secondary. */
const KEPT_BYTES_MAX = 1024 * 1024;

export interface ReplicationSettings {
  readonly clusterToken: string | null;
  readonly recoveryTimeoutMs: number;
  readonly heartbeatTimeoutMs: number;
}

/** What the effects need of the driver. */
export interface EffectsHost {
  readonly core: Node;
  /** At which this node listens; 0 until it does. */
  readonly port: number;
  now(): number;
  /** Must follow every call that may change the core. */
  after(): void;
  /** There may be something new to send. */
  flushSoon(): void;
}

export class ReplicationEffects implements NodeEffects {
  readonly #host: EffectsHost;
  readonly #settings: ReplicationSettings;
  readonly #logger: Logger;
  readonly #counts: MasterCounts;
  readonly #traces: Traces;
  readonly #streams = new Map<number, ReplicationStream>();
  /** The frame that was encoded last. */
  #last: { readonly name: string; readonly line: readonly Uint8Array[] } = { name: '', line: [] };

  constructor(
    host: EffectsHost,
    settings: ReplicationSettings,
    logger: Logger,
    counts: MasterCounts,
    traces: Traces,
  ) {
    this.#host = host;
    this.#settings = settings;
    this.#logger = logger;
    this.#counts = counts;
    this.#traces = traces;
  }

  /** Aborts every stream. */
  close(): void {
    for (const stream of this.#streams.values()) stream.abort();
    this.#streams.clear();
  }

  openStream(secondary: number, stream: number): void {
    const { id, url } = this.#peer(secondary);
    const master = this.#master;
    this.#logger.debug('stream-opened', { secondary: id });
    this.#counts.of(id).opened += 1;
    const opened = new ReplicationStream(url, this.#settings.clusterToken, {
      onAck: (ack) => {
        master.acked(secondary, stream, ack, this.#host.now(), Math.random());
        this.#host.flushSoon();
      },
      onTaken: () => master.advanced(secondary, stream, this.#host.now()),
      onFailed: (failure) => {
        master.streamFailed(secondary, stream, failure, this.#host.now(), Math.random());
        this.#host.after();
      },
    });
    this.#streams.set(secondary, opened);
  }

  sendFrame(secondary: number, frame: OutgoingFrame): void {
    const { from, to } = frame;
    const { id } = this.#peer(secondary);
    // A frame without messages compares logs, or tells what is committed.
    if (this.#logger.isVerbose && from <= to) {
      this.#logger.debug('frame-sent', { secondary: id, ...placeOf(from, to), from, to });
    }
    const line = this.#lineOf(frame);
    this.#counts.of(id).sentBytes += sumOfLengths(line);
    this.#streams.get(secondary)?.send(line);
  }

  /** Most frames go to several secondaries in a row. */
  #lineOf(frame: OutgoingFrame): readonly Uint8Array[] {
    const { epochs, logId, epoch, from, to, committed, log } = frame;
    const name = epochs === null ? `${logId} ${epoch} ${from} ${to} ${committed} ${log.start}` : '';
    if (name !== '' && name === this.#last.name) return this.#last.line;
    const line = encodeFrame(frame, this.#traces.within(from, to));
    // It is a view of the log, and keeps a part of that.
    if (sumOfLengths(line) <= KEPT_BYTES_MAX) this.#last = { name, line };
    return line;
  }

  closeStream(secondary: number): void {
    this.#streams.get(secondary)?.close();
    this.#streams.delete(secondary);
  }

  abortStream(secondary: number): void {
    this.#streams.get(secondary)?.abort();
    this.#streams.delete(secondary);
  }

  askHeartbeat(secondary: number, request: HeartbeatRequest, timeoutMs: number): void {
    const { url } = this.#peer(secondary);
    const master = this.#master;
    const { port } = this.#host;
    const told = port === 0 ? request : { ...request, port };
    askHeartbeat(url, this.#settings.clusterToken, told, timeoutMs).then((answer) => {
      const now = this.#host.now();
      if ('reason' in answer) master.heartbeatMissed(secondary, answer.reason, answer.isDown, now);
      else if (!master.heartbeatAnswered(secondary, answer, now)) leaveConnection(url);
      this.#host.after();
    });
  }

  fetchLog(secondary: number, fetch: number, from: number): void {
    const { url, id } = this.#peer(secondary);
    const { clusterToken, recoveryTimeoutMs } = this.#settings;
    const master = this.#master;
    this.#logger.info('fetching-log', { secondary: id, from });
    fetchLog(url, clusterToken, from, recoveryTimeoutMs, (frame) =>
      master.fetched(fetch, frame),
    ).then((reason) => {
      master.fetchOver(fetch, reason, this.#host.now());
      this.#host.after();
    });
  }

  /** Asks who answers at this address; changes nothing there. */
  look(url: string): ReturnType<typeof askHeartbeat> {
    const { clusterToken, heartbeatTimeoutMs } = this.#settings;
    const poll = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    return askHeartbeat(url, clusterToken, poll, heartbeatTimeoutMs);
  }

  probe(member: string, url: string): void {
    this.look(url).then((outcome) => {
      if ('nodeId' in outcome && outcome.nodeId !== member) leaveConnection(url);
      this.#host.core.probed(member, outcome, this.#host.now(), Math.random());
      this.#host.after();
    });
  }

  logEvent(event: LogEvent): void {
    if (event.event === 'replication-failed')
      this.#counts.of(String(event.fields.secondary)).failed += 1;
    this.#logger.logEvent(event);
  }

  /** The master that asks: effects are asked for within a call of it. */
  get #master(): Master {
    return this.#host.core.master as Master;
  }

  #peer(secondary: number): Member {
    return this.#master.addressOf(secondary) as Member;
  }
}
