/**
 * Faults of sealed segments and their indexes. Each pauses trims, appends until the node has a
 * sealed segment, kills the node, and changes its files. None of them allows any loss.
 */
import * as fs from 'node:fs';
import type { Dice } from '../../server/support.ts';
import {
  damageEntry,
  hasIndex,
  type SealedSegment,
  sealedSegments,
  tearIndex,
} from '../../support/disk/segment-files.ts';
import { waitFor } from '../../support/wait.ts';
import type { Workload } from '../clients/workload.ts';
import { appendLargeBatch } from '../clients/writers.ts';
import type { LocalCluster } from '../clusters/local-cluster.ts';
import type { Finding } from '../history.ts';
import { fetchHealth } from '../http.ts';
import type { FaultParams, Heal, Nodes } from './faults.ts';
import type { NodeControl } from './node-control.ts';

/** How long to append for a sealed segment, in ms. Other faults may block the appends. */
const SEAL_MS = 4000;
/** The longest time that trims stay paused after the restart, in ms. */
const TRIM_PAUSE_MS_MAX = 3000;

export const INDEX_FAULTS = ['missing', 'stale', 'torn'];
export const SEGMENT_FAULTS: ReadonlySet<unknown> = new Set([breakIndex, damageSegment]);

/** A sealed segment with an index, all of whose entries every member has stored. */
interface Target {
  readonly segment: SealedSegment;
  /** Its first retained seq. */
  readonly from: number;
}

export async function breakIndex(
  control: NodeControl,
  [node]: Nodes,
  { variant, dice }: FaultParams,
): Promise<Heal | null> {
  // A damaged segment cannot show that its index is stale.
  if (variant === 'stale' && control.damaged === node) return null;
  // A second segment provides the stale index.
  const count = variant === 'stale' ? 2 : 1;
  return changeFiles(control, node, count, dice, ({ segment }) => {
    if (variant === 'missing') fs.rmSync(segment.indexPath);
    else if (variant === 'torn') tearIndex(segment, dice.integer(0, 99) / 100);
    else replaceIndex(control, segment, dice);
  });
}

/**
 * Replaces an index with that of another segment, of the same node or of another one. Segments of
 * the same name and size are left out, because two nodes may have written the same file.
 */
function replaceIndex(control: NodeControl, segment: SealedSegment, dice: Dice): void {
  const sizeOf = ({ path }: SealedSegment) => fs.statSync(path, { throwIfNoEntry: false })?.size;
  const others = control.cluster.nodes
    .flatMap((node) => sealedSegments(directoryOf(control, node)))
    .filter((other) => hasIndex(other))
    .filter((other) => other.name !== segment.name || sizeOf(other) !== sizeOf(segment));
  try {
    if (others.length > 0) fs.copyFileSync(dice.pick(others).indexPath, segment.indexPath);
  } catch (error) {
    // Its node has just deleted the other index.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

export async function damageSegment(
  control: NodeControl,
  [node]: Nodes,
  { dice }: FaultParams,
): Promise<Heal | null> {
  if (control.damaged !== null) return null;
  control.damaged = node;
  const heal = await changeFiles(control, node, 1, dice, ({ segment, from }) => {
    control.run.everDamaged.add(node);
    damageEntry(segment, dice.integer(from, segment.to));
  });
  if (heal === null) control.damaged = null;
  return heal;
}

/** The reports of damage by nodes whose segments no fault has changed. */
export function unexpectedDamage({ cluster, everDamaged }: Workload): Finding[] {
  return cluster.nodes
    .filter((node) => !everDamaged.has(node))
    .flatMap((node) => cluster.logLines(node))
    .filter(({ event }) => event === 'segment-damaged')
    .map((line) => ({ name: 'unexpected damage', detail: JSON.stringify(line) }));
}

/** Kills the node and calls `change`. Resolves to null unless it gets `count` targets in time. */
async function changeFiles(
  control: NodeControl,
  node: string,
  count: number,
  dice: Dice,
  change: (target: Target) => void,
): Promise<Heal | null> {
  const { run } = control;
  const pauseTrims = (ms: number) => {
    run.trimsResumeAt = run.now() + ms;
  };
  pauseTrims(SEAL_MS + TRIM_PAUSE_MS_MAX);
  const findTargets = await appendUntilSealed(control, node, count, dice);
  if (findTargets === null) {
    pauseTrims(0);
    return null;
  }
  const start = await control.stop(node, 'SIGKILL');
  // An earlier trim may have deleted segments just before the kill.
  const targets = findTargets();
  if (targets.length === 0) {
    await start();
    return null;
  }
  change(dice.pick(targets));
  return async () => {
    await start();
    // After a short pause, a trim races with the repair.
    pauseTrims(dice.integer(0, TRIM_PAUSE_MS_MAX));
  };
}

/**
 * Appends large batches until the node has `count` targets. Resolves to a function that lists them,
 * or to null after `SEAL_MS`.
 */
async function appendUntilSealed(control: NodeControl, node: string, count: number, dice: Dice) {
  const { run, cluster } = control;
  let batch = appendLargeBatch(run, dice);
  const probe = async () => {
    const receipt = batch.receipts.find(({ status }) => status === 200 || status === 201);
    const health = receipt && (await fetchHealth(cluster.url(node)));
    if (!receipt || !health) return null;
    // A read replica that lags may still have other entries at these seqs.
    const last = Math.min(receipt.seq + receipt.count - 1, health.committed);
    const findTargets = (): Target[] =>
      sealedSegments(directoryOf(control, node))
        .filter((segment) => hasIndex(segment) && segment.to <= last)
        .map((segment) => ({ segment, from: Math.max(segment.from, health.start) }))
        .filter(({ segment, from }) => from <= segment.to);
    if (findTargets().length >= count) return findTargets;
    batch = appendLargeBatch(run, dice);
    return null;
  };
  return waitFor('a sealed segment', probe, SEAL_MS).catch(() => null);
}

function directoryOf({ cluster }: NodeControl, node: string): string {
  return (cluster as LocalCluster).machines.directory(node);
}
