/** Handcrafted histories, each with the violations that the checker must report. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Mode } from '../../../../harness/chaos/clusters/cluster-kinds.ts';
import {
  type Append,
  acknowledgedUpTo,
  emptyHistory,
  type History,
  type Read,
  type Receipt,
  type TailEvent,
  TRIMMED,
} from '../../../../harness/chaos/history.ts';
import { check, coverage } from '../../../../harness/chaos/rules/checker.ts';

type Reset = { readonly reset: number; readonly reason?: 'cut' | 'other-log' | 'trimmed' };

const MASTER = 'master';
const ALL = [MASTER, 's1', 's2'];
const ALONE = [MASTER];
const TWO = [MASTER, 's1'];
/** The remaining fields of a receipt that two of four members have acknowledged. */
const FOUR = { pending: ['s2', 's3'] };

/** Builds a history on a clock that advances with every step. */
class HistoryBuilder {
  readonly history: History;
  now = 0;
  #incarnation = 1;
  #epoch = 1;
  #master = MASTER;

  /** @param master null if the master is elected */
  constructor(mode: Mode, master: string | null) {
    this.history = emptyHistory(mode, ALL, master);
  }

  tick(): number {
    this.now += 10;
    return this.now;
  }

  /** An append that the nodes in `acked` have acknowledged. */
  append(texts: string | string[], seq: number, acked = ALL, changes: Partial<Receipt> = {}): this {
    return this.sent(texts).respond([texts].flat()[0] as string, seq, acked, changes);
  }

  /** An append without a response yet. */
  sent(texts: string | string[], changes: Partial<Append> = {}): this {
    const list = [texts].flat();
    const key = list[0] as string;
    const sent = { key, texts: list, firstSentAt: this.tick() };
    this.history.appends.push({ ...sent, w: 1, receipts: [], outcome: 'open', ...changes });
    return this;
  }

  /** An append without an idempotency key, which is not retried. */
  once(texts: string | string[], outcome: Append['outcome'] = 'open'): this {
    return this.sent(texts, { key: null, outcome });
  }

  /** The response to the append with this text. */
  respond(text: string, seq: number, acked = ALL, changes: Partial<Receipt> = {}): this {
    const append = this.history.appends.find(({ texts }) => texts[0] === text) as Append;
    const pending = ALL.filter((node) => !acked.includes(node));
    const by = { node: this.#master, incarnation: this.#incarnation, epoch: this.#epoch };
    const receipt = { status: 201, seq, count: append.texts.length, acked, pending, ...by };
    append.receipts.push({ ...receipt, at: this.tick(), ...changes });
    append.outcome = 'acknowledged';
    return this;
  }

  /** A retry of an acknowledged append, whose response takes `ms`. */
  retry(what: string, ms: number): this {
    const since = this.now;
    const sentAt = this.tick();
    this.history.knowns.push({ what, since, sentAt, at: sentAt + ms });
    return this;
  }

  read(node: string, texts: string[], changes: Partial<Read> = {}): this {
    const incarnation = node === MASTER ? this.#incarnation : 1;
    const where = {
      concern: 'local',
      node,
      incarnation,
      logId: 'log',
      epoch: this.#epoch,
    } as const;
    const when = { sentAt: this.tick(), at: this.tick() };
    this.history.reads.push({
      ...where,
      ...when,
      length: texts.length,
      from: 1,
      texts,
      ...changes,
    });
    return this;
  }

  linearizable(node: string, ...texts: string[]): this {
    return this.read(node, texts, { concern: 'linearizable' });
  }

  /** A majority read, in an epoch that no other read uses. */
  committed(node: string, ...texts: string[]): this {
    return this.read(node, texts, { concern: 'majority', epoch: 0 });
  }

  /** A tail that receives these entries and resets. */
  tail(...events: (readonly [seq: number, text: string] | Reset)[]): this {
    const log: string[] = [];
    const received = events.map((event: readonly [number, string] | Reset): TailEvent => {
      const at = this.tick();
      if ('reset' in event) {
        const { reset, reason = 'cut' } = event;
        while (reason === 'trimmed' && log.length < reset - 1) log.push(TRIMMED);
        log.length = Math.min(log.length, Math.max(0, reset - 1));
        return { at, reset, reason };
      }
      const [seq, text] = event;
      log.push(text);
      return { at, seq, text };
    });
    this.history.tails.push({ reader: 'a tail', isCommitted: false, received, log });
    return this;
  }

  /** Like `tail`, for a tail of committed entries. */
  committedTail(...events: (readonly [seq: number, text: string] | Reset)[]): this {
    this.tail(...events);
    const tail = this.history.tails.pop() as History['tails'][number];
    this.history.tails.push({ ...tail, isCommitted: true });
    return this;
  }

  kill(node: string): this {
    this.history.kills.push({ node, what: 'kill', from: this.tick(), to: this.tick() });
    return this;
  }

  /**
   * Kills the master; the next one recovers or is elected while the `absent` nodes are unreachable.
   */
  recovery(...absent: string[]): this {
    this.kill(this.#master);
    this.#epoch += 1;
    const outages = absent.map((node) => ({ node, what: 'link cut', from: this.tick(), to: 0 }));
    if (this.history.master === null) this.#master = ALL[this.#epoch % ALL.length] as string;
    else {
      this.#incarnation += 1;
      const from = this.tick();
      const to = this.tick();
      const recovery = { incarnation: this.#incarnation, from, to };
      this.history.recoveries.push(recovery);
    }
    for (const outage of outages) this.history.outages.push({ ...outage, to: this.tick() });
    return this;
  }

  /** A node is unreachable at a time when no master is recovering. */
  outage(node: string): this {
    this.history.outages.push({ node, what: 'link cut', from: this.tick(), to: this.tick() });
    return this;
  }

  agreement(): this {
    this.history.agreements.push(this.tick());
    return this;
  }

  /** More nodes lose their memory at once than the fault model allows. */
  breachFaultModel(): this {
    this.history.voids.push(this.tick());
    return this;
  }

  /** Adds a member list that may be in effect from now on. */
  members(...members: string[]): this {
    this.history.lists.push({ from: this.tick(), members });
    return this;
  }

  /** A client trims the entries before this seq. */
  trim(before: number): this {
    this.history.trims.push({ sentAt: this.tick(), before, isDone: true });
    return this;
  }

  /** Sets the final log of all nodes; `finalOf` sets it for one node. */
  final(...texts: string[]): this {
    for (const node of ALL) this.history.final.set(node, texts);
    return this;
  }

  finalOf(node: string, ...texts: string[]): this {
    this.history.final.set(node, texts);
    return this;
  }

  recorded(name: string): this {
    this.history.findings.push({ name, detail: '...' });
    return this;
  }

  /** The distinct names of the checker's findings. */
  findingNames(): string[] {
    return [...new Set(check(this.history).map(({ name }) => name))];
  }
}

const inMemory = () => new HistoryBuilder('memory', MASTER);
const onDisk = () => new HistoryBuilder('disk', MASTER);
const withElections = () => new HistoryBuilder('disk', null);

type Cases = Readonly<Record<string, (builder: HistoryBuilder) => HistoryBuilder>>;

/**
 * Declares a test for each case. Unless `expected` is given, the title up to its colon is the name
 * of the expected finding.
 */
function checkCases(
  about: string,
  newBuilder: () => HistoryBuilder,
  cases: Cases,
  expected?: string[],
): void {
  describe(`the checker ${about}`, () => {
    for (const [title, build] of Object.entries(cases)) {
      it(title, () => {
        assert.deepEqual(build(newBuilder()).findingNames(), expected ?? [title.split(':')[0]]);
      });
    }
  });
}

/** `b` has replaced `x`, which only the master had stored. */
const lost = (s: HistoryBuilder) =>
  s.append('a', 1).append('x', 2, ALONE).recovery().append('b', 2);
const abc = (s: HistoryBuilder) => s.append(['a', 'b', 'c'], 1);

const BAD: Cases = {
  'lost write: an entry that a majority stored is missing': (s) =>
    s.append('a', 1, TWO).recovery().final(),
  'lost write: another message has its seq': (s) =>
    s.append('a', 1, TWO).recovery().append('b', 1).final('b'),
  'lost write: readers saw another message at the trimmed seq': (s) =>
    s.once('x').append('a', 1).append('b', 2).committed('s1', 'x').trim(2).final(TRIMMED, 'b'),
  'changed seq: a message is not at its acknowledged seq': (s) => s.append('a', 2).final('a'),
  'changed seq: two receipts differ': (s) =>
    s.sent('a').append('x', 1).respond('a', 1).respond('a', 2).final('x', 'a'),
  'duplicate: a message is in the log twice': (s) => s.append('a', 1).final('a', 'a'),
  'phantom: a message was never sent': (s) => s.append('a', 1).final('a', 'b'),
  'phantom: a message was rejected': (s) => s.once('a', 'rejected').final('a'),
  'broken batch: half of the batch is in the log': (s) => s.once(['a', 'b']).final('a'),
  'reorder: a later append precedes an acknowledged one': (s) =>
    s.append('a', 2).append('b', 1).final('b', 'a'),
  'reorder: a later append precedes one that a bulk request had already appended': (s) =>
    s
      .sent('a')
      .sent('b', { firstSentAt: 25 })
      .respond('a', 2, ALL, { takenAt: 22 })
      .respond('b', 1)
      .final('b', 'a'),
  'reorder: a later append precedes one of a forwarded bulk request, without an outage': (s) =>
    s
      .sent('a')
      .sent('b', { firstSentAt: 25 })
      .respond('a', 2, ALL, { takenAt: 22, mayBeForwarded: true })
      .respond('b', 1)
      .final('b', 'a'),
  'reorder: a later append precedes one of a bulk request to the master, during an outage': (s) =>
    s
      .sent('a')
      .sent('b', { firstSentAt: 25 })
      .outage('s1')
      .respond('a', 2, ALL, { takenAt: 22 })
      .respond('b', 1)
      .final('b', 'a'),
  'unfinished append: an append is still pending at the end': (s) => s.sent('a').final('a'),
  'no convergence: a node is missing an entry': (s) => s.append('a', 1).final('a').finalOf('s2'),
  'no convergence: a node has a different message': (s) =>
    s.append('a', 1).final('a').finalOf('s2', 'b'),
  'bad receipt: a node is listed twice': (s) =>
    s.append('a', 1, [...TWO, 's1'], { pending: [] }).final('a'),
  'bad receipt: fewer acks than w requires': (s) =>
    s.sent('a', { w: 'majority' }).respond('a', 1, ALONE).final('a'),
  'bad receipt: a listed node is not in the cluster': (s) =>
    s.append('a', 1, ALL, { pending: ['s9'] }).final('a'),
  'bad receipt: count differs from the batch size': (s) =>
    s.append(['a', 'b'], 1, ALL, { count: 1 }).final('a', 'b'),
  'two masters: two nodes alternate as master in one epoch': (s) =>
    s.append('a', 1).append('b', 2, ALL, { node: 's2' }).append('c', 3).final('a', 'b', 'c'),
  'changed text: a tail gets no reset for a lost entry': (s) =>
    lost(s).append('c', 3).final('a', 'b', 'c').tail([1, 'a'], [2, 'x'], [3, 'c']),
  'committed entry changed: the final log has a different message': (s) =>
    s.once('b').append('a', 1).committed('s1', 'b').final('a'),
  'stale read: it misses an earlier acknowledged append': (s) =>
    s.append('a', 1).linearizable(MASTER).final('a'),
  'stale read: it returns less than the previous read': (s) =>
    s.sent('a').linearizable('s1', 'a').linearizable('s2').respond('a', 1).final('a'),
  'early read: it returns a message before that was sent': (s) =>
    s.committed('s1', 'a').append('a', 1).final('a'),
  'retained entry omitted: a list omits a retained entry': (s) =>
    abc(s).trim(2).read('s1', [TRIMMED, TRIMMED, 'c']).final('a', 'b', 'c'),
  'retained entry omitted: a tail omits a retained entry': (s) =>
    abc(s).tail({ reset: 2, reason: 'trimmed' }, [2, 'b'], [3, 'c']).final('a', 'b', 'c'),
  'tail left behind: it did not receive all entries': (s) =>
    abc(s).tail([1, 'a']).final('a', 'b', 'c'),
  'broken tail: it skips a seq': (s) => abc(s).tail([1, 'a'], [3, 'c']),
  'broken tail: it starts too late': (s) => abc(s).tail([2, 'b'], [3, 'c']),
  'broken tail: it receives a seq twice': (s) => abc(s).tail([1, 'a'], [1, 'a']),
  'broken tail: a reset invalidates nothing': (s) => lost(s).tail([1, 'a'], { reset: 2 }),
  'broken tail: a reset to seq 0': (s) => lost(s).tail([1, 'a'], { reset: 0 }),
  'broken tail: it does not resume at the seq of its reset': (s) =>
    lost(s).tail([1, 'a'], [2, 'x'], { reset: 1 }, [2, 'b']),
  'phantom: a tail receives a message that was never sent': (s) =>
    s.append('a', 1).recovery().tail([1, 'a'], [2, 'x'], { reset: 2 }).final('a'),
  'phantom: a tail receives a rejected message': (s) =>
    s
      .append('a', 1)
      .once('x', 'rejected')
      .recovery()
      .tail([1, 'a'], [2, 'x'], { reset: 2 })
      .final('a'),
  'needless reset: of committed entries, within the fault model': (s) =>
    lost(s).committedTail([1, 'a'], [2, 'x'], { reset: 2 }, [2, 'b']),
  'needless reset: of committed entries, long after a breach of the fault model': (s) =>
    abc(s.breachFaultModel().agreement())
      .recovery()
      .committedTail([1, 'a'], [2, 'b'], { reset: 2 }, [2, 'b']),
  'defect: recorded during the run': (s) => s.recorded('defect'),
  'no agreement: an aborted run has no final logs': (s) =>
    s.append('a', 1).recorded('no agreement'),
};
checkCases('reports, with a fixed master', inMemory, BAD);
checkCases('reports, with a fixed master on disk', onDisk, {
  'lost write: regardless of which nodes were killed': (s) =>
    s.append('a', 1, ALONE).kill('s1').kill('s2').recovery().final(),
  'needless reset: to another log': (s) =>
    s
      .append('a', 1)
      .recovery()
      .tail([1, 'a'], { reset: 1, reason: 'other-log' }, [1, 'a'])
      .final('a'),
});
checkCases('reports, with elections', withElections, BAD);
checkCases('reports, across membership changes', withElections, {
  'lost write: a majority of a smaller membership stored it': (s) =>
    s.members(MASTER).append('a', 1, ALONE, { pending: [] }).recovery().final(),
  'bad receipt: it lists a member that was added later': (s) =>
    s
      .append('a', 1, ALL, { pending: ['s3'] })
      .members(...ALL, 's3')
      .final('a'),
  'bad receipt: a larger membership needs a larger majority': (s) =>
    s
      .members(...ALL, 's3')
      .sent('a', { w: 'majority' })
      .respond('a', 1, TWO, FOUR)
      .final('a'),
});

checkCases('reports, for guarantees that only a fixed master gives', inMemory, {
  'delayed response: a retry waits for other appends of its bulk request': (s) =>
    s.append('a', 1).retry('a', 3000).final('a'),
  'false ack: a node listed in acked does not return the message': (s) =>
    s.append('a', 1, TWO).read('s1', []).final('a'),
  'false ack: the master does not return a message that it has stored': (s) =>
    s.append('a', 1, ALONE).read(MASTER, []).final('a'),
  'non-monotone read: a node returns less than before': (s) =>
    s.read('s1', ['a', 'b']).read('s1', ['a']),
  'changed text: within one incarnation of a node': (s) => s.read('s1', ['a']).read('s1', ['b']),
  'changed text: nodes differ in one epoch': (s) => s.read('s1', ['a']).read('s2', ['b']),
  'needless reset: before any master recovered': (s) =>
    s.append(['a', 'b'], 1).tail([1, 'a'], [2, 'b'], { reset: 2 }, [2, 'b']),
  'lost write: no node failed': (s) => s.append('a', 1, ALONE).final(),
  'lost write: it precedes a seq that a majority acknowledged': (s) =>
    s.append('a', 1, ALONE).append('b', 2, TWO).recovery().final(),
  'lost write: its node was killed before it stored the message': (s) =>
    s.kill('s1').append('a', 1, TWO).recovery().final(),
  'lost write: its node was killed while the client waited, and the cluster converged since': (s) =>
    s.sent('a').kill('s1').agreement().respond('a', 1, TWO).recovery().final(),
  'lost write: its node was unreachable, but not during a recovery': (s) =>
    s.append('a', 1, TWO).outage('s1').recovery().final(),
  'lost write: a later master returned it': (s) =>
    s.append('a', 1, ALONE).recovery().read(MASTER, ['a']).final(),
  'lost write: one of its nodes did not fail': (s) =>
    s.append('a', 1).kill('s1').recovery().final(),
});

checkCases('reports any loss of an entry that a majority stored', inMemory, {
  'lost write: its node was unreachable during the recovery': (s) =>
    s.append('a', 1, TWO).recovery('s1').final(),
  'lost write: nodes were killed one after the other': (s) =>
    s.append('a', 1, TWO).kill('s1').recovery().final(),
  'lost write: the fault model was breached earlier, and the cluster converged since': (s) =>
    s.breachFaultModel().agreement().append('a', 1, TWO).kill('s1').recovery().final(),
});

const GOOD: Cases = {
  'for a valid history': (s) =>
    s
      .append('a', 1)
      .read('s1', ['a'])
      .recovery()
      .append(['b', 'c'], 2, TWO)
      .read(MASTER, ['a', 'b', 'c'])
      .read('s2', ['a'])
      .final('a', 'b', 'c'),
  'when an entry that was lost before it was acknowledged gets its old seq again': (s) =>
    s
      .append('a', 1)
      .sent('c', { w: 'majority' })
      .respond('c', 3, ALONE, { status: 202 })
      .sent('b')
      .recovery()
      .respond('b', 2)
      .respond('c', 3)
      .final('a', 'b', 'c'),
  'for appends without a response, whether or not they are in the log': (s) =>
    s.once('a').once('b').final('b'),
  'for the same epoch in a different log': (s) =>
    s.read('s1', ['a'], { logId: 'one' }).read('s2', ['b']),
  'for a tail whose last entry a new epoch truncated': (s) =>
    lost(s).final('a', 'b').tail([1, 'a'], [2, 'x'], { reset: 2 }, [2, 'b']),
  'for a list that a new epoch truncated': (s) =>
    s.read('s1', ['x', 'y']).recovery().append('a', 1).read('s1', ['a']).final('a'),
  'for responses that overtake each other': (s) =>
    s.read('s1', ['a']).read('s1', [], { sentAt: s.now - 15 }),
  'for a node that was killed after it acknowledged': (s) =>
    s.append('a', 1, TWO).kill('s1').read('s1', [], { incarnation: 2 }).final('a'),
  'for a linearizable read that overlaps an append': (s) =>
    s
      .append('a', 1)
      .read(MASTER, [], { concern: 'linearizable', sentAt: s.now - 5 })
      .final('a'),
  'for trimmed entries, unless a reader saw a different message': (s) =>
    s
      .append('a', 1)
      .append('b', 2)
      .committed('s1', 'a')
      .trim(2)
      .tail({ reset: 2, reason: 'trimmed' }, [2, 'b'])
      .final(TRIMMED, 'b'),
};
checkCases('reports nothing', inMemory, GOOD, []);
checkCases('reports nothing, with elections', withElections, GOOD, []);

checkCases(
  'allows, with elections',
  withElections,
  {
    'the loss of an entry that less than a majority stored': (s) => lost(s).final('a', 'b'),
    'the loss of an entry that two of four members stored': (s) =>
      s
        .members(...ALL, 's3')
        .append('a', 1, TWO, FOUR)
        .recovery()
        .final(),
    'two masters in one epoch that have a majority one after the other': (s) =>
      s
        .append('a', 1)
        .append('x', 2, ALONE)
        .append('b', 2, ALL, { node: 's2' })
        .append('y', 3, ALONE)
        .final('a', 'b'),
    'a 201 from the next master for a forwarded append of the previous master': (s) =>
      s
        .append('a', 1)
        .sent('b')
        .append('c', 3)
        .append('d', 4, ALL, { node: 's2', epoch: 2 })
        .respond('b', 2, ALL, { node: 's2' })
        .final('a', 'b', 'c', 'd'),
    'a forwarded bulk append that the next master stores again after the headers were sent': (s) =>
      s
        .sent('a')
        .sent('b', { firstSentAt: 25 })
        .respond('b', 1)
        .respond('a', 2, ALL, { takenAt: 22, node: 's2', epoch: 2 })
        .final('b', 'a'),
    'a forwarded bulk append that an outage delays until after the headers were sent': (s) =>
      s
        .sent('a')
        .sent('b', { firstSentAt: 25 })
        .outage('s1')
        .respond('b', 1)
        .respond('a', 2, ALL, { takenAt: 22, mayBeForwarded: true })
        .final('b', 'a'),
    'a new master that returns 200 for an append of the previous master': (s) =>
      s.append('a', 1).append('b', 2, ALL, { node: 's2', status: 200 }).final('a', 'b'),
  },
  [],
);

checkCases(
  'allows, with a fixed master',
  inMemory,
  {
    'a shorter log at a second master that is still recovering': (s) =>
      s.append('a', 1, ALONE).read(MASTER, [], { incarnation: 2 }).final('a'),
    'a late response to a retry if a node that stored the entry was killed': (s) =>
      s.append('a', 1).kill('s1').retry('a', 3000).final('a'),
    'the loss of an entry that only the killed master stored': (s) =>
      s.append('a', 1, ALONE).recovery().final(),
    'the loss of an entry after too many nodes lost their memory': (s) =>
      s.agreement().append('a', 1, TWO).kill('s1').breachFaultModel().recovery().final(),
    'the loss of an entry that only unreachable nodes stored, outside the fault model': (s) =>
      s.append('a', 1, TWO).breachFaultModel().recovery('s1').final(),
    'a reset of committed entries outside the fault model': (s) =>
      s
        .agreement()
        .append('a', 1)
        .breachFaultModel()
        .recovery()
        .committedTail([1, 'a'], { reset: 1 }, [1, 'b']),
  },
  [],
);

describe('the coverage of a run', () => {
  it('counts the appends that had to survive and the allowed losses', () => {
    const { history } = lost(inMemory()).final('a', 'b');
    const covered = { acknowledged: 3, strict: 2, strictAcrossMasters: 1, lostAsAllowed: 1 };
    assert.deepEqual(coverage(history), covered);
  });
});

describe('acknowledgedUpTo', () => {
  it('stops before any entry that a pending append may have written', () => {
    const builder = withElections().append('a', 1).append('b', 2);
    assert.equal(acknowledgedUpTo(builder.history), 2);
    assert.equal(acknowledgedUpTo(builder.sent('c').append('d', 4).history), 2);
    assert.equal(acknowledgedUpTo(withElections().append('a', 1, ALONE).history), 0);
  });
});
