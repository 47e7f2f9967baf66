/** The requests and streams of one pod. Nothing is lost, unless no pod has the address. */
import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import type { ProbeResponse } from '../../../src/lib/server/core/election/probing.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Member } from '../../../src/lib/server/core/member-list.ts';
import type { NodeEffects } from '../../../src/lib/server/core/node-ports.ts';
import type { LogEvent } from '../../../src/lib/server/core/rejection.ts';
import type { Frame, HeartbeatRequest, OutgoingFrame } from '../../../src/lib/server/core/rpc.ts';
import { TIMES } from '../world/config.ts';
import { exportLog, roundTrip } from '../world/frames.ts';
import type { Pod } from './pod.ts';
import type { PodNetwork } from './pod-network.ts';

const LATENCY_MS = 1;
const TIMED_OUT = { reason: 'timed out', isDown: false };
export const POLL = { prepare: null, bootId: null, completeFrom: null, committed: 0 };

interface Stream {
  readonly number: number;
  readonly master: Master;
  readonly to: Pod | undefined;
}

export class PodEffects implements NodeEffects {
  readonly #network: PodNetwork;
  readonly #pod: Pod;
  readonly #streams = new Map<number, Stream>();

  constructor(network: PodNetwork, pod: Pod) {
    this.#network = network;
    this.#pod = pod;
  }

  get #master(): Master {
    return this.#pod.node.master as Master;
  }

  #urlOf(peer: number): string {
    return (this.#master.addressOf(peer) as Member).url;
  }

  /** Lets the pod at `url` handle a request. Calls `onEnd` once, with its response or a timeout. */
  request<Response>(
    url: string,
    timeoutMs: number,
    onEnd: (response: Response | typeof TIMED_OUT) => void,
    handle: (to: Pod, respond: (response: Response) => void) => void,
  ): void {
    let isOver = false;
    const endAfter = (delayMs: number, response: Response | typeof TIMED_OUT) =>
      this.#pod.later(delayMs, () => {
        if (isOver) return;
        isOver = true;
        onEnd(response);
      });
    endAfter(timeoutMs, TIMED_OUT);
    const to = this.#network.route(this.#pod, url);
    to?.later(LATENCY_MS, () => handle(to, (response) => endAfter(LATENCY_MS, response)));
  }

  identify(url: string, onEnd: (outcome: ProbeResponse) => void): void {
    this.#sendHeartbeat(url, POLL, TIMES.heartbeatTimeoutMs, onEnd);
  }

  #sendHeartbeat(
    url: string,
    request: HeartbeatRequest,
    timeoutMs: number,
    onEnd: (outcome: ProbeResponse) => void,
  ): void {
    this.request<ProbeResponse>(url, timeoutMs, onEnd, (to, respond) =>
      to.heartbeat(request, this.#pod, respond),
    );
  }

  sendHeartbeat(peer: number, request: HeartbeatRequest, timeoutMs: number): void {
    const master = this.#master;
    const { id, url } = master.addressOf(peer) as Member;
    this.#sendHeartbeat(url, request, timeoutMs, (outcome) => {
      const { now } = this.#pod;
      if ('nodeId' in outcome && outcome.nodeId !== id) this.#network.reached.add('reused-address');
      if ('reason' in outcome) master.heartbeatMissed(peer, outcome.reason, false, now);
      else master.heartbeatReceived(peer, outcome, now);
    });
  }

  probe(member: string, url: string): void {
    this.identify(url, (outcome) => {
      const probed = 'reason' in outcome ? TIMED_OUT : outcome;
      this.#pod.node.probed(member, probed, this.#pod.now, this.#network.random());
    });
  }

  openStream(peer: number, number: number): void {
    const to = this.#network.route(this.#pod, this.#urlOf(peer));
    this.#streams.set(peer, { number, master: this.#master, to });
  }

  sendFrame(peer: number, outgoing: OutgoingFrame): void {
    const stream = this.#streams.get(peer);
    if (stream?.to === undefined) return;
    const { number, master, to } = stream;
    const frame = roundTrip(outgoing);
    to.later(LATENCY_MS, () =>
      to.node.receive(frame, [1, 1], to.now, (response) =>
        this.#pod.later(LATENCY_MS, () => {
          if (response.kind === 'ack') master.acked(peer, number, response.ack, to.now, 0.5);
          else this.#failStream(peer, stream, response.problem);
        }),
      ),
    );
  }

  #failStream(peer: number, stream: Stream, reason: string): void {
    if (this.#streams.get(peer) !== stream) return;
    this.#streams.delete(peer);
    const isRestarted = reason === 'boot-mismatch';
    const failure = { reason, staleBy: null, isRestarted, isServerError: false };
    stream.master.streamFailed(peer, stream.number, failure, this.#pod.now, 0.5);
  }

  closeStream(peer: number): void {
    this.abortStream(peer);
  }

  abortStream(peer: number): void {
    const to = this.#streams.get(peer)?.to;
    this.#streams.delete(peer);
    to?.later(LATENCY_MS, () => to.node.streamEnded(to.now));
  }

  /** Ends the streams from and to a pod that has been killed. */
  endStreamsOf(killed: Pod): void {
    for (const [peer, stream] of this.#streams) {
      if (killed === this.#pod) this.abortStream(peer);
      else if (killed === stream.to)
        this.#pod.later(LATENCY_MS, () => this.#failStream(peer, stream, 'reset'));
    }
  }

  fetchLog(peer: number, fetch: number, from: number): void {
    const master = this.#master;
    const onEnd = (frames: Frame[] | typeof TIMED_OUT) => {
      if ('reason' in frames) master.fetchEnded(fetch, frames.reason, this.#pod.now);
      else if (frames.every((frame) => master.fetched(fetch, frame)))
        master.fetchEnded(fetch, null, this.#pod.now);
    };
    this.request<Frame[]>(this.#urlOf(peer), TIMES.recoveryTimeoutMs, onEnd, (to, respond) =>
      respond(exportLog(to.node.secondary, from).map(roundTrip)),
    );
  }

  fetchTable(peer: number, fetch: number): void {
    const master = this.#master;
    const to = this.#network.route(this.#pod, this.#urlOf(peer));
    const table = to && getTable(to.node.secondary);
    const outcome = table?.head ? table.snapshot() : 'there is no table';
    this.#pod.later(LATENCY_MS, () => master.tableFetched(fetch, outcome, this.#pod.now));
  }

  prefetch(): never {
    throw new Error('the pods have no cold log');
  }

  logEvent({ event, fields }: LogEvent): void {
    this.#network.reached.add(event);
    this.#network.log(`${this.#pod.id}: ${event} ${JSON.stringify(fields)}`);
  }
}
