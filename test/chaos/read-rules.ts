/** Checker rules for the messages that list reads and tails returned during the run. */
import {
  brief,
  differsAt,
  type Finding,
  type History,
  type Read,
  type Tail,
  TRIMMED,
} from './history.ts';
import type { Promises } from './promise.ts';

/**
 * Within one incarnation and epoch, the text at a seq never changes. (A new epoch may truncate a
 * divergent suffix.) Within one epoch of one master, all nodes return the same texts.
 */
export function changedTexts({ master }: History, promises: Promises): Finding[] {
  const inOrder = promises.readsByEpoch().sort((a, b) => a.at - b.at);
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
export function changedCommits(promises: Promises, log: readonly string[]): Finding[] {
  return promises.committedReads().flatMap(({ node, concern, from, texts }) => {
    const index = differsAt(texts, log, from);
    if (index < 0) return [];
    const seq = from + index;
    const detail = `${node} returned ${brief(texts[index])} at seq ${seq} (${concern}), the log has ${brief(log[seq - 1])}`;
    return [{ name: 'committed entry changed', detail }];
  });
}

/** No read or tail reports an entry as trimmed unless a client requested that trim. */
export function untrueTrims({ reads, tails, trims, isRetained }: History): Finding[] {
  const left = [
    ...reads.map(({ node, at, texts }) => ({ who: node, at, seq: texts.lastIndexOf(TRIMMED) + 1 })),
    ...tails.flatMap(({ reader, told }) =>
      told.flatMap((one) =>
        one.reset !== undefined && one.reason === 'trimmed'
          ? [{ who: reader, at: one.at, seq: one.reset - 1 }]
          : [],
      ),
    ),
  ];
  return left.flatMap(({ who, at, seq }) => {
    const mayGo = trims.some(({ sentAt, before }) => sentAt <= at && seq < before);
    if (seq === 0 || mayGo || isRetained) return [];
    const detail = `${who} omits seq ${seq} as trimmed, but no client trimmed it`;
    return [{ name: 'retained entry omitted', detail }];
  });
}

/** A tail receives every seq once and in order. After a reset it resumes at the reset's seq. */
export function brokenTails({ tails }: History): Finding[] {
  return tails.flatMap(({ reader, told }) => {
    let last = 0;
    return told.flatMap((one) => {
      const before = last;
      const isReset = one.reset !== undefined;
      last = isReset ? one.reset - 1 : one.seq;
      const isBack = isReset && one.reset >= 1 && (one.reset <= before || one.reason === 'trimmed');
      if (isReset ? isBack : one.seq === before + 1) return [];
      const what = isReset ? `is reset to ${one.reset}` : `has seq ${one.seq}`;
      return [{ name: 'broken tail', detail: `${reader} ${what} after ${before}` }];
    });
  });
}

/**
 * A tail is reset only if a new master may have had a shorter log. A committed tail is reset only
 * if the faults exceeded the fault model.
 */
export function needlessResets({ tails, mode }: History, promises: Promises): Finding[] {
  return tails.flatMap((tail) =>
    tail.told.flatMap((one) => {
      if (one.reset === undefined || one.reason === 'trimmed') return [];
      const { at, reset, reason } = one;
      // On disk the log id never changes, so truncation is the only valid reason.
      const isPossible = promises.mayHaveCut(at) && (mode === 'memory' || reason === 'cut');
      const isKept = tail.isCommitted && promises.isKept(toldAt(tail, reset) ?? at, at);
      if (isPossible && !isKept) return [];
      const detail = `${tail.reader} is reset to ${reset} (${reason}) at ${Math.round(at)} ms`;
      return [{ name: 'needless reset', detail }];
    }),
  );
}

/** When a tail first received this seq or a later one. */
function toldAt({ told }: Tail, seq: number): number | undefined {
  return told.find((one) => one.reset === undefined && one.seq >= seq)?.at;
}

/**
 * Every entry that a tail received and no reset invalidated is in the final log at the same seq.
 * Once the faults have ended, the tail has received the whole log. (Durability is checked through
 * the receipts.)
 */
export function untrueTails({ tails }: History, log: readonly string[]): Finding[] {
  return tails.flatMap(({ reader, log: told }) => {
    const at = differsAt(told, log);
    if (at < 0 && told.length === log.length) return [];
    if (at < 0) {
      const detail = `${reader} received ${told.length} of ${log.length} messages`;
      return [{ name: 'tail left behind', detail }];
    }
    const detail = `${reader} received ${brief(told[at])} at seq ${at + 1}, but the log has ${brief(log[at])}`;
    return [{ name: 'changed text', detail: `${detail}; no reset invalidated it` }];
  });
}
