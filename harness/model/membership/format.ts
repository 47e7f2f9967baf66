/** Formats the states of the membership model for traces. README.md explains the notation. */
import { range } from '../../support/range.ts';
import { has, type NodeSet } from '../checker/node-set.ts';
import { epochAt, type Log, lengthOf } from './log.ts';
import { MASTER, type MemberList, type Node, SECONDARY, type State } from './state.ts';

export function formatState(state: State): string {
  const nodes = state.nodes.toSorted((a, b) => a.name.localeCompare(b.name));
  return nodes.map((node) => formatNode(state, node)).join('; ');
}

function formatNode(state: State, node: Node): string {
  if (node.isLost) return `${node.name} lost`;
  const parts = [node.name];
  if (node.role !== SECONDARY) parts.push(node.role === MASTER ? 'MASTER' : 'CANDIDATE');
  parts.push(`e${node.epoch}`, formatList(state, node.list), formatLog(state, node.log));
  return parts.join(' ');
}

function formatLog(state: State, log: Log): string {
  const entries = range(1, lengthOf(log)).map((seq) => {
    const epoch = epochAt(state, log, seq);
    return seq === state.epoch(epoch).markerSeq ? `|${epoch}` : `${seq}@${epoch}`;
  });
  return `[${entries.join(' ')}]`;
}

export function formatList(state: State, list: MemberList): string {
  if (list === state.noList) return '-';
  const slots = `${joinNames(state, list.members)}${'_'.repeat(list.vacantSlots)}`;
  return `{${slots}}${list.epoch}.${list.version}`;
}

export function formatNames(state: State, nodes: NodeSet): string {
  return `{${joinNames(state, nodes)}}`;
}

function joinNames(state: State, nodes: NodeSet): string {
  const names = state.nodes.filter((node) => has(nodes, node)).map(({ name }) => name);
  return names.sort().join('');
}
