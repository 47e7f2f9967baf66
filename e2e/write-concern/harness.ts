/** Runs the cells of many rows on one cluster. Each step waits for a condition, so a slow machine only takes longer. */
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import type { TestContext } from 'node:test';
import { type HasUrl, mustAppend } from '../../harness/support/http/client.ts';
import { DEADLINE_MS, explainWith, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { CellRun } from './cell-run.ts';
import { type Cluster, startCluster } from './cluster.ts';
import { type Column, NO_LIMIT, type Row } from './table.ts';

/** How many writers start at once. With more, they would spend their short time limits waiting for the CPU. */
const STARTING_MAX = 6;
/** The first message of the partition. If the new log lacks it, the log lacks all later entries of that master too. */
const CANARY = 'only the partitioned master has this message';

/** Writes once with each row on a healthy cluster, and returns the cells that did not succeed. */
export async function findFailedWrites(t: TestContext, rows: readonly Row[]): Promise<CellRun[]> {
  const cluster = await startCluster(t);
  const cells = await prepareCells(t, cluster, rows, () => [NO_LIMIT]);
  for (const cell of cells) cell.noteFailover();
  await startWrites(cells);
  await waitForAll(cells, 'the writers to end', (cell) => cell.hasEnded);
  const log = await readCommitted(cluster.nodes);
  return cells.filter((cell) => cell.outcome !== 'success' || !cell.isIn(log));
}

/**
 * Writes with each cell at a partitioned master, and replaces that master. Returns the cells that reported success for a
 * write that the new log lacks, or before any majority could have it.
 */
export async function findFalseSuccesses(t: TestContext, rows: readonly Row[]): Promise<CellRun[]> {
  const cluster = await startCluster(t, rows.every((row) => row.usesDefaultW) ? 'majority' : '1');
  const [master, ...survivors] = cluster.nodes;
  const cells = await prepareCells(t, cluster, rows, (row) => [...row.columns, NO_LIMIT]);

  cluster.partition();
  await mustAppend(master, { message: CANARY, w: 1 });
  await startWrites(cells);
  const required = cells.filter((cell) => cell.mustBeStored);
  await waitForAll(required, 'the master to store the writes', (cell) => cell.isStored);
  await waitForAll(cells, 'the limits and interruptions', (cell) => cell.allowsFailover);
  const premature = cells.filter((cell) => cell.outcome === 'success');

  await cluster.failOver();
  for (const cell of cells) cell.noteFailover();
  await waitForAll(cells, 'the writers to end', (cell) => cell.hasEnded);
  const log = await readCommitted(survivors);
  assert(!log.includes(CANARY), 'the master has replicated through the partition');
  const successes = cells.filter((cell) => cell.outcome === 'success');
  return successes.filter((cell) => !cell.isIn(log) || premature.includes(cell));
}

/** Starts the writers, and resolves when each is about to write. */
async function prepareCells(
  t: TestContext,
  { nodes }: Cluster,
  rows: readonly Row[],
  selectColumns: (row: Row) => readonly Column[],
): Promise<CellRun[]> {
  setMaxListeners(0, t.signal);
  const cells = rows
    .flatMap((row) => selectColumns(row).map((column) => ({ row, column })))
    .map(({ row, column }, index) => new CellRun(t, nodes, row, column, index));
  await forEachThrottled(cells, async (cell) => {
    void cell.start();
    await waitForAll([cell], 'a writer to prepare', () => cell.isReady || cell.hasEnded);
    assert(cell.isReady, cell.describe());
  });
  const log = await connect([nodes[0]]).read({ readConcern: 'local' });
  assert.deepEqual(describeAll(cells.filter((cell) => cell.isIn(log.messages))), []);
  // It rejects when the test ends. After any other error, the wait for the writes fails.
  watchMaster(nodes[0], cells, t.signal).catch(() => {});
  return cells;
}

/** Notifies each cell when the master has stored its write, committed or not. */
async function watchMaster(master: HasUrl, cells: readonly CellRun[], signal: AbortSignal) {
  const messages: string[] = [];
  for await (const { message } of connect([master]).tail({ readConcern: 'local', signal })) {
    messages.push(message);
    const cell = cells.find(({ text }) => message.includes(text));
    if (cell?.isStored === false && cell.isIn(messages)) cell.noteStored();
  }
}

function startWrites(cells: readonly CellRun[]): Promise<void> {
  return forEachThrottled(cells, (cell) => {
    cell.grantTurn();
    return waitForAll([cell], 'a write to arrive', () => cell.isStored || cell.hasEnded);
  });
}

async function forEachThrottled(cells: readonly CellRun[], act: (cell: CellRun) => Promise<void>) {
  const remaining = cells.values();
  const runLane = async () => {
    for (const cell of remaining) await act(cell);
  };
  await Promise.all(Array.from({ length: STARTING_MAX }, runLane));
}

/** Its timeout names the cells that are late. */
async function waitForAll(
  cells: readonly CellRun[],
  what: string,
  isMet: (cell: CellRun) => boolean,
) {
  const describeLate = async () => describeAll(cells.filter((cell) => !isMet(cell)));
  await waitFor(what, () => cells.every(isMet)).catch(explainWith(describeLate));
}

export function describeAll(cells: readonly CellRun[]): string[] {
  return cells.map((cell) => cell.describe());
}

async function readCommitted(nodes: readonly HasUrl[]): Promise<string[]> {
  return (await connect(nodes).read({ readConcern: 'linearizable', waitMs: DEADLINE_MS })).messages;
}

function connect(nodes: readonly HasUrl[]): ReplicatedLogClient {
  const urls = nodes.map(({ url }) => url);
  return new ReplicatedLogClient({ nodes: urls, timeoutMs: DEADLINE_MS, onRetry: () => {} });
}
