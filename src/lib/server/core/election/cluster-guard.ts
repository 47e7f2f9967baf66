/**
 * Keeps separate clusters from mixing. A wrong address in `MEMBERS`, or disks copied to a test
 * cluster, can point nodes at another cluster. Each caller sends its member list. If its addresses
 * differ from ours, this node probes the addresses that it knows: two live nodes with the same id
 * mean two clusters. A member that has moved, or a different spelling of the same address, does
 * not.
 */
import type { Member, MemberList } from '../member-list.ts';
import type { LogEvent, Rejection } from '../rejection.ts';
import type { Sender } from '../rpc.ts';
import { type Probing, probeMember } from './probing.ts';

/** The number of incarnations to cache. A full cache is cleared, and callers are probed again. */
const CACHE_SIZE_MAX = 100;

type Caller = Pick<Sender, 'id' | 'bootId'>;

/** A member that has different addresses in the two lists. */
interface Move {
  readonly id: string;
  readonly ours: string;
  readonly theirs: string;
}

export class ClusterGuard {
  readonly #ownId: string;
  readonly #configured: readonly Member[];
  readonly #logEvent: (event: LogEvent) => void;
  /** Incarnations verified to belong to this cluster, each keyed with the addresses it sent. */
  readonly #accepted = new Set<string>();
  /** Rejected incarnations that have already been logged. */
  readonly #warned = new Set<string>();

  /** @param configured the addresses in this node's `MEMBERS` */
  constructor(
    ownId: string,
    logEvent: (event: LogEvent) => void,
    configured: readonly Member[] = [],
  ) {
    this.#ownId = ownId;
    this.#configured = configured;
    this.#logEvent = logEvent;
  }

  /**
   * Checks that `caller`, whose member list is `theirs`, belongs to this cluster. Returns null if
   * that is clear without probing; otherwise the probes, which end with the rejection, or with
   * null if the caller is accepted.
   * @param isJoining whether the caller is announcing a new address to the master
   */
  checkCaller(
    caller: Caller,
    theirs: MemberList,
    ours: MemberList,
    isJoining: boolean,
  ): Probing<Rejection | null> | null {
    // Before the first election the configured lists must be identical (`members-mismatch`). A new
    // read replica has an empty list.
    if (ours.epoch === 0 || theirs.members.length === 0) return null;
    const moves = theirs.members.flatMap((member) => this.#findMove(member, ours) ?? []);
    if (isFamiliar(caller, theirs, ours.members, moves)) return null;
    const incarnation = [caller.id, caller.bootId, ...theirs.members.map(({ url }) => url)].join(
      ' ',
    );
    if (this.#accepted.has(incarnation)) return null;
    // A return to the address in our own `MEMBERS` is no move: our list may have the IP address of
    // a replaced container. The probes still look for a second live node there.
    const configured = this.#configured.filter(({ id }) =>
      ours.members.some((our) => our.id === id),
    );
    const unexplainedMoves = moves.filter(
      ({ id, theirs: url }) => !hasAddress(configured, { id, url }),
    );
    const known = [...ours.members, ...configured];
    const objection = isFamiliar(caller, theirs, known, unexplainedMoves)
      ? null
      : findObjection(caller, theirs, unexplainedMoves, isJoining || ours.members.length < 3);
    return this.#decide(caller, incarnation, findConflict(caller, moves, ours.logId, objection));
  }

  /** Runs the probes, caches an acceptance, and logs the first rejection of an incarnation. */
  *#decide(
    caller: Caller,
    incarnation: string,
    probes: Probing<string | null>,
  ): Probing<Rejection | null> {
    const reason = yield* probes;
    if (reason === null) {
      remember(this.#accepted, incarnation);
      return null;
    }
    const fields = { asker: caller.id, reason };
    if (remember(this.#warned, incarnation))
      this.#logEvent({ level: 'warn', event: 'other-cluster', fields });
    return { kind: 'rejected', problem: 'other-cluster', reason };
  }

  #findMove(their: Member, { members }: MemberList): Move | null {
    const our = members.find(({ id }) => id === their.id);
    if (our === undefined || our.id === this.#ownId || isSameAddress(our, their)) return null;
    return { id: our.id, ours: our.url, theirs: their.url };
  }
}

/** Whether the caller's list agrees well enough with these addresses. */
function isFamiliar(
  caller: Caller,
  theirs: MemberList,
  addresses: readonly Member[],
  moves: readonly Move[],
): boolean {
  const known = theirs.members.filter((member) => hasAddress(addresses, member));
  if (known.some(({ id }) => id === caller.id)) return true;
  // A node without a log has only its configured list. Members may have changed since, but hardly
  // all of them.
  return theirs.epoch === 0 ? known.length > 1 : moves.length === 0;
}

/**
 * Why an unfamiliar caller is rejected even if no old address responds; null if it is accepted.
 * @param mayMove whether one member may have moved. With three or more members, the others can elect
 *   a master without the moved node, which can then announce itself.
 */
function findObjection(
  caller: Caller,
  theirs: MemberList,
  moves: readonly Move[],
  mayMove: boolean,
): string | null {
  if (theirs.epoch === 0)
    return `${caller.id} has no log, and its MEMBERS are not those of this cluster`;
  if (mayMove && moves.length === 1) return null;
  const descriptions = moves.map(({ id, ours, theirs }) => `${id} from ${ours} to ${theirs}`);
  return `${descriptions.join(', ')}: if these members have moved, update MEMBERS or JOIN on this node`;
}

/**
 * Why the caller belongs to another cluster; null if it belongs to this one.
 * @param objection the result if none of the moved members responds at its address in our list
 */
function* findConflict(
  caller: Caller,
  moves: readonly Move[],
  logId: string | null,
  objection: string | null,
): Probing<string | null> {
  const callerMoves = moves.filter(({ id }) => id === caller.id);
  for (const { id, ours, theirs } of callerMoves.length > 0 ? callerMoves : moves) {
    const atOurs = yield* probeMember({ id, url: ours }, logId);
    if (atOurs === null) continue;
    const atTheirs = id === caller.id ? caller : yield* probeMember({ id, url: theirs }, logId);
    if (atTheirs?.bootId === atOurs.bootId) return null;
    return `${caller.id} lists ${id} at ${theirs}, but in this cluster ${id} runs at ${ours}`;
  }
  return objection;
}

/** Adds an incarnation to a bounded cache. Returns false if it was already present. */
function remember(cache: Set<string>, incarnation: string): boolean {
  if (cache.has(incarnation)) return false;
  if (cache.size >= CACHE_SIZE_MAX) cache.clear();
  cache.add(incarnation);
  return true;
}

function hasAddress(addresses: readonly Member[], member: Member): boolean {
  return addresses.some((address) => isSameAddress(address, member));
}

/**
 * Whether both have the same id and address. The scheme is ignored, because a cluster may switch to
 * https.
 */
function isSameAddress(a: Member, b: Member): boolean {
  return a.id === b.id && new URL(a.url).host === new URL(b.url).host;
}
