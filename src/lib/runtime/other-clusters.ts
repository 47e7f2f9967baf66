/**
 * Keeps separate clusters from mixing. A wrong address in `MEMBERS`, or disks copied to a test
 * cluster, can point nodes at another cluster. Each caller sends its member list. If its addresses
 * differ from ours, this node probes the addresses that it knows: two live nodes with the same id
 * mean two clusters. A member that has moved, or a different spelling of the same address, does
 * not.
 */
import type { Member, MemberList } from '../core/member-list.ts';
import type { Heartbeat, Sender } from '../core/protocol.ts';
import type { Refusal } from '../core/refusal.ts';
import type { Logger } from './logger.ts';

/** The number of incarnations to cache. A full cache is cleared, and callers are probed again. */
const RUNS_MAX = 100;

/** Returns the heartbeat response of the node at an address, or the reason for the failure. */
type Look = (url: string) => Promise<Heartbeat | { readonly reason: string }>;
type Asker = Pick<Sender, 'id' | 'bootId'>;

/** A member that has different addresses in the two lists. */
interface Moved {
  readonly id: string;
  readonly ours: string;
  readonly theirs: string;
}

export class OtherClusters {
  readonly #ownId: string;
  readonly #look: Look;
  readonly #logger: Logger;
  /** Incarnations verified to belong to this cluster, each keyed with the addresses it sent. */
  readonly #known = new Set<string>();
  /** Rejected incarnations that have already been logged. */
  readonly #told = new Set<string>();

  constructor(ownId: string, look: Look, logger: Logger) {
    this.#ownId = ownId;
    this.#look = look;
    this.#logger = logger;
  }

  /**
   * Checks that `caller`, whose member list is `theirs`, belongs to this cluster. Returns null if
   * that is clear without probing; otherwise a promise of the rejection, or of null if the caller
   * is accepted.
   * @param isJoining whether the caller is announcing a new address to the master
   */
  refusalOf(
    asker: Asker,
    theirs: MemberList,
    ours: MemberList,
    isJoining: boolean,
  ): Promise<Refusal | null> | null {
    // Before the first election the configured lists must be identical (`members-mismatch`). A new
    // read replica has an empty list.
    if (ours.epoch === 0 || theirs.members.length === 0) return null;
    const known = theirs.members.filter((one) => ours.members.some((our) => isSamePlace(our, one)));
    const moved = theirs.members.flatMap((one) => this.#movedFrom(one, ours) ?? []);
    // A node without a log has only its configured list. Members may have changed since, but hardly
    // all of them.
    const isNew = theirs.epoch === 0;
    const isKnown = known.some(({ id }) => id === asker.id);
    if (isKnown || (isNew ? known.length > 1 : moved.length === 0)) return null;
    const run = [asker.id, asker.bootId, ...theirs.members.map(({ url }) => url)].join(' ');
    if (this.#known.has(run)) return null;
    // With three or more members, the others can elect a master without the moved node, which can
    // then announce itself.
    const mayMove = moved.length === 1 && (isJoining || ours.members.length < 3);
    return this.#problemOf(asker, moved, isNew, mayMove).then((reason) => {
      if (reason === null) remember(this.#known, run);
      else if (remember(this.#told, run)) {
        this.#logger.warn('other-cluster', { asker: asker.id, reason });
      }
      return reason === null ? null : { kind: 'rejected', problem: 'other-cluster', reason };
    });
  }

  #movedFrom(their: Member, { members }: MemberList): Moved | null {
    const our = members.find(({ id }) => id === their.id);
    if (our === undefined || our.id === this.#ownId || isSamePlace(our, their)) return null;
    return { id: our.id, ours: our.url, theirs: their.url };
  }

  async #problemOf(
    asker: Asker,
    moved: readonly Moved[],
    isNew: boolean,
    mayMove: boolean,
  ): Promise<string | null> {
    const own = moved.filter(({ id }) => id === asker.id);
    for (const { id, ours, theirs } of own.length > 0 ? own : moved) {
      const there = await this.#runAt(id, ours);
      if (there === null) continue;
      const run = id === asker.id ? asker.bootId : await this.#runAt(id, theirs);
      if (run === there) return null;
      return `${asker.id} lists ${id} at ${theirs}, but in this cluster ${id} runs at ${ours}`;
    }
    if (isNew) return `${asker.id} has no log, and its MEMBERS are not those of this cluster`;
    if (mayMove) return null;
    const places = moved.map(({ id, ours, theirs }) => `${id} from ${ours} to ${theirs}`);
    return `${places.join(', ')}: if these members have moved, update MEMBERS or JOIN on this node`;
  }

  /** The boot id of member `id` at `url`; null if that member does not respond there. */
  async #runAt(id: string, url: string): Promise<string | null> {
    const answer = await this.#look(url);
    return 'nodeId' in answer && answer.nodeId === id ? answer.bootId : null;
  }
}

/** Adds an incarnation to a bounded cache. Returns false if it was already present. */
function remember(runs: Set<string>, run: string): boolean {
  if (runs.has(run)) return false;
  if (runs.size >= RUNS_MAX) runs.clear();
  runs.add(run);
  return true;
}

/**
 * Whether both have the same id and address. The scheme is ignored, because a cluster may switch to
 * https.
 */
function isSamePlace(a: Member, b: Member): boolean {
  return a.id === b.id && new URL(a.url).host === new URL(b.url).host;
}
