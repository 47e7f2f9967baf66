/**
 * The fault table (what each fault does, to which nodes, in which clusters), followed by the
 * implementations. Faults are recorded in the history, so that the checker can decide which losses
 * are allowed. An entry that a majority stored may be lost only if more nodes lost their memory at
 * once than the fault model allows, or a second fixed master ran.
 */
import type { Dice } from '../../server/support.ts';
import { waitFor } from '../../support/wait.ts';
import { type Cluster, linkName } from '../clusters/cluster.ts';
import { LocalCluster } from '../clusters/local-cluster.ts';
import { adminCall, call, fetchHealth, type Health, sleep } from '../http.ts';
import type { NodeControl } from './node-control.ts';
import { breakIndex, damageSegment, INDEX_FAULTS } from './segment-faults.ts';

/** Deadline for an old master to be fenced while other faults continue, in ms. */
const FENCE_MS = 20_000;
/** Deadline for a membership change while other faults continue, in ms. */
const CHANGE_MS = 60_000;
/** Deadline for clearing injected faults on a node that is down, frozen or partitioned, in ms. */
const INJECTION_END_MS = 60_000;

/** The largest offset of a wall clock, in ms. It exceeds the delays of the consumers. */
const SKEW_MS = 2000;

/** Ends a fault. */
export type Heal = () => Promise<unknown>;

export interface Fault {
  readonly name: string;
  /** The relative probability of this fault. */
  readonly weight: number;
  /** The resource that the fault locks. Only one fault at a time may use a resource of a node. */
  readonly resource: 'process' | 'links' | 'frames' | 'partition' | 'disk' | 'names' | 'clock';
  /** `one`: the master half of the time, otherwise another node. `most`: a random subset. */
  readonly target: 'one' | 'master' | 'secondary' | 'member' | 'reader' | 'most' | 'all';
  readonly appliesTo: (control: NodeControl) => boolean;
  readonly begin: Begin;
  /** One variant is picked at random and appended to the name. */
  readonly variants: (cluster: Cluster) => readonly string[];
}

export type Nodes = readonly [string, ...string[]];
/** Starts a fault. Resolves to null if the nodes' state does not allow it. */
type Begin = (control: NodeControl, nodes: Nodes, how: FaultParams) => Promise<Heal | null>;

/** The random choices made when a fault is planned. */
export interface FaultParams {
  readonly variant: string;
  readonly dice: Dice;
}

const always = () => true;
const isFixed = ({ run }: NodeControl) => run.history.master !== null;
const isElected = (control: NodeControl) => !isFixed(control);
const isOnDisk = ({ cluster }: NodeControl) => cluster.mode === 'disk';
const isFixedOnDisk = (control: NodeControl) => isFixed(control) && isOnDisk(control);
/** Disk, DNS and clock faults can only be simulated for local processes. */
const isLocal = ({ cluster }: NodeControl) => cluster instanceof LocalCluster;
const local = ({ cluster }: NodeControl) => cluster as LocalCluster;
const hasLocalDisks = (control: NodeControl) => isOnDisk(control) && isLocal(control);
/** Only with elections: a fixed master's secondaries are configured, not stored on its disk. */
const canCopyDisks = (control: NodeControl) => isElected(control) && hasLocalDisks(control);
/** Whether this run may exceed the fault model. In memory only, since disks would survive it. */
const mayBreachInMemory = (control: NodeControl) =>
  !isOnDisk(control) && control.mayExceedFaultModel;
const canRunSecondMaster = (control: NodeControl) => mayBreachInMemory(control) && isLocal(control);

/*
 *   name            effect                                       losses that it allows
 *   kill, stop      SIGKILL or SIGTERM, and a later restart      in memory: entries stored only on
 *                                                                nodes that restarted since
 *   kill all        all nodes are killed at once                 in memory: all; on disk: none
 *   freeze          SIGSTOP; connections stay open               entries stored only on nodes that
 *                                                                a recovery could not reach
 *   link            traffic of a node is delayed, dropped or     same as freeze
 *                   corrupted, in one direction or both
 *   no name server  DNS lookups fail on most nodes               same as freeze
 *   clock skew      the wall clock of a node jumps, and later    none; due times shift by as much
 *                   jumps back
 *   second master   a new master starts while the old is frozen  all since the last convergence
 *   injected        a secondary is slow, fails, or drops acks    none
 *   partition       the fault `partitionMs` of `PUT /faults`     same as freeze
 *   hand over       leadership transfer                          none
 *   wipe            an empty disk, within the fault model        none
 *   add, remove     a read replica is promoted, or a member      none
 *                   demoted; half also lose their disk
 *   disk full       on one node, or on all                       none
 *   failed sync     the node exits; one incarnation later a      none
 *                   power loss discards the unsynced data
 *   copied disk     a second cluster starts on copies of a disk  none
 *   index           a node is killed; the index of a sealed      none
 *                   segment is then missing, stale or torn
 *   damaged segment a bit flips in a sealed segment of one node  none
 */
export const FAULTS: readonly Fault[] = [
  fault('kill', 4, 'process', 'one', always, stopWith('SIGKILL')),
  fault('stop', 2, 'process', 'one', always, stopWith('SIGTERM')),
  fault('kill all', 1, 'process', 'all', isFixedOnDisk, stopWith('SIGKILL')),
  fault('kill all', 0.5, 'process', 'all', isElected, stopWith('SIGKILL')),
  fault('kill all', 0.2, 'process', 'all', mayBreachInMemory, stopWith('SIGKILL')),
  fault('freeze', 3, 'process', 'one', always, freeze),
  fault('link', 5, 'links', 'one', always, breakLinks, linkFaults),
  fault('no name server', 2, 'names', 'most', isLocal, breakDns),
  fault('clock skew', 3, 'clock', 'one', isLocal, skewClock),
  fault('second master', 1, 'process', 'master', canRunSecondMaster, startSecondMaster),
  fault('injected', 2, 'frames', 'secondary', isFixed, inject, () => Object.keys(INJECTED)),
  fault('partition', 3, 'partition', 'one', always, partition),
  fault('hand over', 2, 'process', 'master', isElected, handOver),
  fault('wipe', 2, 'process', 'one', isElected, wipe),
  fault('add', 4, 'process', 'reader', isElected, changeMembers),
  fault('remove', 3, 'process', 'member', isElected, changeMembers),
  fault('disk full', 2, 'disk', 'one', hasLocalDisks, fillDisks),
  fault('all disks full', 1, 'disk', 'all', hasLocalDisks, fillDisks),
  fault('failed sync', 2, 'process', 'one', hasLocalDisks, failSync),
  fault('copied disk', 1, 'disk', 'member', canCopyDisks, copyDisk),
  fault('index', 2, 'process', 'one', hasLocalDisks, breakIndex, () => INDEX_FAULTS),
  fault('damaged segment', 2, 'process', 'one', hasLocalDisks, damageSegment),
];

/** Builds one row of the table. */
function fault(
  name: string,
  weight: number,
  resource: Fault['resource'],
  target: Fault['target'],
  appliesTo: Fault['appliesTo'],
  begin: Begin,
  variants: Fault['variants'] = () => [''],
): Fault {
  return { name, weight, resource, target, appliesTo, begin, variants };
}

// --- processes -------------------------------------------------------------------------------

function stopWith(signal: 'SIGKILL' | 'SIGTERM'): Begin {
  return async (control, nodes) => {
    const isForced = control.mayExceedFaultModel || nodes.length > 1;
    for (const node of isOnDisk(control) ? [] : nodes) {
      if (!(await control.faultBudget.tryLoseState(node, isForced))) return null;
    }
    const starts = await Promise.all(nodes.map((node) => control.stop(node, signal)));
    return () => Promise.all(starts.map((start) => start()));
  };
}

async function freeze(control: NodeControl, [node]: Nodes): Promise<Heal> {
  const { cluster } = control;
  const endOutage = control.outage(node, 'frozen');
  await cluster.freeze(node);
  return async () => {
    await cluster.thaw(node);
    endOutage();
  };
}

async function skewClock(
  control: NodeControl,
  [node]: Nodes,
  { dice }: FaultParams,
): Promise<Heal> {
  const offsetMs = dice.integer(-SKEW_MS, SKEW_MS);
  const endSkew = control.skew(node, offsetMs);
  local(control).machines.setClock(node, offsetMs);
  return async () => {
    local(control).machines.setClock(node, 0);
    endSkew();
  };
}

async function handOver({ cluster }: NodeControl, [node]: Nodes): Promise<Heal | null> {
  const response = await adminCall(`${cluster.url(node)}/handover`, 'POST');
  return response?.status === 200 ? async () => {} : null;
}

async function wipe(control: NodeControl, [node]: Nodes): Promise<Heal | null> {
  if (!(await control.faultBudget.tryLoseState(node, false))) return null;
  const endFault = control.diskFault(node, 'wiped');
  const start = await control.stop(node, 'SIGKILL');
  await control.cluster.wipe(node);
  endFault();
  return start;
}

/** Promotes a read replica to a member, or demotes a member to a read replica. */
async function changeMembers(
  control: NodeControl,
  [node]: Nodes,
  { dice }: FaultParams,
): Promise<Heal | null> {
  const { cluster, faultBudget: memories } = control;
  const method = memories.members.includes(node) ? 'DELETE' : 'PUT';
  const done = await memories.beginMembershipChange(node);
  if (done === null) return null;
  /**
   * Retried until confirmed, as an operator would: the master may die before the change commits.
   */
  const isCommitted = async () => {
    const master = await control.master();
    if (master === null) return false;
    const response = await adminCall(`${cluster.url(master)}/members/${node}`, method);
    if (response?.body?.type === '/problems/is-master') await handOver(control, [master]);
    return response?.status === 200;
  };
  const loseDisk = async () => {
    const start = await wipe(control, [node]);
    await sleep(dice.integer(0, 1000));
    await start?.();
  };
  const isLost = dice.chance(0.5);
  await Promise.all([
    waitFor(`${method} ${node}`, isCommitted, CHANGE_MS).then(done),
    isLost && loseDisk(),
  ]);
  return async () => {};
}

/** Starts a second master while the first is frozen. Once resumed, the first must be fenced. */
async function startSecondMaster(control: NodeControl, [master]: Nodes): Promise<Heal | null> {
  // A master that resumes in the middle of its recovery would legitimately be the newer one.
  if (control.isRecovering) return null;
  control.faultBudget.recordBreach();
  const { url, thaw, kill } = await control.startMaster(master, () =>
    local(control).startSecondMaster(master),
  );
  return async () => {
    thaw();
    await expectFenced(control, url, master);
    await kill();
  };
}

/**
 * A replaced master must report that it is fenced. Read-only is enough if it cannot learn of the
 * new master: either all other nodes lost their memory and started a new log, or it reaches no
 * secondary.
 */
async function expectFenced(
  { cluster, run }: NodeControl,
  url: string,
  master: string,
): Promise<void> {
  const seen: (Health | null)[] = [];
  const isFenced = async () => {
    const health = await fetchHealth(url);
    seen.push(health);
    if (health?.role !== 'master' || health.status !== 'read-only') return false;
    const current = await fetchHealth(cluster.url(master));
    const hasAnotherLog = (current?.logId ?? health.logId) !== health.logId;
    return health.fenced !== undefined || hasAnotherLog;
  };
  await waitFor('the old master to be fenced', isFenced, FENCE_MS).catch(() => {
    const last = seen.at(-1);
    if (last?.role === 'master' && last.status === 'read-only') {
      if (last.secondaries.every(({ status }) => status === 'Unhealthy')) return;
    }
    const detail = `a replaced master is not fenced after ${FENCE_MS} ms: ${JSON.stringify(last)}`;
    run.history.findings.push({ name: 'not fenced', detail });
  });
}

// --- network ---------------------------------------------------------------------------------

/** Weights the link faults so that half are partitions (closed or black-holed connections). */
function linkFaults({ linkFaults: all }: Cluster): readonly string[] {
  const partitions = all.filter((name) => name === 'cut' || name === 'half-open');
  return [...all, ...partitions, ...partitions];
}

/** Breaks a node's outbound links, inbound links or both, to some or all of its peers. */
async function breakLinks(
  control: NodeControl,
  [node]: Nodes,
  { variant, dice }: FaultParams,
): Promise<Heal | null> {
  const { cluster, brokenLinks: broken, spared } = control;
  const isAll = dice.chance(0.4);
  const peers = cluster.nodes.filter(() => isAll || dice.chance(0.5));
  const direction = isLocal(control) ? dice.pick(['both', 'both', 'from', 'to'] as const) : 'both';
  const nodeLinks = cluster.links.filter(({ from, to }) => {
    return (from === node && to !== spared) || (to === node && from !== spared);
  });
  const wanted = nodeLinks.filter((link) => {
    const peer = link.from === node ? link.to : link.from;
    return peers.includes(peer) && (direction === 'both' || link[direction] === node);
  });
  // With a fixed master, links have one direction and a node may have one peer, so `wanted` can be
  // empty.
  const links = (wanted.length > 0 ? wanted : nodeLinks).filter(
    (link) => !broken.has(linkName(link)),
  );
  if (links.length === 0) return null;
  const outages = links.map(({ to }) => control.outage(to, `link ${variant}`));
  for (const link of links) broken.add(linkName(link));
  await cluster.breakLinks(links, variant, dice);
  return async () => {
    await cluster.heal(links);
    for (const link of links) broken.delete(linkName(link));
    for (const endOutage of outages) endOutage();
  };
}

async function breakDns(control: NodeControl, nodes: Nodes): Promise<Heal> {
  const links = control.cluster.links.filter(({ from }) => nodes.includes(from));
  const outages = links.map(({ to }) => control.outage(to, 'DNS failure'));
  for (const node of nodes) local(control).machines.fail(node, 'nameless');
  return async () => {
    for (const node of nodes) local(control).machines.repair(node, 'nameless');
    for (const endOutage of outages) endOutage();
  };
}

const NONE = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };
const INJECTED: Readonly<Record<string, (dice: Dice) => object>> = {
  delays: (dice) => ({ ...NONE, delayMs: dice.integer(10, 1500) }),
  errors: (dice) => ({ ...NONE, errorRate: dice.pick([0.1, 0.5, 1]) }),
  'lost acks': (dice) => ({ ...NONE, errorAfterApplyRate: dice.pick([0.1, 0.5, 1]) }),
};

async function inject(
  { cluster }: NodeControl,
  [node]: Nodes,
  { variant, dice }: FaultParams,
): Promise<Heal | null> {
  return setFaults(cluster, node, INJECTED[variant]?.(dice) ?? NONE, NONE);
}

/** About half of the partitions heal by themselves, before the nemesis ends them. */
async function partition(
  control: NodeControl,
  [node]: Nodes,
  { dice }: FaultParams,
): Promise<Heal | null> {
  const { cluster } = control;
  const links = cluster.links.filter(({ from, to }) => from === node || to === node);
  const outages = links.map(({ to }) => control.outage(to, 'partition'));
  const endOutages = () => {
    for (const endOutage of outages) endOutage();
  };
  const faults = { partitionMs: dice.integer(1, 4000) };
  const heal = await setFaults(cluster, node, faults, { partitionMs: 0 });
  if (heal === null) endOutages();
  return heal && (() => heal().then(endOutages));
}

/** Sets injected faults, which `cleared` ends. Null if the node is down or frozen. */
async function setFaults(
  cluster: Cluster,
  node: string,
  faults: object,
  cleared: object,
): Promise<Heal | null> {
  const put = (body: object) =>
    call(`${cluster.url(node)}/faults`, { method: 'PUT', body, timeoutMs: 1000 }).then(
      ({ status }) => status === 200,
      () => false,
    );
  const end = () =>
    waitFor(`${node} to clear its injected faults`, () => put(cleared), INJECTION_END_MS);
  if (await put(faults)) return end;
  // The node may have applied the request even though the response was lost.
  await end();
  return null;
}

// --- disks -----------------------------------------------------------------------------------

async function fillDisks(control: NodeControl, nodes: Nodes, { dice }: FaultParams): Promise<Heal> {
  const freeBytes = dice.pick([0, 0, 300, 3000]);
  const faults = nodes.map((node) => control.diskFault(node, 'full'));
  for (const node of nodes) local(control).machines.fail(node, 'full', freeBytes);
  return async () => {
    for (const node of nodes) local(control).machines.repair(node, 'full');
    for (const endFault of faults) endFault();
  };
}

async function failSync(control: NodeControl, [node]: Nodes): Promise<Heal | null> {
  const endFault = control.diskFault(node, 'failed sync');
  const hasExited = await local(control).failSync(node);
  if (!hasExited) endFault();
  return hasExited ? () => control.start(node).then(endFault) : null;
}

/**
 * Starts a second cluster on copies of the disk. It has the same node ids and tokens, and its
 * stored member list may point to nodes of this cluster.
 */
async function copyDisk(control: NodeControl, [node]: Nodes): Promise<Heal> {
  return local(control).copy(node);
}
