/** Parses the node lists `SECONDARIES` and `MEMBERS`. */

import { withoutQuotes } from '../../../protocol/encoding/quoted-string.ts';
import { BLOCKED_PORT_RULE, isBlockedPort } from '../../../protocol/outbound/blocked-ports.ts';
import { isNodeId, NODE_ID_RULE, parsePort } from '../../http/node-address.ts';
import type { EnvParser } from './env-parser.ts';

/** The maximum size of a `{first..last}` range, so that a typo cannot list a million nodes. */
const RANGE_LENGTH_MAX = 100;

/** Nodes show their URLs to anyone, in `/health` and in the web UI. */
const NO_CREDENTIALS_RULE = 'must not have a user name or password, because node URLs are public';

/** Records a problem if `fetch` blocks this port, which would make the node unreachable. */
export function checkPort(parser: EnvParser, name: string, port: number): void {
  if (isBlockedPort(port)) parser.addProblem(name, BLOCKED_PORT_RULE, String(port));
}

/** Records a problem if `nodeId` is not a valid node id. */
export function checkNodeId(parser: EnvParser, name: string, nodeId: string): void {
  if (!isNodeId(nodeId)) parser.addProblem(name, NODE_ID_RULE, nodeId);
}

/** Splits a node list into entries and expands ranges, without validating them. */
export function splitNodeList(parser: EnvParser, name: string): string[] {
  const items = (parser.text(name) ?? '').split(',');
  return items
    .map((item) => withoutQuotes(item.trim()))
    .filter((item) => item !== '')
    .flatMap(expandRange);
}

/**
 * Expands a range, so that an orchestrator can scale by changing one number:
 * `s{1..3}=http://s{1..3}:8081` yields three entries, and `{1..0}` yields none. Any other text in
 * braces is left as is and fails validation later.
 */
function expandRange(item: string): string[] {
  const [range, first, last] = /\{([0-9]{1,4})\.\.([0-9]{1,4})\}/.exec(item) ?? [];
  if (range === undefined) return [item];
  const length = Number(last) - Number(first) + 1;
  if (length < 0 || length > RANGE_LENGTH_MAX) return [item];
  return Array.from({ length }, (_, at) => item.replaceAll(range, String(Number(first) + at)));
}

/** A parsed node, with the `text` of its list entry. */
export interface ListedNode {
  readonly id: string;
  readonly url: string;
  /** `host:port`, without the scheme. */
  readonly address: string;
  readonly text: string;
}

/**
 * Parses the nodes listed in a variable. Malformed entries are recorded as problems and skipped.
 */
export function readNodes(parser: EnvParser, name: 'SECONDARIES' | 'MEMBERS'): ListedNode[] {
  const list = parser.text(name) ?? '';
  // Checked before the list is split, because a password may contain a comma.
  if (list.includes('@')) {
    parser.addProblem(name, NO_CREDENTIALS_RULE, list);
    return [];
  }
  const nodes: ListedNode[] = [];
  for (const text of splitNodeList(parser, name)) {
    const node = readListedNode(parser, name, text);
    if (node === null) continue;
    if (nodes.some(({ id }) => id === node.id)) {
      parser.addProblem(name, 'must not use a name twice', text);
    }
    if (nodes.some(({ address }) => address === node.address)) {
      parser.addProblem(name, 'must not list an address twice', text);
    }
    nodes.push(node);
  }
  return nodes;
}

/** Parses one entry: `http://host:port` or `name=http://host:port`, or the same with https. */
function readListedNode(parser: EnvParser, name: string, text: string): ListedNode | null {
  const [, given, written = ''] = /^(?:([^=/]*)=)?(.*)$/.exec(text) ?? [];
  const url = URL.canParse(written) ? new URL(written) : null;
  if (url === null || !/^https?:\/\/[^/?#@{}]+:[0-9]+\/?$/i.test(written)) {
    const rule =
      'must be a comma-separated list of http://host:port or name=http://host:port (or https)';
    parser.addProblem(name, explainInvalidUrl(written, rule), text);
    return null;
  }
  const port = parsePort(url.origin);
  checkPort(parser, name, port);
  if (port === 0) parser.addProblem(name, 'must not use port 0', text);
  const address = `${url.hostname}:${port}`;
  const id = given ?? address;
  checkNodeId(parser, name, id);
  return { id, url: url.origin, address, text };
}

/** The rule that a node's invalid URL violates; `generalRule` if no specific one applies. */
export function explainInvalidUrl(text: string, generalRule: string): string {
  if (text.includes('@')) return NO_CREDENTIALS_RULE;
  const hasPath = /^https?:\/\/[^\s/?#]+(?:\/\S|[?#])/i.test(text);
  return hasPath ? 'must not have a path after http://host:port' : generalRule;
}
