/** Checker rules for the final log and for append responses. Each rule checks one guarantee. */

import {
  type Append,
  brief,
  type Finding,
  findDifference,
  type History,
  type Receipt,
  requiredNodes,
  TRIMMED,
} from '../history.ts';
import type { Durability } from './durability.ts';

/** All nodes end with the same log. */
export function disagreements(final: History['final'], log: readonly string[]): Finding[] {
  return [...final].flatMap(([node, texts]) => {
    const at = findDifference(texts, log);
    if (at < 0 && texts.length === log.length) return [];
    const where =
      at < 0 ? '' : `; at seq ${at + 1} it has ${brief(texts[at])}, not ${brief(log[at])}`;
    const detail = `${node} has ${texts.length} of ${log.length} messages${where}`;
    return [{ name: 'no convergence', detail }];
  });
}

/** Each text is in the log at most once: texts are unique, and keys make retries harmless. */
export function duplicates(log: readonly string[]): Finding[] {
  const first = new Map<string, number>();
  return log.flatMap((text, index) => {
    const before = first.get(text);
    first.set(text, before ?? index + 1);
    if (text === TRIMMED || before === undefined) return [];
    return [{ name: 'duplicate', detail: `${brief(text)} is at seq ${before} and ${index + 1}` }];
  });
}

/** Every entry in the log or in a tail was sent by a writer and was not rejected. */
export function phantoms({ appends, tails }: History, log: readonly string[]): Finding[] {
  const isRejected = new Map<string, boolean>([[TRIMMED, false]]);
  for (const { texts, outcome } of appends) {
    for (const text of texts) isRejected.set(text, outcome === 'rejected');
  }
  const shown = [
    ...log.map((text, index) => ({ text, seq: index + 1, where: 'the log' })),
    ...tails.flatMap(({ reader, received }) =>
      received.flatMap((event) => (event.reset === undefined ? [{ ...event, where: reader }] : [])),
    ),
  ];
  return shown.flatMap(({ text, seq, where }) => {
    if (isRejected.get(text) === false) return [];
    const what = isRejected.has(text) ? 'was rejected' : 'was never sent';
    return [
      { name: 'phantom', detail: `${where} has ${brief(text)} at seq ${seq}, which ${what}` },
    ];
  });
}

/** A receipt lists each member exactly once, with as many acks as its status requires. */
export function badReceipts({ lists }: History, append: Append): Finding[] {
  return append.receipts.flatMap((receipt) => {
    const { acked, pending, status, count, at } = receipt;
    const listed = [...acked, ...pending];
    const required = requiredNodes(append.w, listed.length);
    const isList = lists.some(({ from, members }) => {
      const isAlike = listed.length === members.length;
      return from <= at && isAlike && members.every((member) => listed.includes(member));
    });
    const problems: string[] = [];
    if (new Set(listed).size !== listed.length) problems.push('lists a node twice');
    if (!isList) problems.push('matches no member list');
    if (status !== 202 && status < 300 && acked.length < required) {
      problems.push(`has ${acked.length} acks for w=${append.w}`);
    }
    if (count !== append.texts.length) problems.push(`counts ${count} messages`);
    return problems.map((problem) => ({
      name: 'bad receipt',
      detail: `a receipt ${problem}: ${JSON.stringify(receipt)} for ${brief(append.texts[0])}`,
    }));
  });
}

/**
 * Masters assign seqs one after the other (status 201; a deduplicated retry gets 200). Two masters
 * that were elected without seeing each other may share an epoch. But a majority that has accepted
 * the second rejects the first, so the committed entries of each master are contiguous.
 *
 * A member that retries a forwarded append at the next master returns 201 too. That receipt has the
 * old master's epoch and the new master's name, so it does not show who assigned the seq.
 */
export function twoMasters({ appends }: History, durability: Durability): Finding[] {
  // By master and epoch: when the first append that it served was sent.
  const firsts = new Map<string, { node: string; epoch: number; sentAt: number }>();
  for (const { receipts, firstSentAt: sentAt } of appends) {
    for (const { node, epoch, acked } of receipts) {
      const master = `${epoch} ${node}`;
      if (acked.length > 0 && !firsts.has(master)) firsts.set(master, { node, epoch, sentAt });
    }
  }
  const terms = [...firsts.values()];
  const mayBeFromSuccessor = ({ node, epoch, at }: Receipt) =>
    terms.some((term) => term.node === node && term.epoch > epoch && term.sentAt <= at);
  const assigned = appends.flatMap((append) =>
    append.receipts
      .filter((receipt) => receipt.status === 201 && durability.isCommitted(append, receipt))
      .filter((receipt) => !mayBeFromSuccessor(receipt))
      .map((receipt) => ({ ...receipt, text: append.texts[0] })),
  );
  assigned.sort((a, b) => a.epoch - b.epoch || a.seq - b.seq);
  const masters = new Set<string>();
  return assigned.flatMap(({ epoch, node, text }, index) => {
    const before = assigned[index - 1];
    const master = `${epoch} ${node}`;
    const isBack = masters.has(master) && before?.node !== node;
    masters.add(master);
    if (!isBack) return [];
    const detail = `${before?.node} and ${node} alternate as master in epoch ${epoch} (${brief(text)})`;
    return [{ name: 'two masters', detail }];
  });
}

/** Every append that had to survive is in the log, with the acknowledged seq and text. */
export function lossesAndChanges(
  append: Append,
  durability: Durability,
  log: readonly string[],
  seqOf: ReadonlyMap<string, number>,
): Finding[] {
  const receipt = durability.strictReceipt(append);
  if (receipt === null) return [];
  return append.texts.flatMap((text, index) => {
    const { epoch, incarnation, acked, at } = receipt;
    const seq = receipt.seq + index;
    const actual = log[seq - 1];
    if (actual === text || actual === TRIMMED) return [];
    const name = seqOf.has(text) ? 'changed seq' : 'lost write';
    const when = `in epoch ${epoch} of incarnation ${incarnation} at ${Math.round(at)} ms`;
    const now = `it is at ${seqOf.get(text) ?? 'no seq'}, and the acknowledged seq has ${brief(actual)}`;
    return [
      { name, detail: `${brief(text)}, acknowledged at seq ${seq} by ${acked} ${when}: ${now}` },
    ];
  });
}

/** A batch is atomic and contiguous, except that its first entries may be trimmed. */
export function brokenBatches({ texts }: Append, seqOf: ReadonlyMap<string, number>): Finding[] {
  const seqs = texts.map((text) => seqOf.get(text));
  const start = (seqOf.get(TRIMMED) ?? 0) + 1;
  const first = (seqs.at(-1) ?? 0) + 1 - texts.length;
  const isWhole = seqs.every((seq, index) => {
    return seq === first + index || (seq === undefined && first + index < start);
  });
  if (isWhole || seqs.every((seq) => seq === undefined)) return [];
  const detail = `the batch of ${brief(texts[0])} is at ${seqs.map((seq) => seq ?? 'nowhere')}`;
  return [{ name: 'broken batch', detail }];
}

/** Once the faults have ended, every retried append is acknowledged, or has had a conflict. */
export function unfinished({ appends }: History): Finding[] {
  return appends
    .filter(
      ({ key, outcome }) => key !== null && outcome !== 'acknowledged' && outcome !== 'conflict',
    )
    .map(({ texts, w }) => ({
      name: 'unfinished append',
      detail: `${brief(texts[0])}, w=${w}, was never acknowledged`,
    }));
}
