/** Reads lists of nodes from the configuration: `SECONDARIES` and `MEMBERS`. */
import { isNodeId, NODE_ID_RULE, portOf } from '../http/node-address.ts';
import { withoutQuotes } from '../http/quoted-string.ts';
import { isRefusedPort, REFUSED_PORT_RULE } from '../http/refused-ports.ts';
import type { Reader } from './reader.ts';

/** The most nodes in one range of `SECONDARIES`, so that a typing error does not name a million. */
const RANGE_LENGTH = 100;

/** Collects a problem if no node can be reached at this port. */
export function checkPort(reader: Reader, name: string, port: number): void {
  if (isRefusedPort(port)) reader.problem(name, REFUSED_PORT_RULE, String(port));
}

/** Collects a problem if this is no name of a node. */
export function checkNodeId(reader: Reader, name: string, nodeId: string): void {
  if (!isNodeId(nodeId)) reader.problem(name, NODE_ID_RULE, nodeId);
}

/** The entries of a list of nodes, ranges expanded, not checked. */
export function itemsOf(reader: Reader, name: string): string[] {
  const items = (reader.text(name) ?? '').split(',');
  return items
    .map((item) => withoutQuotes(item.trim()))
    .filter((item) => item !== '')
    .flatMap(eachOfRange);
}

/**
 * Expands a range, so that an orchestrator scales by one number: `s{1..3}=http://s{1..3}:8081` is three entries, and
 * `{1..0}` is none. Other text in braces stays as it is, and is refused later for its braces.
 */
function eachOfRange(item: string): string[] {
  const [range, first, last] = /\{([0-9]{1,4})\.\.([0-9]{1,4})\}/.exec(item) ?? [];
  if (range === undefined) return [item];
  const length = Number(last) - Number(first) + 1;
  if (length < 0 || length > RANGE_LENGTH) return [item];
  return Array.from({ length }, (_, at) => item.replaceAll(range, String(Number(first) + at)));
}

/** A node of a list, and its entry there. */
export interface ListedNode {
  readonly id: string;
  readonly url: string;
  /** `host:port`, the same for http and https. */
  readonly address: string;
  readonly text: string;
}

/** The nodes that a variable lists; entries that are invalid are left out. */
export function readNodes(reader: Reader, name: 'SECONDARIES' | 'MEMBERS'): ListedNode[] {
  const nodes: ListedNode[] = [];
  for (const text of itemsOf(reader, name)) {
    const node = readListedNode(reader, name, text);
    if (node === null) continue;
    if (nodes.some(({ id }) => id === node.id)) {
      reader.problem(name, 'must not use a name twice', text);
    }
    if (nodes.some(({ address }) => address === node.address)) {
      reader.problem(name, 'must not list an address twice', text);
    }
    nodes.push(node);
  }
  return nodes;
}

/** One `http://host:port` or `name=http://host:port`, or the same with https. */
function readListedNode(reader: Reader, name: string, text: string): ListedNode | null {
  const [, given, written = ''] = /^(?:([^=/]*)=)?(.*)$/.exec(text) ?? [];
  const url = URL.canParse(written) ? new URL(written) : null;
  if (url === null || !/^https?:\/\/[^/?#@{}]+:[0-9]+\/?$/i.test(written)) {
    const rule =
      'must be a comma-separated list of http://host:port or name=http://host:port (or https)';
    reader.problem(name, hasPath(written) ? NO_PATH : rule, text);
    return null;
  }
  const port = portOf(url.origin);
  checkPort(reader, name, port);
  if (port === 0) reader.problem(name, 'must not name port 0', text);
  const address = `${url.hostname}:${port}`;
  const id = given ?? address;
  checkNodeId(reader, name, id);
  return { id, url: url.origin, address, text };
}

export const NO_PATH = 'must not have a path behind http://host:port';

/** Whether this is the URL of something on a node, and not of the node itself. */
export function hasPath(text: string): boolean {
  return /^https?:\/\/[^\s/?#]+(?:\/\S|[?#])/i.test(text);
}
