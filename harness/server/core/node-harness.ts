/**
 * Test harness for member `b` of the cluster a, b, c. The test drives its clock, its disk and the
 * other members. Each outgoing request becomes a transcript line, such as `poll a`,
 * `prepare a L/2`, `heartbeat a` or `probe a`.
 */

import assert from 'node:assert/strict';
import type { WriteConcern } from '../../../src/lib/protocol/appends/write-concern-value.ts';
import { Coordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import type { AppendRequest } from '../../../src/lib/server/core/appends.ts';
import type { WaitEnd } from '../../../src/lib/server/core/concerns/write-concern.ts';
import type { HandoverEnd } from '../../../src/lib/server/core/election/handover.ts';
import type { ChangeRequest } from '../../../src/lib/server/core/election/member-changes.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { ServiceHost } from '../../../src/lib/server/core/master-service.ts';
import { firstDisk, type MemberList } from '../../../src/lib/server/core/member-list.ts';
import { Node } from '../../../src/lib/server/core/node.ts';
import type { NodeConfig } from '../../../src/lib/server/core/node-ports.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type {
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
  Prepare,
  Sender,
} from '../../../src/lib/server/core/rpc.ts';
import { frameOf } from './fixtures.ts';
import { ManualDisk } from './log/manual-disk.ts';
import { BaseHarness, MASTER } from './master-harness.ts';

export const MEMBERS = 'digest';
interface Options {
  /** The node's id; `a` is the first member. */
  readonly id?: string;
  /** The entries of its log, all from epoch 1. */
  readonly texts?: readonly string[];
  /** Whether the node has a log and has lost nothing. */
  readonly isComplete?: boolean;
  /** Whether writes become durable only when the test syncs the disk. */
  readonly hasDisk?: boolean;
  readonly config?: Partial<NodeConfig>;
}

export class NodeHarness extends BaseHarness {
  readonly node: Node;
  readonly disk = new ManualDisk();
  readonly replica: ConsumerReplica;
  override random = 0;

  constructor(
    { id = 'b', texts = [], isComplete = true, hasDisk = false, config = {} }: Options = {},
    replica?: ConsumerReplica,
  ) {
    super(['a', 'b', 'c'].filter((member) => member !== id));
    this.replica = replica ?? new ConsumerReplica(hasDisk ? this.disk : undefined);
    if (replica === undefined && (texts.length > 0 || isComplete)) {
      this.replica.begin('L');
      this.replica.promise({ epoch: 1, writer: 'W' });
      this.replica.beginEpoch({ epoch: 1, writer: 'W' });
      if (texts.length > 0) this.replica.append(packMessages(texts), { epoch: 1, writer: 'W' }, []);
      if (isComplete) this.replica.becomeComplete();
      this.disk.sync();
    }
    let candidacies = 0;
    const members = ['a', 'b', 'c'].map((member) => ({ id: member, url: `http://${member}` }));
    const secondaries = members.filter((member) => member.id !== id);
    const all: NodeConfig = {
      nodeId: id,
      bootId: `${id}/1`,
      faults: { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 },
      master: { ...MASTER, nodeId: id, secondaries, waitingMax: 2, readerExpiryMs: 5000 },
      newWriterId: () => {
        candidacies += 1;
        return `${id}${candidacies}`;
      },
      election: {
        members,
        addresses: members,
        ownUrl: null,
        membersDigest: MEMBERS,
        timeoutMs: 3000,
        heartbeatIntervalMs: 1000,
      },
      ...config,
    };
    const createService = (host: ServiceHost) => new Coordinator(this.replica, host);
    this.node = new Node(
      { ...all, master: all.master && { createService, ...all.master } },
      {
        ...this.effects,
        probe: (member) => this.record(`probe ${member}`),
      },
      this.replica,
    );
  }

  get master(): Master {
    return this.node.master as Master;
  }

  tick(now: number): this {
    this.now = now;
    this.node.tick(now, () => this.random);
    return this;
  }

  is(role: Node['role']): this {
    assert.equal(this.node.role, role);
    return this;
  }

  /** Asserts which member the node considers the master; null for none. */
  follows(id: string | null): this {
    assert.equal(this.node.masterAt(this.now)?.id ?? null, id);
    return this;
  }

  /** Returns and clears the names of the log events so far. */
  takeEvents(): string[] {
    return this.logEvents.splice(0).map(({ event }) => event);
  }

  // --- incoming requests -------------------------------------------------------------------------

  /**
   * Delivers a heartbeat request from another member, or from an anonymous caller if `from` is
   * null.
   */
  request(
    from: Partial<Sender> | null,
    prepare: Prepare | null,
    more: Partial<HeartbeatRequest> = {},
  ): ReturnType<Node['heartbeat']> {
    const sender = { id: 'a', bootId: `${from?.id ?? 'a'}/1`, members: MEMBERS, ...from };
    const request = { prepare, bootId: null, completeFrom: null, committed: 0, ...more };
    const signed = from === null ? request : { ...request, sender };
    return this.node.heartbeat(signed, this.now, () => this.random);
  }

  /** Delivers a heartbeat from a master. */
  heartbeat(epoch: number, more: Partial<HeartbeatRequest> = {}, id = 'a'): this {
    this.request({ id }, { logId: 'L', epoch, writer: `${id}${epoch}` }, more);
    return this;
  }

  /** The master that the node reports to an anonymous poll. */
  reportedMaster(): HeartbeatResponse['master'] {
    const response = this.request(null, null);
    assert.ok(!('kind' in response));
    return response.master;
  }

  /**
   * Delivers a candidate's prepare. Returns the master that the node reports instead of promising,
   * or null.
   */
  prepareFrom(
    id: string,
    epoch: number,
    more: Partial<HeartbeatRequest> = {},
    from: Partial<Sender> = {},
  ): string | null {
    const prepare = { logId: 'L', epoch, writer: `${id}${epoch}` };
    const response = this.request({ id, ...from }, prepare, { isCandidate: true, ...more });
    assert.ok(!('kind' in response));
    return response.master?.id ?? null;
  }

  /**
   * Delivers a master's frame with its epoch list. Returns `ack`, the problem, or '' while the ack
   * is pending.
   */
  receives(epoch: number, more: Partial<Frame> = {}, id = 'a'): string {
    let result = '';
    const from = this.replica.log.length + 1;
    const by = `${epoch}${id}${epoch}`;
    const frame = { ...frameOf(by, from, [], { epochs: `1W@1 ${by}@${from}` }), ...more };
    this.node.receive(frame, [1, 1], this.now, (response) => {
      result = response.kind === 'ack' ? 'ack' : response.problem;
    });
    return result;
  }

  // --- incoming responses ------------------------------------------------------------------------

  /** Delivers a member's response to the pending request of this candidate or master. */
  reply(
    id: string,
    length: number,
    more: Partial<HeartbeatResponse> & { isComplete?: boolean } = {},
  ): this {
    const { isComplete = true, bootId = `${id}/1`, ...other } = more;
    const prepare = this.requests.get(id)?.prepare ?? { epoch: 1, writer: 'W' };
    const prepareReply = {
      writer: prepare.writer,
      lastEpoch: 1,
      lastWriter: 'W',
      isLogMatched: this.master?.leadership !== null,
      isComplete,
    };
    const state = { nodeId: id, bootId, logId: 'L', epoch: prepare.epoch, length };
    const { list } = this.requests.get(id) ?? {};
    const disk = isComplete ? firstDisk(id) : `disk ${bootId}`;
    const membership = { members: MEMBERS, disk, ...(list && { list }) };
    const response = { ...state, ...membership, prepareReply, ...other };
    this.master.heartbeatReceived(this.peers.indexOf(id), response, this.now);
    return this;
  }

  /** Lets the election timeout expire, and elects the node with the vote of `a`. */
  elected(): this {
    this.tick(this.now).tick(this.now + 3000);
    this.reply('a', this.replica.log.length);
    this.reply('a', this.replica.log.length);
    assert.equal(this.node.role, 'master');
    return this;
  }

  /** Joins a read replica, which has the whole log if `isCaughtUp`. */
  joined(id: string, isCaughtUp = true): this {
    assert.equal(this.master.join({ id, url: `http://${id}` }, this.now), null);
    this.peers.push(id);
    const length = isCaughtUp ? this.replica.log.length : 0;
    const reader = { isComplete: false };
    for (let round = 0; round < 2; round += 1) this.tick(this.now).reply(id, length, reader);
    return this.ack(id, length);
  }

  /** Requests that `id` be added to or removed from the members. `ends` collects the outcome. */
  setMember(id: string, isMember: boolean): { ends: unknown[]; request: ChangeRequest } {
    const ends: unknown[] = [];
    const onEnd = (end: MemberList | Rejection) =>
      ends.push('kind' in end ? end.problem : end.members.map((member) => member.id).join(''));
    const request = { id, isMember, onEnd };
    const rejection = this.master.changeMembers(request, this.now);
    if (rejection !== null) ends.push(rejection.problem);
    this.tick(this.now);
    return { ends, request };
  }

  // --- clients -----------------------------------------------------------------------------------

  append(
    text: string,
    w: WriteConcern = 'majority',
    terms: Pick<Partial<AppendRequest>, 'key' | 'expectedLength'> = {},
  ): string[] {
    const ends: string[] = [];
    const deadline = Number.POSITIVE_INFINITY;
    const request = { messages: packMessages([text]), w, key: null, deadline, ...terms };
    const outcome = this.master.append(request, this.now, (end: WaitEnd) => ends.push(end));
    if (outcome.kind === 'rejected') ends.push(outcome.problem);
    else if (typeof outcome.wait === 'string') ends.push(outcome.wait);
    this.node.master?.flush(this.now);
    return ends;
  }

  /** Requests an accept-loss recovery. Returns the array that collects the outcome. */
  acceptLoss(ends: unknown[] = []): unknown[] {
    const random = () => this.random;
    this.node.acceptLoss(this.now, random, (end) => ends.push(end));
    return ends;
  }

  handOver(to: string | null): HandoverEnd[] {
    const ends: HandoverEnd[] = [];
    this.node.handOver(to, this.now, (end) => ends.push(end));
    return ends;
  }
}
