/** A cluster that can be hurt: what the nemesis may do to nodes, wherever they run. */
import type { Dice } from '../lib/support.ts';
import type { LogLine } from '../support/cluster.ts';
import { freePort } from '../support/port.ts';
import type { Finding } from './history.ts';
import type { Kind, Mode } from './kinds.ts';

/** The way that the calls of one node to another take, with the answers. */
export interface Link {
  readonly from: string;
  readonly to: string;
}

export function nameOf({ from, to }: Link): string {
  return `${from} to ${to}`;
}

export abstract class Cluster {
  readonly kind: Kind;
  readonly mode: Mode;
  readonly nodes: readonly string[];
  /** Those with which it begins; there are never fewer. */
  readonly members: readonly string[];
  /** The ways by which nodes call each other. */
  readonly links: readonly Link[];
  /** What can happen to a link here. */
  abstract readonly linkFaults: readonly string[];
  /** Where the present incarnation of each node listens. */
  protected readonly ports = new Map<string, number>();
  readonly #ends: Finding[] = [];

  /** @param count of the members with which it begins */
  constructor(kind: Kind, mode: Mode, count: number) {
    this.kind = kind;
    this.mode = mode;
    this.nodes = kind.nodes(count + kind.readers);
    this.members = this.nodes.slice(0, count);
    this.links = kind.links(this.nodes);
  }

  /** Where clients reach the present incarnation of the node, whatever happens to its links. */
  url(node: string): string {
    return `http://127.0.0.1:${this.port(node)}`;
  }

  /** Which incarnation of the node is the present one, or was the last; from 1. */
  abstract incarnation(node: string): number;
  /** Starts the node, and waits until it listens. */
  abstract start(node: string): Promise<void>;
  /** Ends it by this signal: SIGKILL, or SIGTERM, at which an elected master hands over. */
  abstract end(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void>;
  /** Stops a node in the middle of whatever it does. */
  abstract freeze(node: string): Promise<void>;
  abstract thaw(node: string): Promise<void>;
  /** Its disk is replaced by an empty one; it must not run. */
  abstract wipe(node: string): Promise<void>;
  abstract disturb(links: readonly Link[], fault: string, dice: Dice): Promise<void>;
  abstract heal(links: readonly Link[]): Promise<void>;

  /** Ends nodes that still run, in peace; resolves when nothing of the cluster is left. */
  abstract close(): Promise<void>;
  /** All that the node has logged; of containers once they are closed. */
  abstract logOf(node: string): readonly LogLine[];

  /** What the nodes' logs and ends tell of defects. */
  findings(): Finding[] {
    const defects = this.nodes
      .flatMap((node) => this.logOf(node))
      .filter(({ event }) => event === 'defect' || event === 'handler-failed')
      .map((line) => ({ name: 'defect', detail: JSON.stringify(line) }));
    return [...this.#ends, ...defects];
  }

  /** The last lines of each node's log, for people. */
  lastLines(count: number): string {
    const lines = this.nodes.flatMap((node) => this.logOf(node).slice(-count));
    return lines.map((line) => JSON.stringify(line)).join('\n');
  }

  protected async findPorts(): Promise<void> {
    for (const node of this.nodes) this.ports.set(node, await freePort());
  }

  protected port(node: string): number {
    return this.ports.get(node) as number;
  }

  /** Records an end that nobody had ordered, or not so. */
  protected endedBadly(node: string, how: string): void {
    const detail = `${node}, incarnation ${this.incarnation(node)}, ${how}`;
    this.#ends.push({ name: 'unexpected exit', detail });
  }
}
