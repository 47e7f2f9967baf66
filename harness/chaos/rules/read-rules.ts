/** Checker rules for the messages that list reads and tails returned during the run. */

import {
  brief,
  type Finding,
  findDifference,
  type History,
  type Read,
  type Tail,
  TRIMMED,
} from '../history.ts';
import type { Durability } from './durability.ts';

/**
 * Within one incarnation and epoch, the text at a seq never changes. (A new epoch may truncate a
 * divergent suffix.) Within one epoch of one master, all nodes return the same texts.
 */
export function changedTexts({ master }: History, durability: Durability): Finding[] {
  const inOrder = durability.readsByEpoch().sort((a, b) => a.at - b.at);
  const epochOf = ({ logId, epoch }: Read) => `${logId}, epoch ${epoch}`;
  // Two incarnations of an in-memory master may have used the same epoch, one after the other.
  const masters = new Map<string, Set<number>>();
  for (const read of inOrder) {
    if (read.node !== master) continue;
    const epoch = epochOf(read);
    masters.set(epoch, (masters.get(epoch) ?? new Set()).add(read.incarnation));
  }
  const firsts = new Map<string, Map<number, { text: string; read: Read }>>();
  return inOrder.flatMap((read) => {
    const epoch = epochOf(read);
    const isShared = read.logId !== null && (masters.get(epoch)?.size ?? 0) <= 1;
    const scope = isShared ? epoch : `${epoch}, ${read.node} ${read.incarnation}`;
    const known = firsts.get(scope) ?? new Map<number, { text: string; read: Read }>();
    firsts.set(scope, known);
    return read.texts.flatMap((text, index) => {
      const seq = read.from + index;
      const first = known.get(seq);
      if (text === TRIMMED) return [];
      if (first === undefined) known.set(seq, { text, read });
      if (first === undefined || first.text === text) return [];
      const [before, now] = [first.read, read].map(
        ({ node, incarnation, at }) => `${node} (incarnation ${incarnation}, ${Math.round(at)} ms)`,
      );
      const detail = `seq ${seq} is ${brief(first.text)} on ${before}, and then ${brief(text)} on ${now}`;
      return [{ name: 'changed text', detail: `${detail}, in ${epoch}` }];
    });
  });
}

/** Every entry that was read as committed is in the final log. */
export function changedCommits(durability: Durability, log: readonly string[]): Finding[] {
  return durability.committedReads().flatMap(({ node, concern, from, texts }) => {
    const index = findDifference(texts, log, from);
    if (index < 0) return [];
    const seq = from + index;
    const detail = `${node} returned ${brief(texts[index])} at seq ${seq} (${concern}), the log has ${brief(log[seq - 1])}`;
    return [{ name: 'committed entry changed', detail }];
  });
}

/** No read or tail reports an entry as trimmed unless a client requested that trim. */
export function unrequestedTrims({ reads, tails, trims, isRetained }: History): Finding[] {
  const omitted = [
    ...reads.map(({ node, at, texts }) => ({ who: node, at, seq: texts.lastIndexOf(TRIMMED) + 1 })),
    ...tails.flatMap(({ reader, received }) =>
      received.flatMap((event) =>
        event.reset !== undefined && event.reason === 'trimmed'
          ? [{ who: reader, at: event.at, seq: event.reset - 1 }]
          : [],
      ),
    ),
  ];
  return omitted.flatMap(({ who, at, seq }) => {
    const isRequested = trims.some(({ sentAt, before }) => sentAt <= at && seq < before);
    if (seq === 0 || isRequested || isRetained) return [];
    const detail = `${who} omits seq ${seq} as trimmed, but no client trimmed it`;
    return [{ name: 'retained entry omitted', detail }];
  });
}

/** A tail receives every seq once and in order. After a reset it resumes at the reset's seq. */
export function brokenTails({ tails }: History): Finding[] {
  return tails.flatMap(({ reader, received }) => {
    let last = 0;
    return received.flatMap((event) => {
      const before = last;
      const isReset = event.reset !== undefined;
      last = isReset ? event.reset - 1 : event.seq;
      const isBack =
        isReset && event.reset >= 1 && (event.reset <= before || event.reason === 'trimmed');
      if (isReset ? isBack : event.seq === before + 1) return [];
      const what = isReset ? `is reset to ${event.reset}` : `has seq ${event.seq}`;
      return [{ name: 'broken tail', detail: `${reader} ${what} after ${before}` }];
    });
  });
}

/**
 * A tail is reset only if a new master may have had a shorter log. A committed tail is reset only
 * if the faults exceeded the fault model.
 */
export function needlessResets({ tails, mode }: History, durability: Durability): Finding[] {
  return tails.flatMap((tail) =>
    tail.received.flatMap((event) => {
      if (event.reset === undefined || event.reason === 'trimmed') return [];
      const { at, reset, reason } = event;
      // On disk the log id never changes, so truncation is the only valid reason.
      const isPossible = durability.mayHaveTruncated(at) && (mode === 'memory' || reason === 'cut');
      const isKept =
        tail.isCommitted && durability.isWithinFaultModel(receivedAt(tail, reset) ?? at, at);
      if (isPossible && !isKept) return [];
      const detail = `${tail.reader} is reset to ${reset} (${reason}) at ${Math.round(at)} ms`;
      return [{ name: 'needless reset', detail }];
    }),
  );
}

/** When a tail first received this seq or a later one. */
function receivedAt({ received }: Tail, seq: number): number | undefined {
  return received.find((event) => event.reset === undefined && event.seq >= seq)?.at;
}

/**
 * Every entry that a tail received and no reset invalidated is in the final log at the same seq.
 * Once the faults have ended, the tail has received the whole log. (Durability is checked through
 * the receipts.)
 */
export function divergedTails({ tails }: History, log: readonly string[]): Finding[] {
  return tails.flatMap(({ reader, log: received }) => {
    const at = findDifference(received, log);
    if (at < 0 && received.length === log.length) return [];
    if (at < 0) {
      const detail = `${reader} received ${received.length} of ${log.length} messages`;
      return [{ name: 'tail left behind', detail }];
    }
    const detail = `${reader} received ${brief(received[at])} at seq ${at + 1}, but the log has ${brief(log[at])}`;
    return [{ name: 'changed text', detail: `${detail}; no reset invalidated it` }];
  });
}
