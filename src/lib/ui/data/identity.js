/**
 * Decides from a token-free `/health` whether the responder at a URL is a node of this cluster. Any
 * program can take the port of a stopped node, including a node of another cluster with the same
 * node id, so the log id must match as well. This prevents accidents only: `/health` is public, so
 * an attacker can imitate it.
 */

/** @import { HealthBody } from './responses.d.ts' */
import { needsToken, servingUrl, toBrowserUrl } from './setup.js';

/** The id of a secondary without a `NODE_ID`. Its master may list it under any name. */
const DEFAULT_NODE_ID = /^secondary-\d+$/;

/** The log id of this cluster; null until a node has reported one. @type {string | null} */
let clusterLogId = null;
/** The node id that this cluster lists for each URL. @type {Map<string, string>} */
const listedIds = new Map();
/** The node id that each URL has reported for itself. @type {Map<string, string>} */
const reportedIds = new Map();
/** All node ids of this cluster. @type {Set<string>} */
const clusterNodeIds = new Set();
/** Whether the web UI has been connected to the serving node ever since it was loaded. */
let isFirstConnection = true;
/** The URL whose last report identified it; empty after a lost connection. */
export let identifiedUrl = '';
let reportNewLog = () => {};
/**
 * Called with the node id when another log or an unknown node has taken over the serving URL.
 * @type {((nodeId: string) => void)[]}
 */
export const replacementListeners = [];
/** Resolves when the serving URL has another log than the first. Its reports are ignored. @type {Promise<void>} */
export const logReplaced = new Promise((resolve) => {
  reportNewLog = resolve;
});

/** The URLs of the nodes that this cluster has listed. */
export function listedUrls() {
  return [...listedIds.keys()];
}

/** @param {Partial<HealthBody> | null} body @returns {body is HealthBody} */
export function isHealthReport(body) {
  return typeof body?.nodeId === 'string' && Number.isSafeInteger(body.length);
}

/** @param {HealthBody} body @param {string} url */
function hasExpectedId({ nodeId }, url) {
  // The serving URL may be a load balancer.
  if (url === servingUrl) return clusterNodeIds.has(nodeId);
  if (nodeId === reportedIds.get(url)) return true;
  const listed = listedIds.get(url);
  if (listed === undefined) return false;
  // A secondary that is listed without a name has its `host:port` as its id in the list.
  const isUnnamed = listed.includes(':') || DEFAULT_NODE_ID.test(nodeId);
  return nodeId === listed || (isUnnamed && !clusterNodeIds.has(nodeId));
}

/**
 * Whether the responder may receive the token. A node that restarted without its data has no log id
 * until it has recovered, so it cannot be identified before then.
 * @param {HealthBody} body @param {string} url
 */
export function isIdentified(body, url) {
  if (clusterLogId === null) return url === servingUrl && isFirstConnection;
  return body.logId === clusterLogId && hasExpectedId(body, url);
}

/**
 * Whether the web UI may show the responder as a node of this cluster.
 * @param {HealthBody} body @param {string} url
 */
export function mayBelongToCluster(body, url) {
  // Without a log id, another node could never be identified.
  if (clusterLogId === null) return url === servingUrl || !needsToken;
  if (body.logId === clusterLogId) return !needsToken || hasExpectedId(body, url);
  return body.logId === null && hasExpectedId(body, url);
}

/**
 * Records a report of the endpoint; returns false if the web UI must ignore it. The node at the
 * serving URL need not be known, as after a reload, but it does not inherit the token.
 * @param {Partial<HealthBody> | null} body @param {string} url @returns {body is HealthBody}
 */
export function acceptReport(body, url) {
  if (!isHealthReport(body) || (url !== servingUrl && !mayBelongToCluster(body, url))) return false;
  const { nodeId, logId, members = [], secondaries = [], readers = [] } = body;
  if (url !== servingUrl) isFirstConnection = false;
  if (!isIdentified(body, url)) {
    identifiedUrl = '';
    if (logId === null) return true;
    for (const listener of replacementListeners) listener(nodeId);
  }
  if (clusterLogId !== null && logId !== clusterLogId) {
    reportNewLog();
    return false;
  }
  clusterLogId = logId;
  identifiedUrl = url;
  clusterNodeIds.add(nodeId);
  reportedIds.set(url, nodeId);
  for (const node of [...members, ...secondaries, ...readers]) {
    clusterNodeIds.add(node.id);
    if (/^https?:/.test(node.url)) listedIds.set(toBrowserUrl(node.url), node.id);
  }
  return true;
}

/** Records a lost connection. The next responder must be identified again. */
export function forgetResponder() {
  identifiedUrl = '';
  isFirstConnection = false;
}
