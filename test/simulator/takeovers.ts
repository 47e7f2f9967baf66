/**
 * Checks takeovers in a cluster with a fixed master: the responses must allow the takeover, and an
 * acknowledged entry may be missing only if every node that stored it lost its data or did not
 * respond.
 */
import type { Accepted } from '../../src/lib/core/appends.ts';
import { type Ballot, NO_BALLOT } from '../../src/lib/core/ballot.ts';
import type { Log } from '../../src/lib/core/log/log.ts';
import type { Master } from '../../src/lib/core/master.ts';
import type { Heartbeat, HeartbeatRequest, Prepare } from '../../src/lib/core/protocol.ts';
import { must, mustEqual } from './invariant-ids.ts';
import type { Call, Judge, Rules } from './judge.ts';
import { holdsEntry, idAt } from './logs.ts';
import type { Machine } from './machine.ts';
import { hasLog, type Masters } from './masters.ts';
import { type Heard, isNewer, majorityOf, mayTakeOver } from './oracle.ts';
import { type Attempt, newestMarkOf, type Recoveries } from './recoveries.ts';
import type { World } from './world.ts';
import type { Writer } from './writer.ts';

/** A machine in one data generation. */
interface Memory {
  readonly machine: Machine;
  readonly memory: number | undefined;
}

export interface Acknowledged {
  readonly name: string;
  readonly ids: readonly string[];
  readonly ballot: Ballot;
  readonly logId: string | null;
  /** The nodes that stored it when it was acknowledged. */
  readonly holders: readonly Memory[];
  /** Whether a recovery has legitimately dropped it. */
  isGivenUp: boolean;
}

interface Recovered extends Prepare {
  readonly machine: Machine;
  readonly log: Log;
  /** The data generations of the responding nodes, including the master. */
  readonly memories: ReadonlyMap<Machine, number>;
}

export class Takeovers implements Rules {
  readonly acknowledged: Acknowledged[] = [];
  readonly #world: World;
  readonly #masters: Masters;
  readonly #recoveries: Recoveries;
  readonly #recovered: Recovered[] = [];
  /** By machine: the logs that it has set aside for another. */
  readonly #setAside = new Map<Machine, Set<unknown>>();

  constructor(world: World, { masters, recoveries }: Judge) {
    this.#world = world;
    this.#masters = masters;
    this.#recoveries = recoveries;
  }

  // --- the takeover rules ------------------------------------------------------------------------

  /** A master sends a prepare only if the responses to its poll satisfy a takeover rule. */
  asks({ machine, master }: Call, { prepare }: HeartbeatRequest): void {
    const attempt = this.#recoveries.attemptOf(master);
    if (master.leadership !== null || !prepare || prepare === attempt.prepared) return;
    const { id, node } = machine;
    const heard = this.#heardBy(machine, attempt);
    const isEnough = !this.#world.weather.quorumAppend || mayTakeOver(heard);
    const what = `${id} sent a prepare without enough responses: ${JSON.stringify(heard)}`;
    must('takeover-by-rule', isEnough, what);
    // It may have started the log in an earlier attempt, and now find it on a node that learned of
    // it.
    const found = attempt.polled.filter(hasLog).map(({ logId }) => logId);
    const isOld = attempt.prepared?.logId === prepare.logId || found.includes(prepare.logId);
    const isBegun = prepare.logId === `log-of-${node.bootId}` && !isOld;
    const isNobodys = found.length === 0;
    must('no-second-log', !isBegun || isNobodys, `${id} started a new log although a node has one`);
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
    if (event !== 'recovery-unfinished' || !/not answer/.test(`${reason}`)) return;
    const attempt = this.#recoveries.attemptOf(machine.node.master as Master);
    if (!attempt.isPolling) return;
    const heard = this.#heardBy(machine, attempt);
    const what = `${machine.id} waits although it could take over: ${JSON.stringify(heard)}`;
    must('waits-only-if-it-must', !mayTakeOver(heard), what);
    this.#world.reached('waits-for-memory');
  }

  /** Summarizes the responses to a master's poll. */
  #heardBy(machine: Machine, { polled, own, refused }: Attempt): Heard {
    const peers = this.#world.cluster.peersOf(machine);
    const said = peers.flatMap((_, index) => polled[index] ?? []);
    const logs: { logId: string | null; newest: Ballot }[] = said
      .filter(hasLog)
      .map((one) => ({ logId: one.logId, newest: newestMarkOf(one) }));
    if (own.logId !== null) logs.push(own);
    const nodes = peers.length + 1;
    const completeFor = (logId: string | null) => {
      const isComplete = (one: Heartbeat) =>
        hasLog(one) && one.logId === logId && one.prepareReply?.isComplete;
      return said.filter(isComplete).length + (own.isComplete && own.logId === logId ? 1 : 0);
    };
    const vouchedFor = logs.filter(({ logId }) => completeFor(logId) > nodes - majorityOf(nodes));
    const best = (vouchedFor.length > 0 ? vouchedFor : logs).reduce(
      (a, b) => (isNewer(b.newest, a.newest) ? b : a),
      { logId: null, newest: NO_BALLOT },
    );
    return {
      nodes,
      answered: 1 + said.length,
      complete: completeFor(best.logId),
      hasAnybodyLog: logs.length > 0,
      silent: peers.filter((_, i) => polled[i] === undefined && !refused[i]).length,
    };
  }

  tookOver(machine: Machine, master: Master, answered: readonly string[]): void {
    this.#checkAnswers(machine, master, answered);
    const { log } = machine.node;
    const memories = new Map([[machine, machine.memory]]);
    const { polled } = this.#recoveries.attemptOf(master);
    for (const [index, peer] of this.#world.cluster.peersOf(machine).entries()) {
      // Use the generation at the time of the response; the peer may have lost its data since.
      const memory = peer.memoryOf.get(polled[index]?.bootId ?? '');
      if (answered.includes(peer.id) && memory !== undefined) memories.set(peer, memory);
    }
    const recovered = { ...(master.leadership as Prepare), machine, log, generations: memories };
    for (const ack of this.acknowledged) this.#mustHave(recovered, ack);
    this.#recovered.push(recovered);
    this.#world.reached(log.length > 0 ? 'recovered-a-log' : 'recovered-nothing');
  }

  /** Only nodes that promised the master's ballot count, and they must satisfy a takeover rule. */
  #checkAnswers(machine: Machine, master: Master, answered: readonly string[]): void {
    const { id, node } = machine;
    const { polled, own, refused } = this.#recoveries.attemptOf(master);
    const peers = this.#world.cluster.peersOf(machine);
    const leadership = master.leadership as Prepare;
    let complete = own.isComplete && own.logId === node.logId ? 1 : 0;
    let hasAnybodyLog = own.logId !== null;
    for (const [index, peer] of peers.entries()) {
      if (!answered.includes(peer.id)) continue;
      const response = polled[index];
      if (hasLog(response)) hasAnybodyLog = true;
      if (hasLog(response) && response.logId !== node.logId) continue;
      const promised = `${response?.logId} ${response?.epoch} ${response?.prepareReply?.writer}`;
      const { logId, epoch, writer } = leadership;
      const what = `${id} counted ${peer.id}, whose promise is for a different ballot`;
      mustEqual('takeover-by-rule', promised, `${logId} ${epoch} ${writer}`, what);
      if (hasLog(response) && response.prepareReply?.isComplete) complete += 1;
    }
    const silent = peers.filter((peer, i) => !answered.includes(peer.id) && !refused[i]).length;
    const nodes = peers.length + 1;
    const heard = {
      nodes,
      responded: 1 + answered.length,
      complete,
      anyHasLog: hasAnybodyLog,
      unresponsive: silent,
    };
    const isEnough = !this.#world.weather.quorumAppend || mayTakeOver(heard);
    must(
      'takeover-by-rule',
      isEnough,
      `${id} took over without enough promises: ${JSON.stringify(heard)}`,
    );
  }

  // --- acknowledged entries ----------------------------------------------------------------------

  /** Records an acknowledged append, and checks it against all newer masters. */
  answered(machine: Machine, { texts }: Writer, { seq }: Accepted): void {
    const { log, logId, master } = machine.node;
    const ballot = master?.leadership as Prepare;
    const holders = this.#masters.holdersOf(machine, seq + texts.length - 1).map((bootId) => {
      const holder = this.#world.machines.find(({ memoryOf }) => memoryOf.has(bootId)) as Machine;
      return { machine: holder, generation: holder.memoryOf.get(bootId) };
    });
    const ids = texts.map((_, i) => idAt(log, seq + i));
    const name = texts[0] as string;
    const ack = { name, ids, ballot, logId, holders, isGivenUp: false };
    this.acknowledged.push(ack);
    const own = this.#recovered.findLastIndex(({ writer }) => writer === ballot.writer);
    for (const [index, one] of this.#recovered.entries()) {
      if (!isNewer(one, ballot)) continue;
      // Without QUORUM_APPEND a master may miss an earlier one and take over with an older ballot,
      // so its log may lose.
      if (this.#world.weather.quorumAppend || index > own) this.#mustHave(one, ack);
      else if (one.logId === logId) ack.isGivenUp = true;
    }
  }

  /**
   * The recovered log has the acknowledged entry, unless every holder lost it or did not respond.
   */
  #mustHave(recovered: Recovered, ack: Acknowledged): void {
    const { machine, log, logId, epoch, memories } = recovered;
    // If all nodes with the log were down, a new log was started. The operator decides what to do
    // with the old one.
    if (ack.logId !== logId || ack.isGivenUp) return;
    if (ack.ids.every((id) => holdsEntry(log, id))) return;
    const keeper = ack.holders.find(
      (one) => memories.get(one.machine) === one.memory && !this.#hasSetAside(one.machine, logId),
    );
    // An older master that finishes recovery late need not have a newer master's entries.
    if (keeper !== undefined && isNewer(ack.ballot, recovered)) return;
    const what =
      `${ack.name}, acknowledged as ${ack.ids[0]}, is missing from the log that the master of epoch ` +
      `${epoch} on ${machine.id} adopted, although ${keeper?.machine.id} had it`;
    // A trimmed entry is not lost, even if a crash undid the trim.
    const { startMost } = this.#world.judge.logs;
    const wasTrimmed = ack.ids.some((id) => Number.parseInt(id, 10) < startMost);
    const isExcused = keeper === undefined || wasTrimmed || this.#hasForgotten(keeper.machine);
    must('no-loss', isExcused, what);
    ack.isGivenUp = true;
    this.#world.reached('lost-within-the-promise');
  }

  #hasSetAside(machine: Machine, logId: string | null): boolean {
    return this.#setAside.get(machine)?.has(logId) === true;
  }

  /** A disk without syncs guarantees nothing across a crash. */
  #hasForgotten({ incarnation }: Machine): boolean {
    return this.#world.weather.disk === 'never' && incarnation > 1;
  }

  /**
   * After convergence an acknowledged entry is in the log, unless every holder lost its data or is
   * no longer a member.
   */
  converged({ node: { log, logId } }: Machine): void {
    const { members } = this.#world.cluster;
    for (const { ids, isGivenUp, name, logId: its, holders } of this.acknowledged) {
      const isExcused = holders.every(
        ({ machine, memory }) =>
          this.#hasForgotten(machine) ||
          this.#hasSetAside(machine, its) ||
          !members.includes(machine) ||
          machine.memory !== memory,
      );
      if (its !== logId || isExcused || isGivenUp) continue;
      const isThere = ids.every((id) => holdsEntry(log, id));
      must('no-loss', isThere, `the acknowledged ${name} is missing from the final log`);
    }
  }
}
