/**
 * `make chaos`: runs real nodes and clients under injected faults, then checks the recorded history
 * for violations.
 *
 *   SECONDS=60          total duration of random fault injection
 *   SEED=7              seeds the faults and the workload; default: random, and printed
 *   ELECTIONS=1         use elections and membership changes instead of a fixed master
 *   MODE=memory|disk    where the log is stored; default: half of the time each (elections: disk)
 *   NODES=3             number of nodes, including the master; with elections, of initial members
 *   FAULTS=kill,link    only faults whose names start with one of these prefixes
 *   WHERE=docker|local  where the nodes run; default: local
 *   RETAIN_MESSAGES=99  minimum number of messages that the nodes retain; default: all
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { Dice } from '../server/support.ts';
import { choiceIn, integerIn, isOn } from '../support/settings.ts';
import { read, wholeLog } from './clients/readers.ts';
import { readFiltered, writeConditionally } from './clients/tags.ts';
import { caughtUp, follow, followWithClient } from './clients/tails.ts';
import { WorkerPool } from './clients/workers.ts';
import { Workload } from './clients/workload.ts';
import { trim, write } from './clients/writers.ts';
import { ELECTED, FIXED, type Mode, RETAIN_MESSAGES } from './clusters/cluster-kinds.ts';
import { DockerCluster } from './clusters/docker-cluster.ts';
import { LocalCluster } from './clusters/local-cluster.ts';
import { Nemesis } from './faults/nemesis.ts';
import { unexpectedDamage } from './faults/segment-faults.ts';
import { emptyHistory } from './history.ts';
import { sleep } from './http.ts';
import { LivenessError } from './quiescence.ts';
import { type Outcome, progress, report, table } from './report.ts';
import { check, finalLog } from './rules/checker.ts';

const WRITERS = 12;
const CONDITIONAL_WRITERS = 4;
/** The log events that show how the nodes handled the faults of sealed segments. */
const STORAGE_EVENTS = ['index-built', 'segment-damaged', 'segment-repaired'];

function readSettings() {
  const kind = isOn('ELECTIONS') ? ELECTED : FIXED;
  const mode = choiceIn('MODE', [...kind.modes, 'both'], 'both');
  return {
    kind,
    modes: mode === 'both' ? kind.modes : [mode],
    seconds: integerIn('SECONDS', 60),
    seed: integerIn('SEED', 1 + Math.floor(Math.random() * 2 ** 31)),
    nodes: integerIn('NODES', 3, kind.nodesMin),
    isInDocker: choiceIn('WHERE', ['docker', 'local'], 'local') === 'docker',
    faults: (process.env.FAULTS ?? '').split(',').filter((name) => name !== ''),
  };
}

/** Starts a cluster, injects faults for `seconds`, heals it, and returns the checked history. */
async function run(
  { kind, seed, nodes, faults, isInDocker }: ReturnType<typeof readSettings>,
  mode: Mode,
  seconds: number,
): Promise<Outcome> {
  const dice = (number: number) => new Dice(Math.imul(seed, 1000) + number);
  const cluster = isInDocker
    ? await new DockerCluster(kind, mode, nodes).open()
    : await new LocalCluster(kind, mode, nodes).open(seededRandom(Math.imul(seed, 1000) + 1));
  const history = emptyHistory(mode, cluster.nodes, kind.master, cluster.members);
  const clients = new Workload(history, cluster);
  const nemesis = new Nemesis(clients, dice(2), faults);
  const pauses = monitorEventLoopDelay();
  pauses.enable();
  const ticker = setInterval(() => progress(history, nemesis.counts), 5000);
  try {
    await nemesis.start();
    const pools = await WorkerPool.createAll(clients, dice(3));
    const workers = pools.map((pool, at) => pool.work((index) => dice(400 + 10 * at + index)));
    const readers = [
      ...cluster.nodes.flatMap((node, index) => [
        read(clients, node, dice(100 + index), false),
        read(clients, node, dice(120 + index), true),
        follow(clients, [node], dice(150 + index), false),
        follow(clients, cluster.nodes, dice(170 + index), true),
        readFiltered(clients, node, dice(300 + index)),
      ]),
      followWithClient(clients, cluster.nodes),
      // In-memory runs do not trim, so that the checker sees the whole final log.
      ...(mode === 'disk' ? [trim(clients, dice(190))] : []),
    ];
    const writers = Array.from({ length: WRITERS + CONDITIONAL_WRITERS }, (_, index) =>
      (index < WRITERS ? write : writeConditionally)(clients, `c${index + 1}`, dice(200 + index)),
    );
    try {
      await nemesis.injectSegmentFaults();
      await nemesis.runUntil(performance.now() + seconds * 1000);
      clients.isClosing = true;
      await nemesis.quiescence.settle();
      await Promise.race([Promise.all(writers), sleep(5000)]);
      await Promise.all(pools.map((pool) => pool.drain(dice(4))));
      // The workers have appended more results.
      await nemesis.quiescence.settle();
      for (const node of cluster.nodes) history.final.set(node, await wholeLog(cluster, node));
      await caughtUp(clients, finalLog(history));
    } finally {
      clients.isClosing = true;
      clients.isOver = true;
      await Promise.all([...readers, ...writers, ...workers]);
    }
  } catch (error) {
    const { name, message, stack = message } = error as Error;
    const isLivenessError = error instanceof LivenessError;
    const finding = isLivenessError
      ? { name, detail: message }
      : { name: 'failed run', detail: stack };
    history.findings.push(finding);
  } finally {
    clearInterval(ticker);
    pauses.disable();
    await cluster.close();
  }
  history.findings.push(...cluster.findings(), ...unexpectedDamage(clients));
  return {
    history,
    statusCounts: clients.statusCounts,
    pauseMs: Math.round(pauses.max / 1e6),
    convergenceMs: nemesis.quiescence.longestMs,
    counts: nemesis.counts,
    events: cluster.eventCounts(STORAGE_EVENTS),
    findings: check(history),
    logs: cluster.lastLines(40),
  };
}

// Nodes and containers are removed by exit handlers, which do not run on an unhandled signal.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
const settings = readSettings();
const { kind, modes, seconds, seed, nodes, faults, isInDocker } = settings;
const elections = kind === ELECTED ? 'ELECTIONS=1 ' : '';
console.log(`chaos: ${elections}SEED=${seed} SECONDS=${seconds} MODE=${modes} NODES=${nodes}`);
const outcomes: Outcome[] = [];
for (const mode of modes) outcomes.push(await run(settings, mode, seconds / modes.length));
const failed = outcomes.filter(({ findings }) => findings.length > 0);
console.log(`\n${table(outcomes)}`);
// Print violations last, so that they are visible in the tail of the output.
for (const outcome of failed) report(outcome);
console.log(`${outcomes.reduce((sum, { findings }) => sum + findings.length, 0)} violations`);
if (failed.length > 0) {
  const options = [
    `make chaos ${elections}SEED=${seed} SECONDS=${seconds} NODES=${nodes}`,
    modes.length === 1 && `MODE=${modes[0]}`,
    faults.length > 0 && `FAULTS='${faults}'`,
    isInDocker && 'WHERE=docker',
    RETAIN_MESSAGES !== '' && `RETAIN_MESSAGES=${RETAIN_MESSAGES}`,
  ];
  console.error(`replay: ${options.filter((option) => option !== false).join(' ')}`);
  process.exitCode = 1;
}
