/**
 * A member's view of the membership: its own disk id and the newest member list it has seen. A list
 * is persisted before it takes effect. Lists are piggybacked on polls, prepares, heartbeats and
 * their responses.
 */
import type { Replica } from '../log/replica.ts';
import {
  compareLists,
  firstDisk,
  firstList,
  hasFirstDisks,
  isVoter,
  type Member,
  type MemberList,
  type MemberStore,
} from '../member-list.ts';
import type { LogEvent, Rejection } from '../rejection.ts';
import type { HeartbeatRequest, Sender } from '../rpc.ts';
import type { ElectionConfig } from './election-timer.ts';

export interface MembersConfig extends ElectionConfig {
  /**
   * The initial members, including this node. Later, only the addresses of those that are still
   * members are used.
   */
  readonly members: readonly Member[];
  /** A digest of `members`, used to compare configurations until a master has written a list. */
  readonly membersDigest: string;
  /** The entries of `MEMBERS`, also on a node that is not among them and so has no `members`. */
  readonly addresses: readonly Member[];
  /** This node's entry in `MEMBERS`, or else its `ADVERTISE_URL`; null if it has neither. */
  readonly ownUrl: string | null;
}

/**
 * How many mismatched senders are remembered. At this limit all are forgotten, and will be logged
 * again.
 */
const MISMATCHES_MAX = 100;

export class Membership {
  readonly #config: MembersConfig;
  readonly #self: Omit<Sender, 'members'>;
  readonly #replica: Replica;
  readonly #store: MemberStore | null;
  readonly #logEvent: (event: LogEvent) => void;
  #list: MemberList;
  /** The id and digest of each sender whose mismatch was already logged. */
  readonly #loggedMismatches = new Set<string>();

  /** @param self the node id and bootId of this incarnation */
  constructor(
    config: MembersConfig,
    self: Omit<Sender, 'members'>,
    replica: Replica,
    logEvent: (event: LogEvent) => void,
  ) {
    this.#config = config;
    this.#self = self;
    this.#replica = replica;
    this.#store = replica.members;
    this.#logEvent = logEvent;
    this.#list = this.#withAddresses(this.#store?.list ?? firstList(config.members));
  }

  /** Applies the configured addresses, which may be newer than those in the list. */
  #withAddresses(list: MemberList): MemberList {
    const addresses = new Map(this.#config.members.map(({ id, url }) => [id, url]));
    const members = list.members.map((member) => ({
      ...member,
      url: addresses.get(member.id) ?? member.url,
    }));
    return { ...list, members };
  }

  /** The id of this node. */
  get id(): string {
    return this.#self.id;
  }

  get list(): MemberList {
    return this.#list;
  }

  /**
   * The id of this node's disk. A disk that was complete at bootstrap, or was stored
   * as complete before it had a member list, has the id of its initial slot (`firstDisk`).
   */
  get disk(): string {
    const { id, bootId } = this.#self;
    const mayBeFirst = this.#store?.mayBeFirst ?? true;
    if (mayBeFirst && this.#replica.isComplete) return firstDisk(id);
    return this.#store?.disk ?? bootId;
  }

  /** Whether this node is a voter, which requires that the list contains its disk. */
  get isMember(): boolean {
    return isVoter(this.#list, this.#self.id, this.disk);
  }

  /**
   * Whether this node is the one that creates the log of a new cluster. Only the configured member
   * with the smallest id does, so that there is no race. Bootstrap needs all configured members, so
   * no node qualifies after it has seen a list without one of them: a log existed by then.
   */
  get isBootstrapper(): boolean {
    const [first, ...others] = this.#config.members.map(({ id }) => id).sort();
    const areListed = others.every((id) => this.urlOf(id) !== undefined);
    return this.isListed && areListed && this.#self.id === first;
  }

  /** All members except this node. */
  get others(): readonly Member[] {
    return this.#list.members.filter(({ id }) => id !== this.#self.id);
  }

  /** Whether the list contains this node's id, with its current disk or another one. */
  get isListed(): boolean {
    return this.urlOf(this.#self.id) !== undefined;
  }

  /** Whether this node has no member list yet. It then follows any master, elected or not. */
  get isUnbound(): boolean {
    return this.#list.members.length === 0;
  }

  /** The URL at which other nodes reach this member; undefined if `id` is not a member. */
  urlOf(id: string): string | undefined {
    return this.#list.members.find((member) => member.id === id)?.url;
  }

  /**
   * Records that a member was reached at an address other than the listed one. The address applies
   * until a newer list arrives.
   */
  setListedUrl(id: string, url: string): void {
    const members = this.#list.members.map((member) =>
      member.id === id ? { ...member, url } : member,
    );
    this.write({ ...this.#list, members });
  }

  /** The sender identity and member list that go with every heartbeat request. */
  get senderInfo(): Required<Pick<HeartbeatRequest, 'sender' | 'list'>> {
    return { sender: { ...this.#self, members: this.digest }, list: this.#list };
  }

  /** The digest by which members compare their `MEMBERS` until the log is created. */
  get digest(): string {
    return hasFirstDisks(this.#list) ? this.#config.membersDigest : 'changed';
  }

  /**
   * Adopts a received list if it is newer than the current one. Returns whether it was adopted and
   * persisted.
   */
  learn(list: MemberList | undefined): boolean {
    return list !== undefined && this.#isNewer(list) && this.write(list);
  }

  #isNewer(list: MemberList): boolean {
    const { hasLog, logId } = this.#replica;
    if (list.logId === null || (hasLog && list.logId !== logId)) return false;
    return list.logId !== this.#list.logId || compareLists(list, this.#list) > 0;
  }

  /** Persists the list and makes it current. Returns false if the disk is full. */
  write(list: MemberList): boolean {
    if (this.#store?.save(list) === false) return false;
    const before = formatMembers(this.#list);
    const isChanged = formatMembers(list) !== before;
    const wasMember = this.isMember;
    this.#list = list;
    if (!isChanged) return true;
    const fields = { epoch: list.epoch, version: list.version, members: formatMembers(list) };
    this.#logEvent({ level: 'info', event: 'members', fields });
    if (wasMember && !this.isMember) {
      this.#logEvent({ level: 'warn', event: 'member-no-more', fields: { disk: this.disk } });
    }
    return true;
  }

  /**
   * Whether the sender's list is older than this node's. A promise to that sender would be counted
   * against an outdated membership.
   */
  hasStaleList({ list }: HeartbeatRequest): boolean {
    return list !== undefined && this.#replica.hasLog && compareLists(list, this.#list) < 0;
  }

  /**
   * Returns a `members-mismatch` rejection for a heartbeat, poll or prepare, or null to accept it.
   * A sender is rejected if it was configured with other members and no master has written an
   * authoritative list yet, or if it sends no list and the membership has changed.
   */
  checkSender({ sender, prepare, list }: HeartbeatRequest): Rejection | null {
    const ours = this.digest;
    const isDecided = list !== undefined && Math.max(list.epoch, this.#list.epoch) > 0;
    const isMember = sender?.members === ours && this.urlOf(sender.id) !== undefined;
    if (isDecided || isMember || (sender === undefined && prepare === null)) return null;
    if (this.isUnbound) return null;
    const fields = { sender: sender?.id ?? null, theirs: sender?.members ?? null, ours };
    // The mismatch recurs with every heartbeat, so log it only once.
    const mismatch = `${fields.sender} ${fields.theirs}`;
    const isKnown = this.#loggedMismatches.has(mismatch);
    if (this.#loggedMismatches.size >= MISMATCHES_MAX) this.#loggedMismatches.clear();
    this.#loggedMismatches.add(mismatch);
    if (!isKnown) this.#logEvent({ level: 'warn', event: 'members-mismatch', fields });
    const members = this.#list.members.map(({ id, url }) => `${id}=${url}`).join(',');
    return { kind: 'rejected', problem: 'members-mismatch', members };
  }
}

/** Formats a list for the log: `a=http://a:8080 (first:a), b=http://b:8080 (vacant)`. */
function formatMembers({ members }: MemberList): string {
  return members
    .map(({ id, url, disk }) => `${id}=${url}${disk === null ? ' (vacant)' : ` (${disk})`}`)
    .join(', ');
}
