/** The actions in which a master writes the next member list. Each one requires `mayChange`. */
import type { Step } from '../checker/model.ts';
import { excluding, has, including, type NodeSet } from '../checker/node-set.ts';
import type { ChangeKind } from './config.ts';
import { formatList } from './format.ts';
import { isListConfirmed, isStoredByMajority } from './quorums.ts';
import { recordAck } from './replication.ts';
import { type Node, type State, VACANT_SLOTS_MAX } from './state.ts';

/** Whether the previous change, and the takeover, are safe enough for the next change. */
export function mayChange(state: State, master: Node): boolean {
  const { config } = state;
  const { commitLength } = master;
  if (state.changeCount === config.changes) return false;
  if (config.changeWaitsForList && !isListConfirmed(state, master)) return false;
  if (config.changeWaitsForMarker && commitLength < state.epoch(master.epoch).markerSeq)
    return false;
  return !config.changeWaitsForCommitted || isStoredByMajority(state, master, commitLength);
}

export function addMember(state: State, master: Node, node: Node): Step {
  const { members, vacantSlots } = master.list;
  if (!allows(state, 'add') || !mayJoin(state, master, node)) return null;
  writeList(state, master, including(members, node), vacantSlots);
  return () => describe(state, master, `adds ${node.name}`);
}

export function removeMember(state: State, master: Node, node: Node): Step {
  const { members, vacantSlots } = master.list;
  if (!allows(state, 'remove') || !mayLeave(master, node)) return null;
  writeList(state, master, excluding(members, node), vacantSlots);
  return () => describe(state, master, `removes ${node.name}`);
}

/** The first half of a replacement in a list of odd size. */
export function vacateSlot(state: State, master: Node, node: Node): Step {
  const { members, vacantSlots, size } = master.list;
  if (!mayLeave(master, node) || vacantSlots === VACANT_SLOTS_MAX) return null;
  const isReplacement = node.isLost && size % 2 === 1 && allows(state, 'replace');
  if (!isReplacement && !allows(state, 'vacate-any')) return null;
  writeList(state, master, excluding(members, node), vacantSlots + 1);
  return () => describe(state, master, `vacates the slot of ${node.name}`);
}

/** The second half. */
export function fillSlot(state: State, master: Node, node: Node): Step {
  const { members, vacantSlots } = master.list;
  if (vacantSlots === 0 || !mayJoin(state, master, node)) return null;
  writeList(state, master, including(members, node), vacantSlots - 1);
  return () => describe(state, master, `gives a vacant slot to ${node.name}`);
}

/** A replacement in one change. The majorities of both lists intersect only if n is even. */
export function replaceDisk(state: State, master: Node, lost: Node, node: Node): Step {
  const { members, vacantSlots, size } = master.list;
  if (!lost.isLost || !has(members, lost) || !mayJoin(state, master, node)) return null;
  const isAllowed =
    allows(state, 'replace-at-once') || (allows(state, 'replace') && size % 2 === 0);
  if (!isAllowed) return null;
  writeList(state, master, including(excluding(members, lost), node), vacantSlots);
  return () => describe(state, master, `replaces ${lost.name} with ${node.name}`);
}

function allows({ config }: State, kind: ChangeKind): boolean {
  return config.changeKinds.includes(kind);
}

function mayJoin({ config }: State, master: Node, node: Node): boolean {
  if (has(master.list.members, node)) return false;
  return !config.joinWaitsForCatchUp || master.ackedLengthOf(node) >= master.commitLength;
}

function mayLeave(master: Node, node: Node): boolean {
  return node !== master && has(master.list.members, node);
}

/** The master uses the new list for its quorums at once. */
function writeList(state: State, master: Node, members: NodeSet, vacantSlots: number): void {
  state.changeCount += 1;
  master.list = state.list(master.epoch, master.list.version + 1);
  master.list.write(members, vacantSlots);
  for (const node of state.nodes) master.setProgress(node, master.ackedLengthOf(node), false);
  recordAck(state, master, master, 0);
}

function describe(state: State, master: Node, change: string): string {
  return `${master.name} ${change}: ${formatList(state, master.list)}`;
}
