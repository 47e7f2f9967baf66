/** The members of `deploy/kubernetes/failover` in simulated pods: three in `MEMBERS`, and any others that join. */
import assert from 'node:assert/strict';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import { addressOf, electionConfig, MEMBERS_DIGEST } from '../world/config.ts';
import { SimDisk } from '../world/sim-disk.ts';
import { Pod } from './pod.ts';
import { PodNetwork } from './pod-network.ts';

const CONFIGURED = ['a', 'b', 'c'];
const WAIT_MS_MAX = 120_000;

interface StartOptions {
  /** For how long DNS may still return the previous address. */
  readonly dnsDelayMs?: number;
  readonly mayReuseAddress?: boolean;
  /** Starts it as an operator moves a member: with `JOIN`, and without a URL of its own. */
  readonly isMoved?: boolean;
}

export class StatefulSet {
  readonly network: PodNetwork;
  readonly ids: readonly string[];
  readonly #pods = new Map<string, Pod>();
  readonly #disks: ReadonlyMap<string, SimDisk>;
  #starts = 0;
  /** The highest seq that a majority has acknowledged. */
  #acknowledged = 0;

  /** Starts the pods, and makes them all members. */
  constructor(seed: number, size: 3 | 5 = 3) {
    this.ids = [...CONFIGURED, 'd', 'e'].slice(0, size);
    this.network = new PodNetwork(seed, this.ids);
    this.#disks = new Map(this.ids.map((id) => [id, new SimDisk()]));
    for (const id of this.ids) this.start(id);
    for (const id of this.ids.slice(CONFIGURED.length)) this.#addMember(id);
    this.waitUntilHealthy();
  }

  #addMember(id: string): void {
    this.waitFor(`${id} to join`, () => this.pod(id).node.hasSeenMaster);
    const master = this.master as Pod;
    const request = { id, isMember: true, onEnd: () => {} };
    master.later(0, () => master.node.activeMaster?.changeMembers(request, master.now));
    this.waitFor(`${id} to be a member`, () => this.pod(id).node.isComplete);
  }

  pod(id: string): Pod {
    return this.#pods.get(id) as Pod;
  }

  get master(): Pod | undefined {
    return this.network.running.find(({ node }) => node.role === 'master');
  }

  start(id: string, options: StartOptions = {}): void {
    const { dnsDelayMs = 0, mayReuseAddress = false, isMoved = false } = options;
    const configured = electionConfig(CONFIGURED, MEMBERS_DIGEST);
    const election = {
      ...configured,
      members: CONFIGURED.includes(id) && !isMoved ? configured.members : [],
      ownUrl: isMoved ? null : addressOf(id).url,
    };
    this.#starts += 1;
    const bootId = `${id}/${this.#starts}`;
    const disk = this.#disks.get(id) as SimDisk;
    const pod = new Pod(this.network, { id, bootId, disk, election, mayReuseAddress });
    this.#pods.set(id, pod);
    this.network.publish(id, pod.ip, dnsDelayMs);
    this.network.log(`${id} starts at ${pod.ip}, with DNS up to ${dnsDelayMs} ms late`);
  }

  kill(id: string): void {
    this.network.log(`${id} is killed`);
    this.pod(id).kill();
    this.#disks.get(id)?.crash(this.network.random, true);
  }

  loseVolume(id: string): void {
    this.network.log(`${id} loses its volume`);
    this.#disks.get(id)?.wipe();
  }

  run(ms: number): void {
    this.network.clock.runUntil(this.network.clock.now + ms);
  }

  waitFor(what: string, isDone: () => boolean): void {
    for (let waitedMs = 0; !isDone(); waitedMs += 500) {
      if (waitedMs > WAIT_MS_MAX)
        assert.fail(`waited in vain for ${what}:\n${this.network.trace.slice(-60).join('\n')}`);
      this.run(500);
    }
  }

  /** Waits for a new append to be acknowledged, and to reach every running pod. No earlier one may be lost. */
  waitUntilHealthy(): void {
    const before = this.#acknowledged;
    this.waitFor('an acknowledged append', () => {
      if (this.#acknowledged === before) this.#append();
      return this.#acknowledged > before;
    });
    this.waitFor('every pod to be a voter, in sync and ready', () =>
      this.network.running.every(({ node }) => {
        const isReady = node.role === 'master' || node.notReadyReason === null;
        return isReady && node.isComplete && node.length >= this.#acknowledged;
      }),
    );
  }

  #append(): void {
    const pod = this.master;
    pod?.later(0, () => {
      const seq = pod.node.length + 1;
      const messages = packMessages(['m']);
      const request = { messages, w: 'majority', key: null, deadline: pod.now + 400 } as const;
      const outcome = pod.node.activeMaster?.append(request, pod.now, (end) => {
        if (end === 'acked') this.#acknowledged = seq;
      });
      if (outcome?.kind === 'accepted') assert.ok(seq > this.#acknowledged, 'an append was lost');
    });
  }

  /** The members that some running pod lists at an address other than their name. */
  get listedByAddress(): string[] {
    const listed = this.network.running.flatMap(({ node }) => node.members ?? []);
    const ids = listed.filter(({ id, url }) => url !== addressOf(id).url).map(({ id }) => id);
    return [...new Set(ids)].sort();
  }
}
