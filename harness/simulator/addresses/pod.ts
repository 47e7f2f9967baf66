/**
 * One incarnation of a member in a pod. Unlike a machine of the main simulator, it sends each request
 * to a URL, and so runs the rules for addresses: the cluster guard, announcements and address checks.
 */
import { Coordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import { AddressCheck, locateCaller } from '../../../src/lib/server/core/election/address-check.ts';
import { ClusterGuard } from '../../../src/lib/server/core/election/cluster-guard.ts';
import { JoinSchedule } from '../../../src/lib/server/core/election/join-schedule.ts';
import type { MembersConfig } from '../../../src/lib/server/core/election/membership.ts';
import type { ProbeResponse, Probing } from '../../../src/lib/server/core/election/probing.ts';
import { Log } from '../../../src/lib/server/core/log/log.ts';
import type { ServiceHost } from '../../../src/lib/server/core/master-service.ts';
import type { MemberList } from '../../../src/lib/server/core/member-list.ts';
import { Node } from '../../../src/lib/server/core/node.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type { HeartbeatRequest, Sender } from '../../../src/lib/server/core/rpc.ts';
import { masterConfig, TIMES } from '../world/config.ts';
import { type SimDisk, SimJournal } from '../world/sim-disk.ts';
import { PodEffects } from './pod-effects.ts';
import type { PodNetwork } from './pod-network.ts';

const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };
const ANNOUNCE_PAUSE_MS = 500;

export interface PodSpec {
  readonly id: string;
  readonly bootId: string;
  readonly disk: SimDisk;
  readonly election: MembersConfig;
  readonly mayReuseAddress: boolean;
}

export class Pod {
  readonly id: string;
  readonly ip: string;
  readonly node: Node;
  readonly effects: PodEffects;
  isUp = true;
  readonly #network: PodNetwork;
  readonly #election: MembersConfig;
  readonly #guard: ClusterGuard;
  #wakeAt = Number.POSITIVE_INFINITY;

  constructor(network: PodNetwork, { id, bootId, disk, election, mayReuseAddress }: PodSpec) {
    this.id = id;
    this.#network = network;
    this.#election = election;
    this.ip = network.attach(this, mayReuseAddress);
    this.effects = new PodEffects(network, this);
    const restored = disk.load();
    const syncSoon = (done: () => void) => this.later(1, done);
    const log = restored?.log ?? new Log();
    const journal = new SimJournal(disk, log, true, syncSoon, () => this.node.synced());
    const replica = new ConsumerReplica(journal, restored);
    const createService = (host: ServiceHost) => new Coordinator(replica, host);
    const master = { ...masterConfig(id, bootId, []), createService };
    const newWriterId = () => `${String(Math.round(this.now)).padStart(9, '0')}-${bootId}`;
    const config = { nodeId: id, bootId, faults: NO_FAULTS, master, newWriterId, election };
    this.node = new Node(config, this.effects, replica);
    this.#guard = new ClusterGuard(id, (event) => this.effects.logEvent(event), election.addresses);
    this.later(0, () => {
      this.node.tick(this.now, network.random);
      this.#keepCheckingAddresses(new AddressCheck(this.node, election, () => this.now));
      this.#keepJoined(
        new JoinSchedule(election.timeoutMs, this.#joinTargets.length > 0, this.now),
      );
    });
  }

  get now(): number {
    return this.#network.clock.now;
  }

  get sourceUrl(): string {
    return `http://${this.ip}`;
  }

  /** Calls `run` after `delayMs`, unless the pod has ended by then. */
  later(delayMs: number, run: () => void): void {
    this.#network.clock.after(delayMs, () => {
      if (!this.isUp) return;
      run();
      this.node.master?.flush(this.now);
      this.#armTimer();
    });
  }

  #armTimer(): void {
    const at = this.node.nextWakeAt();
    if (at >= this.#wakeAt) return;
    this.#wakeAt = at;
    this.later(Math.max(0, at - this.now) + 0.001, () => {
      if (this.#wakeAt !== at) return;
      this.#wakeAt = Number.POSITIVE_INFINITY;
      this.node.tick(this.now, this.#network.random);
    });
  }

  kill(): void {
    this.isUp = false;
    this.#network.detach(this);
    for (const { effects } of [this, ...this.#network.running]) effects.endStreamsOf(this);
  }

  /** Handles `GET /heartbeat`. */
  heartbeat(request: HeartbeatRequest, from: Pod, respond: (outcome: ProbeResponse) => void): void {
    this.#runProbes(this.#checkCluster(request.sender, request.list, false), (rejection) => {
      const { random } = this.#network;
      const response = rejection ?? this.node.heartbeat(request, this.now, random, from.sourceUrl);
      respond('kind' in response ? { reason: response.problem } : response);
    });
  }

  *#checkCluster(
    caller: Pick<Sender, 'id' | 'bootId'> | undefined,
    theirs: MemberList | undefined,
    isJoining: boolean,
  ): Probing<Rejection | null> {
    const ours = this.node.memberList as MemberList;
    const probes = caller && theirs && this.#guard.checkCaller(caller, theirs, ours, isJoining);
    return probes ? yield* probes : null;
  }

  /** Handles `POST /readers`. Returns the master's URL on another node, and otherwise whether the caller has joined. */
  *#join(caller: Pod, list: MemberList | undefined): Probing<string | boolean> {
    const { id, sourceUrl } = caller;
    const { bootId } = caller.node;
    if ((yield* this.#checkCluster({ id, bootId }, list, true)) !== null) return false;
    if (this.node.activeMaster === null) return this.node.masterAt(this.now)?.url ?? false;
    const announced = { id, url: caller.#election.ownUrl ?? sourceUrl };
    const { address, reason } = yield* locateCaller(announced, bootId, list ? sourceUrl : null);
    return reason === null && this.node.activeMaster?.join(address, this.now, !list) === null;
  }

  /** A pod that is not in `MEMBERS` joins through those addresses. */
  get #joinTargets(): string[] {
    const { members, addresses } = this.#election;
    return members.length > 0 ? [] : addresses.map(({ url }) => url);
  }

  #keepJoined(schedule: JoinSchedule): void {
    const known = this.node.members?.map(({ url }) => url) ?? [];
    const isDue = schedule.poll(this.node, this.now);
    const urls = isDue ? [...new Set([...this.#joinTargets, ...known])] : [];
    this.#announce(
      urls.filter((url) => url !== this.#election.ownUrl),
      () => this.later(ANNOUNCE_PAUSE_MS, () => this.#keepJoined(schedule)),
    );
  }

  /** Announces this pod at one URL after another, and at the master that each names, until it has joined. */
  #announce([url, ...others]: readonly string[], onEnd: () => void): void {
    if (url === undefined) {
      onEnd();
      return;
    }
    const list = this.#joinTargets.includes(url) ? undefined : (this.node.memberList as MemberList);
    const send = (at: string, onOutcome: (outcome: unknown) => void) =>
      this.effects.request<string | boolean>(
        at,
        TIMES.electionTimeoutMs,
        onOutcome,
        (to, respond) => to.#runProbes(to.#join(this, list), respond),
      );
    const finish = (outcome: unknown) => this.#announce(outcome === true ? [] : others, onEnd);
    send(url, (outcome) => (typeof outcome === 'string' ? send(outcome, finish) : finish(outcome)));
  }

  #keepCheckingAddresses(check: AddressCheck): void {
    this.#runProbes(check.run(), () =>
      this.later(check.pauseMs, () => this.#keepCheckingAddresses(check)),
    );
  }

  #runProbes<Result>(probes: Probing<Result>, onEnd: (result: Result) => void): void {
    const advance = (step: IteratorResult<string, Result>) => {
      if (step.done) onEnd(step.value);
      else this.effects.identify(step.value, (outcome) => advance(probes.next(outcome)));
    };
    advance(probes.next());
  }
}
