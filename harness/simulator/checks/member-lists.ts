/**
 * Tracks, with a view of all disks, the member lists that may be in force: the newest list stored
 * by a majority of its own members, and all later ones. The durability guarantee holds while each
 * of them has enough disks left to elect a master.
 */
import {
  compareLists,
  firstDisk,
  firstList,
  type MemberList,
} from '../../../src/lib/server/core/member-list.ts';
import { addressOf } from '../world/config.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { majorityOf } from './oracle.ts';

/** The disk id that this machine would report after a restart. */
export function diskId({ id, disk }: Machine): string {
  return disk.isComplete ? firstDisk(id) : disk.identity;
}

export class MemberLists {
  readonly #world: World;
  /** Sorted, oldest first. */
  #inForce: MemberList[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** The list of the initial members. */
  get first(): MemberList {
    const { machines, profile } = this.#world;
    return firstList(machines.slice(0, profile.nodes).map(({ id }) => addressOf(id)));
  }

  get #lists(): readonly MemberList[] {
    return this.#inForce.length === 0 ? [this.first] : this.#inForce;
  }

  /** The machines in the newest list. */
  get members(): readonly Machine[] {
    const { members } = this.#lists.at(-1) as MemberList;
    return members.flatMap(({ id }) => this.#world.machines.find((other) => other.id === id) ?? []);
  }

  /** Records this machine's list. Returns whether the lists in force have changed. */
  observe(machine: Machine): boolean {
    const list = currentList(machine);
    const before = this.#inForce;
    if (
      list !== null &&
      list.epoch > 0 &&
      !before.some((other) => compareLists(other, list) === 0)
    ) {
      this.#inForce = [...before, list].sort(compareLists);
    }
    // A list is gone for good once all disks that stored it are lost.
    const known = this.#inForce.filter((other) => this.#isKnown(other));
    if (known.length < this.#inForce.length) this.#inForce = known;
    const settled = this.#inForce.findLastIndex((other) => this.#isSettled(other));
    if (settled > 0) this.#inForce = this.#inForce.slice(settled);
    return this.#inForce !== before;
  }

  /** Whether any machine has this list or a newer one. */
  #isKnown(list: MemberList): boolean {
    return this.#world.machines.some((machine) => hasListOrNewer(machine, list));
  }

  /** Whether a majority of the list's disks have it or a newer one. */
  #isSettled(list: MemberList): boolean {
    const informed = this.#withListedDisk(list).filter((machine) => hasListOrNewer(machine, list));
    return informed.length >= majorityOf(list.members.length);
  }

  /** The machines that still have the disk that the list names. */
  #withListedDisk({ members }: MemberList): readonly Machine[] {
    return members.flatMap(({ id, disk }) => {
      return this.#world.machines.find((other) => other.id === id && diskId(other) === disk) ?? [];
    });
  }

  /**
   * Whether every list has enough disks left to elect a master, even without the disk of `also`.
   */
  hasEnoughCopies(also?: Machine): boolean {
    return this.#lists.every((list) => {
      const intact = this.#withListedDisk(list).filter((other) => other !== also);
      return intact.length >= majorityOf(list.members.length);
    });
  }
}

function hasListOrNewer(machine: Machine, list: MemberList): boolean {
  const current = currentList(machine);
  return current !== null && compareLists(current, list) >= 0;
}

function currentList({ isUp, node, disk }: Machine): MemberList | null {
  return isUp ? node.memberList : disk.list;
}
