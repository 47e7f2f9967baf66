/**
 * The variables of the recovery model. Each class gives names to a few bytes of the state.
 *
 * There is no variable for the network. Any frame that a master could ever have sent may arrive at
 * any time, in any order and more than once, so each ballot keeps its master's log for ever. A
 * response to a prepare is recorded when it is sent, and any subset of them may be used later.
 */
import { range } from '../../support/range.ts';
import { clearBytes, compareBytes, copyBytes, StateMemory } from '../checker/memory.ts';
import type { Violation } from '../checker/model.ts';
import type { NodeSet } from '../checker/node-set.ts';
import type { Config } from './config.ts';
import type { Invariant } from './invariants.ts';
import { Log } from './log.ts';

export const SECONDARY = 0;
export const CANDIDATE = 1;
export const MASTER = 2;
type Role = typeof SECONDARY | typeof CANDIDATE | typeof MASTER;

/** One process, together with its disk. */
export class Node {
  /** Which of the n members this is. A zombie has the same index as the fixed master. */
  readonly index: number;
  name: string;
  readonly log: Log;
  /** The other members. */
  peers: readonly Node[] = [];
  readonly #bytes: Uint8Array;
  readonly #ballots: readonly Ballot[];

  constructor(
    memory: StateMemory,
    config: Config,
    ballots: readonly Ballot[],
    index: number,
    name: string,
  ) {
    this.index = index;
    this.name = name;
    this.#ballots = ballots;
    this.#bytes = memory.allocate(6);
    this.log = new Log(memory, config);
  }

  /** The newest ballot that the node has promised. It rejects all older ones. */
  get promised(): Ballot {
    return this.#ballots[this.#bytes[0] as number] as Ballot;
  }
  set promised(value: Ballot) {
    this.#bytes[0] = value.id;
  }

  /** Whether the node has every entry that it, or an earlier incarnation, may have acknowledged. */
  get isComplete(): boolean {
    return this.#bytes[1] === 1;
  }
  set isComplete(value: boolean) {
    this.#bytes[1] = value ? 1 : 0;
  }

  /** Starts at 1. It is 0 only for the zombie, while there is none. */
  get incarnation(): number {
    return this.#bytes[2] as number;
  }
  set incarnation(value: number) {
    this.#bytes[2] = value;
  }

  get role(): Role {
    return this.#bytes[3] as Role;
  }
  set role(value: Role) {
    this.#bytes[3] = value;
  }

  /** The ballot of a candidate or a master. */
  get ballot(): Ballot {
    return this.#ballots[this.#bytes[4] as number] as Ballot;
  }
  set ballot(value: Ballot) {
    this.#bytes[4] = value.id;
  }

  /** Recorded only for `detectsStaleDisk`. */
  get promisedBeforeCampaign(): Ballot {
    return this.#ballots[this.#bytes[5] as number] as Ballot;
  }
  set promisedBeforeCampaign(value: Ballot) {
    this.#bytes[5] = value.id;
  }

  get isRunning(): boolean {
    return this.incarnation !== 0;
  }

  clear(): void {
    clearBytes(this.#bytes);
    this.log.clear();
  }

  copyFrom(other: Node): void {
    copyBytes(other.#bytes, this.#bytes);
    this.log.copyFrom(other.log);
  }

  compare(other: Node): number {
    return compareBytes(this.#bytes, other.#bytes) || this.log.compare(other.log);
  }
}

/** A voter's response to a prepare: its state when it promised. */
export class PrepareResponse {
  readonly log: Log;
  readonly #bytes: Uint8Array;

  constructor(memory: StateMemory, config: Config) {
    this.#bytes = memory.allocate(4);
    this.log = new Log(memory, config);
  }

  /** For `detectsStaleDisk`: the voter's last promise was newer than the candidate's. */
  get hadNewerPromise(): boolean {
    return this.#bytes[0] === 1;
  }
  set hadNewerPromise(value: boolean) {
    this.#bytes[0] = value ? 1 : 0;
  }

  /** For `confirmsPromises`. */
  get isConfirmed(): boolean {
    return this.#bytes[1] === 1;
  }
  set isConfirmed(value: boolean) {
    this.#bytes[1] = value ? 1 : 0;
  }

  get isComplete(): boolean {
    return this.#bytes[2] === 1;
  }
  set isComplete(value: boolean) {
    this.#bytes[2] = value ? 1 : 0;
  }

  /** 0 if the voter has not responded. */
  get incarnation(): number {
    return this.#bytes[3] as number;
  }
  set incarnation(value: number) {
    this.#bytes[3] = value;
  }

  get exists(): boolean {
    return this.incarnation !== 0;
  }

  clear(): void {
    clearBytes(this.#bytes);
    this.log.clear();
  }

  copyFrom(other: PrepareResponse): void {
    copyBytes(other.#bytes, this.#bytes);
    this.log.copyFrom(other.log);
  }

  compare(other: PrepareResponse): number {
    return compareBytes(this.#bytes, other.#bytes) || this.log.compare(other.log);
  }
}

/** A master's view of one secondary. */
export class Progress {
  readonly #bytes: Uint8Array;

  constructor(memory: StateMemory) {
    this.#bytes = memory.allocate(5);
  }

  /** The incarnation that responded last; 0 if none has. */
  get incarnation(): number {
    return this.#bytes[0] as number;
  }
  set incarnation(value: number) {
    this.#bytes[0] = value;
  }

  /** The master's length when it first saw this incarnation. */
  get completeFrom(): number {
    return this.#bytes[1] as number;
  }
  set completeFrom(value: number) {
    this.#bytes[1] = value;
  }

  /** Raft's `matchIndex`; -1 before the first ack. */
  get ackedLength(): number {
    return (this.#bytes[2] as number) - 1;
  }
  set ackedLength(value: number) {
    this.#bytes[2] = value + 1;
  }

  /** The other secondaries that have responded in this one's admission round. */
  get roundResponders(): NodeSet {
    return this.#bytes[3] as NodeSet;
  }
  set roundResponders(value: NodeSet) {
    this.#bytes[3] = value;
  }

  get isAdmitted(): boolean {
    return this.#bytes[4] === 1;
  }
  set isAdmitted(value: boolean) {
    this.#bytes[4] = value ? 1 : 0;
  }

  get exists(): boolean {
    return this.incarnation !== 0;
  }

  clear(): void {
    clearBytes(this.#bytes);
  }

  copyFrom(other: Progress): void {
    copyBytes(other.#bytes, this.#bytes);
  }
}

/** One campaign, and the mastership that may follow it. */
export class Ballot {
  /** Ballots are numbered from 1, in the order of the campaigns. 0 is older than all others. */
  readonly id: number;
  /** The longest log that its master has had. Any prefix of it may be in flight. */
  readonly log: Log;
  readonly #bytes: Uint8Array;
  readonly #addressees: Uint8Array;
  readonly #responses: readonly PrepareResponse[];
  readonly #progress: readonly Progress[];

  constructor(memory: StateMemory, config: Config, id: number) {
    const members = range(1, config.nodes);
    this.id = id;
    this.#bytes = memory.allocate(4);
    this.log = new Log(memory, config);
    this.#addressees = memory.allocate(config.nodes);
    this.#responses = members.map(() => new PrepareResponse(memory, config));
    this.#progress = members.map(() => new Progress(memory));
  }

  get epoch(): number {
    return this.#bytes[0] as number;
  }
  set epoch(value: number) {
    this.#bytes[0] = value;
  }

  /** Orders the ballots of one epoch. */
  get writer(): number {
    return this.#bytes[1] as number;
  }
  set writer(value: number) {
    this.#bytes[1] = value;
  }

  /** The member that campaigned. */
  get ownerIndex(): number {
    return this.#bytes[2] as number;
  }
  set ownerIndex(value: number) {
    this.#bytes[2] = value;
  }

  get hasTakenOver(): boolean {
    return this.#bytes[3] === 1;
  }
  set hasTakenOver(value: boolean) {
    this.#bytes[3] = value ? 1 : 0;
  }

  isNewerThan(other: Ballot): boolean {
    return this.epoch === other.epoch ? this.writer > other.writer : this.epoch > other.epoch;
  }

  /** The incarnation of this node to which the ballot's frames are addressed. */
  addressee(node: Node): number {
    return this.#addressees[node.index] as number;
  }

  setAddressee(node: Node, incarnation: number): void {
    this.#addressees[node.index] = incarnation;
  }

  /** Empty unless the owner is still a candidate with this ballot. */
  responseOf(node: Node): PrepareResponse {
    return this.#responses[node.index] as PrepareResponse;
  }

  /** Empty unless the owner is still the master with this ballot. */
  progressOf(node: Node): Progress {
    return this.#progress[node.index] as Progress;
  }
}

/** A history variable: the entries that clients saw acknowledged at `majority`. */
export class Acknowledged {
  /** The log id, and then an entry and a ballot id for each seq. */
  readonly #bytes: Uint8Array;

  constructor(memory: StateMemory, config: Config) {
    this.#bytes = memory.allocate(1 + 2 * config.entries);
  }

  get logId(): number {
    return this.#bytes[0] as number;
  }
  set logId(value: number) {
    this.#bytes[0] = value;
  }

  /** 0 if no entry was acknowledged at this seq. */
  entryAt(seq: number): number {
    return this.#bytes[2 * seq - 1] as number;
  }

  /** The ballot of the master that first acknowledged the entry. */
  ballotIdAt(seq: number): number {
    return this.#bytes[2 * seq] as number;
  }

  record(seq: number, master: Node): void {
    this.logId = master.log.id;
    this.#bytes[2 * seq - 1] = master.log.entryAt(seq);
    this.#bytes[2 * seq] = master.ballot.id;
  }

  clear(): void {
    clearBytes(this.#bytes);
  }
}

export class State {
  readonly config: Config;
  readonly words: Int32Array;
  /** m. */
  readonly majority: number;
  /** How many members may be incomplete at once. */
  readonly toleratedLosses: number;
  readonly members: readonly Node[];
  /** Member 0: the fixed master, or the member that may create the log. */
  readonly first: Node;
  /** The previous incarnation of a fixed master. It sends requests, but receives none. */
  readonly zombie: Node;
  /** The members and the zombie. */
  readonly nodes: readonly Node[];
  /** The members that can follow a master: all except a fixed master. */
  readonly followers: readonly Node[];
  readonly noBallot: Ballot;
  readonly acknowledged: Acknowledged;
  /** Set by an action that violates an invariant. It is not part of the state. */
  violation: Violation<Invariant> | null = null;
  readonly #ballots: readonly Ballot[];
  readonly #bytes: Uint8Array;

  constructor(config: Config) {
    const memory = new StateMemory();
    const isFixed = config.master === 'fixed';
    this.config = config;
    this.majority = Math.floor(config.nodes / 2) + 1;
    this.toleratedLosses =
      config.toleratedLosses === 'm-1' ? this.majority - 1 : config.nodes - this.majority;
    this.#bytes = memory.allocate(5);
    this.acknowledged = new Acknowledged(memory, config);
    // This ballot never changes, so it need not be in the state's memory.
    this.noBallot = new Ballot(new StateMemory(), config, 0);
    const ballots = range(1, config.ballots).map((id) => new Ballot(memory, config, id));
    this.#ballots = [this.noBallot, ...ballots];
    this.members = range(0, config.nodes - 1).map((index) => {
      return new Node(memory, config, this.#ballots, index, nameMember(config, index));
    });
    this.first = this.members[0] as Node;
    this.zombie = new Node(memory, config, this.#ballots, 0, 'zombie');
    this.nodes = [...this.members, this.zombie];
    this.followers = isFixed ? this.members.slice(1) : this.members;
    for (const node of this.nodes) {
      node.peers = this.members.filter(({ index }) => index !== node.index);
    }
    this.words = memory.asWords();
  }

  get ballotCount(): number {
    return this.#bytes[0] as number;
  }
  set ballotCount(value: number) {
    this.#bytes[0] = value;
  }

  get appendCount(): number {
    return this.#bytes[1] as number;
  }
  set appendCount(value: number) {
    this.#bytes[1] = value;
  }

  get lossCount(): number {
    return this.#bytes[2] as number;
  }
  set lossCount(value: number) {
    this.#bytes[2] = value;
  }

  get masterIncarnationCount(): number {
    return this.#bytes[3] as number;
  }
  set masterIncarnationCount(value: number) {
    this.#bytes[3] = value;
  }

  /** Whether enough members were ever complete. At a first start, none is. */
  get wasWithinTolerance(): boolean {
    return this.#bytes[4] === 1;
  }
  set wasWithinTolerance(value: boolean) {
    this.#bytes[4] = value ? 1 : 0;
  }

  ballot(id: number): Ballot {
    return this.#ballots[id] as Ballot;
  }

  takeViolation(): Violation<Invariant> | null {
    const { violation } = this;
    this.violation = null;
    return violation;
  }

  /** The node that is the master with this ballot now; null if there is none. */
  masterOf(ballot: Ballot): Node | null {
    for (const node of this.nodes) {
      if (node.role === MASTER && node.ballot === ballot) return node;
    }
    return null;
  }
}

function nameMember(config: Config, index: number): string {
  if (config.master === 'elected') return 'abcdefg'.charAt(index);
  return index === 0 ? 'master' : `s${index}`;
}
