/**
 * Checks takeovers in a cluster with a fixed master: the responses must allow the takeover, and an
 * acknowledged entry may be missing only if every node that stored it lost its data or did not
 * respond.
 */
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import { type Ballot, NO_BALLOT } from '../../../src/lib/server/core/ballot.ts';
import type { Log } from '../../../src/lib/server/core/log/log.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type {
  HeartbeatRequest,
  HeartbeatResponse,
  Prepare,
} from '../../../src/lib/server/core/rpc.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Checker, Observer, SentAppends } from './checker.ts';
import { must, mustEqual } from './invariant-ids.ts';
import { hasEntry, idAt } from './log-checks.ts';
import { hasLog, type MasterChecks } from './master-checks.ts';
import { isNewer, majorityOf, mayTakeOver, type PollSummary } from './oracle.ts';
import { type Attempt, lastEpochBallot, type RecoveryChecks } from './recovery-checks.ts';

/** A machine in one data generation. */
interface Holder {
  readonly machine: Machine;
  readonly generation: number | undefined;
}

export interface Acknowledged {
  readonly name: string;
  readonly ids: readonly string[];
  readonly ballot: Ballot;
  readonly logId: string | null;
  /** The nodes that stored it when it was acknowledged. */
  readonly holders: readonly Holder[];
  /** Whether a recovery has legitimately dropped it. */
  isDropped: boolean;
}

interface Recovered extends Prepare {
  readonly machine: Machine;
  readonly log: Log;
  /** The data generations of the responding nodes, including the master. */
  readonly generations: ReadonlyMap<Machine, number>;
}

export class TakeoverChecks implements Observer {
  readonly acknowledged: Acknowledged[] = [];
  readonly #world: World;
  readonly #masters: MasterChecks;
  readonly #recoveries: RecoveryChecks;
  readonly #recovered: Recovered[] = [];
  /** By machine: the logs that it has set aside for another. */
  readonly #setAside = new Map<Machine, Set<unknown>>();

  constructor(world: World, { masters, recoveries }: Checker) {
    this.#world = world;
    this.#masters = masters;
    this.#recoveries = recoveries;
  }

  // --- the takeover rules ------------------------------------------------------------------------

  /** A master sends a prepare only if the responses to its poll satisfy a takeover rule. */
  heartbeatSent({ machine, master }: Call, { prepare }: HeartbeatRequest): void {
    const attempt = this.#recoveries.getAttempt(master);
    if (master.leadership !== null || !prepare || prepare === attempt.prepared) return;
    const { id, node } = machine;
    const poll = this.#summarize(machine, attempt);
    const isEnough = !this.#world.profile.quorumAppend || mayTakeOver(poll);
    const message = `${id} sent a prepare without enough responses: ${JSON.stringify(poll)}`;
    must('takeover-safety', isEnough, message);
    // A log that this master created in an earlier attempt is not new, even if a peer now has it.
    const found = attempt.polled.filter(hasLog).map(({ logId }) => logId);
    const isOld = attempt.prepared?.logId === prepare.logId || found.includes(prepare.logId);
    const isBegun = prepare.logId === `log-of-${node.bootId}` && !isOld;
    const noneFound = found.length === 0;
    must('no-second-log', !isBegun || noneFound, `${id} started a new log although a node has one`);
  }

  /**
   * A master waits only if the responses to its poll satisfy no takeover rule. Also records logs
   * that are set aside.
   */
  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void {
    if (event === 'own-log-set-aside') {
      this.#setAside.set(machine, new Set(this.#setAside.get(machine)).add(fields.logId));
    }
    const { reason } = fields;
    if (event !== 'recovery-unfinished' || !/not respond/.test(`${reason}`)) return;
    const attempt = this.#recoveries.getAttempt(machine.node.master as Master);
    if (!attempt.isPolling) return;
    const poll = this.#summarize(machine, attempt);
    const message = `${machine.id} waits although it could take over: ${JSON.stringify(poll)}`;
    must('takeover-liveness', !mayTakeOver(poll), message);
    this.#world.reached('recovery-waits-for-node');
  }

  /** Summarizes the responses to a master's poll. */
  #summarize(machine: Machine, { polled, local, wasDown }: Attempt): PollSummary {
    const peers = this.#world.cluster.peersOf(machine);
    const responses = peers.flatMap((_, index) => polled[index] ?? []);
    const logs: { logId: string | null; newest: Ballot }[] = responses
      .filter(hasLog)
      .map((other) => ({ logId: other.logId, newest: lastEpochBallot(other) }));
    if (local.logId !== null) logs.push(local);
    const nodes = peers.length + 1;
    const completeFor = (logId: string | null) => {
      const isComplete = (other: HeartbeatResponse) =>
        hasLog(other) && other.logId === logId && other.prepareReply?.isComplete;
      return (
        responses.filter(isComplete).length + (local.isComplete && local.logId === logId ? 1 : 0)
      );
    };
    const withCompleteQuorum = logs.filter(
      ({ logId }) => completeFor(logId) > nodes - majorityOf(nodes),
    );
    const best = (withCompleteQuorum.length > 0 ? withCompleteQuorum : logs).reduce(
      (a, b) => (isNewer(b.newest, a.newest) ? b : a),
      { logId: null, newest: NO_BALLOT },
    );
    return {
      nodes,
      responded: 1 + responses.length,
      complete: completeFor(best.logId),
      anyHasLog: logs.length > 0,
      unresponsive: peers.filter((_, i) => polled[i] === undefined && !wasDown[i]).length,
    };
  }

  tookOver(machine: Machine, master: Master, responders: readonly string[]): void {
    this.#checkResponses(machine, master, responders);
    const { log } = machine.node;
    const generations = new Map([[machine, machine.generation]]);
    const { polled } = this.#recoveries.getAttempt(master);
    for (const [index, peer] of this.#world.cluster.peersOf(machine).entries()) {
      // Use the generation at the time of the response; the peer may have lost its data since.
      const generation = peer.generationOf.get(polled[index]?.bootId ?? '');
      if (responders.includes(peer.id) && generation !== undefined)
        generations.set(peer, generation);
    }
    const recovered = { ...(master.leadership as Prepare), machine, log, generations };
    for (const ack of this.acknowledged) this.#mustHave(recovered, ack);
    this.#recovered.push(recovered);
    this.#world.reached(log.length > 0 ? 'recovered-a-log' : 'recovered-nothing');
  }

  /** Only nodes that promised the master's ballot count, and they must satisfy a takeover rule. */
  #checkResponses(machine: Machine, master: Master, responders: readonly string[]): void {
    const { id, node } = machine;
    const { polled, local, wasDown } = this.#recoveries.getAttempt(master);
    const peers = this.#world.cluster.peersOf(machine);
    const leadership = master.leadership as Prepare;
    let complete = local.isComplete && local.logId === node.logId ? 1 : 0;
    let anyHasLog = local.logId !== null;
    for (const [index, peer] of peers.entries()) {
      if (!responders.includes(peer.id)) continue;
      const response = polled[index];
      if (hasLog(response)) anyHasLog = true;
      if (hasLog(response) && response.logId !== node.logId) continue;
      const promised = `${response?.logId} ${response?.epoch} ${response?.prepareReply?.writer}`;
      const { logId, epoch, writer } = leadership;
      const message = `${id} counted ${peer.id}, whose promise is for a different ballot`;
      mustEqual('takeover-safety', promised, `${logId} ${epoch} ${writer}`, message);
      if (hasLog(response) && response.prepareReply?.isComplete) complete += 1;
    }
    const unresponsive = peers.filter(
      (peer, i) => !responders.includes(peer.id) && !wasDown[i],
    ).length;
    const nodes = peers.length + 1;
    const poll = {
      nodes,
      responded: 1 + responders.length,
      complete,
      anyHasLog,
      unresponsive,
    };
    const isEnough = !this.#world.profile.quorumAppend || mayTakeOver(poll);
    must(
      'takeover-safety',
      isEnough,
      `${id} took over without enough promises: ${JSON.stringify(poll)}`,
    );
  }

  // --- acknowledged entries ----------------------------------------------------------------------

  /** Records an acknowledged append, and checks it against all newer masters. */
  clientAcked(machine: Machine, { texts }: SentAppends, { seq }: Accepted): void {
    const { log, logId, master } = machine.node;
    const ballot = master?.leadership as Prepare;
    const holders = this.#masters.findHolders(machine, seq + texts.length - 1).map((bootId) => {
      const holder = this.#world.machines.find(({ generationOf }) =>
        generationOf.has(bootId),
      ) as Machine;
      return { machine: holder, generation: holder.generationOf.get(bootId) };
    });
    const ids = texts.map((_, i) => idAt(log, seq + i));
    const name = texts[0] as string;
    const ack = { name, ids, ballot, logId, holders, isDropped: false };
    this.acknowledged.push(ack);
    const ownIndex = this.#recovered.findLastIndex(({ writer }) => writer === ballot.writer);
    for (const [index, other] of this.#recovered.entries()) {
      if (!isNewer(other, ballot)) continue;
      // Without QUORUM_APPEND a master may miss an earlier one and take over with an older ballot,
      // so its log may lose.
      if (this.#world.profile.quorumAppend || index > ownIndex) this.#mustHave(other, ack);
      else if (other.logId === logId) ack.isDropped = true;
    }
  }

  /**
   * The recovered log has the acknowledged entry, unless every holder lost it or did not respond.
   */
  #mustHave(recovered: Recovered, ack: Acknowledged): void {
    const { machine, log, logId, epoch, generations } = recovered;
    // If all nodes with the log were down, a new log was started. The operator decides what to do
    // with the old one.
    if (ack.logId !== logId || ack.isDropped) return;
    if (ack.ids.every((id) => hasEntry(log, id))) return;
    const keeper = ack.holders.find(
      (other) =>
        generations.get(other.machine) === other.generation &&
        !this.#hasSetAside(other.machine, logId),
    );
    // An older master that finishes recovery late need not have a newer master's entries.
    if (keeper !== undefined && isNewer(ack.ballot, recovered)) return;
    const message =
      `${ack.name}, acknowledged as ${ack.ids[0]}, is missing from the log that the master of epoch ` +
      `${epoch} on ${machine.id} adopted, although ${keeper?.machine.id} had it`;
    // A trimmed entry is not lost, even if a crash undid the trim.
    const { maxStart } = this.#world.checker.logs;
    const wasTrimmed = ack.ids.some((id) => Number.parseInt(id, 10) < maxStart);
    const isExcused = keeper === undefined || wasTrimmed || this.#mayHaveLostWrites(keeper.machine);
    must('no-data-loss', isExcused, message);
    ack.isDropped = true;
    this.#world.reached('permitted-loss');
  }

  #hasSetAside(machine: Machine, logId: string | null): boolean {
    return this.#setAside.get(machine)?.has(logId) === true;
  }

  /** A disk without syncs guarantees nothing across a crash. */
  #mayHaveLostWrites({ incarnation }: Machine): boolean {
    return this.#world.profile.disk === 'never' && incarnation > 1;
  }

  /**
   * After convergence an acknowledged entry is in the log, unless every holder lost its data or is
   * no longer a member.
   */
  converged({ node: { log, logId } }: Machine): void {
    const { members } = this.#world.cluster;
    for (const { ids, isDropped, name, logId: ackLogId, holders } of this.acknowledged) {
      const isExcused = holders.every(
        ({ machine, generation }) =>
          this.#mayHaveLostWrites(machine) ||
          this.#hasSetAside(machine, ackLogId) ||
          !members.includes(machine) ||
          machine.generation !== generation,
      );
      if (ackLogId !== logId || isExcused || isDropped) continue;
      const isPresent = ids.every((id) => hasEntry(log, id));
      must('no-data-loss', isPresent, `the acknowledged ${name} is missing from the final log`);
    }
  }
}
