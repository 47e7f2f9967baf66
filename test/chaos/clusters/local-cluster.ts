/**
 * A cluster of local processes, tracked across restarts. Each link between two nodes has its own
 * fault-injecting proxy; clients connect to the nodes directly. Segments are small, so that a
 * short run seals some.
 */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Dice } from '../../lib/support.ts';
import { SMALL_DISK_URL } from '../../support/disk/segment-files.ts';
import { type LogLine, NodeProcess } from '../../support/nodes/cluster.ts';
import { freePort } from '../../support/nodes/port.ts';
import { Cluster, type Link, linkName } from './cluster.ts';
import { TOKEN } from './cluster-kinds.ts';
import { Machines } from './machines.ts';
import { FaultyProxy, LINK_FAULTS, type LinkFault, randomStrength } from './proxy.ts';

/** The exit code after a failed sync. */
const EXIT_IO = 74;

/** How long to wait for the node to hit the failing sync, in ms. */
const SYNC_MS = 1000;

export class LocalCluster extends Cluster {
  readonly linkFaults = LINK_FAULTS;
  readonly machines = new Machines();
  readonly #incarnations = new Map<string, NodeProcess[]>();
  /** Processes that were stopped on purpose. Any other exit is a defect. */
  readonly #expectedExits = new Set<NodeProcess>();
  readonly #proxies = new Map<string, FaultyProxy>();

  /**
   * Allocates ports and starts the proxies, but no nodes. `random` decides where data is corrupted.
   */
  async open(random: () => number): Promise<this> {
    await this.allocatePorts();
    for (const link of this.links) {
      const proxy = new FaultyProxy(this.port(link.to), random);
      this.#proxies.set(linkName(link), await proxy.listen());
    }
    return this;
  }

  incarnation(node: string): number {
    return this.#incarnations.get(node)?.length ?? 0;
  }

  async start(node: string): Promise<void> {
    const { machines } = this;
    machines.losePower(node);
    for (const proxy of this.#proxiesTo(node)) await proxy.listen();
    const outbound = this.links.filter(({ from }) => from === node);
    const redirects = outbound.map((link) => [this.port(link.to), this.#proxy(link).port]);
    const { entry, environment } = this.kind.launch(node, this.members, (to) => this.url(to));
    const preloads = [machines.preloadUrl(node, Object.fromEntries(redirects)), SMALL_DISK_URL];
    const child = new NodeProcess(entry, {
      ...environment,
      NODE_ID: node,
      PORT: this.port(node),
      CLUSTER_TOKEN: TOKEN,
      ...(this.mode === 'disk' ? { DATA_DIR: machines.directory(node) } : {}),
      NODE_OPTIONS: preloads.map((url) => `--import=${url}`).join(' '),
    });
    this.#incarnations.set(node, [...(this.#incarnations.get(node) ?? []), child]);
    child.exited().then((code) => {
      const how = `exited on its own with ${code}: ${child.stderr.slice(-2000)}`;
      if (!this.#expectedExits.has(child)) this.recordBadExit(node, how);
    });
    await child.listening();
  }

  async stop(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#current(node);
    const isServing = child.events('listening').length > 0;
    const ending = this.#stopProcess(child, signal);
    // Peers immediately probe whether a killed node is down, and only a refused connection proves
    // it.
    if (signal === 'SIGKILL') for (const proxy of this.#proxiesTo(node)) proxy.refuseConnections();
    const code = await ending;
    if (signal === 'SIGTERM' && isServing && code !== 0) {
      this.recordBadExit(node, `exited with ${code} after SIGTERM`);
    }
  }

  async freeze(node: string): Promise<void> {
    this.#current(node).pause();
  }

  async thaw(node: string): Promise<void> {
    this.#current(node).resume();
  }

  async wipe(node: string): Promise<void> {
    rmSync(this.machines.directory(node), { recursive: true, force: true });
  }

  /** Fails the node's next sync, which makes it exit. False if it did not sync in time. */
  async failSync(node: string): Promise<boolean> {
    const child = this.#current(node);
    if (!child.isRunning) return false;
    this.#expectedExits.add(child);
    this.machines.fail(node, 'sync');
    const inTime = await Promise.race([child.exited(), sleep(SYNC_MS, undefined, { ref: false })]);
    if (inTime === undefined && this.machines.repair(node, 'sync')) {
      this.#expectedExits.delete(child);
      return false;
    }
    const code = await child.exited();
    if (code !== EXIT_IO) this.recordBadExit(node, `exited with ${code} after a failed sync`);
    return true;
  }

  /**
   * Freezes an in-memory master and starts a replacement on a new port, as if on another machine.
   */
  async startSecondMaster(node: string) {
    const deposed = this.#current(node);
    const url = this.url(node);
    deposed.pause();
    this.ports.set(node, await freePort());
    await this.start(node);
    return { url, thaw: () => deposed.resume(), kill: () => this.#stopProcess(deposed, 'SIGKILL') };
  }

  /**
   * Starts a second cluster on copies of this node's disk, on other ports. Resolves to a function
   * that stops it.
   */
  async copy(node: string): Promise<() => Promise<unknown>> {
    const ports = new Map<string, number>();
    for (const member of this.members) ports.set(member, await freePort());
    const urlOf = (to: string) => `http://127.0.0.1:${ports.get(to) ?? this.port(to)}`;
    const children = this.members.map((member) => {
      const { entry, environment } = this.kind.launch(member, this.members, urlOf);
      const identity = { NODE_ID: member, PORT: ports.get(member) as number, CLUSTER_TOKEN: TOKEN };
      const DATA_DIR = this.machines.copy(node, member);
      return new NodeProcess(entry, { ...environment, ...identity, DATA_DIR });
    });
    return () => Promise.all(children.map((child) => child.stop('SIGKILL')));
  }

  async breakLinks(links: readonly Link[], fault: string, dice: Dice): Promise<void> {
    const strength = randomStrength(dice);
    for (const link of links) this.#proxy(link).inject(fault as LinkFault, strength);
  }

  async heal(links: readonly Link[]): Promise<void> {
    for (const link of links) this.#proxy(link).heal();
  }

  async close(): Promise<void> {
    for (const node of this.#incarnations.keys()) {
      const child = this.#current(node);
      const isServing = child.events('listening').length > 0;
      if (child.isRunning) await this.stop(node, isServing ? 'SIGTERM' : 'SIGKILL');
    }
    this.machines.remove();
    for (const proxy of this.#proxies.values()) await proxy.close();
  }

  logOf(node: string): readonly LogLine[] {
    return (this.#incarnations.get(node) ?? []).flatMap(({ log }) => log);
  }

  /** The process of the node's current or last incarnation. */
  #current(node: string): NodeProcess {
    return this.#incarnations.get(node)?.at(-1) as NodeProcess;
  }

  #stopProcess(child: NodeProcess, signal: 'SIGKILL' | 'SIGTERM'): Promise<number | null> {
    this.#expectedExits.add(child);
    return child.stop(signal);
  }

  #proxiesTo(node: string): FaultyProxy[] {
    return this.links.filter(({ to }) => to === node).map((link) => this.#proxy(link));
  }

  #proxy(link: Link): FaultyProxy {
    return this.#proxies.get(linkName(link)) as FaultyProxy;
  }
}
