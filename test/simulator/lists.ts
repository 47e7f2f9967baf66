/**
 * The lists of members that may be in force, as an observer who sees all disks judges it: the newest one that a majority of
 * it has, and all later ones. What is promised holds while in each of them so many disks are left that they can elect.
 */
import {
  compareLists,
  firstDisk,
  firstList,
  type MemberList,
} from '../../src/lib/core/member-list.ts';
import { addressOf } from './config.ts';
import type { Machine } from './machine.ts';
import { majorityOf } from './oracle.ts';
import type { World } from './world.ts';

/** The identity of the disk of this machine, as the machine would say it after a start. */
export function diskOf({ id, disk }: Machine): string {
  return disk.isComplete ? firstDisk(id) : disk.identity;
}

export class Lists {
  readonly #world: World;
  /** In order, the oldest first. */
  #inForce: MemberList[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** The list of those that are told of each other at their first start. */
  get first(): MemberList {
    const { machines, weather } = this.#world;
    return firstList(machines.slice(0, weather.nodes).map(({ id }) => addressOf(id)));
  }

  get #lists(): readonly MemberList[] {
    return this.#inForce.length === 0 ? [this.first] : this.#inForce;
  }

  /** The machines of the newest list. */
  get members(): readonly Machine[] {
    const { members } = this.#lists.at(-1) as MemberList;
    return members.flatMap(({ id }) => this.#world.machines.find((one) => one.id === id) ?? []);
  }

  /** Notes the list that this machine has; returns whether others are in force now. */
  meets(machine: Machine): boolean {
    const list = listOf(machine);
    const before = this.#inForce;
    if (list !== null && list.epoch > 0 && !before.some((one) => compareLists(one, list) === 0)) {
      this.#inForce = [...before, list].sort(compareLists);
    }
    // One that was lost with all disks that knew it comes back no more.
    const known = this.#inForce.filter((one) => this.#isKnown(one));
    if (known.length < this.#inForce.length) this.#inForce = known;
    const settled = this.#inForce.findLastIndex((one) => this.#isSettled(one));
    if (settled > 0) this.#inForce = this.#inForce.slice(settled);
    return this.#inForce !== before;
  }

  /** Whether anybody has it, or a newer one. */
  #isKnown(list: MemberList): boolean {
    return this.#world.machines.some((machine) => hasMet(machine, list));
  }

  /** Whether a majority of its disks have it, or a newer one. */
  #isSettled(list: MemberList): boolean {
    const informed = this.#living(list).filter((machine) => hasMet(machine, list));
    return informed.length >= majorityOf(list.members.length);
  }

  /** The machines that still have the disk that the list names. */
  #living({ members }: MemberList): readonly Machine[] {
    return members.flatMap(({ id, disk }) => {
      return this.#world.machines.find((one) => one.id === id && diskOf(one) === disk) ?? [];
    });
  }

  /** Whether in every list enough disks are left to elect a master, also without that of `also`. */
  isWhole(also?: Machine): boolean {
    return this.#lists.every((list) => {
      const living = this.#living(list).filter((one) => one !== also);
      return living.length >= majorityOf(list.members.length);
    });
  }
}

function hasMet(machine: Machine, list: MemberList): boolean {
  const its = listOf(machine);
  return its !== null && compareLists(its, list) >= 0;
}

function listOf({ isUp, node, disk }: Machine): MemberList | null {
  return isUp ? node.memberList : disk.list;
}
