/**
 * Judges a history: names everything that breaks a promise of the log. Pure; each rule is a function
 * with the name it reports, and `checker.test.ts` has a bad history for each.
 */
import { type Finding, type History, TRIMMED } from './history.ts';
import * as logRules from './log-rules.ts';
import * as orderRules from './order-rules.ts';
import { Promises } from './promise.ts';
import * as readRules from './read-rules.ts';

/** All violations in a run. */
export function check(history: History): Finding[] {
  const promises = new Promises(history);
  const inAnyCase = [
    ...history.findings,
    ...readRules.changedTexts(history, promises),
    ...orderRules.shrunkReads(promises),
    ...orderRules.untrueReceipts(history, promises),
    ...orderRules.heldUp(history),
    ...logRules.twoMasters(history, promises),
    ...orderRules.staleReads(history, promises),
    ...readRules.brokenTails(history),
    ...readRules.needlessResets(history, promises),
    ...readRules.untrueTrims(history),
  ];
  // A run that broke off has no final logs to be judged by.
  if (history.final.size === 0) return inAnyCase;
  const kept = finalLog(history);
  const log = withTrimmed(kept, history, promises);
  const seqOf = new Map<string, number>();
  for (const [index, text] of log.entries()) {
    // Of what is trimmed the last one counts.
    if (text === TRIMMED || !seqOf.has(text)) seqOf.set(text, index + 1);
  }
  return [
    ...inAnyCase,
    ...logRules.disagreements(history.final, kept),
    ...logRules.duplicates(log),
    ...logRules.phantoms(history, log),
    ...history.appends.flatMap((append) => [
      ...logRules.badReceipts(history, append),
      ...logRules.lossesAndChanges(append, promises, log, seqOf),
      ...logRules.brokenBatches(append, seqOf),
    ]),
    ...readRules.changedCommits(promises, log),
    ...orderRules.earlyReads(history, promises, seqOf),
    ...readRules.untrueTails(history, log),
    ...logRules.unfinished(history),
    ...orderRules.reorders(history, seqOf),
  ];
}

/** The log that all nodes should have at the end. */
export function finalLog({ final }: History): readonly string[] {
  return final.values().next().value ?? [];
}

/** A final log with the texts that are not kept, as far as anybody was shown them as committed. */
function withTrimmed(
  kept: readonly string[],
  { tails, isRetained }: History,
  promises: Promises,
): readonly string[] {
  const end = kept.lastIndexOf(TRIMMED) + 1;
  // Where nodes let messages go by themselves, an append whose key went with them may be there twice.
  if (end === 0 || isRetained) return kept;
  const log = [...kept];
  const learn = (text: string, seq: number) => {
    if (seq <= end && log[seq - 1] === TRIMMED) log[seq - 1] = text;
  };
  for (const { from, texts } of promises.committedReads()) {
    for (const [index, text] of texts.entries()) learn(text, from + index);
  }
  for (const { told } of tails.filter(({ isCommitted }) => isCommitted)) {
    for (const one of told) {
      if (one.reset === undefined && promises.isKept(one.at)) learn(one.text, one.seq);
    }
  }
  return log;
}

/** The epochs in which appends were acknowledged, each by a master of its own. */
export function epochsIn({ appends }: History): ReadonlySet<number> {
  return new Set(appends.flatMap(({ receipts }) => receipts.map(({ epoch }) => epoch)));
}

/** How much a run has tested: what was acknowledged, and how much of that had to survive which faults. */
export function coverage(history: History): {
  acknowledged: number;
  strict: number;
  strictAcrossMasters: number;
  lostAsAllowed: number;
} {
  const promises = new Promises(history);
  const log = withTrimmed(finalLog(history), history, promises);
  const known = new Set(log);
  const newest = Math.max(...epochsIn(history));
  const acknowledged = history.appends.filter((append) => append.outcome === 'acknowledged');
  const strict = acknowledged.flatMap((append) => promises.strictReceipt(append) ?? []);
  return {
    acknowledged: acknowledged.length,
    strict: strict.length,
    strictAcrossMasters: strict.filter(({ epoch }) => epoch < newest).length,
    lostAsAllowed:
      history.final.size > 0
        ? acknowledged.filter(({ texts }) => !known.has(texts[0] as string)).length
        : 0,
  };
}
