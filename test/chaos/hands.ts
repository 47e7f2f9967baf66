/** What all faults do to nodes, and what of it is recorded in the history. */
import type { ClientRun } from './clients.ts';
import type { Cluster } from './cluster.ts';
import type { Interval, Recovery } from './history.ts';
import { healthOf, sleep } from './http.ts';
import { Memories } from './memories.ts';

export class Hands {
  readonly cluster: Cluster;
  readonly run: ClientRun;
  readonly memories: Memories;
  /** Whether more may be done than the promise allows. */
  readonly isReckless: boolean;
  /** A node that nothing ends or cuts off now. */
  spared: string | null = null;
  /** The links that are broken now, by name. */
  readonly broken = new Set<string>();

  constructor(run: ClientRun, isReckless: boolean) {
    this.cluster = run.cluster;
    this.run = run;
    this.isReckless = isReckless;
    this.memories = new Memories(run);
  }

  /** The present master; null if there is none that answers. */
  async master(): Promise<string | null> {
    const { run, cluster } = this;
    if (run.history.master !== null) return run.history.master;
    const masters = cluster.nodes.map(async (node) => {
      if ((await healthOf(cluster.url(node)))?.role !== 'master') throw new Error('another role');
      return node;
    });
    return Promise.any(masters).catch(() => null);
  }

  /** Ends a node; resolves to what starts it again. */
  async end(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<() => Promise<void>> {
    const isUp = this.outage(node, 'down');
    const kill = this.#interval(node, 'kill');
    this.run.history.kills.push(kill);
    await this.cluster.end(node, signal);
    kill.to = this.run.now();
    const { master, recoveries } = this.run.history;
    if (node === master && this.isRecovering) (recoveries.at(-1) as Recovery).to = kill.to;
    return async () => {
      await this.start(node);
      isUp();
    };
  }

  /** Starts a node that has ended. */
  async start(node: string): Promise<void> {
    const start = () => this.cluster.start(node);
    if (node === this.run.history.master) await this.takeOver(node, start);
    else await start();
  }

  /** Whether a fixed master recovers now. */
  get isRecovering(): boolean {
    return this.run.history.recoveries.at(-1)?.to === Number.POSITIVE_INFINITY;
  }

  /** Starts a new incarnation of a fixed master, and records its recovery when it comes. */
  async takeOver<Started>(master: string, start: () => Promise<Started>): Promise<Started> {
    const incarnation = this.cluster.incarnation(master) + 1;
    const recovery = { incarnation, from: this.run.now(), to: Number.POSITIVE_INFINITY };
    this.run.history.recoveries.push(recovery);
    const started = await start();
    this.#watch(master, recovery);
    return started;
  }

  async #watch(master: string, recovery: Recovery): Promise<void> {
    const isWaiting = () =>
      this.cluster.incarnation(master) === recovery.incarnation &&
      recovery.to === Number.POSITIVE_INFINITY;
    while (isWaiting() && !this.run.isOver) {
      const health = await healthOf(this.cluster.url(master));
      const isOver = health !== null && health.status !== 'recovering';
      if (isOver && isWaiting()) recovery.to = this.run.now();
      await sleep(20);
    }
  }

  /** Records that a node is out of reach, until what is returned is called. */
  outage(node: string, what: string): () => void {
    const outage = this.#interval(node, what);
    this.run.history.outages.push(outage);
    return () => {
      outage.to = this.run.now();
    };
  }

  #interval(node: string, what: string): Interval {
    return { node, what, from: this.run.now(), to: Number.POSITIVE_INFINITY };
  }
}
