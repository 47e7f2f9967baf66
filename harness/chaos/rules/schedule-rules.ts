/** Checker rules for when a consumer may deliver: not before a due time, and not while it is paused. */
import {
  type Consumer,
  type Delivery,
  describeEntry,
  type Finding,
  type History,
  type Pause,
} from '../history.ts';
import { isWithinFaultModel } from './durability.ts';
import { indexBySeq } from './generations.ts';
import { mayLoseProgress } from './progress-loss.ts';

/** Wall clocks count whole ms, and the history's clock does not. */
const ROUNDING_MS = 2;
/** How long after a convergence a healed link may still pass on a delayed request, in ms. */
const STRAY_MS = 1500;

/** The offsets that the clock of a master may have had in this period, in ms. */
function listClockOffsets({ skews }: History, from: number, to: number): number[] {
  const active = skews.filter((skew) => skew.from <= to && skew.to >= from);
  return [0, ...active.map(({ offsetMs }) => offsetMs)];
}

/** How far ahead the clock of the master that served this delivery may have been, in ms. */
function findLeadMs(history: History, { sentAt, at }: Delivery): number {
  return Math.max(...listClockOffsets(history, sentAt, at)) + ROUNDING_MS;
}

/** No message is delivered before its time plus `delayMs`, by the clock of the master. */
export function findEarlyDeliveries(history: History, consumer: Consumer): Finding[] {
  const { delayMs = 0 } = consumer.settings;
  return (delayMs === 0 ? [] : consumer.deliveries).flatMap((delivery) => {
    const earlyMs = delivery.time + delayMs - delivery.wallTime;
    if (earlyMs <= findLeadMs(history, delivery)) return [];
    const detail = `${describeEntry(delivery)} was delivered at ${Math.round(delivery.at)} ms, ${earlyMs} ms before its delay had passed`;
    return [{ name: 'early delivery', detail }];
  });
}

/**
 * A confirmed snooze holds until its time, unless progress was lost.
 * @param deliveries those of one generation, because a reset ends all snoozes
 */
export function findBrokenSnoozes(
  history: History,
  consumer: Consumer,
  deliveries: readonly Delivery[],
): Finding[] {
  const deliveriesOf = indexBySeq(deliveries);
  return deliveries.flatMap((snoozed) => {
    const { sentAt, retryMs, confirmedAt } = snoozed.snooze ?? { sentAt: 0, retryMs: 0 };
    if (confirmedAt === undefined) return [];
    const dueAt = sentAt + retryMs + Math.min(...listClockOffsets(history, sentAt, confirmedAt));
    const early = deliveriesOf(snoozed.seq).find(
      (again) =>
        again.sentAt > snoozed.at &&
        again.at + findLeadMs(history, again) < dueAt &&
        !mayLoseProgress(history, consumer, snoozed.sentAt, confirmedAt, again.at),
    );
    if (early === undefined) return [];
    const [then, now] = [sentAt, early.at].map(Math.round);
    const detail = `${describeEntry(early)} was snoozed at ${then} ms for ${retryMs} ms, and delivered at ${now} ms`;
    return [{ name: 'early delivery', detail }];
  });
}

/** The pauses that must hold. A stray resume may take effect until the cluster has converged. */
export function listBindingPauses(history: History, { pauses, strays }: Consumer): Pause[] {
  const resumes = strays.filter(({ path }) => path === '/resume');
  const mayBeResumed = ({ from, to }: Pause) =>
    resumes.some(({ sentAt, at }) => {
      const convergedAt = history.agreements.find((moment) => moment > at);
      return sentAt < to && (convergedAt === undefined || convergedAt + STRAY_MS > from);
    });
  return pauses.filter(
    (pause) => isWithinFaultModel(history, pause.from, pause.to) && !mayBeResumed(pause),
  );
}

/** A pull that is sent after a pause was confirmed returns no message before the resume is sent. */
export function findPausedDeliveries(history: History, consumer: Consumer): Finding[] {
  return listBindingPauses(history, consumer).flatMap(({ from, to }) =>
    consumer.deliveries
      .filter(({ sentAt, at }) => sentAt > from && at < to)
      .map((delivery) => ({
        name: 'delivery while paused',
        detail: `${describeEntry(delivery)} was delivered at ${Math.round(delivery.at)} ms, in the pause from ${Math.round(from)} to ${Math.round(to)} ms`,
      })),
  );
}
