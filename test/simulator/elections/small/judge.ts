/**
 * What must hold in a small world whatever happens in which order: what a client was told stays true. It is judged by what
 * members show and tell, and not by what they think of each other.
 */
import { type Ballot, compareBallots } from '../../../../src/lib/core/ballot.ts';
import { must, mustEqual } from '../../invariant-ids.ts';
import type { View } from './member.ts';
import type { Event, Told } from './messages.ts';

/** What was told so far. It is a part of the state of a world: other things may follow where other things were told. */
export interface History {
  /** By seq: the entry that was shown as committed or acknowledged at a majority, and under which ballot first. */
  readonly promised: readonly (Ballot & { readonly entry: string })[];
  /** By linearizable read: how much was promised when it arrived; it must show that. */
  readonly reads: { readonly [read: number]: number };
}

export const NOTHING_TOLD: History = { promised: [], reads: {} };

/** Something that has happened to one member. */
export interface Happened {
  readonly id: string;
  readonly event: Event;
  readonly before: View;
  readonly after: View;
  readonly told: readonly Told[];
  readonly others: readonly View[];
}

/**
 * Judges one event.
 * @returns what was told by then
 * @throws {AssertionError} that begins with the id of the invariant that does not hold
 */
export function judge(history: History, happened: Happened): History {
  const { id, event, before, after, told, others } = happened;
  const isWiped = event.kind === 'crash' && event.isWiped;
  const isKept = isWiped || compareBallots(after.ballot, before.ballot) >= 0;
  must('epoch-never-falls', isKept, `${id} forgets what it has promised`);
  if (after.log !== before.log) for (const other of others) mustMatch(id, after.log, other.log);
  let { promised, reads } = history;
  const promise = (length: number) => {
    for (let seq = 1; seq <= length; seq += 1) {
      const entry = after.log[seq - 1] as string;
      const known = promised[seq - 1]?.entry;
      if (known === undefined) promised = [...promised, { entry, ...after.ballot }];
      else
        must('committed-is-final', entry === known, `${id} shows ${entry}, once it was ${known}`);
    }
  };
  promise(after.committed);
  for (const one of told) {
    if (one.kind === 'acked') {
      const { seq, text } = one;
      const [found] = after.log[seq - 1]?.split('@') ?? [];
      mustEqual('receipt-is-exact', found, text, `${id} acknowledges ${text} at ${seq}`);
      promise(seq);
    }
    if (one.kind === 'logged' && one.event === 'elected') mustHaveAll(id, after, promised);
    if (one.kind === 'reads') reads = { ...reads, [one.read]: promised.length };
    if (one.kind === 'shown') {
      const from = reads[one.read] as number;
      must('linearizable', one.length >= from, `${id} shows ${one.length} of ${from}`);
      promise(one.length);
    }
  }
  return promised === history.promised && reads === history.reads ? history : { promised, reads };
}

/** Logs that have one entry of a ballot in common are the same before it (Raft, 5.3). */
function mustMatch(id: string, log: readonly string[], other: readonly string[]): void {
  const last = log.findLastIndex((entry, i) => ballotOf(entry) === ballotOf(other[i] ?? ''));
  const [ours, theirs] = [log.slice(0, last + 1), other.slice(0, last + 1)];
  mustEqual('total-order', ours, theirs, `${id} has ${ours}, another ${theirs}`);
}

function ballotOf(entry: string): string {
  return entry.slice(entry.indexOf('@'));
}

/** A new master has all that was promised before it, and nothing twice. */
function mustHaveAll(id: string, { log, ballot }: View, promised: History['promised']): void {
  const texts = log.map((entry) => entry.split('@')[0]);
  must('once-each', new Set(texts).size === texts.length, `${id} has ${log}`);
  for (const [i, { entry, ...under }] of promised.entries()) {
    if (compareBallots(under, ballot) > 0) continue;
    must('majority-survives', log[i] === entry, `${id} is elected without ${entry}`);
  }
}
