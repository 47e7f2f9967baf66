/**
 * One incarnation's end of the network. Streams behave like TCP: ordered until they break or hang.
 * Heartbeats, fetches and probes each get exactly one outcome. An outcome goes to the `Master` that
 * sent the request, even if the node has replaced or dropped it since.
 */

import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import type { TableSnapshot } from '../../../src/lib/server/consumers/table/table.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { NodeEffects } from '../../../src/lib/server/core/node-ports.ts';
import type { LogEvent } from '../../../src/lib/server/core/rejection.ts';
import { WINDOW_FRAMES_MAX } from '../../../src/lib/server/core/replication/outgoing-stream.ts';
import type {
  Ack,
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
  OutgoingFrame,
} from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import { parseTableSnapshot } from '../../../src/lib/server/wire/consumer-table.ts';
import type { Call } from '../checks/checker.ts';
import { must } from '../checks/invariant-ids.ts';
import { uncounted } from './block-meter.ts';
import { TIMES } from './config.ts';
import { NO_NAME, REFUSED } from './connection-errors.ts';
import { exportLog, roundTrip } from './frames.ts';
import type { Machine } from './machine.ts';
import type { SimColdLog } from './sim-cold-log.ts';
import type { World } from './world.ts';

interface Link {
  readonly index: number;
  readonly to: Machine;
  readonly stream: number;
  readonly master: Master;
  readonly incarnation: number;
  isBroken: boolean;
  /** Whether the master has ended the stream; acks in flight still arrive. */
  isAborted: boolean;
  /** Whether the stream silently drops everything, without either end noticing. */
  isHung: boolean;
  /** The arrival time of the last message in each direction; later messages never overtake it. */
  forwardAt: number;
  backAt: number;
  /** The number of unacknowledged frames. */
  inFlight: number;
}

/** The problems that a secondary reports with a 5xx status. */
const SERVER_ERRORS = new Set(['injected-fault', 'disk-full', 'overloaded']);

type Outcome = HeartbeatResponse | { readonly reason: string; readonly isDown: boolean };

export class Network implements NodeEffects {
  readonly #world: World;
  readonly #machine: Machine;
  readonly #links = new Map<number, Link>();
  readonly #incarnation: number;

  constructor(world: World, machine: Machine) {
    this.#world = world;
    this.#machine = machine;
    this.#incarnation = machine.incarnation;
  }

  get #master(): Master {
    return this.#machine.node.master as Master;
  }

  /** The machine at this peer index of the master. */
  #peerAt(index: number): Machine {
    const id = this.#master.addressOf(index)?.id;
    return this.#world.machines.find((machine) => machine.id === id) as Machine;
  }

  /** Calls `run` after `delayMs`, unless this incarnation has ended by then. */
  #later(delayMs: number, run: () => void): void {
    this.#runAt(this.#world.now + delayMs, run);
  }

  #runAt(at: number, run: () => void): void {
    if (this.#machine.incarnation === this.#incarnation) this.#machine.runAt(at, run);
  }

  #call(index: number): Call {
    const world = this.#world;
    const machine = this.#machine;
    const master = this.#master;
    world.calls += 1;
    const incarnations = world.checker.masters.countIncarnations(master, index);
    const peer = this.#peerAt(index);
    return { machine, peer, index, master, number: world.calls, at: machine.clock, incarnations };
  }

  // --- streams -----------------------------------------------------------------------------------

  openStream(index: number, stream: number): void {
    const world = this.#world;
    const to = world.route(this.#machine, this.#peerAt(index));
    const resolves = world.resolves(this.#machine, to);
    const link: Link = {
      index,
      to,
      stream,
      master: this.#master,
      incarnation: to.incarnation,
      isBroken: false,
      isAborted: false,
      isHung: !resolves || world.isGray(this.#machine, to),
      forwardAt: 0,
      backAt: 0,
      inFlight: 0,
    };
    this.#links.set(index, link);
    if (!resolves) this.#fail(link, NO_NAME.reason);
    else if (!to.isUp && world.passes(this.#machine, to)) this.#fail(link, 'refused');
  }

  sendFrame(index: number, outgoing: OutgoingFrame): void {
    const world = this.#world;
    const link = this.#links.get(index) as Link;
    const frame = roundTrip(outgoing);
    const call = this.#call(index);
    link.inFlight += 1;
    const isWithin = link.inFlight <= WINDOW_FRAMES_MAX;
    must('bounded', isWithin, `${this.#machine.id}: the frames in flight exceed the window`);
    if (world.chance('breakRate')) this.#reset(link);
    if (link.isBroken || link.isHung) return;
    const at = world.arrival(this.#machine, link.to);
    if (at === null) {
      link.isHung = true;
      return;
    }
    link.forwardAt = Math.max(at, link.forwardAt);
    world.clock.runAt(link.forwardAt, () => {
      if (!link.to.isUp || link.to.incarnation !== link.incarnation) return;
      link.to.now(() => {
        link.to.receive(frame, (response) => this.#onFrameResponse(link, frame, call, response));
      });
    });
    if (world.chance('duplicateRate'))
      world.deliverLate(link.to, () => link.to.receive(frame, noop));
  }

  #onFrameResponse(link: Link, frame: Frame, call: Call, response: FrameResponse): void {
    const world = this.#world;
    if (link.isBroken || link.isHung) return;
    const at = world.arrival(link.to, this.#machine);
    if (at === null) {
      link.isHung = true;
      return;
    }
    link.backAt = Math.max(at, link.backAt);
    this.#runAt(link.backAt, () => {
      if (link.isBroken && !link.isAborted) return;
      if (response.kind === 'rejected') {
        const staleBy = response.problem === 'stale-epoch' ? response.epoch : null;
        this.#end(link, response.problem, staleBy, response.problem === 'boot-mismatch');
        return;
      }
      if (world.chance('falseAckRate')) this.#sendFalseAck(link, response.ack);
      link.inFlight -= 1;
      const { clock } = this.#machine;
      world.checker.emit('beforeAck', call, frame, response.ack, !link.isAborted);
      link.master.acked(link.index, link.stream, response.ack, clock, world.random());
      const isOpen = this.#links.get(link.index) === link && !link.isBroken;
      world.checker.emit('afterAck', call, frame, response.ack, isOpen);
      this.#later(0, () => link.master.flush(this.#machine.clock));
    });
  }

  /** Delivers a false ack: for a different log or epoch, or with too large a length. */
  #sendFalseAck({ index, stream, master }: Link, ack: Ack): void {
    const { length } = master;
    const falseAcks = [
      { ...ack, logId: 'another-log', length },
      { ...ack, epoch: ack.epoch - 1, length },
      { ...ack, length: length + 1 },
    ];
    const falseAck = this.#world.pick(falseAcks);
    this.#world.log(`${this.#machine.id}: false ack ${JSON.stringify(falseAck)}`);
    this.#world.reached('false-ack');
    master.acked(index, stream, falseAck, this.#machine.clock, 0.5);
  }

  prefetch(from: number, onLoaded: (last: number) => void): void {
    const { cacheMisses, isHealed } = this.#world;
    const master = this.#master;
    const cold = master.log.cold as SimColdLog;
    this.#world.reached('cache-miss');
    cold.prefetch(from, master.length, Number.POSITIVE_INFINITY, onLoaded);
    this.#later(isHealed ? 1 : cacheMisses.prefetchMs(), () => {
      cold.completePrefetch(cacheMisses.prefetchEntries());
      master.flush(this.#machine.clock);
    });
  }

  closeStream(index: number): void {
    this.abortStream(index);
  }

  abortStream(index: number): void {
    const link = this.#links.get(index);
    this.#links.delete(index);
    if (link === undefined) return;
    link.isBroken = true;
    link.isAborted = true;
    this.#notifyEnd(link);
  }

  /** Notifies the receiver that the stream has ended, unless the link is blocked. */
  #notifyEnd({ to, incarnation }: Link): void {
    const world = this.#world;
    if (!world.passes(this.#machine, to)) return;
    world.clock.after(world.latency(), () => {
      if (to.incarnation === incarnation) to.now(() => to.node.streamEnded(to.clock));
    });
  }

  /** Resets the connection. Messages in flight may still arrive before the two ends notice. */
  #reset(link: Link): void {
    this.#fail(link, 'reset');
    this.#notifyEnd(link);
  }

  #fail(link: Link, reason: string): void {
    this.#later(this.#world.latency(), () => this.#end(link, reason, null, false));
  }

  #end(link: Link, reason: string, staleBy: number | null, isRestarted: boolean): void {
    if (link.isBroken) return;
    link.isBroken = true;
    if (this.#links.get(link.index) === link) this.#links.delete(link.index);
    if (staleBy !== null) this.#world.checker.masters.sawNewerBallot(link.master);
    const failure = { reason, staleBy, isRestarted, isServerError: SERVER_ERRORS.has(reason) };
    const { clock } = this.#machine;
    link.master.streamFailed(link.index, link.stream, failure, clock, this.#world.random());
  }

  /**
   * Ends the streams to and from a crashed machine. The other end notices only if the link is not
   * blocked.
   */
  crashed(machine: Machine): void {
    for (const link of this.#links.values()) {
      if (machine === this.#machine) this.#notifyEnd(link);
      else if (machine === link.to && this.#world.passes(machine, this.#machine)) {
        this.#fail(link, 'reset');
      }
    }
  }

  // --- requests ----------------------------------------------------------------------------------

  sendHeartbeat(index: number, request: HeartbeatRequest, timeoutMs: number): void {
    const machine = this.#machine;
    const { checker } = this.#world;
    const call = this.#call(index);
    const { master } = call;
    // Requests during recovery are never misrouted, because recovery counts each node once by its
    // name.
    const to = master.leadership === null ? call.peer : this.#world.route(machine, call.peer);
    checker.emit('heartbeatSent', call, request);
    this.#request(to, request, timeoutMs, (outcome) => {
      if ('reason' in outcome) {
        checker.emit('missed', call, outcome.reason);
        master.heartbeatMissed(index, outcome.reason, outcome.isDown, machine.clock);
        return;
      }
      checker.emit('beforeResponse', call, request, outcome);
      master.heartbeatReceived(index, outcome, machine.clock);
      checker.emit('afterResponse', call, request, outcome);
    });
  }

  probe(member: string): void {
    const machine = this.#machine;
    const to = this.#world.machines.find(({ id }) => id === member) as Machine;
    const poll = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    this.#request(to, poll, TIMES.heartbeatTimeoutMs, (outcome) => {
      this.#world.checker.emit('probed', machine, to, outcome);
      machine.node.probed(member, outcome, machine.clock, this.#world.random());
    });
  }

  #request(
    to: Machine,
    request: HeartbeatRequest,
    timeoutMs: number,
    onEnd: (outcome: Outcome) => void,
  ): void {
    const world = this.#world;
    const machine = this.#machine;
    let isOver = false;
    const end = (outcome: Outcome) => {
      if (isOver) return;
      isOver = true;
      onEnd(outcome);
    };
    this.#later(machine.spanMs(timeoutMs), () => end({ reason: 'timed out', isDown: false }));
    const back = (outcome: Outcome) => {
      const at = world.arrival(to, machine);
      if (at !== null) this.#runAt(at, () => end(outcome));
    };
    if (!world.resolves(machine, to)) {
      this.#later(world.latency(), () => end(NO_NAME));
      return;
    }
    const at = world.arrival(machine, to);
    if (at === null) return;
    const respond = (): Outcome => {
      const response = to.heartbeat(request);
      return 'kind' in response ? { reason: response.problem, isDown: false } : response;
    };
    world.clock.runAt(at, () => {
      if (!to.isUp) back(REFUSED);
      else to.now(() => back(respond()));
    });
    if (world.chance('duplicateRate')) world.deliverLate(to, respond);
  }

  fetchLog(index: number, fetch: number, from: number): void {
    const world = this.#world;
    const machine = this.#machine;
    const to = this.#peerAt(index);
    const master = this.#master;
    let isOver = false;
    const end = (reason: string | null) => {
      if (isOver) return;
      isOver = true;
      master.fetchEnded(fetch, reason, machine.clock);
    };
    const sendNext = (frames: readonly Frame[]) => {
      if (world.chance('breakRate')) this.#later(world.latency(), () => end('reset'));
      this.#later(machine.spanMs(TIMES.recoveryTimeoutMs), () => end('the fetch timed out'));
      const at = world.arrival(to, machine);
      if (at === null) return;
      this.#runAt(at, () => {
        if (isOver) return;
        const [frame, ...rest] = frames;
        if (frame === undefined) end(null);
        else if (master.fetched(fetch, frame)) {
          world.checker.emit('fetched', machine, master, frame);
          sendNext(rest);
        } else isOver = true;
      });
    };
    this.#later(machine.spanMs(TIMES.recoveryTimeoutMs), () => end('the fetch timed out'));
    const at = world.resolves(machine, to) ? world.arrival(machine, to) : null;
    if (at === null) return;
    world.clock.runAt(at, () => {
      if (to.isUp)
        to.now(() => sendNext(uncounted(() => exportLog(to.node.secondary, from).map(roundTrip))));
    });
  }

  fetchTable(index: number, fetch: number): void {
    const world = this.#world;
    const machine = this.#machine;
    const master = this.#master;
    const to = this.#peerAt(index);
    let isOver = false;
    const end = (outcome: TableSnapshot | string) => {
      if (isOver) return;
      isOver = true;
      if (typeof outcome !== 'string') world.reached('table-fetched');
      master.tableFetched(fetch, outcome, machine.clock);
    };
    const respond = () => {
      const table = getTable(to.node.secondary);
      const snapshot = table.head && parseTableSnapshot(JSON.stringify(table.snapshot()));
      const back = world.arrival(to, machine);
      if (back !== null) this.#runAt(back, () => end(snapshot ?? 'there is no table'));
    };
    this.#later(machine.spanMs(TIMES.recoveryTimeoutMs), () => end('the fetch timed out'));
    const at = world.resolves(machine, to) ? world.arrival(machine, to) : null;
    if (at !== null) world.clock.runAt(at, () => to.now(respond));
  }

  logEvent({ event, fields }: LogEvent): void {
    this.#world.log(`${this.#machine.id}: ${event} ${JSON.stringify(fields)}`);
    this.#world.reached(event);
    if (event === 'frame-refused') this.#world.reached(String(fields.problem));
    const { checker } = this.#world;
    checker.emit('logged', this.#machine, event, fields);
    if (event !== 'recovered') return;
    const { answered, adoptedFrom } = fields;
    checker.emit('tookOver', this.#machine, this.#master, answered as string[], adoptedFrom);
  }
}

function noop(): void {}
