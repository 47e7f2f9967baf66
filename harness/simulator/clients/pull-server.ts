/** Runs the core's `Pull` on a simulated machine, as `POST /consumers/{name}/pull` does on a real one. */

import type { Consumer } from '../../../src/lib/server/consumers/consumer.ts';
import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import type { Delivery } from '../../../src/lib/server/consumers/delivery/delivery.ts';
import { deriveIdempotencyKey } from '../../../src/lib/server/consumers/delivery/idempotency-keys.ts';
import {
  type PollOptions,
  Pull,
  type PullReport,
  type PullRequest,
  type PullWait,
} from '../../../src/lib/server/consumers/delivery/pull.ts';
import { isInReplayedRange } from '../../../src/lib/server/consumers/reset/replayed-ranges.ts';
import {
  catchStop,
  LOADS_MAX,
  MeteredLog,
  Paused,
} from '../../../src/lib/server/consumers/search/metered-log.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type { PullRecord } from '../checks/consumer-checks.ts';
import type { Model } from '../checks/definition-checks.ts';
import { must } from '../checks/invariant-ids.ts';
import { textAt } from '../checks/log-checks.ts';
import { countBlocks, uncounted } from '../world/block-meter.ts';
import type { Machine } from '../world/machine.ts';
import type { ConsumerWorkload } from './consumer-workers.ts';

/** How often a waiting pull looks for its entry, in ms. A real node is woken by the commit. */
const WATCH_MS = 50;
/** A long poll must be woken before it has seen a due message this often in a row. */
const DUE_WATCHES_MAX = 3;

/** A message as a worker receives it. */
export interface Received {
  readonly id: Delivery;
  /** The consumer when the message was taken, and the number of steps of all pulls up to then. */
  readonly model: Model;
  readonly steps: number;
  readonly message: string;
  readonly idempotencyKey: string;
  readonly logId: string;
  readonly isReplayed: boolean;
}

/** The connection of one pull. */
export interface Connection {
  isGone: boolean;
  /** Called once, with null for an error. */
  respond(messages: readonly Received[] | null): void;
}

export class PullServer {
  readonly #workload: ConsumerWorkload;
  readonly #machine: Machine;
  readonly #master: Master;
  readonly #consumer: Consumer;
  readonly #connection: Connection;
  readonly #request: PullRequest;
  readonly #log: MeteredLog;
  readonly #pull: Pull;
  readonly #record: PullRecord;
  readonly #arrival: { readonly steps: number; readonly time: number };
  readonly #messages: Received[] = [];

  constructor(
    workload: ConsumerWorkload,
    machine: Machine,
    consumer: Consumer,
    request: PullRequest,
    poll: PollOptions,
    connection: Connection,
  ) {
    const master = machine.node.master as Master;
    this.#workload = workload;
    this.#machine = machine;
    this.#master = master;
    this.#consumer = consumer;
    this.#connection = connection;
    this.#request = request;
    this.#log = new MeteredLog(master.log);
    this.#record = workload.checks.received(machine, consumer.state, request.ack);
    const response = {
      get isGone() {
        return connection.isGone;
      },
      add: (delivery: Delivery) => this.#add(delivery),
    };
    const time = workload.readTime(machine);
    this.#arrival = { steps: workload.delayChecks.steps, time };
    this.#pull = workload.checks.watchAcks(
      this.#record,
      request.ack,
      () => new Pull(master, consumer, request, poll, response, machine.clock, time),
    );
    workload.statusChecks.pullBegan(consumer, this);
  }

  run(): void {
    if (this.#pull.needsStep) this.#step();
    else this.#confirm();
    this.#master.flush(this.#machine.clock);
  }

  #add(id: Delivery): boolean {
    const { checks, deliveryChecks, delayChecks, definitions } = this.#workload;
    const { log } = this.#master;
    const { state } = this.#consumer;
    const idempotencyKey = deriveIdempotencyKey(state, log.epochs, id.seq);
    const received = {
      id,
      model: definitions.get(state),
      steps: delayChecks.steps,
      message: textAt(log, id.seq),
      idempotencyKey,
      logId: this.#master.logId as string,
      isReplayed: isInReplayedRange(state, log, id.seq),
    };
    this.#messages.push(received);
    uncounted(() => {
      checks.taken(this.#machine, this.#record, id);
      delayChecks.taken(this.#master, received);
      deliveryChecks.taken(this.#master, this.#messages);
      if (this.#workload.hasRates)
        this.#workload.rateChecks.taken(this.#master, state, id.seq, this.#machine.clock);
    });
    return true;
  }

  #step(): void {
    const machine = this.#machine;
    const time = this.#workload.readTime(machine);
    this.#workload.delayChecks.stepped(time);
    let next = null as PullWait | Rejection | null;
    this.#log.beginTurn(this.#workload.turnWork);
    const step = () =>
      catchStop(() => {
        next = this.#pull.step(this.#log, machine.clock, time);
      });
    const { result: stop, blocks } = countBlocks(() =>
      this.#workload.checks.watchAcks(this.#record, this.#request.ack, step),
    );
    must('bounded-work', blocks <= LOADS_MAX + 1, `a turn of a pull loaded ${blocks} blocks`);
    if (stop instanceof Paused) {
      this.#workload.world.reached('pull-paused');
      machine.later(this.#workload.chooseTurnGapMs(), () => this.#resume());
    } else if (stop !== null || (next !== null && 'problem' in next)) this.#fail();
    else if (next === null) this.#confirm();
    else if (!this.#workload.hasDelays) this.#wait(next, machine.wallOffsetMs);
    else {
      // On a real node too, other requests may come between a step and its wait.
      const [wait, { wallOffsetMs }] = [next, machine];
      machine.later(this.#workload.choices.pick([0, 100]), () => this.#wait(wait, wallOffsetMs));
    }
  }

  /** @param wallOffsetMs the machine's offset in the last step */
  #wait(wait: PullWait, wallOffsetMs: number): void {
    const machine = this.#machine;
    const { committed } = this.#master;
    let isOver = false;
    let dueWatches = 0;
    const wake = () => {
      if (isOver) return;
      isOver = true;
      this.#pull.endWait();
      machine.later(0, () => this.#resume());
    };
    const watch = () => {
      if (isOver) return;
      const hasEntry = wait.entry !== null && this.#master.committed > committed;
      if (hasEntry || this.#connection.isGone || machine.clock >= wait.deadline) wake();
      else {
        this.#workload.deliveryChecks.waiting(this.#master, this.#consumer);
        // After a jump of the wall clock, the timer may be late by up to `TIMER_MAX_MS`.
        dueWatches = machine.wallOffsetMs === wallOffsetMs && this.#hasDue ? dueWatches + 1 : 0;
        const message = `a pull of ${this.#consumer.state.id} waits beside a due message`;
        must('polls-wake', dueWatches < DUE_WATCHES_MAX, message);
        machine.later(WATCH_MS, watch);
      }
    };
    this.#workload.world.reached(machine.node.isHandingOver ? 'pull-in-handover' : 'long-poll');
    if (this.#pull.beginWait(wait, wake)) machine.later(WATCH_MS, watch);
    else wake();
  }

  get #hasDue(): boolean {
    const { hasDelays, delayChecks, rateChecks } = this.#workload;
    if (!hasDelays || getCoordinator(this.#master).isHandingOver) return false;
    const { state } = this.#consumer;
    const master = this.#master;
    const { clock, time } = this.#machine;
    const isAllowed = (seq: number) => {
      const key = this.#workload.hasRates ? rateChecks.findKey(master, state, seq) : undefined;
      return key === undefined || rateChecks.mustAllow(master, state, clock, key);
    };
    if (!rateChecks.mustAllow(master, state, clock)) return false;
    return uncounted(() => delayChecks.hasDue(master, state, time, isAllowed));
  }

  #resume(): void {
    this.#step();
    this.#master.flush(this.#machine.clock);
  }

  #confirm(): void {
    const { checks, deliveryChecks, delayChecks, definitions } = this.#workload;
    const machine = this.#machine;
    const master = this.#master;
    uncounted(() => checks.applied(machine, this.#record));
    const model = definitions.get(this.#consumer.state);
    this.#workload.statusChecks.pullEnded(this.#consumer, this, machine.clock);
    this.#pull.confirm(machine.clock, (outcome) => {
      // A real node continues in a later step, too.
      if ('problem' in outcome) return machine.later(0, () => this.#fail());
      definitions.confirmed(master, model);
      uncounted(() => this.#checkReport(outcome));
      machine.later(0, () => {
        if (this.#connection.isGone) return this.#fail();
        this.#pull.finish();
        for (const received of this.#messages) {
          deliveryChecks.sent(master, received);
          delayChecks.sent(master, received, (crashes) => deliveryChecks.isKept(crashes));
        }
        this.#connection.respond(this.#messages);
      });
    });
  }

  #checkReport(report: PullReport): void {
    const { checks, delayChecks, world } = this.#workload;
    const { ack, nack, extend, release, snooze = [] } = this.#request;
    const ids = [...ack, ...extend, ...release, ...[...nack, ...snooze].map(({ id }) => id)];
    if (report.expired.length > 0) world.reached('delivery-expired');
    checks.checkSuperseded(this.#record, ids, report);
    checks.confirmed(this.#machine, this.#record, report);
    delayChecks.settled(this.#request, report.expired, this.#record, this.#arrival);
  }

  #fail(): void {
    const { clock } = this.#machine;
    this.#pull.undo(clock);
    this.#workload.statusChecks.pullEnded(this.#consumer, this, clock);
    if (this.#messages.length > 0) this.#workload.world.reached('pull-undone');
    this.#workload.deliveryChecks.undone(this.#master, this.#consumer.state, this.#messages);
    this.#master.flush(clock);
    this.#connection.respond(null);
  }
}
