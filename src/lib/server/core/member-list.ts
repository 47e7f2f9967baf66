/**
 * The member list: the voters for elections, write concerns and reads. It identifies voters by
 * disk, because promises and entries live on a disk; a node with a replacement disk is a different
 * voter. Only a master writes lists, each under its ballot, and a newer list always replaces an
 * older one.
 */
import { type Ballot, compareBallots, isEpoch, NO_BALLOT } from './ballot.ts';

export interface Member {
  readonly id: string;
  readonly url: string;
}

export interface ListedMember extends Member {
  /**
   * The id of the disk in this voter slot. Null if the slot is vacant: it counts towards the
   * cluster size but never votes.
   */
  readonly disk: string | null;
}

export interface MemberList extends Ballot {
  /**
   * The log that this list belongs to; lists of other logs are ignored. Null before the log is
   * created.
   */
  readonly logId: string | null;
  /** Orders the lists written under one ballot. */
  readonly version: number;
  readonly members: readonly ListedMember[];
}

/** The membership state that a disk persists beside its log. */
export interface MemberStore {
  /** The disk id, generated on first use. */
  readonly disk: string;
  /**
   * Whether this disk uses the id of its initial slot (`firstDisk`) when its log is marked
   * complete.
   */
  readonly mayBeFirst: boolean;
  /** The newest saved list; null if there is none. */
  readonly list: MemberList | null;
  /** Saves a list. Durable when it returns true; returns false if the disk is full. */
  save(list: MemberList): boolean;
}

/** The disk id of a member that was present when the log was created. */
export function firstDisk(id: string): string {
  return `first:${id}`;
}

/** The initial list of a cluster, older than any list that a master writes. */
export function firstList(members: readonly Member[]): MemberList {
  const listed = members.map(({ id, url }) => ({ id, url, disk: firstDisk(id) }));
  return { logId: null, ...NO_BALLOT, version: 0, members: listed };
}

/**
 * For a single node whose initial list also names new nodes. Those can vote only after a master has
 * sent them the log, so no master is ever elected.
 */
export const RAN_ALONE_ADVICE =
  'If this node was a master without secondaries until it got MEMBERS, and no master has been elected since, nothing is lost: stop it, delete the file `members` in its DATA_DIR, and start it with only itself in MEMBERS. Then start the others with the same MEMBERS and with JOIN, and run `replicated-log members add NAME` for each';

/** Whether every slot still has its initial disk. */
export function hasFirstDisks({ members }: MemberList): boolean {
  return members.every(({ id, disk }) => disk === firstDisk(id));
}

/** Negative if `a` is older than `b`, positive if it is newer. */
export function compareLists(a: MemberList, b: MemberList): number {
  return compareBallots(a, b) || a.version - b.version;
}

/** Whether `disk` occupies the voter slot of the member `id`. */
export function isVoter({ members }: MemberList, id: string, disk: string | null): boolean {
  return disk !== null && members.some((member) => member.id === id && member.disk === disk);
}

/** A generous limit that lets the list fit in an HTTP header. */
const MEMBERS_MAX = 100;
/** Characters that are valid in a header value, except spaces. */
const PRINTABLE = /^[\x21-\x7e]{1,255}$/;

/** Validates a member list parsed from JSON. Returns null if it is invalid. */
export function parseMemberList(value: unknown): MemberList | null {
  const { logId, epoch, writer, version, members } = (value ?? {}) as Record<string, unknown>;
  const isFirst = logId === null && epoch === 0;
  if (!isFirst && (typeof logId !== 'string' || !isEpoch(epoch))) return null;
  if (typeof writer !== 'string' || !Number.isSafeInteger(version)) return null;
  if (!Array.isArray(members) || members.length > MEMBERS_MAX) return null;
  const listed = members.map(parseMember);
  const ids = new Set(listed.map((member) => member?.id));
  if (!listed.every((member) => member !== null) || ids.size < listed.length) return null;
  return { logId, epoch, writer, version: version as number, members: listed } as MemberList;
}

function parseMember(value: unknown): ListedMember | null {
  const { id, url, disk } = (value ?? {}) as Record<string, unknown>;
  if (!isPrintable(id) || !isPrintable(url) || !/^https?:\/\/[^/@]+$/.test(url)) return null;
  return disk === null || isPrintable(disk) ? { id, url, disk } : null;
}

function isPrintable(value: unknown): value is string {
  return typeof value === 'string' && PRINTABLE.test(value);
}
