/**
 * Fault-free periods, in which every pending append must complete and all nodes must converge
 * before a deadline. States that are not meant to heal automatically are repaired here, as an
 * operator would repair them.
 */
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import type { NodeControl } from './faults/node-control.ts';
import { call, fetchHealth, type Health } from './http.ts';

/** Aborts the run because a deadline was missed. `name` becomes the name of the finding. */
export class LivenessError extends Error {
  constructor(name: string, detail: string) {
    super(detail);
    this.name = name;
  }
}

/** Waits for a condition. On timeout, throws a `LivenessError` that includes `lastState()`. */
export async function waitOrFail(
  name: string,
  condition: () => boolean | Promise<boolean>,
  lastState: () => unknown,
): Promise<void> {
  await waitFor(name, condition).catch(() => {
    throw new LivenessError(
      name,
      `after ${DEADLINE_MS} ms without faults: ${JSON.stringify(lastState())}`,
    );
  });
}

export class Quiescence {
  /** The longest time until all appends had completed and all nodes had converged, in ms. */
  longestMs = 0;
  readonly #control: NodeControl;
  readonly #count: (repair: string) => void;

  /** @param count called for each repair */
  constructor(control: NodeControl, count: (repair: string) => void) {
    this.#control = control;
    this.#count = count;
  }

  /** Pauses the writers, then waits for pending appends to complete and all nodes to converge. */
  async settle(): Promise<void> {
    const { run } = this.#control;
    const from = run.now();
    run.isPaused = true;
    try {
      await this.waitForConvergence();
      await this.#waitForSegmentRepair();
      await this.#waitForAppends();
      await this.waitForConvergence();
      run.history.agreements.push(run.now());
      this.longestMs = Math.max(this.longestMs, Math.round(run.now() - from));
    } finally {
      run.isPaused = false;
    }
  }

  /** Waits until exactly one master reports `ok` and every secondary has the same log. */
  waitForConvergence(): Promise<void> {
    const { cluster } = this.#control;
    let healths: (Health | null)[] = [];
    const isConverged = async () => {
      healths = await Promise.all(cluster.nodes.map((node) => fetchHealth(cluster.url(node))));
      await this.#repair(healths);
      return hasConverged(healths) && !this.#control.isRecovering;
    };
    return waitOrFail('no agreement', isConverged, () => healths);
  }

  /** Waits until the damaged node serves its whole log. The read reveals undetected damage. */
  async #waitForSegmentRepair(): Promise<void> {
    const { cluster, damaged } = this.#control;
    if (damaged === null) return;
    let last: unknown;
    const isRepaired = async () => {
      const list = await call(`${cluster.url(damaged)}/messages`, { timeoutMs: 8000 }).catch(
        () => null,
      );
      const health = await call(`${cluster.url(damaged)}/health`).catch(() => null);
      last = { status: list?.status, health: health?.body };
      return list?.status === 200 && health !== null && health.body.damaged === undefined;
    };
    await waitOrFail('unrepaired segment', isRepaired, () => last);
    this.#control.damaged = null;
  }

  #waitForAppends(): Promise<void> {
    const { run } = this.#control;
    const open = () => run.history.appends.filter(({ key, outcome }) => key && outcome === 'open');
    return waitOrFail('unfinished append', () => run.inFlight === 0, open);
  }

  /**
   * Restarts nodes that cannot recover on their own: a fixed master that was fenced by a newer one,
   * and a secondary with a foreign log. The latter was unreachable while all other nodes lost their
   * memory, so it still stores the old log and rejects the new one.
   */
  async #repair(healths: readonly (Health | null)[]): Promise<void> {
    const master = healths.find((health) => health?.role === 'master');
    if (master?.role !== 'master' || master.status === 'recovering') return;
    const isMemory = this.#control.cluster.mode === 'memory';
    const foreign = healths.find((health) => isMemory && isForeign(health, master));
    if (master.fenced !== undefined) await this.#restart(master.nodeId, 'fenced master restarted');
    else if (foreign) await this.#restart(foreign.nodeId, 'foreign log dropped');
  }

  async #restart(node: string, reason: string): Promise<void> {
    this.#count(reason);
    if (this.#control.cluster.mode === 'memory')
      await this.#control.faultBudget.tryLoseState(node, true);
    const start = await this.#control.stop(node, 'SIGKILL');
    await start();
  }
}

function isForeign(health: Health | null, { logId }: Health): boolean {
  return health !== null && health.logId !== null && health.logId !== logId;
}

/** Whether no append is waiting and every node has the whole log and is complete. */
function hasConverged(healths: readonly (Health | null)[]): boolean {
  const [master, another] = healths.filter((health) => health?.role === 'master');
  if (master?.role !== 'master' || master.status !== 'ok' || another) return false;
  const { logId, length, waiting, secondaries } = master;
  return (
    waiting === 0 &&
    secondaries.every(({ lag, complete }) => lag === 0 && complete) &&
    healths.every((health) => health?.length === length && health.logId === logId)
  );
}
