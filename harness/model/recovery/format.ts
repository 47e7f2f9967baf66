/** Formats the states of the recovery model for traces. README.md explains the notation. */
import { range } from '../../support/range.ts';
import type { Log } from './log.ts';
import { type Ballot, CANDIDATE, type Node, SECONDARY, type State } from './state.ts';

export function formatState(state: State): string {
  const running = state.nodes.filter(({ isRunning }) => isRunning);
  const nodes = running.toSorted((a, b) => a.name.localeCompare(b.name));
  const parts = nodes.map((node) => formatNode(state, node));
  const entries = range(1, state.config.entries).map((seq) => state.acknowledged.entryAt(seq));
  const acknowledged = entries.filter((entry) => entry !== 0).map((entry) => `#${entry}`);
  if (acknowledged.length > 0) parts.push(`acknowledged ${acknowledged.join(' ')}`);
  return parts.join('; ');
}

function formatNode(state: State, node: Node): string {
  const parts = [`${node.name}${"'".repeat(node.incarnation - 1)}`];
  if (node.role !== SECONDARY) {
    parts.push(`${node.role === CANDIDATE ? 'CANDIDATE' : 'MASTER'}(${formatBallot(node.ballot)})`);
  }
  if (node.promised !== node.ballot) parts.push(`promised(${formatBallot(node.promised)})`);
  if (!node.isComplete) parts.push('incomplete');
  return [...parts, formatLog(state, node.log)].join(' ');
}

function formatLog(state: State, log: Log): string {
  if (!log.exists) return '-';
  const items: string[] = [];
  for (const seq of range(1, log.length + 1)) {
    for (const index of range(0, log.markerCount - 1)) {
      const ballot = state.ballot(log.markerBallotId(index));
      if (log.markerSeq(index) === seq) items.push(`|${formatBallot(ballot)}`);
    }
    if (seq <= log.length) items.push(`#${log.entryAt(seq)}`);
  }
  return `[${items.join(' ')}]`;
}

/** The epoch, and a letter for the campaign: `2.C` is the third campaign, which has epoch 2. */
export function formatBallot({ id, epoch }: Ballot): string {
  return id === 0 ? 'none' : `${epoch}.${'ABCDEFG'.charAt(id - 1)}`;
}

export function formatNames(nodes: readonly Node[]): string {
  const names = nodes.map(({ name }) => name);
  return `{${names.sort().join(', ')}}`;
}
