/**
 * The list of members: who counts for elections, write concerns and reads. It names disks, because a disk is what promises
 * and remembers: the one that replaces a lost one is another node. A master alone writes lists, each under its ballot; the
 * newer one replaces an older one wherever the two meet.
 */
import { type Ballot, compareBallots, isEpoch, NO_BALLOT } from './ballot.ts';

export interface Member {
  readonly id: string;
  readonly url: string;
}

export interface ListedMember extends Member {
  /** The disk that has this seat; null while it is vacant: it counts, and never answers. */
  readonly disk: string | null;
}

export interface MemberList extends Ballot {
  /** Whose members these are: what another log says of its own is no news. Null before the log began. */
  readonly logId: string | null;
  /** Counts the lists of one master. */
  readonly version: number;
  readonly members: readonly ListedMember[];
}

/** What a disk keeps of the members beside its log. */
export interface MemberStore {
  /** Drawn when the disk was first used. */
  readonly disk: string;
  /** Whether it has its first seat if the log says that it is complete. */
  readonly mayBeFirst: boolean;
  /** The newest list that was kept; null if there was none. */
  readonly list: MemberList | null;
  /** Keeps a list: done for good when it returns true, false if there is no room. */
  keep(list: MemberList): boolean;
}

/** The disk of a member that was there when the log began. */
export function firstDisk(id: string): string {
  return `first:${id}`;
}

/** The list with which a cluster begins: older than any that a master writes. */
export function firstList(members: readonly Member[]): MemberList {
  const listed = members.map(({ id, url }) => ({ id, url, disk: firstDisk(id) }));
  return { logId: null, ...NO_BALLOT, version: 0, members: listed };
}

/** Whether no disk was replaced in this list since the log began. */
export function hasFirstDisks({ members }: MemberList): boolean {
  return members.every(({ id, disk }) => disk === firstDisk(id));
}

/** Negative if `a` is older than `b`, positive if it is newer. */
export function compareLists(a: MemberList, b: MemberList): number {
  return compareBallots(a, b) || a.version - b.version;
}

/** Whether this disk has the seat of this name. */
export function names({ members }: MemberList, id: string, disk: string | null): boolean {
  return disk !== null && members.some((member) => member.id === id && member.disk === disk);
}

/** More members than anybody needs; the list must fit a header. */
const MEMBERS_MAX = 100;
/** What a header may have, without spaces. */
const PRINTABLE = /^[\x21-\x7e]{1,255}$/;

/** A list that was read from JSON, checked; null if it is none. */
export function memberListOf(value: unknown): MemberList | null {
  const { logId, epoch, writer, version, members } = (value ?? {}) as Record<string, unknown>;
  const isFirst = logId === null && epoch === 0;
  if (!isFirst && (typeof logId !== 'string' || !isEpoch(epoch))) return null;
  if (typeof writer !== 'string' || !Number.isSafeInteger(version)) return null;
  if (!Array.isArray(members) || members.length > MEMBERS_MAX) return null;
  const listed = members.map(memberOf);
  const ids = new Set(listed.map((one) => one?.id));
  if (!listed.every((one) => one !== null) || ids.size < listed.length) return null;
  return { logId, epoch, writer, version: version as number, members: listed } as MemberList;
}

function memberOf(value: unknown): ListedMember | null {
  const { id, url, disk } = (value ?? {}) as Record<string, unknown>;
  if (!isText(id) || !isText(url) || !/^https?:\/\/[^/]+$/.test(url)) return null;
  return disk === null || isText(disk) ? { id, url, disk } : null;
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && PRINTABLE.test(value);
}
