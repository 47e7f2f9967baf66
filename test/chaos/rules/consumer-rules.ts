/**
 * Checker rules for consumers, which are drained before the final log is read. Each rule checks one
 * guarantee.
 */
import {
  brief,
  type Consumer,
  type Delivery,
  type Finding,
  type History,
  type TaggedEntry,
  TRIMMED,
} from '../history.ts';
import { mayLoseProgress } from './progress-loss.ts';
import { matches, mayBeTrimmed, placedBy, taggedEntries } from './tag-rules.ts';

/** The part of a consumer's history that the guarantees cover. */
interface Covered {
  readonly history: History;
  readonly consumer: Consumer;
  readonly log: readonly string[];
  /** The known entries of the log that match the consumer's filter. */
  readonly inputs: readonly TaggedEntry[];
  readonly deliveries: readonly Delivery[];
  readonly deliveriesOf: (seq: number) => readonly Delivery[];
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
    const bySeq = new Map<number, Delivery[]>();
    for (const one of deliveries) bySeq.set(one.seq, [...(bySeq.get(one.seq) ?? []), one]);
    const deliveriesOf = (seq: number) => bySeq.get(seq) ?? [];
    const covered = { history, consumer, log, inputs, deliveries, deliveriesOf };
    const findings = [
      ...wrongDeliveries(covered),
      ...missedMessages(covered),
      ...keysOutOfOrder(covered),
      ...returnedMessages(covered),
      ...wrongResultCounts(covered, seqOf),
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

function describe({ text, seq }: Pick<Delivery, 'text' | 'seq'>): string {
  return `${brief(text)} at seq ${seq}`;
}

/** Only committed matches are delivered. */
function wrongDeliveries({ log, inputs, deliveries }: Covered): Finding[] {
  const textAt = new Map(inputs.map(({ seq, text }) => [seq, text]));
  return deliveries
    .filter(({ seq, text }) => textAt.get(seq) !== text && log[seq - 1] !== TRIMMED)
    .map((delivery) => ({
      name: 'wrong delivery',
      detail: `${describe(delivery)} was delivered, but is not a match in the log`,
    }));
}

/**
 * Every match is delivered until a worker acknowledges it, because all dead letters are retried.
 * Without `holdRetention`, a trim may remove it first, and `skipped` then counts it.
 */
function missedMessages({ history, consumer, inputs, deliveriesOf }: Covered): Finding[] {
  const missed = inputs.filter(({ seq }) =>
    deliveriesOf(seq).every(({ ackSentAt }) => ackSentAt === undefined),
  );
  const maySkip = ({ seq }: TaggedEntry) =>
    !consumer.settings.holdRetention && mayBeTrimmed(history, seq, Number.POSITIVE_INFINITY);
  const findings = missed
    .filter((input) => !maySkip(input))
    .map((input) => ({
      name: 'missed message',
      detail: `${describe(input)} was not acknowledged, and had ${deliveriesOf(input.seq).length} deliveries`,
    }));
  const skipped = missed.length - findings.length;
  if (skipped <= consumer.skipped) return findings;
  const detail = `${skipped} trimmed matches were not acknowledged, but 'skipped' is ${consumer.skipped}`;
  return [...findings, { name: 'missed message', detail }];
}

/**
 * A message is delivered only after the ack of the previous message of its key was sent. That
 * previous message is then not delivered again, unless progress was lost.
 */
function keysOutOfOrder({ history, consumer, inputs, deliveriesOf }: Covered): Finding[] {
  const { orderBy, holdRetention } = consumer.settings;
  const newest = new Map<string, TaggedEntry>();
  return inputs.flatMap((input) => {
    const key = orderBy === null ? undefined : input.tags.find((tag) => tag.startsWith(orderBy));
    if (key === undefined) return [];
    const previous = newest.get(key);
    newest.set(key, input);
    const [first] = deliveriesOf(input.seq);
    if (previous === undefined || first === undefined) return [];
    const earlier = deliveriesOf(previous.seq);
    const isFinished =
      earlier.some(({ ackSentAt }) => ackSentAt !== undefined && ackSentAt <= first.at) ||
      (!holdRetention && mayBeTrimmed(history, previous.seq, first.at));
    const hasReturned = earlier.some(
      ({ sentAt, at }) =>
        sentAt > first.at && !mayLoseProgress(history, consumer, first.sentAt, first.at, at),
    );
    if (isFinished && !hasReturned) return [];
    const when = isFinished ? 'was delivered again' : 'was acknowledged';
    const detail = `${describe(input)} was delivered at ${Math.round(first.at)} ms, before ${describe(previous)} ${when}; both have the key ${key}`;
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
    const detail = `${describe(again)} was acknowledged at ${then} ms, and delivered at ${now} ms`;
    return [{ name: 'acknowledged message returned', detail }];
  });
}

/**
 * The log has one result of each acknowledged message, and at most one of any other. A trim drops
 * the key with the result, so a worker that is still running may then append a second result.
 */
function wrongResultCounts(
  { history, log, deliveries, deliveriesOf }: Covered,
  seqOf: ReadonlyMap<string, number>,
): Finding[] {
  const lastUnknown = log.lastIndexOf(TRIMMED) + 1;
  return [...new Set(deliveries.map(({ seq }) => seq))].flatMap((seq) => {
    const attempts = deliveriesOf(seq);
    const input = describe(attempts[0] as Delivery);
    const results = attempts
      .flatMap(({ result }) => {
        const resultSeq = seqOf.get(result?.texts[0] as string);
        return result && resultSeq ? [{ seq: resultSeq, at: placedBy(result) }] : [];
      })
      .sort((a, b) => a.seq - b.seq);
    const isAcked = attempts.some(({ ackSentAt }) => ackSentAt !== undefined);
    if (isAcked && results.length === 0 && lastUnknown <= seq)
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
