/**
 * Keeps the nemesis within the fault model, which limits how many members may have lost their
 * memory or disk at once. A killed or wiped node counts as lost until its next incarnation reports
 * that it is complete. During a membership change the limit applies to both member lists.
 */

import type { Workload } from '../clients/workload.ts';
import { fetchHealth } from '../http.ts';

export class FaultBudget {
  readonly #run: Workload;
  /** The current member list, followed by the next one while a change is unconfirmed. */
  #lists: readonly (readonly string[])[];
  /** By node: the last incarnation that reported being complete. */
  readonly #completeIn = new Map<string, number>();
  /**
   * By node: the last incarnation chosen to lose its state. Its health is ignored until it exits.
   */
  readonly #lostIn = new Map<string, number>();

  constructor(run: Workload) {
    this.#run = run;
    this.#lists = [run.cluster.members];
  }

  get members(): readonly string[] {
    return this.#lists[0] as readonly string[];
  }

  /**
   * Records that a node is about to be added or removed, and returns a function to call once the
   * change is confirmed. Returns null, forbidding the change, if another one is in progress or too
   * few members or disks would remain.
   */
  async beginMembershipChange(node: string): Promise<(() => void) | null> {
    await this.#refresh();
    const { members } = this;
    const { cluster, history, now } = this.#run;
    const isMember = members.includes(node);
    const next = isMember ? members.filter((member) => member !== node) : [...members, node];
    if (this.#lists.length > 1 || next.length < cluster.members.length) return null;
    // A node with an empty disk is rejected as `other-cluster` unless two of its `MEMBERS` remain.
    if (cluster.members.filter((member) => next.includes(member)).length < 2) return null;
    // The new list will refer to the read replica's current disk.
    if (!isMember) this.#completeIn.set(node, cluster.incarnation(node));
    if (!this.#isWithin(next)) return null;
    this.#lists = [members, next];
    history.lists.push({ from: now(), members: next });
    return () => {
      this.#lists = [next];
    };
  }

  /**
   * Records that a node is about to lose its state and returns true. Returns false, forbidding it,
   * if that would exceed the fault model. With `isForced` it records a breach instead and returns
   * true.
   */
  async tryLoseState(node: string, isForced: boolean): Promise<boolean> {
    await this.#refresh();
    // No await between the check and the update: another node may be about to be killed too.
    const isWithin = this.#lists.every((members) => {
      return !members.includes(node) || this.#isWithin(members, node);
    });
    if (!isWithin && !isForced) return false;
    if (!isWithin) this.recordBreach();
    this.#lostIn.set(node, this.#run.cluster.incarnation(node));
    return true;
  }

  /** Records that the faults exceeded the fault model. */
  recordBreach(): void {
    this.#run.history.voids.push(this.#run.now());
  }

  /** Whether enough of these members are complete, even if `without` loses its state. */
  #isWithin(members: readonly string[], without?: string): boolean {
    const incomplete = members.filter((member) => member === without || !this.#isComplete(member));
    return incomplete.length <= this.#run.cluster.kind.lostMax(members.length);
  }

  #isComplete(node: string): boolean {
    const incarnation = this.#run.cluster.incarnation(node);
    return this.#completeIn.get(node) === incarnation && this.#lostIn.get(node) !== incarnation;
  }

  async #refresh(): Promise<void> {
    const { cluster } = this.#run;
    const refresh = async (node: string) => {
      const incarnation = cluster.incarnation(node);
      const health = await fetchHealth(cluster.url(node));
      const isSame = incarnation === cluster.incarnation(node);
      if (health?.complete && isSame) this.#completeIn.set(node, incarnation);
    };
    await Promise.all(cluster.nodes.filter((node) => !this.#isComplete(node)).map(refresh));
  }
}
