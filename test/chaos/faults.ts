/**
 * The fault table (what each fault does, to which nodes, in which clusters), followed by the
 * implementations. Faults are recorded in the history, so that the checker can decide which losses
 * are allowed. An entry that a majority stored may be lost only if more nodes lost their memory at
 * once than the fault model allows, or a second fixed master ran.
 */
import type { Dice } from '../lib/support.ts';
import { waitFor } from '../support/wait.ts';
import { type Cluster, nameOf } from './cluster.ts';
import type { Hands } from './hands.ts';
import { call, type Health, healthOf, operate, sleep } from './http.ts';
import { LocalCluster } from './local-cluster.ts';

/** Deadline for an old master to be fenced while other faults continue, in ms. */
const FENCE_MS = 20_000;
/** Deadline for a membership change while other faults continue, in ms. */
const CHANGE_MS = 60_000;
/** Deadline for clearing injected faults on a node that is down, frozen or partitioned, in ms. */
const INJECTION_END_MS = 60_000;

/** Ends a fault. */
export type End = () => Promise<unknown>;

export interface Fault {
  readonly name: string;
  /** The relative probability of this fault. */
  readonly weight: number;
  /** The resource that the fault locks. Only one fault at a time may use a resource of a node. */
  readonly place: 'process' | 'links' | 'frames' | 'disk' | 'names';
  /** `one`: the master half of the time, otherwise another node. `most`: a random subset. */
  readonly hits: 'one' | 'master' | 'secondary' | 'member' | 'reader' | 'most' | 'all';
  readonly isFor: (hands: Hands) => boolean;
  readonly begin: Begin;
  /** One variant is picked at random and appended to the name. */
  readonly variants: (cluster: Cluster) => readonly string[];
}

export type Nodes = readonly [string, ...string[]];
/** Starts a fault. Resolves to null if the nodes' state does not allow it. */
type Begin = (hands: Hands, nodes: Nodes, how: How) => Promise<End | null>;

/** The random choices made when a fault is planned. */
export interface How {
  readonly variant: string;
  readonly dice: Dice;
}

const always = () => true;
const isFixed = ({ run }: Hands) => run.history.master !== null;
const isElected = (hands: Hands) => !isFixed(hands);
const isOnDisk = ({ cluster }: Hands) => cluster.mode === 'disk';
const isFixedOnDisk = (hands: Hands) => isFixed(hands) && isOnDisk(hands);
/** Disk and DNS faults can only be simulated for local processes. */
const hasMachines = ({ cluster }: Hands) => cluster instanceof LocalCluster;
const local = ({ cluster }: Hands) => cluster as LocalCluster;
const hasDisks = (hands: Hands) => isOnDisk(hands) && hasMachines(hands);
/** Only with elections: a fixed master's secondaries are configured, not stored on its disk. */
const hasCopies = (hands: Hands) => isElected(hands) && hasDisks(hands);
/** Whether this run may exceed the fault model. In memory only, since disks would survive it. */
const isWild = (hands: Hands) => !isOnDisk(hands) && hands.isReckless;
const hasSpares = (hands: Hands) => isWild(hands) && hasMachines(hands);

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
 *   second master   a new master starts while the old is frozen  all since the last convergence
 *   injected        a secondary is slow, fails, or drops acks    none
 *   hand over       leadership transfer                          none
 *   wipe            an empty disk, within the fault model        none
 *   add, remove     a read replica is promoted, or a member      none
 *                   demoted; half also lose their disk
 *   disk full       on one node, or on all                       none
 *   failed sync     the node exits; one incarnation later a      none
 *                   power loss discards the unsynced data
 *   copied disk     a second cluster starts on copies of a disk  none
 */
export const FAULTS: readonly Fault[] = [
  fault('kill', 4, 'process', 'one', always, ending('SIGKILL')),
  fault('stop', 2, 'process', 'one', always, ending('SIGTERM')),
  fault('kill all', 1, 'process', 'all', isFixedOnDisk, ending('SIGKILL')),
  fault('kill all', 0.5, 'process', 'all', isElected, ending('SIGKILL')),
  fault('kill all', 0.2, 'process', 'all', isWild, ending('SIGKILL')),
  fault('freeze', 3, 'process', 'one', always, freeze),
  fault('link', 5, 'links', 'one', always, breakLinks, linkFaults),
  fault('no name server', 2, 'names', 'most', hasMachines, loseNames),
  fault('second master', 1, 'process', 'master', hasSpares, usurp),
  fault('injected', 2, 'frames', 'secondary', isFixed, inject, () => Object.keys(INJECTED)),
  fault('hand over', 2, 'process', 'master', isElected, handOver),
  fault('wipe', 2, 'process', 'one', isElected, wipe),
  fault('add', 4, 'process', 'reader', isElected, changeMembers),
  fault('remove', 3, 'process', 'member', isElected, changeMembers),
  fault('disk full', 2, 'disk', 'one', hasDisks, fillDisks),
  fault('all disks full', 1, 'disk', 'all', hasDisks, fillDisks),
  fault('failed sync', 2, 'process', 'one', hasDisks, failSync),
  fault('copied disk', 1, 'disk', 'member', hasCopies, copyDisk),
];

/** Builds one row of the table. */
function fault(
  name: string,
  weight: number,
  place: Fault['place'],
  hits: Fault['hits'],
  isFor: Fault['isFor'],
  begin: Begin,
  variants: Fault['variants'] = () => [''],
): Fault {
  return { name, weight, place, hits, isFor, begin, variants };
}

// --- processes -------------------------------------------------------------------------------

function ending(signal: 'SIGKILL' | 'SIGTERM'): Begin {
  return async (hands, nodes) => {
    const isForced = hands.isReckless || nodes.length > 1;
    for (const node of isOnDisk(hands) ? [] : nodes) {
      if (!(await hands.memories.forget(node, isForced))) return null;
    }
    const starts = await Promise.all(nodes.map((node) => hands.end(node, signal)));
    return () => Promise.all(starts.map((start) => start()));
  };
}

async function freeze(hands: Hands, [node]: Nodes): Promise<End> {
  const { cluster } = hands;
  const isUp = hands.outage(node, 'frozen');
  await cluster.freeze(node);
  return async () => {
    await cluster.thaw(node);
    isUp();
  };
}

async function handOver({ cluster }: Hands, [node]: Nodes): Promise<End | null> {
  const answer = await operate(`${cluster.url(node)}/handover`, 'POST');
  return answer?.status === 200 ? async () => {} : null;
}

async function wipe(hands: Hands, [node]: Nodes): Promise<End | null> {
  if (!(await hands.memories.forget(node, false))) return null;
  const start = await hands.end(node, 'SIGKILL');
  await hands.cluster.wipe(node);
  return start;
}

/** Promotes a read replica to a member, or demotes a member to a read replica. */
async function changeMembers(hands: Hands, [node]: Nodes, { dice }: How): Promise<End | null> {
  const { cluster, memories } = hands;
  const method = memories.members.includes(node) ? 'DELETE' : 'PUT';
  const done = await memories.change(node);
  if (done === null) return null;
  /**
   * Retried until confirmed, as an operator would: the master may die before the change commits.
   */
  const isCertain = async () => {
    const master = await hands.master();
    if (master === null) return false;
    const answer = await operate(`${cluster.url(master)}/members/${node}`, method);
    if (answer?.body?.type === '/problems/is-master') await handOver(hands, [master]);
    return answer?.status === 200;
  };
  const loseDisk = async () => {
    const start = await wipe(hands, [node]);
    await sleep(dice.integer(0, 1000));
    await start?.();
  };
  const isLost = dice.chance(0.5);
  await Promise.all([
    waitFor(`${method} ${node}`, isCertain, CHANGE_MS).then(done),
    isLost && loseDisk(),
  ]);
  return async () => {};
}

/** Starts a second master while the first is frozen. Once resumed, the first must be fenced. */
async function usurp(hands: Hands, [master]: Nodes): Promise<End | null> {
  // A master that resumes in the middle of its recovery would legitimately be the newer one.
  if (hands.isRecovering) return null;
  hands.memories.void();
  const { url, thaw, kill } = await hands.takeOver(master, () => local(hands).usurp(master));
  return async () => {
    thaw();
    await seeFenced(hands, url, master);
    await kill();
  };
}

/**
 * A replaced master must report that it is fenced. Read-only is enough if it cannot learn of the
 * new master: either all other nodes lost their memory and started a new log, or it reaches no
 * secondary.
 */
async function seeFenced({ cluster, run }: Hands, url: string, master: string): Promise<void> {
  const seen: (Health | null)[] = [];
  const isFenced = async () => {
    const health = await healthOf(url);
    seen.push(health);
    if (health?.role !== 'master' || health.status !== 'read-only') return false;
    const present = await healthOf(cluster.url(master));
    const hasAnotherLog = (present?.logId ?? health.logId) !== health.logId;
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
  const partitions = all.filter((one) => one === 'cut' || one === 'half-open');
  return [...all, ...partitions, ...partitions];
}

/** Breaks a node's outbound links, inbound links or both, to some or all of its peers. */
async function breakLinks(
  hands: Hands,
  [node]: Nodes,
  { variant, dice }: How,
): Promise<End | null> {
  const { cluster, broken, spared } = hands;
  const isAll = dice.chance(0.4);
  const peers = cluster.nodes.filter(() => isAll || dice.chance(0.5));
  const way = hasMachines(hands) ? dice.pick(['both', 'both', 'from', 'to'] as const) : 'both';
  const own = cluster.links.filter(({ from, to }) => {
    return (from === node && to !== spared) || (to === node && from !== spared);
  });
  const wanted = own.filter((link) => {
    const peer = link.from === node ? link.to : link.from;
    return peers.includes(peer) && (way === 'both' || link[way] === node);
  });
  // With a fixed master, links have one direction and a node may have one peer, so `wanted` can be
  // empty.
  const links = (wanted.length > 0 ? wanted : own).filter((link) => !broken.has(nameOf(link)));
  if (links.length === 0) return null;
  const healed = links.map(({ to }) => hands.outage(to, `link ${variant}`));
  for (const link of links) broken.add(nameOf(link));
  await cluster.disturb(links, variant, dice);
  return async () => {
    await cluster.heal(links);
    for (const link of links) broken.delete(nameOf(link));
    for (const isUp of healed) isUp();
  };
}

async function loseNames(hands: Hands, nodes: Nodes): Promise<End> {
  const calls = hands.cluster.links.filter(({ from }) => nodes.includes(from));
  const found = calls.map(({ to }) => hands.outage(to, 'DNS failure'));
  for (const node of nodes) local(hands).machines.fail(node, 'nameless');
  return async () => {
    for (const node of nodes) local(hands).machines.mend(node, 'nameless');
    for (const isUp of found) isUp();
  };
}

const NONE = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };
const INJECTED: Readonly<Record<string, (dice: Dice) => object>> = {
  delays: (dice) => ({ ...NONE, delayMs: dice.integer(10, 1500) }),
  errors: (dice) => ({ ...NONE, errorRate: dice.pick([0.1, 0.5, 1]) }),
  'lost acks': (dice) => ({ ...NONE, errorAfterApplyRate: dice.pick([0.1, 0.5, 1]) }),
};

async function inject(
  { cluster }: Hands,
  [node]: Nodes,
  { variant, dice }: How,
): Promise<End | null> {
  /** Sets the injected faults. False if the node is down, frozen or partitioned. */
  const put = (body: object) =>
    call(`${cluster.url(node)}/faults`, { method: 'PUT', body, timeoutMs: 1000 }).then(
      ({ status }) => status === 200,
      () => false,
    );
  const end = () =>
    waitFor(`${node} to clear its injected faults`, () => put(NONE), INJECTION_END_MS);
  if (await put(INJECTED[variant]?.(dice) ?? NONE)) return end;
  // The node may have applied the request even though the response was lost.
  await end();
  return null;
}

// --- disks -----------------------------------------------------------------------------------

async function fillDisks(hands: Hands, nodes: Nodes, { dice }: How): Promise<End> {
  const room = dice.pick([0, 0, 300, 3000]);
  for (const node of nodes) local(hands).machines.fail(node, 'full', room);
  return async () => {
    for (const node of nodes) local(hands).machines.mend(node, 'full');
  };
}

async function failSync(hands: Hands, [node]: Nodes): Promise<End | null> {
  if (!(await local(hands).failSync(node))) return null;
  return () => hands.start(node);
}

/**
 * Starts a second cluster on copies of the disk. It has the same node ids and tokens, and its
 * stored member list may point to nodes of this cluster.
 */
async function copyDisk(hands: Hands, [node]: Nodes): Promise<End> {
  return local(hands).copy(node);
}
