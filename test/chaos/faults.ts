/**
 * The table of faults: what each does, to whom and in which clusters, and below it how. What of it is recorded in the
 * history tells the checker what excuses a loss: of what a majority held only that more nodes lost their memory at once than
 * the promise allows, or that a second fixed master ran.
 */
import type { Dice } from '../lib/support.ts';
import { waitFor } from '../support/wait.ts';
import { type Cluster, nameOf } from './cluster.ts';
import type { Hands } from './hands.ts';
import { call, type Health, healthOf, operate, sleep } from './http.ts';
import { LocalCluster } from './local-cluster.ts';

/** How long an old master may go on beside a new one, in ms; other faults go on meanwhile. */
const FENCE_MS = 20_000;
/** How long a change of the members may take beside other faults, in ms. */
const CHANGE_MS = 60_000;
/** How long a node may be down, frozen or cut off before it can be told to inject nothing, in ms. */
const INJECTION_END_MS = 60_000;

/** Ends what a fault has begun. */
export type End = () => Promise<unknown>;

export interface Fault {
  readonly name: string;
  /** How often it is drawn, compared with the others. */
  readonly weight: number;
  /** What it takes hold of; no two faults have hold of the same of one node. */
  readonly place: 'process' | 'links' | 'frames' | 'disk' | 'names';
  /** `one`: as often the master as any node. `most`: each node with a chance of its own. */
  readonly hits: 'one' | 'master' | 'secondary' | 'member' | 'reader' | 'most' | 'all';
  readonly isFor: (hands: Hands) => boolean;
  readonly begin: Begin;
  /** Of which one is drawn, and added to the name. */
  readonly variants: (cluster: Cluster) => readonly string[];
}

export type Nodes = readonly [string, ...string[]];
/** Resolves to null if the nodes are in no state for it. */
type Begin = (hands: Hands, nodes: Nodes, how: How) => Promise<End | null>;

/** What is drawn when a fault is planned. */
export interface How {
  readonly variant: string;
  readonly dice: Dice;
}

const always = () => true;
const isFixed = ({ run }: Hands) => run.history.master !== null;
const isElected = (hands: Hands) => !isFixed(hands);
const isOnDisk = ({ cluster }: Hands) => cluster.mode === 'disk';
const isFixedOnDisk = (hands: Hands) => isFixed(hands) && isOnDisk(hands);
/** Only machines of local nodes can be made to fail. */
const hasMachines = ({ cluster }: Hands) => cluster instanceof LocalCluster;
const local = ({ cluster }: Hands) => cluster as LocalCluster;
const hasDisks = (hands: Hands) => isOnDisk(hands) && hasMachines(hands);
/** A fixed master is told its secondaries, and nobody else knows them. */
const hasCopies = (hands: Hands) => isElected(hands) && hasDisks(hands);
/** Who breaks more than the promise allows; disks would survive it. */
const isWild = (hands: Hands) => !isOnDisk(hands) && hands.isReckless;
const hasSpares = (hands: Hands) => isWild(hands) && hasMachines(hands);

/*
 * name            what happens                                     what it excuses
 * kill, stop      SIGKILL or SIGTERM, and a start later            in memory: what only nodes held that ended since
 * kill all        the end of all nodes at once                     in memory: all; on disk: nothing
 * freeze          SIGSTOP; connections stay open                   what only nodes held that no recovery could ask
 * link            bytes between a node and others are late, lost   the same
 *                 or spoiled, in one direction or both
 * no name server  most nodes find no other node anew               the same
 * second master   one takes over while the first is frozen         all since all nodes agreed
 * injected        a secondary is late, fails, or loses acks        nothing
 * hand over       the master lets another member stand             nothing
 * wipe            an empty disk, within the promise                nothing
 * add, remove     a reader becomes a member, a member a reader;    nothing
 *                 half of them lose their disk meanwhile
 * disk full       of one node, or of all                           nothing
 * failed sync     ends the node; one run later its machine loses   nothing
 *                 its power, and what was not synced is gone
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

/** One row. */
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

/** Makes a reader a member, or a member a reader. */
async function changeMembers(hands: Hands, [node]: Nodes, { dice }: How): Promise<End | null> {
  const { cluster, memories } = hands;
  const method = memories.members.includes(node) ? 'DELETE' : 'PUT';
  const done = await memories.change(node);
  if (done === null) return null;
  /** Asked again until it is certain, as an operator does: a master may end before most members know. */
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

/** The first master goes on in the end, and must be fenced. */
async function usurp(hands: Hands, [master]: Nodes): Promise<End | null> {
  // If it still recovers when it goes on, it is rightly the newer of the two.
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
 * A replaced master must say that it has stopped for good. It must at least be read-only if no node can tell it of the
 * new master: because all others had lost their memory and began another log, or because it reaches none.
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
    const detail = `a replaced master goes on after ${FENCE_MS} ms: ${JSON.stringify(last)}`;
    run.history.findings.push({ name: 'not fenced', detail });
  });
}

// --- what is between nodes -------------------------------------------------------------------

/** Half of them are partitions: connections end, or bytes are swallowed. */
function linkFaults({ linkFaults: all }: Cluster): readonly string[] {
  const partitions = all.filter((one) => one === 'cut' || one === 'half-open');
  return [...all, ...partitions, ...partitions];
}

/** Disturbs what a node says to some others or all, what it hears from them, or both. */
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
  // Between fixed nodes there is one way only, and maybe one peer.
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
  const found = calls.map(({ to }) => hands.outage(to, 'without a name'));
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
  /** Whether the node has taken the faults; false if it is down, frozen or cut off. */
  const put = (body: object) =>
    call(`${cluster.url(node)}/faults`, { method: 'PUT', body, timeoutMs: 1000 }).then(
      ({ status }) => status === 200,
      () => false,
    );
  const end = () =>
    waitFor(`${node} to inject nothing any more`, () => put(NONE), INJECTION_END_MS);
  if (await put(INJECTED[variant]?.(dice) ?? NONE)) return end;
  // The node may have taken it although no answer came.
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

/** It has the same names and tokens, and a list that may name nodes of this cluster. */
async function copyDisk(hands: Hands, [node]: Nodes): Promise<End> {
  return local(hands).copy(node);
}
