/**
 * The variables of the membership model. Each class gives names to a few bytes of the state.
 *
 * There is no variable for the network. Any list that a master ever wrote, and any prefix of any
 * master's log, may arrive at any node at any time, even after that master has stopped.
 */
import { range } from '../../support/range.ts';
import { clearBytes, StateMemory } from '../checker/memory.ts';
import type { Violation } from '../checker/model.ts';
import { type NodeSet, sizeOf } from '../checker/node-set.ts';
import type { Config } from './config.ts';
import type { Invariant } from './invariants.ts';
import { type Log, lengthOf, makeLog, NO_LOG } from './log.ts';

export const SECONDARY = 0;
export const CANDIDATE = 1;
export const MASTER = 2;
/** A candidate that creates the log. */
export const FOUNDER = 3;
type Role = typeof SECONDARY | typeof CANDIDATE | typeof MASTER | typeof FOUNDER;

/** A list is one byte: a bit for each disk, and above them the number of vacant slots. */
export const DISKS_MAX = 6;
export const VACANT_SLOTS_MAX = 3;

/** One version of the member list. It is empty until a master writes it. */
export class MemberList {
  /** Lists are numbered by epoch and then version, so a newer list has a greater id. 0 is none. */
  readonly id: number;
  readonly epoch: number;
  readonly version: number;
  readonly #bytes: Uint8Array;

  constructor(memory: StateMemory, id: number, epoch: number, version: number) {
    this.id = id;
    this.epoch = epoch;
    this.version = version;
    this.#bytes = memory.allocate(1);
  }

  get exists(): boolean {
    return this.#bytes[0] !== 0;
  }

  get members(): NodeSet {
    return (this.#bytes[0] as number) & ((1 << DISKS_MAX) - 1);
  }

  /** A vacant slot counts toward n, but never votes. */
  get vacantSlots(): number {
    return (this.#bytes[0] as number) >> DISKS_MAX;
  }

  /** n. */
  get size(): number {
    return sizeOf(this.members) + this.vacantSlots;
  }

  /** m. */
  get majority(): number {
    return (this.size >> 1) + 1;
  }

  write(members: NodeSet, vacantSlots: number): void {
    this.#bytes[0] = members | (vacantSlots << DISKS_MAX);
  }

  clear(): void {
    this.#bytes[0] = 0;
  }
}

/** An epoch belongs to at most one campaign. It keeps its master's log for ever. */
export class Epoch {
  readonly number: number;
  readonly #bytes: Uint8Array;

  constructor(memory: StateMemory, number: number) {
    this.number = number;
    this.#bytes = memory.allocate(3);
  }

  /** Whether a node has campaigned for it. */
  get isUsed(): boolean {
    return this.#bytes[0] === 1;
  }
  set isUsed(value: boolean) {
    this.#bytes[0] = value ? 1 : 0;
  }

  /** The log that its master took over. */
  get adoptedLog(): Log {
    return this.#bytes[1] as Log;
  }
  set adoptedLog(value: Log) {
    this.#bytes[1] = value;
  }

  /** The length of its master's log; 0 before the takeover. */
  get length(): number {
    return this.#bytes[2] as number;
  }
  set length(value: number) {
    this.#bytes[2] = value;
  }

  get hasTakenOver(): boolean {
    return this.length !== 0;
  }

  get markerSeq(): number {
    return lengthOf(this.adoptedLog) + 1;
  }

  get log(): Log {
    return makeLog(this.number, this.length);
  }
}

/** A node's responses to a candidate or a master take one byte, with these parts. */
const PROMISED = 1;
const ACKED_LENGTH = 7;
const ACKED_LIST = 8;
/** The bytes of a node's own fields. The responses of all nodes follow them. */
export const NODE_FIELD_BYTES = 6;

/** A node is its disk. A lost disk never returns; its replacement is another node. */
export class Node {
  readonly index: number;
  name: string;
  /** Only `symmetry.ts` uses these directly. */
  readonly bytes: Uint8Array;
  readonly #lists: readonly MemberList[];

  constructor(memory: StateMemory, config: Config, lists: readonly MemberList[], index: number) {
    this.index = index;
    this.name = 'abcdef'.charAt(index);
    this.bytes = memory.allocate(NODE_FIELD_BYTES + config.disks);
    this.#lists = lists;
  }

  get isLost(): boolean {
    return this.bytes[0] === 1;
  }
  set isLost(value: boolean) {
    this.bytes[0] = value ? 1 : 0;
  }

  /** The newest epoch that the node has promised. */
  get epoch(): number {
    return this.bytes[1] as number;
  }
  set epoch(value: number) {
    this.bytes[1] = value;
  }

  get role(): Role {
    return this.bytes[2] as Role;
  }
  set role(value: Role) {
    this.bytes[2] = value;
  }

  get list(): MemberList {
    return this.#lists[this.bytes[3] as number] as MemberList;
  }
  set list(value: MemberList) {
    this.bytes[3] = value.id;
  }

  get log(): Log {
    return this.bytes[4] as Log;
  }
  set log(value: Log) {
    this.bytes[4] = value;
  }

  /** Of a candidate: the best log among its promises. */
  get bestLog(): Log {
    return this.bytes[5] as Log;
  }
  set bestLog(value: Log) {
    this.bytes[5] = value;
  }

  /** Of a master. It shares its byte with `bestLog`. */
  get commitLength(): number {
    return this.bytes[5] as number;
  }
  set commitLength(value: number) {
    this.bytes[5] = value;
  }

  get hasLog(): boolean {
    return this.log !== NO_LOG;
  }

  /** Of a candidate. */
  hasPromiseOf(voter: Node): boolean {
    return this.bytes[NODE_FIELD_BYTES + voter.index] === PROMISED;
  }

  recordPromise(voter: Node): void {
    this.bytes[NODE_FIELD_BYTES + voter.index] = PROMISED;
  }

  /** Of a master: Raft's `matchIndex`, or 0 while the node lacks the epoch start marker. */
  ackedLengthOf(node: Node): number {
    return (this.bytes[NODE_FIELD_BYTES + node.index] as number) & ACKED_LENGTH;
  }

  /** Of a master: whether the node has acknowledged the current list. */
  hasListAckOf(node: Node): boolean {
    return ((this.bytes[NODE_FIELD_BYTES + node.index] as number) & ACKED_LIST) !== 0;
  }

  setProgress(node: Node, ackedLength: number, hasListAck: boolean): void {
    this.bytes[NODE_FIELD_BYTES + node.index] = ackedLength | (hasListAck ? ACKED_LIST : 0);
  }

  /** Ends a campaign or a mastership, and forgets the responses. */
  stepDown(): void {
    this.role = SECONDARY;
    this.commitLength = 0;
    for (let i = NODE_FIELD_BYTES; i < this.bytes.length; i += 1) this.bytes[i] = 0;
  }

  clear(): void {
    clearBytes(this.bytes);
  }
}

/** A history variable: the entry that clients saw acknowledged at one seq, if any. */
export class Acknowledgement {
  readonly seq: number;
  readonly #bytes: Uint8Array;

  constructor(memory: StateMemory, seq: number) {
    this.seq = seq;
    this.#bytes = memory.allocate(2);
  }

  /** The epoch that wrote the entry; 0 if none was acknowledged. */
  get entryEpoch(): number {
    return this.#bytes[0] as number;
  }
  set entryEpoch(value: number) {
    this.#bytes[0] = value;
  }

  /** The oldest epoch whose master has acknowledged it. */
  get masterEpoch(): number {
    return this.#bytes[1] as number;
  }
  set masterEpoch(value: number) {
    this.#bytes[1] = value;
  }

  get exists(): boolean {
    return this.entryEpoch !== 0;
  }
}

export class State {
  readonly config: Config;
  readonly words: Int32Array;
  readonly nodes: readonly Node[];
  readonly epochs: readonly Epoch[];
  /** Every list that may ever be written, from oldest to newest. */
  readonly lists: readonly MemberList[];
  readonly noList: MemberList;
  /** One for each seq. */
  readonly acknowledgements: readonly Acknowledgement[];
  /** Set by an action that violates an invariant. It is not part of the state. */
  violation: Violation<Invariant> | null = null;
  readonly #lists: readonly MemberList[];
  readonly #bytes: Uint8Array;

  constructor(config: Config) {
    const memory = new StateMemory();
    this.config = config;
    this.#bytes = memory.allocate(4);
    // This list never changes, so it need not be in the state's memory.
    this.noList = new MemberList(new StateMemory(), 0, 0, 0);
    const lists = [this.noList];
    for (const epoch of range(1, config.epochs)) {
      for (const version of range(0, config.changes)) {
        lists.push(new MemberList(memory, lists.length, epoch, version));
      }
    }
    this.#lists = lists;
    this.lists = lists.slice(1);
    this.epochs = range(1, config.epochs).map((number) => new Epoch(memory, number));
    const seqs = range(1, config.epochs + config.appends);
    this.acknowledgements = seqs.map((seq) => new Acknowledgement(memory, seq));
    this.nodes = range(0, config.disks - 1).map((index) => new Node(memory, config, lists, index));
    this.words = memory.asWords();
  }

  get appendCount(): number {
    return this.#bytes[0] as number;
  }
  set appendCount(value: number) {
    this.#bytes[0] = value;
  }

  get changeCount(): number {
    return this.#bytes[1] as number;
  }
  set changeCount(value: number) {
    this.#bytes[1] = value;
  }

  get lossCount(): number {
    return this.#bytes[2] as number;
  }
  set lossCount(value: number) {
    this.#bytes[2] = value;
  }

  /** A history variable: the newest list that a majority of its members has acknowledged. */
  get confirmedList(): MemberList {
    return this.#lists[this.#bytes[3] as number] as MemberList;
  }
  set confirmedList(value: MemberList) {
    this.#bytes[3] = value.id;
  }

  epoch(number: number): Epoch {
    return this.epochs[number - 1] as Epoch;
  }

  list(epoch: number, version: number): MemberList {
    return this.lists[(epoch - 1) * (this.config.changes + 1) + version] as MemberList;
  }

  /** The newest list that was written. */
  get newestList(): MemberList {
    let id = this.lists.length;
    while (id > 0 && !(this.#lists[id] as MemberList).exists) id -= 1;
    return this.#lists[id] as MemberList;
  }

  takeViolation(): Violation<Invariant> | null {
    const { violation } = this;
    this.violation = null;
    return violation;
  }

  /** The node that is the master of this epoch now; null if there is none. */
  masterOf({ number }: Epoch): Node | null {
    for (const node of this.nodes) if (node.role === MASTER && node.epoch === number) return node;
    return null;
  }
}
