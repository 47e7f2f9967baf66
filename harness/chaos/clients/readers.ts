/** Clients that poll each node's log page by page, and start over when it may have changed. */
import type { Dice } from '../../server/support.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { parseWholeLog, type Read, type ReadConcern } from '../history.ts';
import { call, type JsonResponse, sleep } from '../http.ts';
import type { Workload } from './workload.ts';

const PAGE_MESSAGES = 1000;

/** Polls one node until the run ends, for its whole log or for committed entries only. */
export async function read(
  run: Workload,
  node: string,
  dice: Dice,
  isCommitted: boolean,
): Promise<void> {
  const canConfirm = run.candidates.includes(node);
  let from = 1;
  let last: Read | null = null;
  while (!run.isOver) {
    const isConfirmed = isCommitted && canConfirm && dice.chance(0.7);
    const unconfirmed = isCommitted ? 'majority' : 'local';
    const page = await readPage(run, node, from, isConfirmed ? 'linearizable' : unconfirmed);
    if (page === null) {
      await sleep(100);
      continue;
    }
    if ('start' in page) {
      from = page.start;
      continue;
    }
    const { incarnation, epoch, texts, length } = page;
    // A new incarnation or epoch may have a different log, so reread it from the start. Otherwise
    // reread from a random seq occasionally, to check that nothing has changed.
    const isNew = incarnation !== last?.incarnation || epoch !== last.epoch;
    if (from > 1 && (isNew || length < from - 1)) from = 1;
    else if (texts.length === 0 && dice.chance(0.02)) from = dice.integer(1, length + 1);
    else from += texts.length;
    last = page;
    if (texts.length < PAGE_MESSAGES) await sleep(dice.integer(5, isCommitted ? 150 : 50));
  }
}

async function readPage(
  { history, cluster, texts: sent, now }: Workload,
  node: string,
  from: number,
  concern: ReadConcern,
): Promise<Read | { start: number } | null> {
  const incarnation = cluster.incarnation(node);
  const sentAt = now();
  const query = new URLSearchParams({ limit: String(PAGE_MESSAGES), readConcern: concern });
  // Without `from`, the read starts at the first retained entry.
  if (from > 1) query.set('from', String(from));
  try {
    const headers = { prefer: 'wait=1' };
    const response = await call(`${cluster.url(node)}/messages?${query}`, { headers });
    if (response.status === 410) return { start: response.body.start };
    if (response.status !== 200 || cluster.incarnation(node) !== incarnation) return null;
    const read = from > 1 ? (response.body as string[]) : parseWholeLog(response);
    const texts = read.map((text) => sent.get(text) ?? text);
    const length = Number(response.headers[concern === 'local' ? 'log-length' : 'log-committed']);
    const where = { concern, node, incarnation, ...parseLogIdentity(response) };
    const page = { ...where, sentAt, at: now(), length, from, texts };
    history.reads.push(page);
    return page;
  } catch {
    return null;
  }
}

/** The log id and epoch of a response. */
export function parseLogIdentity({
  headers,
}: Pick<JsonResponse, 'headers'>): Pick<Read, 'logId' | 'epoch'> {
  const name = headers['log-id'] as string | undefined;
  return {
    logId: name === undefined ? null : decodeURIComponent(name),
    epoch: Number(headers['log-epoch']),
  };
}

/**
 * A node's current log, with `TRIMMED` in place of trimmed entries. A trim that has waited for a
 * consumer may abort the response, so it is retried.
 */
export async function wholeLog(cluster: Cluster, node: string): Promise<string[]> {
  const read = () => call(`${cluster.url(node)}/messages`, { timeoutMs: 20_000 });
  return parseWholeLog(await read().catch(read).catch(read));
}
