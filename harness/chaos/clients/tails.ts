/**
 * Tails: SSE consumers that disconnect and resume with `Last-Event-ID`, as a browser does, and one
 * that uses the project's client.
 */
import { type LogReset, ReplicatedLogClient } from '../../../src/client.ts';
import type { Dice } from '../../server/support.ts';
import { EventReader } from '../../support/http/events.ts';
import { waitFor } from '../../support/wait.ts';
import { findDifference, type Tail, TRIMMED } from '../history.ts';
import { call, type JsonResponse, sleep } from '../http.ts';
import { parseLogIdentity } from './readers.ts';
import type { Workload } from './workload.ts';

interface OpenTail extends Tail {
  readonly log: string[];
  /** The id of the last event. */
  lastId: string;
}

function begin({ history }: Workload, reader: string, isCommitted: boolean): OpenTail {
  const tail: OpenTail = { reader, isCommitted, received: [], log: [], lastId: '0' };
  history.tails.push(tail);
  return tail;
}

/** Tails the log until the run ends, reconnecting repeatedly to a random one of these nodes. */
export async function follow(
  run: Workload,
  nodes: readonly string[],
  dice: Dice,
  isCommitted: boolean,
): Promise<void> {
  const what = isCommitted ? 'committed events' : 'events';
  const tail = begin(run, `the ${what} of ${nodes}`, isCommitted);
  while (!run.isOver) {
    const forMs = dice.chance(0.3) ? dice.integer(0, 50) : dice.integer(50, 1500);
    await connect(run, dice.pick(nodes), tail, forMs);
    await sleep(dice.integer(5, 100));
  }
}

async function connect(run: Workload, node: string, tail: OpenTail, forMs: number) {
  const { cluster, history, now } = run;
  const incarnation = cluster.incarnation(node);
  const sentAt = now();
  const url = `${cluster.url(node)}/messages`;
  const query = tail.isCommitted ? '?readConcern=majority' : '';
  const reader = new EventReader(url + query, { 'last-event-id': tail.lastId });
  while (!reader.isClosed && !run.isOver && now() - sentAt < forMs) await sleep(25);
  const after = await call(url, { method: 'HEAD' }).catch(() => null);
  reader.close();
  if (reader.status !== 200) {
    const detail = `${tail.reader}: HTTP ${reader.status}, after which a browser does not reconnect`;
    const mayBeDamaged = reader.status === 503 && run.everDamaged.has(node);
    if (reader.status !== 0 && !mayBeDamaged)
      history.findings.push({ name: 'failed tail', detail });
    return;
  }
  const next = tail.log.length;
  for (const event of reader.events) apply(run, tail, event.id, event.type, JSON.parse(event.data));
  const { logId, epoch } = parseLogIdentity(reader as Pick<JsonResponse, 'headers'>);
  const isOneEpoch = Number(after?.headers['log-epoch'] ?? Number.NaN) === epoch;
  if (cluster.incarnation(node) !== incarnation || !isOneEpoch || reader.resets.length > 0) return;
  // The epoch has not changed, so the entries that existed at connect time belong to the epoch in
  // the headers.
  const length = Number(reader.headers['log-length']);
  const texts = tail.log.slice(next, length);
  if (texts.length === 0) return;
  const where = { concern: 'local', node, incarnation, logId, epoch } as const;
  history.reads.push({ ...where, sentAt, at: now(), length, from: next + 1, texts });
}

/** Tails the log with the client, which fails over between nodes automatically. */
export async function followWithClient(run: Workload, names: readonly string[]): Promise<void> {
  const tail = begin(run, 'the tail of a client', false);
  const end = new AbortController();
  const nodes = names.map((node) => run.cluster.url(node));
  const times = { timeoutMs: 1000, backoffBaseMs: 20, backoffMaxMs: 200, tailCheckMs: 200 };
  const client = new ReplicatedLogClient({ nodes, signal: end.signal, ...times });
  const watching = (async () => {
    while (!run.isOver) await sleep(50);
    end.abort();
  })();
  try {
    const onReset = (reset: LogReset) => apply(run, tail, '', 'reset', reset);
    for await (const entry of client.tail({ from: 1, readConcern: 'local', onReset }))
      apply(run, tail, entry.id, 'message', entry);
  } catch (error) {
    const detail = `${tail.reader} ended: ${error}`;
    if (!run.isOver) run.history.findings.push({ name: 'failed tail', detail });
  }
  await watching;
}

/** Waits until every tail has this log. A timeout is ignored: the checker reports lagging tails. */
export async function caughtUp({ history }: Workload, log: readonly string[]): Promise<void> {
  const isCaughtUp = (tail: Tail) =>
    tail.log.length === log.length && findDifference(tail.log, log) < 0;
  await waitFor('every tail', () => history.tails.every(isCaughtUp)).catch(() => {});
}

/** Applies an event to the tail. */
// biome-ignore lint/suspicious/noExplicitAny: event data, already validated against the OpenAPI schema
function apply({ texts, now }: Workload, tail: OpenTail, id: string, type: string, data: any) {
  const { received, log } = tail;
  tail.lastId = id;
  if (type === 'reset') {
    received.push({ at: now(), reset: data.from, reason: data.reason });
    while (log.length < data.from - 1) log.push(TRIMMED);
    log.length = data.from - 1;
  } else {
    const text = texts.get(data.message) ?? data.message;
    received.push({ at: now(), seq: data.seq, text });
    log.push(text);
  }
}
