/**
 * One simulation: appends, reads and faults, then a fault-free phase until all nodes converge, a
 * partition of one member, and a rolling restart.
 */
import { KEEP_ALL } from '../../src/lib/server/core/retention.ts';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { must, mustEqual } from './checks/invariant-ids.ts';
import { readMessages } from './checks/log-checks.ts';
import { readLinearizably } from './clients/reads.ts';
import { findFailoverProfile, scheduleConsumerFailovers } from './faults/consumer-failovers.ts';
import { scheduleConsumerTrims } from './faults/consumer-trims.ts';
import { scheduleCorrelatedFaults } from './faults/correlated-faults.ts';
import { findDelayProfile, scheduleDelayFaults } from './faults/delay-faults.ts';
import { injectFaults } from './faults/nemesis.ts';
import { trimAll, trimSometimes } from './faults/retention.ts';
import { rollingRestart } from './faults/rolling-restart.ts';
import type { ClusterKind } from './world/cluster.ts';
import type { Machine } from './world/machine.ts';
import { World } from './world/world.ts';

const FAULTS_MS = 20_000;
/** When the operator intervenes, in ms after the faults end. */
const OPERATOR_MS = [4000, 7000, 10_000];
/**
 * After the last repair, appends at `majority` must succeed within this time: two timeouts, polls
 * and a catch-up.
 */
const LIVE_MS = 12_000;
/** After the last repair, all nodes must converge within this time. */
const CONVERGENCE_MS = 20_000;
/**
 * How long one member is isolated at the end. Entries that it lacks may be trimmed once the master
 * stops waiting for it.
 */
const ISOLATED_MS = 8000;
const TRIMMED_AFTER_MS = 6000;
/** The isolated member must catch up within this time after it returns. */
const CATCH_UP_MS = 6000;

/**
 * Runs the simulation of this seed. Throws an `AssertionError` that names the violated invariant.
 */
export function simulate(kind: ClusterKind, seed: number, onWorld?: (world: World) => void): World {
  const world = new World(kind, seed, {
    ...findFailoverProfile(seed),
    ...findDelayProfile(kind, seed),
  });
  onWorld?.(world);
  const random = seededRandom(seed + 1_000_000_007);
  const isSlow = random() < 0.3;
  const step = () => {
    if (world.now >= FAULTS_MS) return;
    for (let i = 0; i < random() * (isSlow ? 1.1 : 3) - 0.2; i += 1) world.addClient();
    for (const machine of world.running) if (random() < 0.3) readLinearizably(world, machine);
    if (world.now > 1000) injectFaults(world, FAULTS_MS);
    world.after(random() * 800, step);
  };
  step();
  trimSometimes(world, seed);
  scheduleConsumerTrims(world, seed);
  scheduleConsumerFailovers(world, seed);
  scheduleDelayFaults(world, seed);
  scheduleCorrelatedFaults(world, seed);
  world.clock.runUntil(FAULTS_MS);
  healAndSettle(world, OPERATOR_MS);
  checkConverged(world);
  isolateAndRejoin(world);
  rollingRestart(world);
  return world;
}

/**
 * Ends all faults, lets the operator intervene at these times, and runs until all nodes must have
 * converged.
 */
export function healAndSettle(world: World, operatorMs: readonly number[]): void {
  const since = world.now;
  world.heal();
  const clients = [1, 2, 3].map(() => world.addClient('majority'));
  let repairedAt = since;
  for (const ms of operatorMs) {
    world.clock.runUntil(since + ms);
    if (world.cluster.operate()) repairedAt = world.now;
  }
  world.clock.runUntil(repairedAt + LIVE_MS);
  for (const { texts, isAcked } of clients) {
    must(
      'available-after-faults',
      isAcked,
      `${texts[0]} is not acknowledged ${LIVE_MS} ms after the faults`,
    );
  }
  world.clock.runUntil(repairedAt + CONVERGENCE_MS);
  world.consumers?.drain();
}

/** Asserts that the cluster has converged after the faults. */
export function checkConverged(world: World): void {
  const { checker, cluster, retentions, clients } = world;
  const masters = world.running.filter(({ node }) => node.role === 'master');
  must('convergence', masters.length === 1, `there are ${masters.length} masters`);
  const [machine] = masters as [Machine];
  const { log, keys, master, length } = machine.node;
  mustEqual('convergence', master?.status(), 'ok', 'the cluster status is not ok');
  mustEqual('convergence', master?.waiting, 0, 'clients are still waiting');
  const others = cluster.members.filter((one) => one !== machine).map(({ node }) => node.bootId);
  const isApplied = retentions.isOfMajority(machine.node, others);
  const retention = (isApplied && master?.config.retention) || KEEP_ALL;
  const startByCount = Math.min(length + 1 - retention.messages, machine.replica.table.neededFrom);
  const isWithin = retention.messages === 0 || log.start >= startByCount;
  must(
    'convergence',
    isWithin,
    `seqs ${log.start} to ${length} are kept, above the limit of ${retention.messages}`,
  );
  const start = checker.logs.maxStart;
  const texts = readMessages(log, start);
  for (const member of cluster.members) {
    const { node, id } = member;
    mustEqual(
      'convergence',
      readMessages(node.log, start),
      texts,
      `the log of ${id} differs from the master's`,
    );
    mustEqual('convergence', node.length, length, `${id} has a different visible length`);
    const memberKeys = node.keys.within(start, length);
    mustEqual(
      'convergence',
      memberKeys,
      keys.within(start, length),
      `the keys of ${id} differ from the master's`,
    );
    mustEqual('convergence', node.secondary.bufferedCount, 0, `${id} still buffers messages`);
    must('convergence', node.isComplete, `${id} is incomplete`);
    mustEqual('convergence', node.epoch, machine.node.epoch, `${id} has a different epoch`);
    must('convergence', node.committed === length, `the commit index of ${id} lags`);
    must('convergence', !node.isHandingOver, `${id} is still in a leadership transfer`);
    // With a time limit trimming never stops, so the starts may differ.
    const isTrimmed = retention.ms > 0 || node.log.start === log.start;
    must(
      'convergence',
      isTrimmed,
      `the log of ${id} starts at ${node.log.start}, not at ${log.start}`,
    );
    if (node.members === null) continue;
    const known = node.masterAt(member.clock)?.id;
    must('convergence', known === machine.id, `${id} considers ${known} the master`);
  }
  for (const { texts: clientTexts, isOver } of clients) {
    must('convergence', isOver, `the client of ${clientTexts[0]} is still waiting`);
  }
  checker.emit('converged', machine);
}

/**
 * An isolated member catches up when it returns, even past trimmed entries, and does not disrupt
 * the master.
 */
function isolateAndRejoin(world: World): void {
  const master = world.master as Machine;
  const { members } = world.cluster;
  if (members.length <= 2) return;
  const { epoch } = master.node;
  const isolated = world.pick(members.filter((member) => member !== master));
  world.isolate(isolated, ISOLATED_MS);
  world.addClient('majority');
  world.clock.runUntil(world.now + TRIMMED_AFTER_MS);
  if (world.happens(0.5)) trimAll(world, master);
  world.clock.runUntil(world.now + ISOLATED_MS - TRIMMED_AFTER_MS + CATCH_UP_MS);
  const isSame = world.master === master && master.node.epoch === epoch;
  must('sticky-master', isSame, `the return of the isolated ${isolated.id} caused a new epoch`);
  world.consumers?.drain();
  checkConverged(world);
}
