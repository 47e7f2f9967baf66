/**
 * Keeps clusters apart. One wrong address in `MEMBERS`, or disks that were copied to a test cluster, lead nodes to those of
 * another cluster. Who asks tells its list of members. Where that names other addresses than ours do, this node looks who
 * answers at those it knows: two nodes that live under one name are two clusters. A member that has moved, and an address that
 * is spelled in another way, are none.
 */
import type { Member, MemberList } from '../core/member-list.ts';
import type { Heartbeat, Sender } from '../core/protocol.ts';
import type { Refusal } from '../core/refusal.ts';
import type { Logger } from './logger.ts';

/** So many runs of nodes are remembered; then all are looked at again. */
const RUNS_MAX = 100;

/** Who answers at an address, or why nobody does. */
type Look = (url: string) => Promise<Heartbeat | { readonly reason: string }>;
type Asker = Pick<Sender, 'id' | 'bootId'>;

/** A member that two lists name at two addresses. */
interface Moved {
  readonly id: string;
  readonly ours: string;
  readonly theirs: string;
}

export class OtherClusters {
  readonly #ownId: string;
  readonly #look: Look;
  readonly #logger: Logger;
  /** The runs that belong to this cluster, each with the addresses that it has told. */
  readonly #known = new Set<string>();
  /** Those that do not, and were told of in the log. */
  readonly #told = new Set<string>();

  constructor(ownId: string, look: Look, logger: Logger) {
    this.#ownId = ownId;
    this.#look = look;
    this.#logger = logger;
  }

  /**
   * Null if `asker`, who has this list, belongs to the cluster of `ours`; else a refusal, or null, once that is known.
   * @param isJoining whether it asks the master to be found at a new address
   */
  refusalOf(
    asker: Asker,
    theirs: MemberList,
    ours: MemberList,
    isJoining: boolean,
  ): Promise<Refusal | null> | null {
    // Before the first master all that was configured must be the same (`members-mismatch`). A new reader knows no members.
    if (ours.epoch === 0 || theirs.members.length === 0) return null;
    const known = theirs.members.filter((one) => ours.members.some((our) => isSamePlace(our, one)));
    const moved = theirs.members.flatMap((one) => this.#movedFrom(one, ours) ?? []);
    // Who has no log has a list from its configuration: members may have left and come since then, but hardly all.
    const isNew = theirs.epoch === 0;
    const isKnown = known.some(({ id }) => id === asker.id);
    if (isKnown || (isNew ? known.length > 1 : moved.length === 0)) return null;
    const run = [asker.id, asker.bootId, ...theirs.members.map(({ url }) => url)].join(' ');
    if (this.#known.has(run)) return null;
    // Of three and more the others elect a master without it, which it can ask then.
    const mayMove = moved.length === 1 && (isJoining || ours.members.length < 3);
    return this.#problemOf(asker, moved, isNew, mayMove).then((reason) => {
      if (reason === null) remember(this.#known, run);
      else if (remember(this.#told, run)) {
        this.#logger.warn('other-cluster', { asker: asker.id, reason });
      }
      return reason === null ? null : { kind: 'refused', problem: 'other-cluster', reason };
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
      return `${asker.id} knows ${id} at ${theirs}, but in this cluster ${id} runs at ${ours}`;
    }
    if (isNew) return `${asker.id} has no log, and its MEMBERS are not those of this cluster`;
    if (mayMove) return null;
    const places = moved.map(({ id, ours, theirs }) => `${id} from ${ours} to ${theirs}`);
    return `${places.join(', ')}: if they have moved, tell this node by MEMBERS or JOIN`;
  }

  /** Which run of this member answers there; null if none does. */
  async #runAt(id: string, url: string): Promise<string | null> {
    const answer = await this.#look(url);
    return 'nodeId' in answer && answer.nodeId === id ? answer.bootId : null;
  }
}

/** Adds it, without growing for ever; false if it was there. */
function remember(runs: Set<string>, run: string): boolean {
  if (runs.has(run)) return false;
  if (runs.size >= RUNS_MAX) runs.clear();
  runs.add(run);
  return true;
}

/** Whether both name one member at one address; a cluster may change from http to https. */
function isSamePlace(a: Member, b: Member): boolean {
  return a.id === b.id && new URL(a.url).host === new URL(b.url).host;
}
