/** State shared by the clients of a run: the cluster, the current phase and the history. */
import type { Cluster } from '../clusters/cluster.ts';
import type { History } from '../history.ts';
import { Coalescer } from './coalescer.ts';

export class Workload {
  readonly history: History;
  readonly cluster: Cluster;
  /** The nodes that can be master. Appends and linearizable reads are sent to these. */
  readonly candidates: readonly string[];
  readonly coalescer = new Coalescer(this);
  /** Set during quiescence: pending appends continue, but no new append starts. */
  isPaused = false;
  /** Writers finish their pending appends and then stop. */
  isClosing = false;
  /** All clients stop immediately. */
  isOver = false;
  /** No trim is sent before this time, so that sealed segments stay in the log. */
  trimsResumeAt = 0;
  /** No trim is sent while this is set, whatever `trimsResumeAt` is. */
  areTrimsHeld = false;
  /** The nodes that have had a damaged segment. They may respond with 503 `log-damaged`. */
  readonly everDamaged = new Set<string>();
  /** The number of pending appends. */
  inFlight = 0;
  /** The number of append attempts by HTTP status; `none` if there was no response. */
  readonly statusCounts = new Map<string, number>();
  /** Interns every sent text, so that recorded reads do not keep copies. */
  readonly texts = new Map<string, string>();

  constructor(history: History, cluster: Cluster) {
    this.history = history;
    this.cluster = cluster;
    this.candidates = history.master === null ? history.nodes : [history.master];
  }

  now(): number {
    return performance.now();
  }

  countStatus(kind: string): void {
    this.statusCounts.set(kind, (this.statusCounts.get(kind) ?? 0) + 1);
  }
}
