/**
 * The nodes of a cluster as its master sees them: itself, and a peer for each secondary. What concerns one
 * secondary alone is in `peer.ts`; here is what concerns them together: who holds an entry, whether
 * there is a quorum, and whether two names lead to one node.
 */

import type { Replica } from '../log/replica.ts';
import type { Member } from '../member-list.ts';
import type { Ack, Heartbeat, Prepare } from '../protocol.ts';
import { majorityOf } from '../quorum.ts';
import type { Refusal } from '../refusal.ts';
import type { Voters } from '../voters.ts';
import { type Confirmed, NEVER_CONFIRMED } from './heartbeat.ts';
import { Peer } from './peer.ts';
import type { PeerConfig, PeerContext, PeerEffects } from './peer-ports.ts';

export interface ClusterConfig extends PeerConfig {
  /** The name of the master. */
  readonly nodeId: string;
  readonly secondaries: readonly Member[];
}

/** After so long another node may come for one that is away, though nobody has told it to join, in ms. */
const AWAY_MS = 10_000;

/** Which nodes hold an entry now, in the order of the configuration, the master first. */
export interface Holders {
  readonly acked: string[];
  readonly pending: string[];
}

/** How many of its nodes a cluster needs to accept appends, and how many it has. */
export interface Quorum {
  readonly required: number;
  readonly available: number;
  readonly nodes: number;
}

/** Why a stream ended. */
export interface StreamFailure {
  /** For people. */
  readonly reason: string;
  /** The epoch of a newer master, if the secondary refused the stream for that; 0 if it did not say which. */
  readonly staleBy: number | null;
  /** Whether it was refused because it was for an incarnation that is over. */
  readonly isRestarted: boolean;
  /**
   * Whether the secondary reported an error: a 5xx status, or the end of the response, which replaces the status after the
   * first ack. False for a network error.
   */
  readonly isServerError: boolean;
}

export class Cluster {
  /** The secondaries that count, in the order of the configuration or of the list of members. */
  #members: readonly Peer[] = [];
  /** All others: they have the log, and count for nothing. */
  #readers: readonly Peer[] = [];
  /** The peers by their numbers, which are not used again. */
  readonly #byNumber: (Peer | undefined)[] = [];
  readonly #nodeId: string;
  readonly #replica: Replica;
  readonly #context: PeerContext;
  /** How much each node holds that counts, the master first; reused, for it is filled at every append. */
  readonly #countedLengths: number[] = [];
  /** The number of the question that was asked last, of any peer. */
  readonly questions = { last: 0 };

  /** @param lastAwaited gives the largest seq that a client waits for; 0 if none does */
  constructor(
    config: ClusterConfig,
    replica: Replica,
    voters: Voters,
    lastAwaited: () => number,
    effects: PeerEffects,
  ) {
    this.#nodeId = config.nodeId;
    this.#replica = replica;
    const { questions } = this;
    const readers = () => this.#readers.length;
    this.#context = { config, replica, voters, questions, effects, lastAwaited, readers };
    this.setMembers(config.secondaries);
  }

  /** From now on these are the members beside this node. Who was one and is not any more is a reader. */
  setMembers(listed: readonly Member[]): void {
    const before = this.peers;
    this.#members = listed.map((one) => this.#peerOf(one));
    this.#readers = before.filter((peer) => !this.#members.includes(peer));
    for (const peer of this.#members) peer.isMember = true;
    for (const peer of this.#readers) {
      peer.isMember = false;
      peer.offered = undefined;
    }
  }

  /** The peer of this name, at this address from now on. */
  #peerOf({ id, url }: Member): Peer {
    const known = this.peerOf(id);
    if (known !== null) {
      known.url = url;
      return known;
    }
    const peer = new Peer(this.#byNumber.length, id, url, this.#context);
    this.#byNumber.push(peer);
    return peer;
  }

  get members(): readonly Peer[] {
    return this.#members;
  }

  /** All that are replicated to, members first. */
  get peers(): readonly Peer[] {
    return this.#readers.length === 0 ? this.#members : [...this.#members, ...this.#readers];
  }

  /** How many nodes count, the master included. */
  get nodes(): number {
    return this.#members.length + 1;
  }

  get readers(): readonly Peer[] {
    return this.#readers;
  }

  /** The peer of this number; undefined for a reader that has left. */
  peerAt(secondary: number): Peer | undefined {
    return this.#byNumber[secondary];
  }

  /** The peer of this number, if this is its open stream. */
  peerOn(secondary: number, stream: number): Peer | null {
    const peer = this.peerAt(secondary);
    return peer?.hasStream(stream) ? peer : null;
  }

  /** The peer of this name; null if there is none. */
  peerOf(id: string): Peer | null {
    return this.peers.find((peer) => peer.id === id) ?? null;
  }

  /**
   * A node wants the log: it is a reader from now on, or a known node has another address. Null, or why not.
   * @param isTold whether an operator has told it to join
   */
  join(address: Member, leadership: Prepare, now: number, isTold: boolean): Refusal | null {
    const { id, url } = address;
    const before = this.peerOf(id);
    const isMoved = before !== null && before.url !== url;
    const isThere =
      isMoved && (before.status === 'Healthy' || (!isTold && before.awayMs(now) < AWAY_MS));
    const isTaken = id === this.#nodeId || isThere;
    if (isTaken) return { kind: 'refused', problem: 'name-taken' };
    const peer = this.#peerOf(address);
    if (peer === before) return null;
    this.#readers = [...this.#readers, peer];
    peer.begin(leadership, undefined, now);
    this.#context.effects.logEvent({
      level: 'info',
      event: 'reader-joined',
      fields: { reader: id, url },
    });
    return null;
  }

  /** Forgets the readers that were away for longer than `goneMs`. */
  forgetGone(now: number, goneMs: number): void {
    const gone = this.#readers.filter((peer) => peer.awayMs(now) > goneMs);
    if (gone.length === 0) return;
    this.#readers = this.#readers.filter((peer) => !gone.includes(peer));
    for (const peer of gone) {
      peer.end();
      delete this.#byNumber[peer.number];
      this.#context.effects.logEvent({
        level: 'info',
        event: 'reader-gone',
        fields: { reader: peer.id },
      });
    }
  }

  /** When some peer has something to do next, in ms; Infinity for never. */
  nextWakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const peer of this.peers) at = Math.min(at, peer.nextWakeAt());
    return at;
  }

  /** How much each node holds that counts, the master first. The array is valid until the next call. */
  countedLengths(): readonly number[] {
    // The master's own disk is always required: no entry counts anywhere before it is stored there.
    const own = this.#replica.countedLength;
    this.#countedLengths[0] = own;
    this.#countedLengths.length = this.nodes;
    for (let i = 0; i < this.#members.length; i += 1) {
      this.#countedLengths[i + 1] = Math.min(own, (this.#members[i] as Peer).countedLength);
    }
    return this.#countedLengths;
  }

  /** How much a node needs that is to vouch for all that is committed, and for the log that was taken over. */
  get neededLength(): number {
    return Math.max(this.#replica.committed, this.#replica.newest.firstSeq - 1);
  }

  /** How much of the log this node holds durably. */
  get ownLength(): number {
    return this.#replica.countedLength;
  }

  /** Whether this secondary holds all that is committed. */
  hasCommitted({ progress }: Peer): boolean {
    return progress.isLogMatched && progress.acked >= this.neededLength;
  }

  /** Which nodes hold the entry at `seq` now. */
  holders(seq: number): Holders {
    const acked: string[] = [];
    const pending: string[] = [];
    (this.#replica.countedLength >= seq ? acked : pending).push(this.#nodeId);
    for (const peer of this.#members) {
      (peer.countedLength >= seq ? acked : pending).push(peer.id);
    }
    return { acked, pending };
  }

  /**
   * The last question before which a majority has answered every one: this node, and the others that have lost
   * nothing. Those who have may have forgotten that they promised a newer ballot.
   */
  confirmed(): Confirmed {
    return this.#answeredByMajority(this.#members.filter((peer) => peer.isComplete));
  }

  /**
   * The same, of all that answer. A master stays the master by it: the others are too few to elect another one. It must,
   * while members that have lost their disks are refilled, for without it nobody could be elected then.
   */
  answered(): Confirmed {
    return this.#answeredByMajority(this.#members);
  }

  #answeredByMajority(peers: readonly Peer[]): Confirmed {
    const others = majorityOf(this.nodes) - 1;
    if (others === 0)
      return { question: this.questions.last + 1, askedAt: Number.POSITIVE_INFINITY };
    const answered = peers
      .map(({ heartbeats }) => heartbeats.confirmed)
      .toSorted((a, b) => b.question - a.question);
    return answered[others - 1] ?? NEVER_CONFIRMED;
  }

  /** Asks every member a new question at once. */
  wantAnswers(now: number): void {
    for (const peer of this.peers) peer.heartbeats.hasten(now);
  }

  quorum(): Quorum {
    const available = 1 + this.#members.filter((peer) => peer.isAvailable).length;
    return { required: majorityOf(this.nodes), available, nodes: this.nodes };
  }

  /** What an append is told that needs a quorum, while there is none. */
  refusalWithoutQuorum(): Refusal {
    const { required, available } = this.quorum();
    const missing = this.#members.filter((peer) => !peer.isAvailable).map(({ id }) => id);
    return { kind: 'refused', problem: 'read-only', required, available, missing };
  }

  /** An ack arrived on the open stream of this peer: it counts unless that node is known by another name. */
  acked(peer: Peer, ack: Ack, now: number, random: number): void {
    const { bootId, nodeId } = peer.progress;
    // A new incarnation may be of another node than the one before: the last name says nothing of it.
    const duplicate = this.#findDuplicate(peer, ack.bootId, ack.bootId === bootId ? nodeId : null);
    if (duplicate === null) peer.acked(ack, now, random);
    else peer.fail(duplicate, now, random);
  }

  /** Whether a node that calls itself so is known by that name, and is not this secondary. */
  isNameOfAnother(peer: Peer, nodeId: string): boolean {
    if (nodeId === peer.id) return false;
    return nodeId === this.#nodeId || this.peers.some(({ id }) => id === nodeId);
  }

  /** Why the answer of a secondary counts for nothing; null if it counts. */
  problemOfAnswer(peer: Peer, answer: Heartbeat): string | null {
    const { bootId, nodeId } = answer;
    const duplicate = this.#findDuplicate(peer, bootId, nodeId);
    if (duplicate === null && nodeId === peer.id && bootId !== peer.progress.bootId) {
      // It has restarted. If its old run answered at the address of another one, what that held would count twice.
      for (const other of this.peers) {
        if (other !== peer && other.progress.nodeId === nodeId) other.forgetIdentity();
      }
    }
    return duplicate ?? this.#context.voters.problemOf(peer.id, answer);
  }

  /**
   * The same node must never count twice. If one incarnation answers under two names (an address given in two
   * spellings, say), it counts under the name that met it first; under this one nothing is known of it. The
   * name that a node gives itself tells two nodes apart that chose the same bootId.
   *
   * @param nodeId how the node calls itself; null if it did not say
   * @returns why the peer does not count, or null if it has an identity of its own
   */
  #findDuplicate(peer: Peer, bootId: string, nodeId: string | null): string | null {
    const isSame = ({ progress }: Peer) =>
      progress.bootId === bootId &&
      (progress.nodeId === nodeId || progress.nodeId === null || nodeId === null);
    const other = this.peers.find((candidate) => candidate !== peer && isSame(candidate));
    if (other === undefined) return null;
    peer.forgetIdentity();
    return `it is the same node as ${other.id}`;
  }
}
