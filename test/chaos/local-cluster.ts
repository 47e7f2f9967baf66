/**
 * A cluster of local processes, tracked across restarts. Each link between two nodes has its own
 * fault-injecting proxy; clients connect to the nodes directly.
 */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Dice } from '../lib/support.ts';
import { type LogLine, NodeProcess } from '../support/cluster.ts';
import { freePort } from '../support/port.ts';
import { Cluster, type Link, nameOf } from './cluster.ts';
import { TOKEN } from './kinds.ts';
import { Machines } from './machines.ts';
import { drawStrength, FaultyProxy, LINK_FAULTS, type LinkFault } from './proxy.ts';

/** The exit code after a failed sync. */
const EXIT_IO = 74;

/** How long to wait for the node to hit the failing sync, in ms. */
const SYNC_MS = 1000;

export class LocalCluster extends Cluster {
  readonly linkFaults = LINK_FAULTS;
  readonly machines = new Machines();
  readonly #runs = new Map<string, NodeProcess[]>();
  /** Processes that were stopped on purpose. Any other exit is a defect. */
  readonly #ended = new Set<NodeProcess>();
  readonly #proxies = new Map<string, FaultyProxy>();

  /**
   * Allocates ports and starts the proxies, but no nodes. `random` decides where data is corrupted.
   */
  async open(random: () => number): Promise<this> {
    await this.findPorts();
    for (const link of this.links) {
      const proxy = new FaultyProxy(this.port(link.to), random);
      this.#proxies.set(nameOf(link), await proxy.listen());
    }
    return this;
  }

  incarnation(node: string): number {
    return this.#runs.get(node)?.length ?? 0;
  }

  async start(node: string): Promise<void> {
    const { machines } = this;
    machines.losePower(node);
    for (const proxy of this.#proxiesTo(node)) await proxy.listen();
    const calls = this.links.filter(({ from }) => from === node);
    const detours = calls.map((link) => [this.port(link.to), this.#proxy(link).port]);
    const { entry, environment } = this.kind.launch(node, this.members, (to) => this.url(to));
    const run = new NodeProcess(entry, {
      ...environment,
      NODE_ID: node,
      PORT: this.port(node),
      CLUSTER_TOKEN: TOKEN,
      ...(this.mode === 'disk' ? { DATA_DIR: machines.directory(node) } : {}),
      NODE_OPTIONS: `--import=${machines.moduleOf(node, Object.fromEntries(detours))}`,
    });
    this.#runs.set(node, [...(this.#runs.get(node) ?? []), run]);
    run.exited().then((code) => {
      const how = `exited on its own with ${code}: ${run.stderr.slice(-2000)}`;
      if (!this.#ended.has(run)) this.endedBadly(node, how);
    });
    await run.listening();
  }

  async end(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const run = this.#run(node);
    const isServing = run.events('listening').length > 0;
    const ending = this.#end(run, signal);
    // Peers immediately probe whether a killed node is down, and only a refused connection proves
    // it.
    if (signal === 'SIGKILL') for (const proxy of this.#proxiesTo(node)) proxy.refuse();
    const code = await ending;
    if (signal === 'SIGTERM' && isServing && code !== 0) {
      this.endedBadly(node, `exited with ${code} after SIGTERM`);
    }
  }

  async freeze(node: string): Promise<void> {
    this.#run(node).pause();
  }

  async thaw(node: string): Promise<void> {
    this.#run(node).wake();
  }

  async wipe(node: string): Promise<void> {
    rmSync(this.machines.directory(node), { recursive: true, force: true });
  }

  /** Fails the node's next sync, which makes it exit. False if it did not sync in time. */
  async failSync(node: string): Promise<boolean> {
    const run = this.#run(node);
    if (!run.isRunning) return false;
    this.#ended.add(run);
    this.machines.fail(node, 'sync');
    const inTime = await Promise.race([run.exited(), sleep(SYNC_MS, undefined, { ref: false })]);
    if (inTime === undefined && this.machines.mend(node, 'sync')) {
      this.#ended.delete(run);
      return false;
    }
    const code = await run.exited();
    if (code !== EXIT_IO) this.endedBadly(node, `exited with ${code} after a failed sync`);
    return true;
  }

  /**
   * Freezes an in-memory master and starts a replacement on a new port, as if on another machine.
   */
  async usurp(node: string) {
    const deposed = this.#run(node);
    const url = this.url(node);
    deposed.pause();
    this.ports.set(node, await freePort());
    await this.start(node);
    return { url, thaw: () => deposed.wake(), kill: () => this.#end(deposed, 'SIGKILL') };
  }

  /**
   * Starts a second cluster on copies of this node's disk, on other ports. Resolves to a function
   * that stops it.
   */
  async copy(node: string): Promise<() => Promise<unknown>> {
    const ports = new Map<string, number>();
    for (const member of this.members) ports.set(member, await freePort());
    const urlOf = (to: string) => `http://127.0.0.1:${ports.get(to) ?? this.port(to)}`;
    const runs = this.members.map((member) => {
      const { entry, environment } = this.kind.launch(member, this.members, urlOf);
      const own = { NODE_ID: member, PORT: ports.get(member) as number, CLUSTER_TOKEN: TOKEN };
      const DATA_DIR = this.machines.copy(node, member);
      return new NodeProcess(entry, { ...environment, ...own, DATA_DIR });
    });
    return () => Promise.all(runs.map((run) => run.stop('SIGKILL')));
  }

  async disturb(links: readonly Link[], fault: string, dice: Dice): Promise<void> {
    const strength = drawStrength(dice);
    for (const link of links) this.#proxy(link).disturb(fault as LinkFault, strength);
  }

  async heal(links: readonly Link[]): Promise<void> {
    for (const link of links) this.#proxy(link).heal();
  }

  async close(): Promise<void> {
    for (const node of this.#runs.keys()) {
      const run = this.#run(node);
      const isServing = run.events('listening').length > 0;
      if (run.isRunning) await this.end(node, isServing ? 'SIGTERM' : 'SIGKILL');
    }
    this.machines.remove();
    for (const proxy of this.#proxies.values()) await proxy.close();
  }

  logOf(node: string): readonly LogLine[] {
    return (this.#runs.get(node) ?? []).flatMap(({ log }) => log);
  }

  /** The process of the node's current or last incarnation. */
  #run(node: string): NodeProcess {
    return this.#runs.get(node)?.at(-1) as NodeProcess;
  }

  #end(run: NodeProcess, signal: 'SIGKILL' | 'SIGTERM'): Promise<number | null> {
    this.#ended.add(run);
    return run.stop(signal);
  }

  #proxiesTo(node: string): FaultyProxy[] {
    return this.links.filter(({ to }) => to === node).map((link) => this.#proxy(link));
  }

  #proxy(link: Link): FaultyProxy {
    return this.#proxies.get(nameOf(link)) as FaultyProxy;
  }
}
