/**
 * Settings of the serving node. `api/web-ui.ts` embeds them in the document, because the web UI
 * needs them before its first request.
 */

const setup = document.documentElement.dataset;
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;

/** Whether the serving node is a member of a cluster with elections. */
export const isMember = setup.cluster === 'elected';
/** Whether the serving node follows a fixed master. Its web UI lacks the master's settings. */
export const isServedBySecondary = setup.cluster === 'secondary';
export const needsToken = setup.token === 'needed';
export const needsClusterToken = setup.clusterToken === 'needed';
export const hasFaultInjection = setup.faults === 'on';
/** The maximum age of a responsive secondary's last heartbeat, in ms. */
export const heartbeatOnTimeMs = Number(setup.onTimeMs);
/**
 * The serving node's URL in this browser, without a trailing slash. A proxy may have added a path
 * prefix.
 */
export const servingUrl = location.origin + location.pathname.replace(/\/[^/]*$/, '');
/** The port that the serving node listens on; 0 if the OS chose it. */
export const servingPort = Number(setup.port);
/** `defaultW` is the write concern of an append that specifies none. */
export const { defaultW = 'all', startedBy = 'other' } = setup;
/**
 * The master's URL in this browser; empty if none is known that this browser can reach, or if the
 * serving node is the master.
 */
export const masterUrl = findMasterUrl();

function findMasterUrl() {
  if (!setup.masterUrl) return '';
  const url = toBrowserUrl(setup.masterUrl).replace(/\/$/, '');
  // A loopback address leads to the master only from its own machine.
  return LOOPBACK.test(new URL(url).hostname) && !LOOPBACK.test(location.hostname) ? '' : url;
}

/**
 * Maps a node's cluster-internal URL to one that this browser can reach. If the web UI is open on
 * localhost and the nodes run in containers, their host names do not resolve. Their ports are then
 * assumed to be published with the same offset as the serving node's port.
 * @param {string} url
 */
export function toBrowserUrl(url) {
  const other = new URL(url);
  const isContainer = LOOPBACK.test(location.hostname) && !LOOPBACK.test(other.hostname);
  const portOffset = Number(other.port || 80) - servingPort;
  if (!isContainer || servingPort === 0 || portOffset === 0) return url;
  return `${location.protocol}//${location.hostname}:${Number(location.port || 80) + portOffset}`;
}
