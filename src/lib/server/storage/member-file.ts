/**
 * The cluster metadata stored next to the log: `members` is the initial list as configured,
 * `members.json` the latest list written by a master, and `disk.json` the disk's identity. Each
 * file is replaced atomically and synced regardless of `FSYNC`, because other nodes rely on what
 * this node reports from them.
 */
import { randomBytes } from 'node:crypto';
import {
  firstList,
  type MemberList,
  type MemberStore,
  parseMemberList,
  RAN_ALONE_ADVICE,
} from '../core/member-list.ts';
import { type Directory, MEMBERS_NAME } from './directory.ts';
import { CorruptFileError, EXIT_WRONG_DIRECTORY, StorageError, tryWrite } from './disk.ts';

export const LIST_NAME = 'members.json';
export const DISK_NAME = 'disk.json';
const FORMAT = 'replicated-log-members/1';
const IDENTITY_BYTES = 8;

/** The state of the log at startup. */
interface LogState {
  readonly hasLog: boolean;
  /** Whether unsynced writes made under the given OS boot id may have been lost. */
  readonly mayHaveLostWrites: (machineRun: string | null) => boolean;
  /**
   * The current OS boot id, which bounds the lifetime of unsynced writes; null if all writes are
   * synced.
   */
  readonly machineRun: string | null;
}

interface Identity {
  readonly disk: string;
  readonly machineRun: string | null;
  /**
   * Whether this disk may have occupied its voter slot since the log began. False once `disk.json`
   * has been deleted, as is done for a copied disk.
   */
  readonly mayBeFirst: boolean;
}

export class MemberFile implements MemberStore {
  readonly disk: string;
  readonly mayBeFirst: boolean;
  readonly #directory: Directory;
  list: MemberList;

  /** @param configured the configured list as one line, in the format of the `members` file */
  constructor(
    directory: Directory,
    configured: string,
    { hasLog, mayHaveLostWrites, machineRun }: LogState,
  ) {
    this.#directory = directory;
    const own = readIdentity(directory, DISK_NAME);
    // The first versions of this format had no `disk.json`, and stored the identity with the list.
    const isLegacy = readJson(directory, LIST_NAME)?.disk !== undefined;
    const identity = own ?? (isLegacy ? readIdentity(directory, LIST_NAME) : null);
    // A disk that has lost its list could vote by an older one.
    const hasLostList = hasLog && directory.readText(LIST_NAME) === null;
    const isKnown = identity !== null && !hasLostList && !mayHaveLostWrites(identity.machineRun);
    const isRemoved = identity === null && directory.readText(LIST_NAME) !== null;
    this.disk = isKnown ? identity.disk : randomBytes(IDENTITY_BYTES).toString('base64url');
    this.mayBeFirst = identity?.mayBeFirst ?? !isRemoved;
    if (own === null || !isKnown || identity.machineRun !== machineRun) {
      const { disk, mayBeFirst } = this;
      directory.writeText(DISK_NAME, JSON.stringify({ disk, machineRun, mayBeFirst }));
    }
    const stored = readList(directory);
    this.list = stored ?? parseInitialList(persistInitialList(directory, configured, hasLog));
    // A legacy identity must not remain, or deleting `disk.json` would bring it back.
    if (isLegacy || directory.readText(LIST_NAME) === null) this.#write(stored);
  }

  save(list: MemberList): boolean {
    if (!tryWrite(() => this.#write(list))) return false;
    this.list = list;
    return true;
  }

  #write(list: MemberList | null): void {
    this.#directory.writeText(LIST_NAME, JSON.stringify({ format: FORMAT, list }));
  }
}

/**
 * Throws if the directory belongs to a member. Started without `MEMBERS` or `JOIN`, the node could
 * create a diverging log on its own.
 */
export function assertNoMembership(directory: Directory): void {
  const first = directory.readText(MEMBERS_NAME);
  const { members = [] } = readList(directory) ?? {};
  if (first === null && members.length === 0) return;
  const stored = first ?? members.map(({ id, url }) => `${id}=${url}`).join(',');
  const path = directory.pathOf(first === null ? LIST_NAME : MEMBERS_NAME);
  const unset = first === null ? 'neither JOIN nor MEMBERS is set' : 'MEMBERS is not set';
  const message = `${unset}, but the log in DATA_DIR belongs to a cluster of ${stored}, see ${path}`;
  // Once a master has written a list, other nodes may have messages that this one lacks.
  const advice = members.length === 0 ? `. ${RAN_ALONE_ADVICE}` : '';
  throw new StorageError(EXIT_WRONG_DIRECTORY, message + advice);
}

/**
 * Stores the initial list, which may be corrected until a log exists. Returns the list in effect.
 */
function persistInitialList(directory: Directory, configured: string, hasLog: boolean): string {
  const stored = directory.readText(MEMBERS_NAME);
  if (stored === configured || (stored !== null && hasLog)) return stored;
  // A read replica has no configured list; it receives one from the master.
  if (configured === '') return stored ?? '';
  directory.writeText(MEMBERS_NAME, configured);
  return configured;
}

function parseInitialList(text: string): MemberList {
  const entries = text === '' ? [] : text.split(',').map((entry) => entry.split('='));
  return firstList(entries.map(([id = '', url = '']) => ({ id, url })));
}

/** The latest list written by a master; null if there is none. */
export function readList(directory: Directory): MemberList | null {
  const { format, list } = readJson(directory, LIST_NAME) ?? { format: FORMAT, list: null };
  const read = list === null ? null : parseMemberList(list);
  if (format === FORMAT && (list === null || read !== null)) return read;
  throw damaged(directory, LIST_NAME, 'not a member list that this version can read');
}

export function readIdentity(directory: Directory, name: string): Identity | null {
  const identity = readJson(directory, name);
  if (identity === null) return null;
  const { disk, machineRun = null, mayBeFirst = true } = identity;
  const isValid = typeof disk === 'string' && /^[\w-]+$/.test(disk);
  if (isValid)
    return { disk, machineRun: machineRun as string | null, mayBeFirst: mayBeFirst === true };
  throw damaged(directory, name, 'the disk id is missing or invalid');
}

function readJson(directory: Directory, name: string): Record<string, unknown> | null {
  const text = directory.readText(name);
  if (text === null) return null;
  try {
    return Object(JSON.parse(text));
  } catch (error) {
    throw damaged(directory, name, (error as Error).message);
  }
}

function damaged(directory: Directory, name: string, reason: string): StorageError {
  const advice = `move ${DISK_NAME} and ${LIST_NAME} away: the node gets a new disk id, and a master reassigns its voter slot to it`;
  return new CorruptFileError(directory.pathOf(name), reason, `; ${advice}`);
}
