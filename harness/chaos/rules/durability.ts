/**
 * Decides which acknowledged entries must be in the final log.
 *
 * The guarantee: an entry that a majority has acknowledged is never lost within the fault model.
 * That is, at most majority - 1 nodes have lost their memory at once, and only one fixed master
 * runs at a time. A paused, slow or partitioned node does not justify a loss.
 *
 * For a smaller `w`, or outside the fault model, elected masters guarantee nothing. With a fixed
 * master in memory, an entry may then be lost only if every node in its receipt has since lost its
 * memory or been unreachable during a recovery. With a fixed master on disk, it is never lost.
 *
 * Every node stores a prefix of the master's log, so a receipt for seq 9 renews the guarantee for
 * seqs 1 to 8. Without that, a run in which every node dies once would guarantee nothing. Each
 * recovery therefore has a watermark: the last seq for which a receipt from an earlier incarnation
 * lists a node that has stayed up and reachable ever since. Up to the watermark, the new master
 * must have every entry that the old one had.
 */
import {
  type Append,
  type History,
  isAckedByMajority,
  type Read,
  type Receipt,
  type Recovery,
} from '../history.ts';

/**
 * Whether the faults stayed within the fault model for changes committed at `at`, from the last
 * convergence before `at` up to `until`.
 */
export function isWithinFaultModel(
  { agreements, voids }: History,
  at: number,
  until = Number.POSITIVE_INFINITY,
): boolean {
  const since = agreements.findLast((moment) => moment <= at) ?? 0;
  return !voids.some((moment) => moment >= since && moment <= until);
}

export class Durability {
  readonly #history: History;
  /** By master incarnation after the first: the last seq that it must recover. */
  readonly #watermarks = new Map<number, number>();
  /** By seq and text: the last incarnation of the master that returned this entry. */
  readonly #shownIn = new Map<string, number>();

  constructor(history: History) {
    this.#history = history;
    const { recoveries, reads, master } = history;
    for (const recovery of recoveries) {
      this.#watermarks.set(recovery.incarnation, this.#findWatermark(recovery));
    }
    for (const { node, incarnation, from, texts } of reads) {
      for (const [index, text] of node === master ? texts.entries() : []) {
        const entry = `${from + index} ${text}`;
        this.#shownIn.set(entry, Math.max(incarnation, this.#shownIn.get(entry) ?? 0));
      }
    }
  }

  /** The append's first receipt that the final log must match; null if the append may be lost. */
  strictReceipt(append: Append): Receipt | null {
    const stored = append.receipts.filter(({ acked }) => acked.length > 0);
    const { mode, master } = this.#history;
    const isStrict = (receipt: Receipt) =>
      this.isCommitted(append, receipt) ||
      (master !== null && (mode === 'disk' || this.#survives(append, receipt)));
    return stored.find(isStrict) ?? null;
  }

  /** Whether the majority guarantee covers this receipt. */
  isCommitted({ firstSentAt }: Append, receipt: Receipt): boolean {
    return isAckedByMajority(receipt) && this.isWithinFaultModel(firstSentAt);
  }

  isWithinFaultModel(at: number, until?: number): boolean {
    return isWithinFaultModel(this.#history, at, until);
  }

  /** The majority and linearizable reads that the guarantee covers. */
  committedReads(): Read[] {
    return this.#history.reads.filter(
      ({ concern, at }) => concern !== 'local' && this.isWithinFaultModel(at),
    );
  }

  /**
   * The reads whose epoch identifies their log. With elections this excludes local reads, because
   * two elected masters may share an epoch.
   */
  readsByEpoch(): Read[] {
    const { reads, master } = this.#history;
    return reads.filter(({ concern }) => master !== null || concern !== 'local');
  }

  /**
   * Whether a node may have truncated entries by this time, because a new master had a shorter log.
   */
  mayHaveTruncated(at: number): boolean {
    const { master, recoveries } = this.#history;
    return master === null || recoveries.some(({ from }) => from < at);
  }

  #survives({ texts }: Append, { seq, incarnation }: Receipt): boolean {
    const last = seq + texts.length - 1;
    const since = Math.max(incarnation, this.#shownIn.get(`${last} ${texts.at(-1)}`) ?? 0);
    return [...this.#watermarks].every(([later, mark]) => later <= since || last <= mark);
  }

  /**
   * The last seq for which a receipt from an earlier incarnation lists a secondary that still
   * stored the entry during this recovery.
   */
  #findWatermark({ incarnation, to }: Recovery): number {
    const { nodes, master, recoveries, kills, outages, appends } = this.#history;
    const secondaries = nodes.filter((node) => node !== master);
    const memories = secondaries.map((node) => {
      const missed = recoveries.filter(
        (recovery) =>
          recovery.incarnation <= incarnation &&
          outages.some(
            (outage) =>
              outage.node === node && outage.from <= recovery.to && outage.to >= recovery.from,
          ),
      );
      const deaths = kills.filter((kill) => kill.node === node && kill.from <= to);
      const diedAt = Math.max(-1, ...deaths.map((kill) => kill.to));
      return { node, missedBy: missed.at(-1)?.incarnation ?? 0, diedAt };
    });
    const receipts = appends.flatMap((append) =>
      append.receipts.filter(
        (receipt) =>
          receipt.incarnation < incarnation &&
          memories.some(
            ({ node, missedBy, diedAt }) =>
              receipt.acked.includes(node) &&
              receipt.incarnation >= missedBy &&
              this.#storedSince(append, receipt) > diedAt,
          ),
      ),
    );
    return receipts.reduce((max, { seq, count }) => Math.max(max, seq + count - 1), 0);
  }

  /**
   * The latest time at which the nodes in the receipt are known to have stored the entry. The time
   * of the receipt is too late: a node may have acknowledged the entry and died while the client
   * waited for other nodes. The master detects that loss only when the node's next incarnation
   * responds, which happens before the cluster converges again.
   */
  #storedSince({ firstSentAt }: Append, { at }: Receipt): number {
    return Math.max(firstSentAt, this.#history.agreements.findLast((moment) => moment <= at) ?? 0);
  }
}
