/** Entry point of the web UI: wires the modules together and starts them. */

import { refreshAppends, trackedAppends } from './data/appends.js';
import {
  aliveAt,
  hasElections,
  health,
  isConnected,
  isMaster,
  isPartitionedMember,
  nodeViews,
  onCluster,
} from './data/cluster.js';
import { nodeState } from './data/cluster-state.js';
import { findEndpoint } from './data/endpoint.js';
import { faultListeners, monitorFaults } from './data/faults.js';
import { monitorHealth, switchEndpoint } from './data/health-monitor.js';
import { takeSample } from './data/samples.js';
import { hasFaultInjection, startedBy } from './data/setup.js';
import { startStreamsDetection } from './data/streams-log.js';
import { throttled } from './data/throttle.js';
import { guardDoubleClicks } from './views/click-guard.js';
import { openCharts } from './views/cluster/cluster-charts.js';
import { showClusterStatus, startClusterStatus } from './views/cluster/cluster-status.js';
import { startDiagram } from './views/cluster/diagram.js';
import { reportChanges } from './views/cluster/history.js';
import { startSelfCheck } from './views/cluster/self-check.js';
import { startStorageCard } from './views/cluster/storage-card.js';
import { runInstructions } from './views/commands.js';
import { startConsumerList } from './views/consumers/consumer-list.js';
import { startConsumerView } from './views/consumers/consumer-view.js';
import { openCurl } from './views/curl-panel.js';
import { byId } from './views/dom.js';
import { startOutbox } from './views/log/appends.js';
import { startComposer } from './views/log/composer.js';
import { isRowInView, startTable } from './views/log/table.js';
import { startNewLogNotice } from './views/new-log.js';
import { openPanel, startPanel } from './views/panel.js';
import { startToken } from './views/token.js';

/** How often waiting appends are refreshed, in ms. */
const TICK_MS = 200;
/**
 * How often the web UI takes a sample and, if the endpoint is not the master, searches for the
 * master, in ms.
 */
const DISCOVERY_INTERVAL_MS = 1000;
/** After this many failed attempts, only every tenth attempt is made. */
const FAST_DISCOVERY_ATTEMPTS = 30;
/** How long the master may send nothing before discovery starts, in ms. */
const MASTER_STALE_MS = 2500;

let discoveryAttempts = 0;

/** Switches to the master if the endpoint is not the master, and away from a partitioned member. */
const discoverMaster = throttled(DISCOVERY_INTERVAL_MS, async () => {
  const isPartitioned = isPartitionedMember();
  // A node writes to the stream every 2 s. A hung master may have been replaced.
  const isAtLiveMaster =
    !isPartitioned && isMaster() && performance.now() - aliveAt < MASTER_STALE_MS;
  if (isAtLiveMaster) discoveryAttempts = 0;
  // During an election there is no master to find. The endpoint reports the winner immediately.
  const isElecting = !isPartitioned && hasElections() && health?.master === null;
  if (!isConnected || isAtLiveMaster || isElecting || document.hidden) return;
  discoveryAttempts += 1;
  // Behind a proxy the master may never be reachable.
  if (discoveryAttempts > FAST_DISCOVERY_ATTEMPTS && discoveryAttempts % 10 > 0) return;
  const found = await findEndpoint();
  if (found?.isMaster || (isPartitioned && found?.isPartitioned === false))
    switchEndpoint(found.url);
});

/** Shows how to stop a node to try out a failure, or how to restart a node that is down. */
function showStopHint() {
  const others = nodeViews().filter(
    (node) => node.peer && node.role === 'secondary' && nodeState(node) === 'up',
  );
  const id =
    (hasElections() && health?.role === 'master' ? health.nodeId : others.at(-1)?.id) ?? '';
  const down = nodeViews().find((node) => nodeState(node) === 'stopped')?.id ?? '';
  const key = `${id} ${down}`;
  const hint = byId('stop-how');
  if (hint.dataset.of === key) return;
  hint.dataset.of = key;
  if (down !== '')
    hint.replaceChildren(`Restart node ${down}: `, ...runInstructions('start', down));
  // Without a command to show, "Take down" is the simpler way.
  else if (id === '' || startedBy === 'other') hint.replaceChildren();
  else {
    const label = hasElections()
      ? `To watch a failover, stop node ${id}`
      : `To simulate a failure, stop node ${id}`;
    hint.replaceChildren(`${label}: `, ...runInstructions('stop', id));
  }
}

// On a phone, the log fills the part of the first screen below the cluster status.
new ResizeObserver(() => {
  document.body.style.setProperty('--top', `${byId('mode').offsetHeight}px`);
}).observe(byId('mode'));
guardDoubleClicks();
startNewLogNotice();
startToken();
startPanel();
startClusterStatus();
startOutbox(isRowInView);
startStreamsDetection();
startTable();
onCluster(reportChanges);
startDiagram();
startStorageCard();
onCluster(discoverMaster);
startComposer();
startConsumerList();
startConsumerView();
// Only a cluster with fault injection is meant for experiments.
if (hasFaultInjection) {
  byId('try').hidden = false;
  onCluster(showStopHint);
  startSelfCheck();
  faultListeners.push(showClusterStatus, reportChanges, showStopHint);
  monitorFaults();
}
byId('legend-open').addEventListener('click', () => {
  const { content } = /** @type {HTMLTemplateElement} */ (byId('legend'));
  openPanel('Legend', [content.cloneNode(true)]);
});
byId('charts-open').addEventListener('click', openCharts);
byId('curl-open').addEventListener('click', openCurl);
setInterval(() => {
  if (trackedAppends.some(({ state }) => state === 'waiting' || state === 'sent')) refreshAppends();
}, TICK_MS);
setInterval(() => {
  discoverMaster();
  showClusterStatus();
  takeSample();
}, DISCOVERY_INTERVAL_MS);
monitorHealth();
