/** What the log must and must not have, given the committed calls. It knows nothing of the outbox's table. */
import type { Entry } from '../../../../src/client.ts';
import { type Call, NEVER_MS } from './record.ts';

export type Check =
  | 'missing'
  | 'duplicate'
  | 'unexpected'
  | 'order'
  | 'early'
  | 'cancel-result'
  | 'waited'
  | 'failed-transaction';

export interface Violation {
  readonly check: Check;
  readonly detail: string;
}

type Log = readonly Pick<Entry, 'message' | 'time'>[];

/** `either`: a due row was followed by an `add` of its name, which does not report whether it has replaced it. */
export type Fate = 'sent' | 'cancelled' | 'replaced' | 'waiting' | 'either';

const isAdd = ({ messages }: Call) => messages.length > 0;
const isNeverDue = ({ runAt, calledAt }: Call) => runAt === calledAt + NEVER_MS;

/** Finds the committed call of the same name that is `offset` calls later. */
function indexByName(calls: readonly Call[]): (call: Call, offset: number) => Call | undefined {
  const index = new Map(calls.map((call) => [`${call.name} ${call.version}`, call]));
  return ({ name, version }, offset) =>
    version === null ? undefined : index.get(`${name} ${version + offset}`);
}

/** The fate of each committed `add`. */
export function decideFates(calls: readonly Call[]): Map<Call, Fate> {
  const findNeighbour = indexByName(calls);
  const decide = (add: Call): Fate => {
    const next = findNeighbour(add, 1);
    if (next?.isCancelled) return 'cancelled';
    if (next !== undefined && isAdd(next)) return isNeverDue(add) ? 'replaced' : 'either';
    return isNeverDue(add) ? 'waiting' : 'sent';
  };
  return new Map(calls.filter(isAdd).map((add) => [add, decide(add)]));
}

/** @param logs the log just before each restore, and last the final log */
export function* checkHistory(calls: readonly Call[], logs: readonly Log[]): Generator<Violation> {
  const fates = decideFates(calls);
  const adds = new Map(calls.flatMap((call) => call.messages.map((message) => [message, call])));
  for (const [index, log] of logs.entries()) {
    for (const { check, detail } of [...checkEntries(log, adds, fates), ...checkOrder(log, adds)])
      yield { check, detail: `log ${index + 1}: ${detail}` };
  }
  yield* checkCompleteness(logs, fates);
  yield* checkCancels(calls);
}

function* checkEntries(
  log: Log,
  adds: ReadonlyMap<string, Call>,
  fates: ReadonlyMap<Call, Fate>,
): Generator<Violation> {
  const seen = new Set<string>();
  for (const { message, time } of log) {
    if (seen.has(message)) yield { check: 'duplicate', detail: message };
    seen.add(message);
    const add = adds.get(message);
    const fate = add === undefined ? 'not committed' : fates.get(add);
    if (fate !== 'sent' && fate !== 'either')
      yield { check: 'unexpected', detail: `${message} is ${fate}` };
    const earlyMs = (add?.runAt ?? 0) - Date.parse(time as string);
    if (earlyMs > 0) yield { check: 'early', detail: `${message} by ${earlyMs} ms` };
  }
}

/** A row that any log has had, even in part, was not replaced, so the final log must have all of it. */
function* checkCompleteness(
  logs: readonly Log[],
  fates: ReadonlyMap<Call, Fate>,
): Generator<Violation> {
  const everSent = new Set(logs.flat().map(({ message }) => message));
  const final = new Set(logs.at(-1)?.map(({ message }) => message));
  for (const [{ messages }, fate] of fates) {
    if (fate !== 'sent' && !messages.some((message) => everSent.has(message))) continue;
    for (const message of messages)
      if (!final.has(message)) yield { check: 'missing', detail: message };
  }
}

/** A batch is contiguous, and a row that was committed and due before another was added comes first. */
function* checkOrder(log: Log, adds: ReadonlyMap<string, Call>): Generator<Violation> {
  const rows: Call[] = [];
  const seen = new Set<string>();
  for (const [index, { message }] of log.entries()) {
    const add = adds.get(message);
    if (add === undefined || seen.has(message)) continue;
    seen.add(message);
    const previous = add.messages[add.messages.indexOf(message) - 1];
    if (previous === undefined) rows.push(add);
    else if (log[index - 1]?.message !== previous)
      yield { check: 'order', detail: `${message} does not follow ${previous}` };
  }
  for (const [index, row] of rows.entries()) {
    const [, xmax, running] = row.snapshot.split(':') as [string, string, string];
    const uncommitted = new Set([row.xid, ...running.split(',').map(Number)]);
    const isEarlier = ({ xid, runAt }: Call) =>
      xid < Number(xmax) && !uncommitted.has(xid) && (runAt ?? 0) < row.calledAt;
    const overtaken = rows.slice(index + 1).find(isEarlier);
    if (overtaken !== undefined)
      yield { check: 'order', detail: `${row.messages[0]} precedes ${overtaken.messages[0]}` };
  }
}

/** The results that are certain. The log decides whether the others were right. */
function* checkCancels(calls: readonly Call[]): Generator<Violation> {
  const findNeighbour = indexByName(calls);
  for (const cancel of calls.filter((call) => !isAdd(call))) {
    const previous = findNeighbour(cancel, -1);
    const hasRow = previous !== undefined && isAdd(previous);
    if (hasRow && !isNeverDue(previous)) continue;
    const { name, version, isCancelled } = cancel;
    if (isCancelled !== hasRow)
      yield {
        check: 'cancel-result',
        detail: `call ${version} of ${name} returned ${isCancelled}`,
      };
  }
}
