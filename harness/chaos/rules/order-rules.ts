/**
 * Checker rules for real-time order. They share one comparison: a fact states that the log had
 * reached a seq at some time, and an operation that started later must not claim a lower seq.
 *
 * This checks majority appends and linearizable reads for linearizability without a search. It is
 * sound because the log fixes the position of every append: the only order that could explain a
 * history is seq order, and a read of length L can only fall between appends L and L + 1. So it is
 * enough that this order agrees with real time.
 */

import { brief, type Finding, type History, type Read } from '../history.ts';
import type { Durability } from './durability.ts';

/** A fact or a claim. Only points with the same scope are compared. */
interface Point {
  readonly at: number;
  readonly seq: number;
  readonly what: string;
  readonly scope?: string;
}

function contradictions(name: string, facts: Point[], claims: Point[]): Finding[] {
  const byTime = (a: Point, b: Point) => a.at - b.at;
  const highest = new Map<string | undefined, Point>();
  facts.sort(byTime).reverse();
  return claims.sort(byTime).flatMap(({ at, seq, what, scope }) => {
    for (let fact = facts.at(-1); fact !== undefined && fact.at < at; fact = facts.at(-1)) {
      if (fact.seq > (highest.get(fact.scope)?.seq ?? 0)) highest.set(fact.scope, fact);
      facts.pop();
    }
    const known = highest.get(scope);
    if (known === undefined || known.seq <= seq) return [];
    const [then, now] = [known.at, at].map(Math.round);
    const detail = `at ${now} ms ${what}, seq ${seq}; at ${then} ms ${known.what}, seq ${known.seq}`;
    return [{ name, detail }];
  });
}

/** The send time and final seq of every append that is in the log. */
function collectSends({ appends }: History, seqOf: ReadonlyMap<string, number>): Point[] {
  return appends.flatMap(({ texts, firstSentAt }) => {
    const seq = seqOf.get(texts[0] as string);
    return seq === undefined ? [] : [{ at: firstSentAt, seq, what: `${brief(texts[0])} was sent` }];
  });
}

/** When a client first saw each epoch; 0 for the first epoch. */
function findEpochsSeenAt({ appends }: History): Map<number, number> {
  const seenAt = new Map<number, number>();
  for (const { epoch, at } of appends.flatMap(({ receipts }) => receipts))
    seenAt.set(epoch, Math.min(at, seenAt.get(epoch) ?? at));
  return seenAt.set(Math.min(...seenAt.keys()), 0);
}

/** If an append returned before another was sent, it comes first in the log. */
export function reorders(history: History, seqOf: ReadonlyMap<string, number>): Finding[] {
  const epochsSeenAt = findEpochsSeenAt(history);
  const responses = history.appends.flatMap(({ texts, receipts, firstSentAt }) => {
    const seq = seqOf.get(texts[0] as string);
    // An entry that was lost before its acknowledgement may get the same seq again in a later epoch.
    const last = receipts.findLast((receipt) => receipt.seq === seq);
    const first = receipts.find((receipt) => receipt.seq === seq && receipt.epoch === last?.epoch);
    if (first === undefined) return [];
    const { takenAt = first.at } = first;
    // After the headers of a bulk response, a forwarding member may resend the append: to the next
    // master, or to the same one if an outage has failed an attempt.
    const isNextMaster = takenAt < (epochsSeenAt.get(first.epoch) as number);
    const mayHaveFailed =
      history.master === null &&
      first.mayBeForwarded &&
      history.outages.some(({ from, to }) => from <= first.at && to >= firstSentAt);
    const at = isNextMaster || mayHaveFailed ? first.at : takenAt;
    return [{ seq: first.seq, at, what: `${brief(texts[0])} got its seq` }];
  });
  return contradictions('reorder', responses, collectSends(history, seqOf));
}

/** The limit for a response that should be immediate, in ms. It allows for slow machines. */
const DELAY_MAX_MS = 2000;

/**
 * An append whose result is already known gets its response immediately, even if others in its bulk
 * request wait. This holds unless the master restarted or was frozen, or a node was killed.
 */
export function delayedResponses({
  knowns,
  kills,
  outages,
  recoveries,
  master,
}: History): Finding[] {
  // With elections, the master may have changed.
  if (master === null) return [];
  const stops = outages.filter(({ node }) => node === master);
  return knowns.flatMap(({ what, since, sentAt, at }) => {
    const isExcused =
      [...kills, ...recoveries].some(({ from, to }) => from <= at && to >= since) ||
      stops.some(({ from, to }) => from <= at && to >= sentAt);
    if (isExcused || at - sentAt <= DELAY_MAX_MS) return [];
    return [
      {
        name: 'delayed response',
        detail: `the response to ${what} took ${Math.round(at - sentAt)} ms`,
      },
    ];
  });
}

/** Within one incarnation and epoch, neither a node's log nor its committed prefix shrinks. */
export function nonMonotonicReads(durability: Durability): Finding[] {
  const points = durability
    .readsByEpoch()
    .map(({ node, incarnation, epoch, concern, sentAt, at, length }) => {
      const scope = `${node} ${incarnation} ${epoch} ${concern === 'local'}`;
      return {
        scope,
        sentAt,
        at,
        seq: length,
        what: `${node} reported its length (epoch ${epoch})`,
      };
    });
  const claims = points.map((point) => ({ ...point, at: point.sentAt }));
  return contradictions('non-monotone read', points, claims);
}

/**
 * A node listed in `acked` returns the entry to every later read in the same incarnation and epoch.
 */
export function falseAcks({ appends, kills, master }: History, durability: Durability): Finding[] {
  const endsOf = (node: string, isCounted: (kill: History['kills'][number]) => boolean) =>
    kills.filter((kill) => kill.node === node && isCounted(kill)).length;
  // A second fixed master starts without a kill, and has the old epoch until it has recovered.
  const masterIn = (node: string, incarnation: number) => (node === master ? incarnation : '');
  const acks = appends.flatMap(({ receipts, firstSentAt }) =>
    receipts.flatMap(({ acked, epoch, seq, count, at, incarnation }) =>
      acked.map((node) => ({
        scope: `${node} ${epoch} ${endsOf(node, ({ to }) => to <= firstSentAt)} ${masterIn(node, incarnation)}`,
        seq: seq + count - 1,
        at,
        what: `a receipt listed ${node}`,
      })),
    ),
  );
  const shown = durability
    .readsByEpoch()
    .filter(({ concern }) => concern === 'local')
    .map(({ node, incarnation, epoch, length, sentAt, at }) => ({
      scope: `${node} ${epoch} ${endsOf(node, ({ from }) => from <= at)} ${masterIn(node, incarnation)}`,
      seq: length,
      at: sentAt,
      what: `a read of ${node} started`,
    }));
  return contradictions('false ack', acks, shown);
}

const endOf = ({ node, at, length }: Read): Point => ({
  at,
  seq: length,
  what: `${node} reported its length`,
});

/**
 * A linearizable read includes everything that a majority had acknowledged, or that another
 * linearizable read had returned, before it was sent.
 */
export function staleReads({ appends, reads }: History, durability: Durability): Finding[] {
  const acknowledged = appends.flatMap((append) =>
    append.receipts
      .filter((receipt) => durability.isCommitted(append, receipt))
      .map(({ at, seq, count }) => ({
        at,
        seq: seq + count - 1,
        what: `${brief(append.texts.at(-1))} was acknowledged`,
      })),
  );
  const linearizable = reads.filter(({ concern }) => concern === 'linearizable');
  const shown = linearizable.filter(({ at }) => durability.isWithinFaultModel(at)).map(endOf);
  const claims = linearizable.map((read) => ({ ...endOf(read), at: read.sentAt }));
  return contradictions('stale read', [...acknowledged, ...shown], claims);
}

/** No read returns as committed an append that was sent after the read ended. */
export function earlyReads(
  history: History,
  durability: Durability,
  seqOf: ReadonlyMap<string, number>,
): Finding[] {
  const sends = collectSends(history, seqOf).map((send) => ({ ...send, seq: send.seq - 1 }));
  return contradictions('early read', durability.committedReads().map(endOf), sends);
}
