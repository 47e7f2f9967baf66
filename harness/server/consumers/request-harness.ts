/** An elected master that serves consumer requests. Member `a` completes its majority when the test says so. */

import assert from 'node:assert/strict';
import type { ConsumerSettings } from '../../../src/lib/protocol/consumers/settings.ts';
import { runCommand, withConsumer } from '../../../src/lib/server/consumers/access.ts';
import { putConsumer } from '../../../src/lib/server/consumers/commands.ts';
import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import type { Delivery } from '../../../src/lib/server/consumers/delivery/delivery.ts';
import {
  type PollOptions,
  Pull,
  type PullRequest,
} from '../../../src/lib/server/consumers/delivery/pull.ts';
import { MeteredLog } from '../../../src/lib/server/consumers/search/metered-log.ts';
import { NodeHarness } from '../core/node-harness.ts';
import { settingsOf } from './consumer-harness.ts';

export class RequestHarness extends NodeHarness {
  /** The outcomes of the requests so far: the problem of a rejection, otherwise the result. */
  readonly outcomes: unknown[] = [];

  readonly onEnd = (outcome: object | null): void => {
    this.outcomes.push(outcome !== null && 'problem' in outcome ? outcome.problem : outcome);
  };

  /** The wall-clock time. */
  get time(): number {
    return 1_000_000 + this.now;
  }

  /** Asserts the outcomes since the last call. */
  ended(...expected: unknown[]): this {
    assert.deepEqual(this.outcomes.splice(0), expected);
    return this;
  }

  /** Member `a` acknowledges the whole log and the newest table. */
  replicate(): this {
    const { master } = this;
    for (let round = 0; round < 4; round += 1) {
      master.flush(this.now);
      const { version } = getCoordinator(master).feed;
      this.ack('a', master.length, version < 0 ? {} : { consumers: version });
    }
    return this;
  }

  /** Member `a` responds to the heartbeats that are due. */
  beat(): this {
    for (let round = 0; round < 2; round += 1) this.tick(this.now).reply('a', this.master.length);
    return this;
  }

  put(settings: Partial<ConsumerSettings> = {}): this {
    const request = { name: 'c', id: 'ID', settings: settingsOf(settings) };
    runCommand(this.node, putConsumer(request), this.now, (outcome) =>
      this.onEnd('problem' in outcome ? outcome : { isCreated: outcome.isCreated }),
    );
    return this;
  }

  begin(request: Partial<PullRequest> = {}, poll: PollOptions = { deadline: 0 }): TestPull {
    let pull: TestPull | undefined;
    withConsumer(this.node, 'c', this.now, assert.ifError, (consumer, master) => {
      const whole = { max: 10, ack: [], nack: [], extend: [], release: [], ...request };
      pull = new TestPull(
        this,
        (response) => new Pull(master, consumer, whole, poll, response, this.now, this.time),
      );
    });
    return pull as TestPull;
  }

  /** Runs a whole pull that does not wait, and returns its messages. */
  take(request: Partial<PullRequest> = {}): Delivery[] {
    const pull = this.begin(request);
    assert.equal(pull.step(), null);
    pull.confirm().core.finish();
    this.replicate().outcomes.length = 0;
    return pull.taken;
  }
}

export class TestPull {
  readonly core: Pull;
  readonly taken: Delivery[] = [];
  isGone = false;
  /** Called before a message is added. Returns whether there is room for another. */
  onAdd = (_: Delivery) => true;
  readonly #harness: RequestHarness;

  constructor(harness: RequestHarness, create: (response: TestPull) => Pull) {
    this.#harness = harness;
    this.core = create(this);
  }

  get seqs(): number[] {
    return this.taken.map(({ seq }) => seq);
  }

  add(delivery: Delivery): boolean {
    const hasRoom = this.onAdd(delivery);
    this.taken.push(delivery);
    return hasRoom;
  }

  step(work?: number) {
    const log = new MeteredLog(this.#harness.node.log);
    log.beginTurn(work);
    return this.core.step(log, this.#harness.now, this.#harness.time);
  }

  confirm(): this {
    this.core.confirm(this.#harness.now, this.#harness.onEnd);
    return this;
  }
}

/** A master with this many committed messages, and no consumer. */
export function electedWith(count: number): RequestHarness {
  const texts = Array.from({ length: count }, (_, i) => `m${i + 1}`);
  return new RequestHarness({ texts }).elected().beat().replicate();
}

/** A master with this many committed messages, and the consumer `c`. */
export function consuming(count: number, settings: Partial<ConsumerSettings> = {}): RequestHarness {
  return electedWith(count).put(settings).replicate().ended({ isCreated: true });
}
