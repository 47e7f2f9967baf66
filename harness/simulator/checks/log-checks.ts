/**
 * Compares the log of every node with what was written. The observer records each append when its
 * master accepts it, and inspects each node after every event. An entry's id is its seq and the
 * ballot of the master that wrote it.
 */
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import { BUFFERED_MESSAGES_MAX } from '../../../src/lib/server/core/log/hold-back.ts';
import type { Log } from '../../../src/lib/server/core/log/log.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import type { Frame } from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import type { Machine } from '../world/machine.ts';
import type { Observer, SentAppends } from './checker.ts';
import { must, mustEqual } from './invariant-ids.ts';
import { findEpochStart, isNewer } from './oracle.ts';

/** An entry as its master wrote it; `before` is the id of its predecessor. */
interface WrittenEntry {
  readonly text: string;
  readonly key: string | null;
  readonly before: string;
  readonly time: number;
}

/** The last observed state of one incarnation, for comparison with the next. */
interface Seen {
  logId: string | null;
  length: number;
  visible: number;
  truncations: number;
  revision: number;
  /** Whether it has accepted a frame of its log. */
  hasLog: boolean;
  readonly texts: Map<string, number>;
  /** The ids of its entries, in order. */
  readonly ids: string[];
}

const decoder = new TextDecoder();

/** The id of an entry: `seq/epoch/writer`. */
export function idAt(log: Log, seq: number): string {
  if (seq === 0) return 'beginning';
  const start = findEpochStart(log.epochs, seq);
  return `${seq}/${start?.epoch}/${start?.writer}`;
}

function parseSeq(id: string): number {
  return Number.parseInt(id, 10);
}

/** Whether the entry is in this log, or its seq has been trimmed and was therefore committed. */
export function hasEntry(log: Log, id: string): boolean {
  const seq = parseSeq(id);
  return seq < log.start || (seq <= log.length && idAt(log, seq) === id);
}

export function textAt(log: Log, seq: number): string {
  return JSON.parse(decoder.decode(log.textAt(seq)));
}

/** The messages of a log starting at `from`, which must not be trimmed. */
export function readMessages(log: Log, from = 1): string[] {
  const length = Math.max(0, log.length + 1 - from);
  return Array.from({ length }, (_, i) => textAt(log, from + i));
}

export class LogChecks implements Observer {
  /** The highest log start seen on any node. */
  maxStart = 1;
  readonly #written = new Map<string, WrittenEntry>();
  /** By idempotency key: the number of messages in the append. */
  readonly #counts = new Map<string, number>();
  readonly #seen = new Map<Node, Seen>();
  /** By writer name: the master that took over, and its node. */
  readonly #writers = new Map<string, { readonly node: Node; readonly master: Master }>();
  /** By writer name: the log length at takeover. */
  readonly #tookOverAt = new Map<string, number>();
  /** By node: the truncation count of its log when the log last restarted. */
  readonly #restartedAt = new Map<Node, number>();

  // --- events ------------------------------------------------------------------------------------

  tookOver({ node }: Machine, master: Master): void {
    const writer = master.leadership?.writer as string;
    this.#writers.set(writer, { node, master });
    this.#tookOverAt.set(writer, node.log.length);
  }

  logged({ node }: Machine, event: string): void {
    if (event === 'log-restarted') this.#restartedAt.set(node, node.log.truncations);
  }

  /** Records the entries of a new append. */
  appended({ node: { log } }: Machine, client: SentAppends, accepted: Accepted): void {
    const { seq, count, isDuplicate } = accepted;
    if (isDuplicate) return;
    for (const [index, text] of client.texts.entries()) {
      const key = client.keyAt(index);
      if (key !== null) this.#counts.set(key, client.isBulk ? 1 : count);
      const id = idAt(log, seq + index);
      must('total-order', !this.#written.has(id), `${id} was assigned twice`);
      const time = log.timeAt(seq + index);
      const before = idAt(log, seq + index - 1);
      const earlier = this.#written.get(before)?.time ?? 0;
      must(
        'total-order',
        time > 0 && time >= earlier,
        `${id} has no timestamp, or an earlier one than its predecessor`,
      );
      this.#written.set(id, { text, key, before, time });
    }
  }

  /** The log of the master with this writer name; undefined if it is no longer a master. */
  #findMasterLog(writer: string): Log | undefined {
    const { node, master } = this.#writers.get(writer) ?? {};
    return node !== undefined && node.master === master ? node.log : undefined;
  }

  /**
   * Whether the entry is in this log or was before a trim. Follows the recorded predecessors into
   * the trimmed part.
   */
  everContained(log: Log, id: string): boolean {
    const seq = parseSeq(id);
    if (seq >= log.start) return hasEntry(log, id);
    let at = idAt(log, log.start - 1);
    while (parseSeq(at) > seq) at = this.#written.get(at)?.before as string;
    return at === id;
  }

  /** The entries 1..`length` of this log, including those that were trimmed. */
  fullHistory(log: Log, length: number): { readonly id: string; readonly text: string }[] {
    const history = [];
    for (let id = idAt(log, length); history.length < length;) {
      const { text, before } = this.#written.get(id) as WrittenEntry;
      history.push({ id, text });
      id = before;
    }
    return history.reverse();
  }

  /** Checks that an ack is truthful. */
  frameResponded({ id, node }: Machine, frame: Frame, response: FrameResponse): void {
    if (response.kind === 'rejected') return;
    const { ack } = response;
    const { length, log } = node.secondary;
    mustEqual(
      'ack-matches-log',
      ack.length,
      length,
      `${id}: the ack differs from the visible length`,
    );
    const sent = this.#findMasterLog(frame.writer);
    // The logs are not compared until the whole epoch list has arrived, so the length does not
    // count yet.
    if (sent === undefined || frame.part?.hasMore) return;
    const isWithin = ack.length <= sent.length;
    must('ack-matches-log', isWithin, `${id}: the ack is beyond the end of the master's log`);
    // The master may have trimmed further in the meantime.
    if (ack.length < sent.start - 1) return;
    mustEqual(
      'ack-matches-log',
      idAt(log, ack.length),
      idAt(sent, ack.length),
      `${id}: the acked entry is not in the master's log`,
    );
    const start = sent.epochs.at(-1);
    if (start === undefined || ack.length < start.firstSeq - 1) return;
    const newest = log.epochs.at(-1);
    const isAsNew = newest?.epoch === start.epoch && newest.writer === start.writer;
    const message = `${id}: acked everything that the master took over, but lacks its epoch start marker`;
    must('ack-matches-log', isAsNew, message);
  }

  // --- after each event --------------------------------------------------------------------------

  afterEvent(machine: Machine): void {
    const { node, id } = machine;
    const { log, logId, secondary } = node;
    let seen = this.#seen.get(node);
    if (seen !== undefined && seen.truncations !== log.truncations)
      this.#checkTruncation(machine, seen);
    if (seen === undefined || seen.truncations !== log.truncations) {
      const { truncations } = log;
      const hasLog = seen?.hasLog ?? false;
      const before = seen?.logId ?? logId;
      const nothing = { length: 0, visible: 0, revision: -1, texts: new Map(), ids: [] };
      seen = { logId: before, truncations, hasLog, ...nothing };
      this.#seen.set(node, seen);
    }
    this.maxStart = Math.max(this.maxStart, log.start);
    for (let seq = Math.max(seen.length + 1, log.start); seq <= log.length; seq += 1) {
      this.#checkEntry(machine, seq, seen);
    }
    if (seen.length !== log.length) this.#checkEnd(machine);
    if (seen.revision !== log.revision) this.#checkEpochs(machine);
    seen.revision = log.revision;
    seen.length = log.length;
    const { length: visible, bufferedCount: held } = secondary;
    must(
      'visible-length-monotonic',
      visible <= log.length,
      `${id}: the visible length exceeds the log`,
    );
    const isMonotonic = visible >= seen.visible;
    must(
      'visible-length-monotonic',
      isMonotonic,
      `${id}: the visible length shrank without a truncation`,
    );
    seen.visible = visible;
    // A recovering master may adopt a different log and set its own aside.
    const isSameLog = seen.logId === logId || !seen.hasLog || node.master !== null;
    must('no-second-log', isSameLog, `${id}: switched to a different log although it had one`);
    seen.logId = logId;
    seen.hasLog = log.length > 0 || node.logEpoch > 0;
    must('bounded', held <= BUFFERED_MESSAGES_MAX, `${id}: the hold-back buffer exceeds its limit`);
  }

  /** A node truncates only entries that its master does not have. */
  #checkTruncation({ id, node }: Machine, seen: Seen): void {
    const { log, logId, secondary } = node;
    const masterLog = this.#findMasterLog(secondary.writer);
    // A restarted log receives everything from the master again.
    if (masterLog === undefined || masterLog === log || seen.logId !== logId) return;
    if (this.#restartedAt.get(node) === log.truncations) return;
    for (const entry of seen.ids) {
      const isKept = hasEntry(log, entry) || !this.everContained(masterLog, entry);
      must('truncate-only-conflicts', isKept, `${id} truncated ${entry}, which the master has`);
    }
  }

  #checkEntry({ id, node: { log, keys } }: Machine, seq: number, { texts, ids }: Seen): void {
    const text = textAt(log, seq);
    const entry = idAt(log, seq);
    const written = this.#written.get(entry);
    must('total-order', written !== undefined, `${id}: no master wrote ${entry}`);
    mustEqual('total-order', text, written.text, `${id}: ${entry} has the wrong text`);
    mustEqual(
      'total-order',
      log.timeAt(seq),
      written.time,
      `${id}: ${entry} has the wrong timestamp`,
    );
    const before = idAt(log, seq - 1);
    mustEqual('total-order', before, written.before, `${id}: ${entry} has the wrong predecessor`);
    // A key is trimmed with its entry, after which the message may be appended again.
    const isDuplicate = (texts.get(text) ?? 0) >= this.maxStart;
    must('no-duplicates', !isDuplicate, `${id}: ${text} is in the log twice`);
    texts.set(text, seq);
    ids.push(entry);
    const key = keys.within(seq, seq)[0]?.[1] ?? null;
    mustEqual('keys-replicated', key, written.key, `${id}: ${entry} has the wrong key`);
    if (key === null) return;
    const run = keys.find(key);
    const isEarlier = run !== undefined && run.seq < this.maxStart;
    const isFound = isEarlier || (run !== undefined && run.seq <= seq && seq < run.seq + run.count);
    must('keys-replicated', isFound, `${id}: looking up key ${key} does not find its entries`);
  }

  #checkEnd({ id, node: { log, keys } }: Machine): void {
    const [, key] = keys.within(log.length, log.length)[0] ?? [];
    const run = key === undefined ? undefined : keys.find(key);
    const whole = key === undefined ? undefined : this.#counts.get(key);
    // The start of an append may be trimmed here. If it is trimmed on another node, a retry may
    // have appended it again.
    const isTrimmed = run !== undefined && (run.seq === log.start || run.seq < this.maxStart);
    const isWhole = run?.count === whole || isTrimmed;
    must('keyed-append-atomic', isWhole, `${id}: the log ends inside an append with a key`);
  }

  #checkEpochs({ id, node: { log } }: Machine): void {
    for (const [i, start] of log.epochs.entries()) {
      const before = log.epochs[i - 1];
      const isOrdered = !before || (start.firstSeq > before.firstSeq && isNewer(start, before));
      must('epochs-in-order', isOrdered, `${id}: the epochs are out of order`);
      const length = this.#tookOverAt.get(start.writer) ?? start.firstSeq - 1;
      const message = `${id}: epoch ${start.epoch} does not start where its master took over`;
      mustEqual('epochs-in-order', start.firstSeq, length + 1, message);
    }
    const isWithin = (log.epochs.at(-1)?.firstSeq ?? 1) <= log.length + 1;
    must('epochs-in-order', isWithin, `${id}: an epoch starts beyond the end of the log`);
  }
}
