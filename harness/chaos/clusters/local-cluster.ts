/**
 * A cluster of local processes. Each link between two nodes has its own
 * fault-injecting proxy; clients connect to the nodes directly. Segments are small, so that a
 * short run seals some.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Launcher } from '../../../src/lib/launcher/launcher.ts';
import { freePort } from '../../../src/lib/launcher/ports.ts';
import { EXIT_CANNOT_WRITE, EXIT_IO } from '../../../src/lib/server/storage/disk.ts';
import type { Dice } from '../../server/support.ts';
import { SMALL_DISK_URL } from '../../support/disk/segment-files.ts';
import { type LogLine, type NodeProcess, PROCESSES } from '../../support/nodes/node-process.ts';
import { Cluster, type Link, linkName } from './cluster.ts';
import { Machines } from './machines.ts';
import { FaultyProxy, LINK_FAULTS, type LinkFault, randomStrength } from './proxy.ts';

/** How long to wait for the node to hit the failing sync, in ms. */
const SYNC_MS = 1000;

function lacksRoomToStart({ exitStatus, stderr }: NodeProcess): boolean {
  return exitStatus === EXIT_CANNOT_WRITE && stderr.includes('too full to rewrite');
}

export class LocalCluster extends Cluster {
  readonly linkFaults = LINK_FAULTS;
  readonly machines = new Machines();
  readonly #launcher = this.#newLauncher(this.mode === 'disk' && this.machines.path);
  /** Processes that were stopped on purpose. Any other exit is a defect. */
  readonly #expectedExits = new Set<NodeProcess>();
  readonly #proxies = new Map<string, FaultyProxy>();

  /**
   * Allocates ports and starts the proxies, but no nodes. `random` decides where data is corrupted.
   */
  async open(random: () => number): Promise<this> {
    for (const node of this.nodes) {
      await this.#launcher.add(node, { isReadReplica: !this.members.includes(node) });
    }
    for (const link of this.links) {
      const proxy = new FaultyProxy(this.#launcher.node(link.to).port, random);
      this.#proxies.set(linkName(link), await proxy.listen());
    }
    return this;
  }

  url(node: string): string {
    return this.#launcher.node(node).url;
  }

  incarnation(node: string): number {
    return this.#launcher.node(node).incarnations.length;
  }

  /** If the disk is too full for the start, makes room as an operator does, and starts again. */
  async start(node: string): Promise<void> {
    try {
      await this.#spawn(node);
    } catch (error) {
      if (!lacksRoomToStart(this.#current(node))) throw error;
      this.machines.repair(node, 'full');
      await this.#spawn(node);
    }
  }

  async #spawn(node: string): Promise<void> {
    const { machines } = this;
    machines.losePower(node);
    for (const proxy of this.#proxiesTo(node)) await proxy.listen();
    const outbound = this.links.filter(({ from }) => from === node);
    const redirects = outbound.map((link) => [
      this.#launcher.node(link.to).port,
      this.#proxy(link).port,
    ]);
    const preloads = [machines.preloadUrl(node, Object.fromEntries(redirects)), SMALL_DISK_URL];
    const NODE_OPTIONS = preloads.map((url) => `--import=${url}`).join(' ');
    const child = this.#launcher.node(node).spawn({ NODE_OPTIONS });
    child.exited().then((code) => {
      const how = `exited on its own with ${code}: ${child.stderr.slice(-2000)}`;
      if (!this.#expectedExits.has(child) && !lacksRoomToStart(child))
        this.recordBadExit(node, how);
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
    if (this.mode === 'disk') this.#launcher.node(node).wipe();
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
    // A failed save of a consumer's definition ends the node too, and leaves the trigger.
    this.machines.repair(node, 'sync');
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
    this.#launcher.node(node).port = await freePort();
    await this.start(node);
    return { url, thaw: () => deposed.resume(), kill: () => this.#stopProcess(deposed, 'SIGKILL') };
  }

  /**
   * Starts a second cluster on copies of this node's disk, on other ports. Resolves to a function
   * that stops it.
   */
  async copy(node: string): Promise<() => Promise<unknown>> {
    const copy = this.#newLauncher(this.machines.copy(node, this.members));
    await copy.addAll(this.members);
    for (const member of copy.nodes) member.spawn();
    return () => Promise.all(copy.nodes.map((member) => member.kill()));
  }

  async breakLinks(links: readonly Link[], fault: string, dice: Dice): Promise<void> {
    const strength = randomStrength(dice);
    for (const link of links) this.#proxy(link).inject(fault as LinkFault, strength);
  }

  async heal(links: readonly Link[]): Promise<void> {
    for (const link of links) this.#proxy(link).heal();
  }

  async close(): Promise<void> {
    for (const node of this.#launcher.nodes) {
      if (!node.isRunning) continue;
      const isServing = node.process.events('listening').length > 0;
      await this.stop(node.id, isServing ? 'SIGTERM' : 'SIGKILL');
    }
    this.machines.remove();
    for (const proxy of this.#proxies.values()) await proxy.close();
  }

  logLines(node: string): readonly LogLine[] {
    return this.#launcher.node(node).incarnations.flatMap(({ log }) => log);
  }

  #newLauncher(disks: string | false): Launcher<NodeProcess> {
    const environment = (node: string) => this.settings(node);
    return new Launcher({ runtime: PROCESSES, elections: this.hasElections, disks, environment });
  }

  /** The process of the node's current or last incarnation. */
  #current(node: string): NodeProcess {
    return this.#launcher.node(node).process;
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
