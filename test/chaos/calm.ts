/**
 * Fault-free periods, in which every pending append must complete and all nodes must converge
 * before a deadline. States that are not meant to heal automatically are repaired here, as an
 * operator would repair them.
 */
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import type { Hands } from './hands.ts';
import { type Health, healthOf } from './http.ts';

/** Aborts the run because a deadline was missed. `name` becomes the name of the finding. */
export class Broken extends Error {
  constructor(name: string, detail: string) {
    super(detail);
    this.name = name;
  }
}

/** Waits for a condition. On timeout, throws a `LivenessError` that includes `lastState()`. */
async function within(
  name: string,
  isThere: () => boolean | Promise<boolean>,
  last: () => unknown,
): Promise<void> {
  await waitFor(name, isThere).catch(() => {
    throw new Broken(name, `after ${DEADLINE_MS} ms without faults: ${JSON.stringify(last())}`);
  });
}

export class Calm {
  /** The longest time until all appends had completed and all nodes had converged, in ms. */
  longestMs = 0;
  readonly #hands: Hands;
  readonly #count: (repair: string) => void;

  /** @param count called for each repair */
  constructor(hands: Hands, count: (repair: string) => void) {
    this.#hands = hands;
    this.#count = count;
  }

  /** Pauses the writers, then waits for pending appends to complete and all nodes to converge. */
  async rest(): Promise<void> {
    const { run } = this.#hands;
    const from = run.now();
    run.isPaused = true;
    try {
      await this.agree();
      await this.#answers();
      await this.agree();
      run.history.agreements.push(run.now());
      this.longestMs = Math.max(this.longestMs, Math.round(run.now() - from));
    } finally {
      run.isPaused = false;
    }
  }

  /** Waits until exactly one master reports `ok` and every secondary has the same log. */
  agree(): Promise<void> {
    const { cluster } = this.#hands;
    let healths: (Health | null)[] = [];
    const isAgreed = async () => {
      healths = await Promise.all(cluster.nodes.map((node) => healthOf(cluster.url(node))));
      await this.#operate(healths);
      return agree(healths) && !this.#hands.isRecovering;
    };
    return within('no agreement', isAgreed, () => healths);
  }

  #answers(): Promise<void> {
    const { run } = this.#hands;
    const open = () => run.history.appends.filter(({ key, outcome }) => key && outcome === 'open');
    return within('unfinished append', () => run.underWay === 0, open);
  }

  /**
   * Restarts nodes that cannot recover on their own: a fixed master that was fenced by a newer one,
   * and a secondary with a foreign log. The latter was unreachable while all other nodes lost their
   * memory, so it still stores the old log and rejects the new one.
   */
  async #operate(healths: readonly (Health | null)[]): Promise<void> {
    const master = healths.find((one) => one?.role === 'master');
    if (master?.role !== 'master' || master.status === 'recovering') return;
    const isMemory = this.#hands.cluster.mode === 'memory';
    const foreign = healths.find((health) => isMemory && isForeign(health, master));
    if (master.fenced !== undefined) await this.#restart(master.nodeId, 'fenced master restarted');
    else if (foreign) await this.#restart(foreign.nodeId, 'foreign log dropped');
  }

  async #restart(node: string, why: string): Promise<void> {
    this.#count(why);
    if (this.#hands.cluster.mode === 'memory') await this.#hands.memories.forget(node, true);
    const start = await this.#hands.end(node, 'SIGKILL');
    await start();
  }
}

function isForeign(health: Health | null, { logId }: Health): boolean {
  return health !== null && health.logId !== null && health.logId !== logId;
}

/** Whether no append is waiting and every node has the whole log and is complete. */
function agree(healths: readonly (Health | null)[]): boolean {
  const [master, another] = healths.filter((one) => one?.role === 'master');
  if (master?.role !== 'master' || master.status !== 'ok' || another) return false;
  const { logId, length, waiting, secondaries } = master;
  return (
    waiting === 0 &&
    secondaries.every(({ lag, complete }) => lag === 0 && complete) &&
    healths.every((one) => one?.length === length && one.logId === logId)
  );
}
