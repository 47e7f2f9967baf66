/** Checker rules for filtered reads and conditional appends. */
import {
  type Append,
  brief,
  type Filter,
  type Finding,
  type History,
  type TaggedEntry,
  TRIMMED,
} from '../history.ts';

export function matches(filter: Filter, tags: readonly string[]): boolean {
  return filter.some((alternative) => alternative.every((tag) => tags.includes(tag)));
}

/** The tags that each text was sent with. */
function sentTags({ appends }: History): ReadonlyMap<string, readonly string[]> {
  return new Map(
    appends.flatMap(({ texts, tags }) => texts.map((text, index) => [text, tags?.[index] ?? []])),
  );
}

/** The entries of a log that were sent with tags. */
export function taggedEntries(history: History, log: readonly string[]): TaggedEntry[] {
  const sent = sentTags(history);
  return log
    .map((text, index) => ({ seq: index + 1, text, tags: sent.get(text) ?? [] }))
    .filter(({ tags }) => tags.length > 0);
}

/** Whether a client had requested a trim of this seq by the time `at`. */
export function mayBeTrimmed({ trims }: History, seq: number, at: number): boolean {
  return trims.some(({ sentAt, before }) => sentAt <= at && seq < before);
}

/** The latest time at which an append in the log can have got its seq. */
export function placedBy({ receipts, outcome }: Append): number {
  return (outcome === 'acknowledged' && receipts.at(-1)?.at) || Number.POSITIVE_INFINITY;
}

/** A filtered read equals the filtered full read, in which every entry has the tags it was sent with. */
export function wrongFilteredReads(history: History): Finding[] {
  const sent = sentTags(history);
  const show = (entry?: TaggedEntry) =>
    entry ? `${brief(entry.text)} [${entry.tags}] at seq ${entry.seq}` : 'nothing';
  return history.filteredReads.flatMap(({ node, filter, isLast, count, found, all }) => {
    const changed = all.find(({ text, tags }) => tags.join() !== (sent.get(text) ?? []).join());
    if (changed !== undefined) {
      const detail = `${node} returned ${show(changed)}, which was sent with [${sent.get(changed.text)}]`;
      return [{ name: 'changed tags', detail }];
    }
    const matching = all.filter(({ tags }) => matches(filter, tags));
    // A page that `limit` ends has its position at its last match, so no match may be missing.
    const expected = isLast ? matching.slice(-count) : matching;
    const length = Math.max(found.length, expected.length);
    const at = Array.from({ length }).findIndex(
      (_, index) => JSON.stringify(found[index]) !== JSON.stringify(expected[index]),
    );
    if (at < 0 && found.length <= count) return [];
    const problem =
      at < 0 ? `${found.length} matches` : `${show(found[at])}, not ${show(expected[at])}`;
    const query = `${JSON.stringify(filter)} with ${isLast ? 'last' : 'limit'}=${count}`;
    return [{ name: 'wrong filtered read', detail: `${node} returned ${problem}, for ${query}` }];
  });
}

/**
 * No append in the log has a match between its `after` and itself. Without `after`, a match counts
 * until it is trimmed. With a position, the log still has the entry that the writer had read.
 */
export function violatedConditions(
  history: History,
  log: readonly string[],
  seqOf: ReadonlyMap<string, number>,
): Finding[] {
  const entries = taggedEntries(history, log);
  return history.appends.flatMap((append) => {
    const { texts, unless } = append;
    const seq = seqOf.get(texts[0] as string);
    if (unless === undefined || seq === undefined) return [];
    const { tags, after, seen } = unless;
    const violation = (problem: string) => {
      const detail = `${brief(texts[0])} is at seq ${seq}, unless ${JSON.stringify({ tags, after })}, but ${problem}`;
      return [{ name: 'violated condition', detail }];
    };
    if (seen !== undefined && ![seen.text, TRIMMED].includes(log[seen.seq - 1] as string))
      return violation(`the log has lost ${brief(seen.text)}, which was read at seq ${seen.seq}`);
    const match = entries.findLast((entry) => entry.seq < seq && matches(tags, entry.tags));
    if (match === undefined) return [];
    const isAllowed =
      after === undefined
        ? mayBeTrimmed(history, match.seq, placedBy(append))
        : match.seq <= Number.parseInt(String(after), 10);
    return isAllowed ? [] : violation(`${brief(match.text)} matches at seq ${match.seq}`);
  });
}
