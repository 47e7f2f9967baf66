/** The operations that the nemesis performs on a cluster, whether local or in Docker. */

import { nameNodes } from '../../../src/lib/launcher/launcher.ts';
import type { LogLine } from '../../../src/lib/launcher/server-process.ts';
import type { Environment } from '../../../src/lib/launcher/topology.ts';
import type { Dice } from '../../server/support.ts';
import type { Finding } from '../history.ts';
import { type ClusterKind, type Mode, TOKEN } from './cluster-kinds.ts';

/** The connections that one node opens to another, including their responses. */
export interface Link {
  readonly from: string;
  readonly to: string;
}

export function linkName({ from, to }: Link): string {
  return `${from} to ${to}`;
}

/** No fault removes a part of a node's synced data, so `data-lost` is a defect too. */
const DEFECT_EVENTS = ['defect', 'handler-failed', 'data-lost'];

export abstract class Cluster {
  readonly kind: ClusterKind;
  readonly mode: Mode;
  readonly nodes: readonly string[];
  /** The initial members. The membership never shrinks below their number. */
  readonly members: readonly string[];
  /** All links on which one node sends requests to another. */
  readonly links: readonly Link[];
  /** The link faults that this implementation supports. */
  abstract readonly linkFaults: readonly string[];
  readonly #badExits: Finding[] = [];

  /** @param count the number of initial members */
  constructor(kind: ClusterKind, mode: Mode, count: number) {
    this.kind = kind;
    this.mode = mode;
    this.nodes = nameNodes(count + kind.readers, this.hasElections);
    this.members = this.nodes.slice(0, count);
    this.links = kind.links(this.nodes);
  }

  get hasElections(): boolean {
    return this.kind.master === null;
  }

  /** The client URL of the node's current incarnation. Link faults do not affect it. */
  abstract url(node: string): string;
  /** The number of the node's current or last incarnation, starting at 1. */
  abstract incarnation(node: string): number;
  /** Starts the node, and waits until it listens. */
  abstract start(node: string): Promise<void>;
  /** Stops the node with this signal. On SIGTERM an elected master transfers leadership. */
  abstract stop(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void>;
  /** Suspends the node's process. */
  abstract freeze(node: string): Promise<void>;
  abstract thaw(node: string): Promise<void>;
  /** Replaces the node's disk with an empty one. The node must be down. */
  abstract wipe(node: string): Promise<void>;
  abstract breakLinks(links: readonly Link[], fault: string, dice: Dice): Promise<void>;
  abstract heal(links: readonly Link[]): Promise<void>;

  /** Stops the remaining nodes gracefully and releases all resources. */
  abstract close(): Promise<void>;
  /** The node's log lines. For containers they are available only after `close`. */
  abstract logLines(node: string): readonly LogLine[];

  /** Defects found in the nodes' logs and exit codes. */
  findings(): Finding[] {
    const defects = this.nodes
      .flatMap((node) => this.logLines(node))
      .filter(({ event }) => DEFECT_EVENTS.includes(event))
      .map((line) => ({ name: 'defect', detail: JSON.stringify(line) }));
    return [...this.#badExits, ...defects];
  }

  /** How often the nodes logged each of these events. */
  eventCounts(events: readonly string[]): Map<string, number> {
    const lines = this.nodes.flatMap((node) => this.logLines(node));
    return new Map(
      events.map((name) => [name, lines.filter(({ event }) => event === name).length]),
    );
  }

  /** The last lines of each node's log, for the failure report. */
  lastLines(count: number): string {
    const lines = this.nodes.flatMap((node) => this.logLines(node).slice(-count));
    return lines.map((line) => JSON.stringify(line)).join('\n');
  }

  /** A node's settings, apart from its identity and its peers. */
  protected settings(node: string): Environment {
    return { ...this.kind.settings(node), CLUSTER_TOKEN: TOKEN, FAULT_INJECTION: 'true' };
  }

  /** Records an unexpected exit or exit code. */
  protected recordBadExit(node: string, how: string): void {
    const detail = `${node}, incarnation ${this.incarnation(node)}, ${how}`;
    this.#badExits.push({ name: 'unexpected exit', detail });
  }
}
