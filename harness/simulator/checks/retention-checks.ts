/** Checks that an elected master trims by its own limits only if a majority has the same. */
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { HeartbeatRequest, HeartbeatResponse } from '../../../src/lib/server/core/rpc.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer } from './checker.ts';
import { must } from './invariant-ids.ts';

export class RetentionChecks implements Observer {
  readonly #world: World;
  /** By member id: the incarnation that has responded to this master last. */
  readonly #responders = new WeakMap<Master, Map<string, string>>();
  /** The largest start that a client has requested, or that any node has had. */
  #decidedStart = 1;

  constructor(world: World) {
    this.#world = world;
  }

  beforeResponse({ master, peer }: Call, _: HeartbeatRequest, response: HeartbeatResponse): void {
    if (response.nodeId !== peer.id) return;
    const responders = this.#responders.get(master) ?? new Map<string, string>();
    this.#responders.set(master, responders.set(peer.id, response.bootId));
  }

  trimRequested(start: number): void {
    this.#decidedStart = Math.max(this.#decidedStart, start);
  }

  logged(_: Machine, event: string): void {
    if (event === 'retention-suspended' || event === 'retention-resumed')
      this.#world.reached(event);
  }

  afterEvent({ id, node, replica, clock }: Machine): void {
    const { trimmedStart: start } = replica;
    if (start <= this.#decidedStart) return;
    this.#decidedStart = start;
    const { activeMaster: master, members } = node;
    if (master === null || members === null) return;
    const others = master
      .secondaries(clock)
      .map((one) => this.#responders.get(master)?.get(one.id));
    must(
      'retention-needs-majority',
      this.#world.retentions.isOfMajority(node, others),
      `${id} trims to seq ${start} by a retention that no majority has`,
    );
  }
}
