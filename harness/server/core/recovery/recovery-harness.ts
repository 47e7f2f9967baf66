/**
 * Test harness for recovery. The test plays the secondaries, and each outgoing request becomes a
 * transcript line.
 */

import assert from 'node:assert/strict';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import { ListedVoters } from '../../../../src/lib/server/core/election/listed-voters.ts';
import { Membership } from '../../../../src/lib/server/core/election/membership.ts';
import { Applier } from '../../../../src/lib/server/core/log/apply.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { Recovery } from '../../../../src/lib/server/core/recovery/recovery.ts';
import type { LogEvent } from '../../../../src/lib/server/core/rejection.ts';
import { REQUEST_TIMED_OUT } from '../../../../src/lib/server/core/replication/peer-ports.ts';
import type {
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
  PrepareReply,
} from '../../../../src/lib/server/core/rpc.ts';
import { FixedVoters } from '../../../../src/lib/server/core/voters.ts';
import { messagesOf } from '../../support.ts';
import { frameOf } from '../fixtures.ts';
import { ManualDisk } from '../log/manual-disk.ts';
import { MASTER } from '../master-harness.ts';
import { Transcript } from '../transcript.ts';

/**
 * The reason reported when too few nodes have responded. Example arguments: `s1 and s2 do`, 1, 3.
 */
export function tooFew(nodes: string, responded: number, required: number): string {
  const count = `${responded} of ${required} required nodes have responded`;
  return `${nodes} not respond; ${count}, including the master`;
}

/**
 * The reason reported when an unresponsive node may have acknowledged entries. Example arguments:
 * `s1`, `m and s2`.
 */
export function missing(nodes: string, incomplete: string): string {
  const verb = nodes.includes(' and ') ? 'do' : 'does';
  const may = `${nodes} ${verb} not respond and may store messages that were acknowledged`;
  return `${may}; ${incomplete} may lack some of them`;
}

interface Options {
  /** Whether recovery waits for a quorum; true by default. */
  readonly needsQuorum?: boolean;
  /** Whether the node is a candidate in an election. */
  readonly isElection?: boolean;
}

/**
 * The master is `m`. Its secondaries are `s0`, `s1` and so on, with bootIds `boot-0`, `boot-1` and
 * so on.
 */
export class RecoveryHarness extends Transcript {
  readonly disk = new ManualDisk();
  readonly replica = new ConsumerReplica(this.disk);
  readonly logEvents: LogEvent[] = [];
  readonly recovery: Recovery;
  /** The fields of the `recovered` event; null before it. */
  adopted: LogEvent['fields'] | null = null;

  constructor(count: number, { needsQuorum = true, isElection = false }: Options = {}) {
    super();
    const logEvent = (event: LogEvent) => {
      if (event.event !== 'recovered') return void this.logEvents.push(event);
      this.adopted = event.fields;
      const { logId, epoch, writer, adoptedFrom, rule } = event.fields;
      this.record(`recovered ${logId}/${epoch}/${writer} from ${adoptedFrom} by ${rule}`);
    };
    const peers = Array.from({ length: count }, (_, index) => {
      const ask = ({ prepare }: Pick<HeartbeatRequest, 'prepare'>) => {
        const what = prepare && `prepare ${prepare.logId}/${prepare.epoch}/${prepare.writer}`;
        this.record(`${what ?? 'poll'} of ${index}`);
      };
      return { id: `s${index}`, sendHeartbeat: ask, pollEnded() {}, begin() {} };
    });
    const members = [{ id: 'm' }, ...peers].map(({ id }) => ({ id, url: `http://${id}` }));
    const election = {
      members,
      addresses: members,
      ownUrl: null,
      membersDigest: '',
      timeoutMs: 3000,
      heartbeatIntervalMs: 1000,
    };
    const { replica } = this;
    const membership = new Membership(election, { id: 'm', bootId: 'boot-m' }, replica, logEvent);
    const fetchLog = (secondary: number, fetch: number, from: number) =>
      this.record(`fetch #${fetch} of ${secondary} from ${from}`);
    const fetchTable = (secondary: number) => this.record(`fetch consumers of ${secondary}`);
    const config = { ...MASTER, nodeId: 'm', newLogId: 'NEW', writer: 'W' };
    this.recovery = new Recovery(config, {
      replica,
      applier: new Applier(replica, 'boot-m', logEvent),
      voters: isElection
        ? new ListedVoters(membership, false)
        : new FixedVoters(replica, needsQuorum),
      peers,
      effects: { fetchLog, fetchTable, logEvent },
      tookOver() {},
      failed: (reason) => this.record(`retry later: ${reason}`),
    });
  }

  /** Gives the node a complete log with these entries. */
  withCompleteLog(logId: string, ...entries: [epoch: number, text: string][]): this {
    this.withPartialLog(logId, ...entries);
    this.replica.becomeComplete();
    return this;
  }

  /** Gives the node an incomplete log with these entries. */
  withPartialLog(logId: string, ...entries: [epoch: number, text: string][]): this {
    this.replica.begin(logId);
    for (const [epoch, text] of entries) {
      this.replica.promise({ epoch, writer: '' });
      this.replica.append(packMessages([text]), { epoch, writer: '' }, []);
    }
    return this;
  }

  begin(): this {
    this.recovery.tick(0, () => 0);
    return this;
  }

  /** Asserts that the only action was to schedule a retry, for this reason. */
  gaveUp(reason: string): this {
    return this.did(`retry later: ${reason}`);
  }

  empty(secondary: number): this {
    return this.plainReply(secondary, null, 0, 0);
  }

  /** The secondary reports this log, epoch and length, without a prepare reply. */
  plainReply(secondary: number, logId: string | null, epoch: number, length: number): this {
    const node = { nodeId: `s${secondary}`, bootId: `boot-${secondary}` };
    return this.#respond(secondary, { ...node, logId, epoch, length, prepareReply: null });
  }

  /** The secondary replies to a poll. By default it is complete if it has entries. */
  pollReply(
    secondary: number,
    logId: string | null,
    epoch: number,
    length: number,
    prepareReply: Partial<PrepareReply> = {},
  ): this {
    const lastEpoch = length === 0 ? 0 : epoch;
    return this.prepareReply(secondary, logId, epoch, length, {
      writer: '',
      lastEpoch,
      ...prepareReply,
    });
  }

  /** The secondary promises writer W. By default its last entry is from the previous epoch. */
  prepareReply(
    secondary: number,
    logId: string | null,
    epoch: number,
    length: number,
    {
      bootId = `boot-${secondary}`,
      ...prepareReply
    }: Partial<PrepareReply> & { bootId?: string } = {},
  ): this {
    const defaults = {
      writer: 'W',
      lastEpoch: length === 0 ? 0 : epoch - 1,
      lastWriter: '',
      isLogMatched: false,
      isComplete: length > 0,
    };
    const state = { nodeId: `s${secondary}`, bootId, logId, epoch, length };
    return this.#respond(secondary, { ...state, prepareReply: { ...defaults, ...prepareReply } });
  }

  /** The requests to these secondaries time out, so they may still be running. */
  timeOut(...secondaries: number[]): this {
    for (const secondary of secondaries) this.#respond(secondary, REQUEST_TIMED_OUT);
    return this;
  }

  /** The secondary is down: the connection is refused. */
  down(secondary: number): this {
    return this.#respond(secondary, 'refused', true);
  }

  #respond(secondary: number, outcome: HeartbeatResponse | string, isDown = false): this {
    this.recovery.pollEnded(secondary, outcome, isDown, 0);
    return this;
  }

  /**
   * Delivers a fetched frame and asserts that it is accepted. Each letter is one message; the first
   * frame carries `epochs`, such as `1@1 8@3`.
   */
  accepts(...frame: Parameters<RecoveryHarness['deliver']>): this {
    assert.equal(this.deliver(...frame), true);
    return this;
  }

  /** Delivers a fetched frame and asserts that it ends the fetch. */
  rejects(...frame: Parameters<RecoveryHarness['deliver']>): this {
    assert.equal(this.deliver(...frame), false);
    return this;
  }

  deliver(fetch: number, from: number, texts: string, epochs?: string, other: Partial<Frame> = {}) {
    const { epoch = 9, writer = 'W', ...rest } = other;
    const frame = frameOf(`${epoch}${writer}`, from, [...texts], epochs ? { epochs } : {});
    return this.recovery.fetched(fetch, { ...frame, logId: this.replica.logId ?? '', ...rest });
  }

  endFetch(fetch: number, reason: string | null = null): this {
    this.recovery.fetchEnded(fetch, reason, 0);
    return this;
  }

  text(): string {
    return messagesOf(this.replica.log).join('');
  }

  expectLog(text: string): this {
    assert.equal(this.text(), text);
    return this;
  }
}
