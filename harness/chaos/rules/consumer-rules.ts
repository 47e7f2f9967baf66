/**
 * Checker rules for consumers, which are drained before the final log is read. Each rule checks one
 * guarantee. Most guarantees hold from one reset to the next, so they are checked per generation.
 */
import {
  type Consumer,
  type Delivery,
  describeEntry,
  type Finding,
  type History,
  type Reset,
  type TaggedEntry,
  TRIMMED,
} from '../history.ts';
import { isWithinFaultModel } from './durability.ts';
import { type Generation, indexBySeq, splitAtResets } from './generations.ts';
import { mayLoseProgress } from './progress-loss.ts';
import { findBrokenSnoozes, findEarlyDeliveries, findPausedDeliveries } from './schedule-rules.ts';
import { matches, mayBeTrimmed, placedBy, taggedEntries } from './tag-rules.ts';

/** The part of a consumer's generation that the guarantees cover. */
interface Covered extends Pick<Generation, 'reset' | 'endsAt'> {
  readonly history: History;
  readonly consumer: Consumer;
  readonly log: readonly string[];
  /** The known entries of the log that match the consumer's filter, from the reset's position on. */
  readonly inputs: readonly TaggedEntry[];
  readonly deliveries: readonly Delivery[];
  readonly deliveriesOf: (seq: number) => readonly Delivery[];
  /** Includes the deliveries that overlap a reset. */
  readonly possibleDeliveriesOf: (seq: number) => readonly Delivery[];
}

export function consumerViolations(
  history: History,
  log: readonly string[],
  seqOf: ReadonlyMap<string, number>,
): Finding[] {
  const entries = taggedEntries(history, log);
  return history.consumers.flatMap((consumer) => {
    const exempt = lastExemptSeq(history, consumer);
    const inputs = entries.filter(
      ({ seq, tags }) => seq > exempt && matches(consumer.settings.tags, tags),
    );
    const deliveries = consumer.deliveries.filter(({ seq }) => seq > exempt);
    const cover = ({ reset, endsAt, certain, possible }: Generation): Covered => ({
      ...{ history, consumer, log, reset, endsAt },
      inputs: inputs.filter(({ seq }) => seq >= (reset?.high ?? 1)),
      deliveries: certain,
      deliveriesOf: indexBySeq(certain),
      possibleDeliveriesOf: indexBySeq(possible),
    });
    const generations = splitAtResets(deliveries, consumer.resets)
      .filter(({ reset, endsAt }) => !reset || isWithinFaultModel(history, reset.sentAt, endsAt))
      .map(cover);
    // A replay repeats no result, unless its reset has asked for new keys.
    const keyChanges = consumer.resets.filter(({ hasNewKeys }) => hasNewKeys);
    const findings = [
      ...wrongDeliveries(log, inputs, deliveries),
      ...findEarlyDeliveries(history, consumer),
      ...findPausedDeliveries(history, consumer),
      ...generations.flatMap((covered) => [
        ...missedMessages(covered),
        ...findDeliveriesBeforeReset(covered),
        ...keysOutOfOrder(covered),
        ...returnedMessages(covered),
        ...findBrokenSnoozes(history, consumer, covered.deliveries),
      ]),
      ...splitAtResets(deliveries, keyChanges).flatMap((generation) =>
        wrongResultCounts(cover(generation), seqOf),
      ),
    ];
    return findings.map(({ name, detail }) => ({ name, detail: `${consumer.name}: ${detail}` }));
  });
}

/**
 * Beyond the fault model, a delivered message may be lost and its seq given to another. The old
 * delivery's ack and idempotency key then apply to the new message. So the seqs that were delivered
 * before the cluster had converged again are exempt.
 */
function lastExemptSeq({ voids, agreements }: History, { deliveries }: Consumer): number {
  const lastVoid = voids.at(-1);
  if (lastVoid === undefined) return 0;
  const convergedAt = agreements.find((at) => at > lastVoid) ?? Number.POSITIVE_INFINITY;
  return deliveries.reduce(
    (max, { seq, sentAt }) => (sentAt <= convergedAt ? Math.max(max, seq) : max),
    0,
  );
}

/** Only committed matches are delivered. */
function wrongDeliveries(
  log: readonly string[],
  inputs: readonly TaggedEntry[],
  deliveries: readonly Delivery[],
): Finding[] {
  const textAt = new Map(inputs.map(({ seq, text }) => [seq, text]));
  return deliveries
    .filter(({ seq, text }) => textAt.get(seq) !== text && log[seq - 1] !== TRIMMED)
    .map((delivery) => ({
      name: 'wrong delivery',
      detail: `${describeEntry(delivery)} was delivered, but is not a match in the log`,
    }));
}

/**
 * Every match is delivered until a worker acknowledges it, because all dead letters are retried.
 * Without `holdRetention`, a trim may remove it first, and `skipped` then counts it. A generation
 * that a reset has ended is checked up to its last checkpoint.
 */
function missedMessages(covered: Covered): Finding[] {
  const { history, consumer, reset, endsAt, inputs, possibleDeliveriesOf } = covered;
  const checkpoint = Number.isFinite(endsAt)
    ? consumer.checkpoints.findLast(({ at }) => at > (reset?.at ?? 0) && at < endsAt)
    : { at: Number.POSITIVE_INFINITY, before: Number.POSITIVE_INFINITY };
  if (checkpoint === undefined) return [];
  const isAcked = ({ ackSentAt }: Delivery) => ackSentAt !== undefined && ackSentAt < checkpoint.at;
  const missed = inputs.filter(
    ({ seq }) => seq < checkpoint.before && !possibleDeliveriesOf(seq).some(isAcked),
  );
  const maySkip = ({ seq }: TaggedEntry) =>
    !consumer.settings.holdRetention && mayBeTrimmed(history, seq, checkpoint.at);
  const findings = missed
    .filter((input) => !maySkip(input))
    .map((input) => {
      const count = possibleDeliveriesOf(input.seq).length;
      if (
        reset !== null &&
        count === 0 &&
        consumer.deliveries.some(({ seq }) => seq === input.seq)
      ) {
        const detail = `${describeEntry(input)} was not delivered again after ${describeReset(reset)}`;
        return { name: 'undone reset', detail };
      }
      const detail = `${describeEntry(input)} was not acknowledged, and had ${count} deliveries`;
      return { name: 'missed message', detail };
    });
  const skipped = missed.length - findings.length;
  if (skipped <= consumer.skipped) return findings;
  const detail = `${skipped} trimmed matches were not acknowledged, but 'skipped' is ${consumer.skipped}`;
  return [...findings, { name: 'missed message', detail }];
}

/** After a reset, no message before its position is delivered. */
function findDeliveriesBeforeReset({ reset, deliveries }: Covered): Finding[] {
  if (reset === null) return [];
  return deliveries
    .filter(({ seq }) => seq < reset.low)
    .map((delivery) => ({
      name: 'undone reset',
      detail: `${describeEntry(delivery)} was delivered at ${Math.round(delivery.at)} ms, after ${describeReset(reset)}`,
    }));
}

function describeReset({ low, high, at }: Reset): string {
  return `the reset to seq ${low === high ? low : `${low}..${high}`} at ${Math.round(at)} ms`;
}

/**
 * A message is delivered only after the ack of the previous message of its key was sent. That
 * previous message is then not delivered again, unless progress was lost.
 */
function keysOutOfOrder(covered: Covered): Finding[] {
  const { history, consumer, inputs, deliveriesOf, possibleDeliveriesOf } = covered;
  const { orderBy, holdRetention } = consumer.settings;
  const newest = new Map<string, TaggedEntry>();
  return inputs.flatMap((input) => {
    const key = orderBy === null ? undefined : input.tags.find((tag) => tag.startsWith(orderBy));
    if (key === undefined) return [];
    const previous = newest.get(key);
    newest.set(key, input);
    const [first] = deliveriesOf(input.seq);
    if (previous === undefined || first === undefined) return [];
    const isFinished =
      possibleDeliveriesOf(previous.seq).some(
        ({ ackSentAt }) => ackSentAt !== undefined && ackSentAt <= first.at,
      ) ||
      (!holdRetention && mayBeTrimmed(history, previous.seq, first.at));
    const hasReturned = deliveriesOf(previous.seq).some(
      ({ sentAt, at }) =>
        sentAt > first.at && !mayLoseProgress(history, consumer, first.sentAt, first.at, at),
    );
    if (isFinished && !hasReturned) return [];
    const when = isFinished ? 'was delivered again' : 'was acknowledged';
    const detail = `${describeEntry(input)} was delivered at ${Math.round(first.at)} ms, before ${describeEntry(previous)} ${when}; both have the key ${key}`;
    return [{ name: 'key out of order', detail }];
  });
}

/** No pull that is sent after an ack was confirmed returns its message, unless progress was lost. */
function returnedMessages({ history, consumer, deliveries, deliveriesOf }: Covered): Finding[] {
  return deliveries.flatMap((again) => {
    const acked = deliveriesOf(again.seq).find(
      // An ack has no effect if its delivery is lost, so the progress begins with the delivery.
      ({ sentAt, ackedAt }) =>
        ackedAt !== undefined &&
        ackedAt < again.sentAt &&
        !mayLoseProgress(history, consumer, sentAt, ackedAt, again.at),
    );
    if (acked?.ackedAt === undefined) return [];
    const [then, now] = [acked.ackedAt, again.at].map(Math.round);
    const detail = `${describeEntry(again)} was acknowledged at ${then} ms, and delivered at ${now} ms`;
    return [{ name: 'acknowledged message returned', detail }];
  });
}

/**
 * The log has one result of each acknowledged message, and at most one of any other. A trim drops
 * the key with the result, so a worker that is still running may then append a second result.
 */
function wrongResultCounts(
  { history, log, deliveries, deliveriesOf, possibleDeliveriesOf }: Covered,
  seqOf: ReadonlyMap<string, number>,
): Finding[] {
  const lastUnknown = log.lastIndexOf(TRIMMED) + 1;
  return [...new Set(deliveries.map(({ seq }) => seq))].flatMap((seq) => {
    const attempts = deliveriesOf(seq);
    const input = describeEntry(attempts[0] as Delivery);
    const results = attempts
      .flatMap(({ result }) => {
        const resultSeq = seqOf.get(result?.texts[0] as string);
        return result && resultSeq ? [{ seq: resultSeq, at: placedBy(result) }] : [];
      })
      .sort((a, b) => a.seq - b.seq);
    const isAcked = attempts.some(({ ackSentAt }) => ackSentAt !== undefined);
    const hasResult = possibleDeliveriesOf(seq).some(({ result }) =>
      seqOf.has(result?.texts[0] as string),
    );
    if (isAcked && !hasResult && lastUnknown <= seq)
      return [{ name: 'lost result', detail: `${input} was acknowledged, but has no result` }];
    const isRepeated = results.some(({ at }, index) => {
      const before = results[index - 1];
      return before !== undefined && !mayBeTrimmed(history, before.seq, at);
    });
    if (!isRepeated) return [];
    const detail = `${input} has results at the seqs ${results.map((result) => result.seq)}`;
    return [{ name: 'duplicate result', detail }];
  });
}
