/** Checks what a master decides about the appends of one request, and the results that it returns. */
import type { Accepted, AppendRequest } from '../../../src/lib/server/core/appends.ts';
import type { WaitEnd } from '../../../src/lib/server/core/concerns/write-concern.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import type { PlacementRejection, StoredAppends } from '../../../src/lib/server/core/placement.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type { Connection } from '../clients/append-attempt.ts';
import type { AppendClient } from '../clients/append-client.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { SentAppends } from './checker.ts';
import { must, mustEqual } from './invariant-ids.ts';
import { textAt } from './log-checks.ts';
import { nodesRequiredBy } from './oracle.ts';

/** Rejections that concern one append, and not the others of its request. */
const ABOUT_ONE_APPEND = ['conflict', 'idempotency-key-reused', 'content-too-large'];
/** Rejections that a newer master may not share. */
const ABOUT_THE_LOG = [
  'length-differs',
  'precondition-failed',
  'conflict',
  'input-expired',
  'w-exceeds-cluster',
];

/** A leadership check would change the order of events in the seeds without workloads. */
export function needsLeadershipCheck(world: World, node: Node): boolean {
  return node.members !== null && world.tags !== null;
}

export class AttemptChecks {
  readonly #world: World;
  readonly #client: AppendClient;
  readonly #connection: Connection;
  readonly #machine: Machine;
  readonly #afterKey: string | null;
  /** The number of the request on its connection. */
  readonly #number: number;
  /** By the index of an append: what the master has decided. */
  readonly #accepted = new Map<number, Accepted>();
  #generatedKey: string | null = null;
  /** Whether a majority has confirmed the master since the request arrived. */
  #isConfirmed = false;
  /** The master's state when the request was placed. */
  #placed = { deadline: 0, nodes: 0, isAtWaiterLimit: false, hasPredecessor: false };

  constructor(world: World, client: AppendClient, connection: Connection, afterKey: string | null) {
    this.#world = world;
    this.#client = client;
    this.#connection = connection;
    this.#machine = connection.machine;
    this.#afterKey = afterKey;
    connection.sent += 1;
    this.#number = connection.sent;
  }

  confirmed(): void {
    this.#isConfirmed = true;
  }

  placing(deadline: number): void {
    const { activeMaster, keys } = this.#machine.node;
    const { nodes = 0, isAtWaiterLimit = false } = activeMaster ?? {};
    const hasPredecessor = this.#afterKey === null || keys.find(this.#afterKey) !== undefined;
    this.#placed = { deadline, nodes, isAtWaiterLimit, hasPredecessor };
  }

  /** Checks one call of `Master.append`, for the appends from index `at`. */
  decided(
    at: number,
    request: AppendRequest,
    outcome: Accepted | Rejection,
    before: { readonly length: number; readonly status: string },
  ): void {
    const { id, node } = this.#machine;
    const { texts, keys } = this.#client;
    const isInOrder = this.#connection.placed <= this.#number;
    must('appends-in-order', isInOrder, `${id}: a later request has overtaken ${texts[0]}`);
    this.#connection.placed = this.#number;
    const count = request.keys?.length ?? 1;
    if (outcome.kind === 'rejected') {
      const message = `${id}: ${outcome.problem}`;
      must('rejection-has-no-effect', node.log.length === before.length, message);
      if (count === 1) this.#checkCause(this.#select(at, 1), outcome);
      return;
    }
    const isReady = ['ok', 'degraded'].includes(before.status) || outcome.isDuplicate;
    must('appends-need-quorum', isReady, `${id}: accepted an append while ${before.status}`);
    const message = `${id}: ${texts[0]} is stored without ${this.#afterKey}`;
    must('appends-in-order', this.#placed.hasPredecessor, message);
    if (keys.length === 0) this.#generatedKey = request.key;
    if (count === 1) this.#checkAccepted(at, outcome);
    else {
      mustEqual('receipt-is-exact', outcome.count, count, `${id}: the message count is wrong`);
      for (let i = 0; i < count; i += 1)
        this.#checkAccepted(i, { ...outcome, seq: outcome.seq + i, count: 1 });
    }
  }

  #checkCause({ texts, unless, delivery }: SentAppends, rejection: Rejection): void {
    const { id, node } = this.#machine;
    if (rejection.problem === 'conflict') {
      must('condition-holds', unless !== null, `${id}: a conflict without a condition`);
      this.#world.tags?.conflicted(this.#machine, unless, rejection);
    }
    if (rejection.problem === 'input-expired' && delivery?.logId === node.logId) {
      const hasCause = delivery.id.seq < node.log.start && delivery.model.resetKeys.length > 0;
      must('results-follow-inputs', hasCause, `${id}: '${texts[0]}' is dropped without a cause`);
      this.#world.reached('replayed-result-dropped');
    }
    if (rejection.problem !== 'idempotency-key-reused') return;
    const isOther = textAt(node.log, rejection.seq) !== texts[0];
    must('receipt-is-exact', isOther, `${id}: the retry of ${texts[0]} counts as a reused key`);
  }

  #checkAccepted(at: number, accepted: Accepted): void {
    const { id, node } = this.#machine;
    const { log } = node;
    const { seq, count, w, isDuplicate } = accepted;
    const sent = this.#select(at, 1);
    const { texts, unless } = sent;
    const { expectedLength, isPreconditionMet, messageBytesMax } = this.#client.plan;
    this.#accepted.set(at, accepted);
    this.#world.checker.emit('appended', this.#machine, sent, accepted);
    const { nodes } = node.master as Master;
    // An elected master acknowledges a duplicate or a conditional append only at a majority.
    const isConditional = unless !== null || expectedLength !== null || isPreconditionMet !== null;
    const needsMajority = (isDuplicate || isConditional) && node.members !== null;
    const least = needsMajority ? nodesRequiredBy('majority', nodes) : 1;
    const expected = [texts.length, Math.max(least, nodesRequiredBy(this.#client.w, nodes))];
    const message = `${id}: the receipt has the wrong message count, or the wrong node count for w=${this.#client.w}`;
    mustEqual('receipt-is-exact', [count, w], expected, message);
    // The first entries of a retried append may have been trimmed.
    const isPresent = texts.every(
      (text, i) => seq + i < log.start || textAt(log, seq + i) === text,
    );
    must(
      'receipt-is-exact',
      isPresent,
      `${id}: ${texts} is not at seq ${seq}, as the receipt claims`,
    );
    const fits = texts.every((text) => text.length <= messageBytesMax);
    must('bounded', fits, `${id}: ${texts} exceeds the limit for a message`);
    if (isDuplicate) return;
    const isMet = isPreconditionMet !== false && (expectedLength ?? seq - 1) === seq - 1;
    must('condition-holds', isMet, `${id} appended ${texts[0]} although its precondition fails`);
    const isAtomic = unless === null || count === 1 || sent.keyAt(0) !== null;
    must('keyed-append-atomic', isAtomic, `${id}: the conditional batch ${texts} has no key`);
  }

  stored({ at, count, accepted, master }: StoredAppends, end: WaitEnd): void {
    const { id, clock } = this.#machine;
    const { seq, w, isDuplicate } = accepted;
    const { deadline, nodes, isAtWaiterLimit } = this.#placed;
    for (let i = 0; i < count; i += 1) {
      const own = this.#accepted.get(at + i);
      // `majority` and `all` follow the size of the cluster.
      const isSameW = own?.w === w || master.nodes !== nodes || typeof this.#client.w !== 'number';
      const isOwn = own?.seq === seq + i && own.isDuplicate === isDuplicate && isSameW;
      must('receipt-is-exact', isOwn, `${id}: append ${at + i} has the receipt of another`);
    }
    // The waits of its own request may use up the limit, after which a new append is pending.
    const mayEndEarly =
      master.nodes !== nodes || w > nodes || (master.isAtWaiterLimit && !isAtWaiterLimit);
    const isEarly = end === 'timeout' && clock < deadline && !mayEndEarly;
    must(
      'waits-complete',
      !isEarly,
      `${id}: the wait for seq ${seq} timed out before its deadline`,
    );
    if (end !== 'acked') return;
    this.#world.checker.emit('clientAcked', this.#machine, this.#select(at, count), accepted);
    if (w > 1) this.#world.reached('acked-by-others');
  }

  rejected(at: number, count: number, rejection: PlacementRejection): void {
    const { id, node } = this.#machine;
    const { problem } = rejection;
    const { texts } = this.#select(at, count);
    const isShared = count > 1 && ABOUT_ONE_APPEND.includes(problem);
    must('appends-are-independent', !isShared, `${id}: ${texts} share the rejection ${problem}`);
    const isStored = this.#accepted.get(at)?.isDuplicate === false;
    must('rejection-has-no-effect', !isStored, `${id}: ${texts} is stored, but gets ${problem}`);
    if (problem === 'content-too-large') {
      const isLarge = texts.some((text) => text.length > this.#client.plan.messageBytesMax);
      must('appends-are-independent', isLarge, `${id}: ${texts} is not too large`);
    }
    if (problem === 'out-of-order')
      must('appends-in-order', !this.#placed.hasPredecessor, `${id} has ${this.#afterKey}`);
    const { nodes } = this.#placed;
    const majority = nodesRequiredBy('majority', nodes);
    if (problem === 'idempotency-key-reused') {
      if (nodesRequiredBy(this.#client.w, nodes) >= majority) this.#checkCommitted(rejection);
    } else if (problem === 'conflict' && rejection.reason === 'match') {
      if (node.members !== null) this.#checkCommitted(rejection);
    } else if (ABOUT_THE_LOG.includes(problem) && needsLeadershipCheck(this.#world, node))
      must(
        'rejection-is-final',
        this.#isConfirmed,
        `${id} returned ${problem} without a leadership check`,
      );
  }

  #checkCommitted({ problem, seq }: { readonly problem: string; readonly seq: number }): void {
    const { id, node } = this.#machine;
    if (seq <= node.committed) return;
    // A wait ends just before the committed length advances.
    const holders = this.#world.checker.masters.findHolders(this.#machine, seq);
    const isCommitted =
      holders.length >= nodesRequiredBy('majority', (node.master as Master).nodes);
    const message = `${id} returned ${problem} at w=${this.#client.w}, but seq ${seq} is only on ${holders}`;
    must('rejection-is-final', isCommitted, message);
    this.#world.reached('rejection-waited-for-commit');
  }

  /** These appends of the request. */
  #select(at: number, count: number): SentAppends {
    const { texts, keys, isBulk, plan, operation } = this.#client;
    return {
      texts: isBulk ? texts.slice(at, at + count) : texts,
      isBulk,
      unless: plan.conditions[at] ?? null,
      delivery: plan.delivery,
      operation,
      keyAt: (index) => keys[isBulk ? at + index : 0] ?? this.#generatedKey,
    };
  }
}
