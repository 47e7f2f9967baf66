/**
 * The history checker: reports every violation of the log's guarantees. It is pure. Each rule is a
 * function that returns named findings, and a test beside it has a failing history for each.
 */

import { type Finding, type History, TRIMMED } from '../history.ts';
import { consumerViolations } from './consumer-rules.ts';
import { Durability } from './durability.ts';
import * as logRules from './log-rules.ts';
import * as orderRules from './order-rules.ts';
import * as readRules from './read-rules.ts';
import * as tagRules from './tag-rules.ts';

/** All violations in a run. */
export function check(history: History): Finding[] {
  const durability = new Durability(history);
  const findings = [
    ...history.findings,
    ...readRules.changedTexts(history, durability),
    ...orderRules.nonMonotonicReads(durability),
    ...orderRules.falseAcks(history, durability),
    ...orderRules.delayedResponses(history),
    ...logRules.twoMasters(history, durability),
    ...orderRules.staleReads(history, durability),
    ...readRules.brokenTails(history),
    ...readRules.needlessResets(history, durability),
    ...readRules.unrequestedTrims(history),
    ...tagRules.wrongFilteredReads(history),
  ];
  // An aborted run has no final logs to check against.
  if (history.final.size === 0) return findings;
  const kept = finalLog(history);
  const log = withTrimmed(kept, history, durability);
  const seqOf = new Map<string, number>();
  for (const [index, text] of log.entries()) {
    // For `TRIMMED`, keep the last seq.
    if (text === TRIMMED || !seqOf.has(text)) seqOf.set(text, index + 1);
  }
  return [
    ...findings,
    ...logRules.disagreements(history.final, kept),
    ...logRules.duplicates(log),
    ...logRules.phantoms(history, log),
    ...history.appends.flatMap((append) => [
      ...logRules.badReceipts(history, append),
      ...logRules.lossesAndChanges(append, durability, log, seqOf),
      ...logRules.brokenBatches(append, seqOf),
    ]),
    ...readRules.changedCommits(durability, log),
    ...orderRules.earlyReads(history, durability, seqOf),
    ...readRules.divergedTails(history, log),
    ...logRules.unfinished(history),
    ...orderRules.reorders(history, seqOf),
    ...tagRules.violatedConditions(history, log, seqOf),
    ...consumerViolations(history, log, seqOf),
  ];
}

/** The log that all nodes should have at the end. */
export function finalLog({ final }: History): readonly string[] {
  return final.values().next().value ?? [];
}

/** The final log with its trimmed entries filled in from committed reads and tails, where known. */
function withTrimmed(
  kept: readonly string[],
  { tails, isRetained }: History,
  durability: Durability,
): readonly string[] {
  const end = kept.lastIndexOf(TRIMMED) + 1;
  // With retention, an append whose key was trimmed along with its entry may be in the log twice.
  if (end === 0 || isRetained) return kept;
  const log = [...kept];
  const learn = (text: string, seq: number) => {
    if (seq <= end && log[seq - 1] === TRIMMED) log[seq - 1] = text;
  };
  for (const { from, texts } of durability.committedReads()) {
    for (const [index, text] of texts.entries()) learn(text, from + index);
  }
  for (const { received } of tails.filter(({ isCommitted }) => isCommitted)) {
    for (const event of received) {
      if (event.reset === undefined && durability.isWithinFaultModel(event.at))
        learn(event.text, event.seq);
    }
  }
  return log;
}

/** The epochs in which appends were acknowledged. Each stands for one master. */
export function collectEpochs({ appends }: History): ReadonlySet<number> {
  return new Set(appends.flatMap(({ receipts }) => receipts.map(({ epoch }) => epoch)));
}

/**
 * What a run exercised: the appends that were acknowledged, that had to survive (`strict`), that
 * had to survive a change of master, and that were lost as the guarantees allow.
 */
export function coverage(history: History): {
  acknowledged: number;
  strict: number;
  strictAcrossMasters: number;
  lostAsAllowed: number;
} {
  const durability = new Durability(history);
  const log = withTrimmed(finalLog(history), history, durability);
  const known = new Set(log);
  const newest = Math.max(...collectEpochs(history));
  const acknowledged = history.appends.filter((append) => append.outcome === 'acknowledged');
  const strict = acknowledged.flatMap((append) => durability.strictReceipt(append) ?? []);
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
