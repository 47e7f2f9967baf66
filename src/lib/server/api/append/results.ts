/** Encodes the results that `core/placement.ts` has decided, as receipts and problems. */

import { HttpProblem } from '../../../protocol/problems.ts';
import { newKey } from '../../../sdk/client/append/idempotency-key.ts';
import type { WaitEnd } from '../../core/concerns/write-concern.ts';
import type { PlacementClient, PlacementRejection, StoredAppends } from '../../core/placement.ts';
import { onImmediate } from '../../http/inbound/immediate-queue.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import type { Origin } from '../../http/trace.ts';
import { tooLarge } from '../../wire/append-body.ts';
import type { NodePort } from '../ports.ts';
import {
  type BulkAppend,
  countAppends,
  type LocalResult,
  type ResultSink,
  rejection,
} from './bulk-append.ts';
import { buildReceipt, receiptStatus, writeConcernError } from './receipt.ts';

/** How many results of one request are encoded in one turn of the event loop. */
const TURN_RESULTS_MAX = 500;

export class ResultEncoder implements PlacementClient<Origin> {
  readonly origin: Origin;
  /** The problem of the request's HTTP preconditions, if they are not met. */
  unmetPrecondition: HttpProblem | null = null;
  readonly #port: NodePort;
  readonly #sink: ResultSink;
  readonly #isBatch: boolean;
  readonly #messageBytesMax: number;
  /** Each encodes a result that is already decided. `flush` runs them. */
  readonly #decided: (() => LocalResult)[] = [];
  #isFlushScheduled = false;
  /** The number of appends whose result the sink lacks. */
  #remaining: number;

  constructor(port: NodePort, bulk: BulkAppend, sink: ResultSink, messageBytesMax: number) {
    this.origin = bulk.origin;
    this.#port = port;
    this.#sink = sink;
    this.#isBatch = bulk.isBatch;
    this.#messageBytesMax = messageBytesMax;
    this.#remaining = countAppends(bulk);
  }

  newKey(): string {
    return newKey();
  }

  onStored(appends: StoredAppends, end: WaitEnd): void {
    this.#decided.push(() => this.#encodeStored(appends, end));
  }

  onRejected(at: number, count: number, rejected: PlacementRejection): void {
    this.#decided.push(() => rejection(this.origin, at, count, this.toProblem(rejected)));
  }

  /** Encoding a result costs more than deciding it, so many results take several turns. */
  flush(): void {
    if (this.#isFlushScheduled) return;
    for (const encode of this.#decided.splice(0, TURN_RESULTS_MAX)) {
      const result = encode();
      this.#remaining -= result.count;
      this.#sink.add(result);
    }
    if (this.#decided.length === 0) {
      this.#sink.flush(this.#remaining === 0);
      return;
    }
    this.#isFlushScheduled = true;
    onImmediate(() => {
      this.#isFlushScheduled = false;
      this.flush();
    });
  }

  toProblem(rejected: PlacementRejection): HttpProblem {
    switch (rejected.problem) {
      case 'out-of-order':
        return new HttpProblem(
          'out-of-order',
          'the log has no append with the key in Log-After-Key; nothing was appended',
        );
      case 'precondition-failed':
        return this.unmetPrecondition as HttpProblem;
      case 'content-too-large': {
        const subject = this.#isBatch ? `'messages[${rejected.index}]'` : "'message'";
        return tooLarge(subject, rejected.bytes, this.#messageBytesMax);
      }
      case 'not-committed': {
        const reason = `this append conflicts with seq ${rejected.seq}, which is not committed yet`;
        return rejected.isElected
          ? toHttpProblem({ kind: 'rejected', problem: 'no-master', reason })
          : new HttpProblem('not-replicated', `${reason}; nothing was appended`);
      }
      default:
        return toHttpProblem(rejected);
    }
  }

  #encodeStored({ at, count, accepted, epoch, master }: StoredAppends, end: WaitEnd): LocalResult {
    const body = buildReceipt(master, accepted, epoch, this.#isBatch);
    if (end === 'acked' || end === 'timeout')
      return { at, count, status: receiptStatus(end, accepted.isDuplicate), body };
    return rejection(this.origin, at, count, writeConcernError(this.#port, master, end, body));
  }
}
