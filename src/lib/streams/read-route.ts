/**
 * The client through which a gateway reads the log. It starts at the master, which sees commits
 * first. After a failure a client stays at the next node, which may lag, so the route is replaced
 * when reads are slow, and after a failover.
 */
import type { ReplicatedLogClient } from '../../client.ts';

/** A read or a committed entry that takes longer than this may be waiting for a lagging node, in ms. */
export const LAG_MS = 200;
/** The pause after a return to the master. It doubles while the lag lasts, because a busy gateway is slow there too. */
const PAUSE_MS_MIN = 500;
const PAUSE_MS_MAX = 8000;

export class ReadRoute {
  #client: ReplicatedLogClient;
  #replaced = new AbortController();
  /** The earliest time of the next return to the master, and the pause before it. */
  #returnAt = 0;
  #pauseMs = 0;
  readonly #connect: (nodes: readonly string[]) => ReplicatedLogClient;
  readonly #nodes: readonly string[];
  readonly #probe: (url: string) => Promise<boolean>;

  /**
   * @param client serves until the first replacement, and has the configured nodes
   * @param probe resolves with true if the node is the current master
   */
  constructor(
    client: ReplicatedLogClient,
    connect: (nodes: readonly string[]) => ReplicatedLogClient,
    probe: (url: string) => Promise<boolean>,
  ) {
    this.#client = client;
    this.#nodes = client.nodes;
    this.#connect = connect;
    this.#probe = probe;
  }

  /** Runs `read` with the current client, and again with the new one if the route is replaced meanwhile. */
  async use<Result>(
    read: (client: ReplicatedLogClient, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    for (;;) {
      const { signal } = this.#replaced;
      try {
        return await read(this.#client, signal);
      } catch (error) {
        if (!signal.aborted || error !== signal.reason) throw error;
      }
    }
  }

  /** Starts again at the master, or at the first node if no master responds. */
  async reset(): Promise<void> {
    this.#replace(await this.#findMaster());
  }

  /** Returns to the master, if it responds. */
  async reportLag(): Promise<void> {
    const now = performance.now();
    if (this.#nodes.length === 1 || now < this.#returnAt) return;
    const hasLasted = now < this.#returnAt + this.#pauseMs;
    this.#pauseMs = hasLasted ? Math.min(2 * this.#pauseMs, PAUSE_MS_MAX) : PAUSE_MS_MIN;
    this.#returnAt = now + this.#pauseMs;
    const master = await this.#findMaster();
    if (master !== null) this.#replace(master);
  }

  #findMaster(): Promise<string | null> {
    const probes = this.#nodes.map(async (url) => {
      if (await this.#probe(url)) return url;
      throw new Error('not the master');
    });
    return Promise.any(probes).catch(() => null);
  }

  #replace(master: string | null): void {
    const others = this.#nodes.filter((url) => url !== master);
    this.#client = this.#connect(master === null ? others : [master, ...others]);
    const replaced = this.#replaced;
    this.#replaced = new AbortController();
    replaced.abort();
  }
}
