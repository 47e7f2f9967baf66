/**
 * What a member knows of the members: its own disk, and the newest list that it has met, which is on the disk before it
 * counts. Lists travel with polls, prepares, heartbeats and their answers.
 */
import type { Replica } from '../log/replica.ts';
import {
  compareLists,
  firstDisk,
  firstList,
  hasFirstDisks,
  type Member,
  type MemberList,
  type MemberStore,
  names,
} from '../member-list.ts';
import type { HeartbeatRequest, Sender } from '../protocol.ts';
import type { LogEvent, Refusal } from '../refusal.ts';
import type { ElectionConfig } from './election-timer.ts';

export interface MembersConfig extends ElectionConfig {
  /** The first members, this one included. Later only their addresses count, for those that are members still. */
  readonly members: readonly Member[];
  /** A digest of that list, by which two are compared before any was written by a master. */
  readonly membersDigest: string;
}

/** So many nodes with other lists are remembered; then all are news again. */
const STRANGERS_MAX = 100;

export class Membership {
  readonly #config: MembersConfig;
  readonly #own: Omit<Sender, 'members'>;
  readonly #replica: Replica;
  readonly #store: MemberStore | null;
  readonly #logEvent: (event: LogEvent) => void;
  #list: MemberList;
  /** The strangers that have asked: their names and lists. */
  readonly #strangers = new Set<string>();

  /** @param own the name of this run of a node */
  constructor(
    config: MembersConfig,
    own: Omit<Sender, 'members'>,
    replica: Replica,
    logEvent: (event: LogEvent) => void,
  ) {
    this.#config = config;
    this.#own = own;
    this.#replica = replica;
    this.#store = replica.members;
    this.#logEvent = logEvent;
    this.#list = this.#withAddresses(this.#store?.list ?? firstList(config.members));
  }

  /** The configuration names addresses that may be newer than those of the list. */
  #withAddresses(list: MemberList): MemberList {
    const addresses = new Map(this.#config.members.map(({ id, url }) => [id, url]));
    const members = list.members.map((one) => ({ ...one, url: addresses.get(one.id) ?? one.url }));
    return { ...list, members };
  }

  /** The name of this node. */
  get id(): string {
    return this.#own.id;
  }

  get list(): MemberList {
    return this.#list;
  }

  /**
   * The identity of this disk. One that was complete when the log began, or was made so by a master of a version without
   * lists, has the name of its first seat.
   */
  get disk(): string {
    const { id, bootId } = this.#own;
    const mayBeFirst = this.#store?.mayBeFirst ?? true;
    if (mayBeFirst && this.#replica.isComplete) return firstDisk(id);
    return this.#store?.disk ?? bootId;
  }

  /** Whether this node counts, for the list names its disk. */
  get isMember(): boolean {
    return names(this.#list, this.#own.id, this.disk);
  }

  /**
   * Whether this one alone begins a log where nobody has one, so that no two compete for it: the first by name of those that
   * were configured. It must ask them all, so none does once a list without one of them was met: a log had begun then.
   */
  get isFirst(): boolean {
    const [first, ...others] = this.#config.members.map(({ id }) => id).sort();
    const areListed = others.every((id) => this.urlOf(id) !== undefined);
    return this.isListed && areListed && this.#own.id === first;
  }

  /** All members but this node. */
  get others(): readonly Member[] {
    return this.#list.members.filter(({ id }) => id !== this.#own.id);
  }

  /** Whether a list has the name of this node, be it with its disk or with another one. */
  get isListed(): boolean {
    return this.urlOf(this.#own.id) !== undefined;
  }

  /** Whether it has met no list of members yet: it follows any master, also one that was not elected. */
  get isUnbound(): boolean {
    return this.#list.members.length === 0;
  }

  /** Where the member of this id is reached by the others; undefined for a stranger. */
  urlOf(id: string): string | undefined {
    return this.#list.members.find((member) => member.id === id)?.url;
  }

  /** This member was reached at another address than the list names: it is looked for there until a newer list comes. */
  moved(id: string, url: string): void {
    const members = this.#list.members.map((one) => (one.id === id ? { ...one, url } : one));
    this.write({ ...this.#list, members });
  }

  /** What this node says of itself and of the members with every question. */
  get told(): Required<Pick<HeartbeatRequest, 'sender' | 'list'>> {
    return { sender: { ...this.#own, members: this.digest }, list: this.#list };
  }

  /** By which members of a version without lists compare them. */
  get digest(): string {
    return hasFirstDisks(this.#list) ? this.#config.membersDigest : 'changed';
  }

  /** A list was met. Returns whether it is newer than the one before, and kept. */
  learn(list: MemberList | undefined): boolean {
    return list !== undefined && this.#isNewer(list) && this.write(list);
  }

  #isNewer(list: MemberList): boolean {
    const { hasLog, logId } = this.#replica;
    if (list.logId === null || (hasLog && list.logId !== logId)) return false;
    return list.logId !== this.#list.logId || compareLists(list, this.#list) > 0;
  }

  /** Keeps this list from now on. False if there is no room. */
  write(list: MemberList): boolean {
    if (this.#store?.keep(list) === false) return false;
    const before = describe(this.#list);
    const [isChanged, wasMember] = [describe(list) !== before, this.isMember];
    this.#list = list;
    if (!isChanged) return true;
    const fields = { epoch: list.epoch, version: list.version, members: describe(list) };
    this.#logEvent({ level: 'info', event: 'members', fields });
    if (wasMember && !this.isMember) {
      this.#logEvent({ level: 'warn', event: 'member-no-more', fields: { disk: this.disk } });
    }
    return true;
  }

  /** Whether the list of who asks is older, so that a promise to it would not count for the members of today. */
  isBehind({ list }: HeartbeatRequest): boolean {
    return list !== undefined && this.#replica.hasLog && compareLists(list, this.#list) < 0;
  }

  /**
   * Why a heartbeat, a poll or a prepare is refused: its sender was configured with other members, and no master has
   * written a list yet that would decide; or it knows no lists, and they have changed. Null if it is not.
   */
  refusalOf({ sender, prepare, list }: HeartbeatRequest): Refusal | null {
    const ours = this.digest;
    const isDecided = list !== undefined && Math.max(list.epoch, this.#list.epoch) > 0;
    const isMember = sender?.members === ours && this.urlOf(sender.id) !== undefined;
    if (isDecided || isMember || (sender === undefined && prepare === null)) return null;
    if (this.isUnbound) return null;
    const fields = { sender: sender?.id ?? null, theirs: sender?.members ?? null, ours };
    // It asks with every heartbeat, and is news once.
    const stranger = `${fields.sender} ${fields.theirs}`;
    const isKnown = this.#strangers.has(stranger);
    if (this.#strangers.size >= STRANGERS_MAX) this.#strangers.clear();
    this.#strangers.add(stranger);
    if (!isKnown) this.#logEvent({ level: 'warn', event: 'members-mismatch', fields });
    const members = this.#list.members.map(({ id, url }) => `${id}=${url}`).join(',');
    return { kind: 'refused', problem: 'members-mismatch', members };
  }
}

/** For people: `a=http://a:8080 b=http://b:8080 (vacant)`. */
function describe({ members }: MemberList): string {
  return members
    .map(({ id, url, disk }) => `${id}=${url}${disk === null ? ' (vacant)' : ` (${disk})`}`)
    .join(', ');
}
