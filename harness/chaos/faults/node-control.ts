/** Node operations shared by all faults. Records kills, outages and recoveries in the history. */

import type { Workload } from '../clients/workload.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { Interval, Recovery } from '../history.ts';
import { fetchHealth, sleep } from '../http.ts';
import { FaultBudget } from './fault-budget.ts';

export class NodeControl {
  readonly cluster: Cluster;
  readonly run: Workload;
  readonly faultBudget: FaultBudget;
  /** Whether faults may exceed what the durability guarantee tolerates. */
  readonly mayExceedFaultModel: boolean;
  /** A node that is currently exempt from process and link faults. */
  spared: string | null = null;
  /**
   * The node with a damaged segment, until a quiet period has confirmed the repair. There is only
   * one at a time, so that every entry keeps a good copy.
   */
  damaged: string | null = null;
  /** The names of the currently broken links. */
  readonly brokenLinks = new Set<string>();

  constructor(run: Workload, mayExceedFaultModel: boolean) {
    this.cluster = run.cluster;
    this.run = run;
    this.mayExceedFaultModel = mayExceedFaultModel;
    this.faultBudget = new FaultBudget(run);
  }

  /** The current master, or null if no master responds. */
  async master(): Promise<string | null> {
    const { run, cluster } = this;
    if (run.history.master !== null) return run.history.master;
    const masters = cluster.nodes.map(async (node) => {
      if ((await fetchHealth(cluster.url(node)))?.role !== 'master')
        throw new Error('not the master');
      return node;
    });
    return Promise.any(masters).catch(() => null);
  }

  /** Stops a node. Resolves to a function that restarts it. */
  async stop(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<() => Promise<void>> {
    const endOutage = this.outage(node, 'down');
    const kill = this.#interval(node, 'kill');
    this.run.history.kills.push(kill);
    await this.cluster.stop(node, signal);
    kill.to = this.run.now();
    const { master, recoveries } = this.run.history;
    if (node === master && this.isRecovering) (recoveries.at(-1) as Recovery).to = kill.to;
    return async () => {
      await this.start(node);
      endOutage();
    };
  }

  /** Restarts a stopped node. */
  async start(node: string): Promise<void> {
    const start = () => this.cluster.start(node);
    if (node === this.run.history.master) await this.startMaster(node, start);
    else await start();
  }

  /** Whether a fixed master is recovering. */
  get isRecovering(): boolean {
    return this.run.history.recoveries.at(-1)?.to === Number.POSITIVE_INFINITY;
  }

  /** Starts a new incarnation of a fixed master and records the interval of its recovery. */
  async startMaster<Started>(master: string, start: () => Promise<Started>): Promise<Started> {
    const incarnation = this.cluster.incarnation(master) + 1;
    const recovery = { incarnation, from: this.run.now(), to: Number.POSITIVE_INFINITY };
    this.run.history.recoveries.push(recovery);
    const started = await start();
    this.#watchRecovery(master, recovery);
    return started;
  }

  async #watchRecovery(master: string, recovery: Recovery): Promise<void> {
    // Higher than the recovery's if the first attempt to start has found the disk too full.
    const incarnation = this.cluster.incarnation(master);
    const isWaiting = () =>
      this.cluster.incarnation(master) === incarnation && recovery.to === Number.POSITIVE_INFINITY;
    while (isWaiting() && !this.run.isOver) {
      const health = await fetchHealth(this.cluster.url(master));
      const isOver = health !== null && health.status !== 'recovering';
      if (isOver && isWaiting()) recovery.to = this.run.now();
      await sleep(20);
    }
  }

  /** Records that a node is unreachable until the returned function is called. */
  outage(node: string, what: string): () => void {
    const outage = this.#interval(node, what);
    this.run.history.outages.push(outage);
    return () => {
      outage.to = this.run.now();
    };
  }

  /** Records a fault of a node's disk, which lasts until the returned function is called. */
  diskFault(node: string, what: 'wiped' | 'full' | 'failed sync'): () => void {
    const fault = this.#interval(node, what);
    this.run.history.diskFaults.push(fault);
    return () => {
      fault.to = this.run.now();
    };
  }

  /** Records that a node's clock is off until the returned function is called. */
  skew(node: string, offsetMs: number): () => void {
    const skew = { ...this.#interval(node, 'skew'), offsetMs };
    this.run.history.skews.push(skew);
    return () => {
      skew.to = this.run.now();
    };
  }

  #interval(node: string, what: string): Interval {
    return { node, what, from: this.run.now(), to: Number.POSITIVE_INFINITY };
  }
}
