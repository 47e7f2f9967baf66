/** Entry point of the web UI: wires the modules together and starts them. */

import { appendListeners, followAppends, ownAppends } from './data/appends.js';
import {
  aliveAt,
  hasContact,
  health,
  isElected,
  isMaster,
  isSilent,
  onCluster,
  shownNodes,
} from './data/cluster.js';
import { followHealth, goOnAt } from './data/follow.js';
import { throttled } from './data/pace.js';
import { findPlace, placeUrl } from './data/place.js';
import { takeSample } from './data/samples.js';
import { needsToken } from './data/setup.js';
import { startOutbox } from './views/appends.js';
import { openCharts } from './views/chart.js';
import { commandWords, runWords } from './views/commands.js';
import { startComposer } from './views/composer.js';
import { byId, element } from './views/dom.js';
import { tellChanges } from './views/history.js';
import { showMode } from './views/mode.js';
import { openPanel, startPanel } from './views/panel.js';
import { startSelfCheck } from './views/self-check.js';
import { startTable } from './views/table.js';
import { startToken } from './views/token.js';

/** How often waiting appends are refreshed, in ms. */
const TICK_MS = 200;
/**
 * How often the web UI takes a sample and, if the endpoint is not the master, searches for the
 * master, in ms.
 */
const LOOK_MS = 1000;
/** After this many failed attempts, only every tenth attempt is made. */
const LOOKS_MAX = 30;
/** How long the master may send nothing before discovery starts, in ms. */
const SURE_MS = 2500;

let looks = 0;

/** Switches to the master if the endpoint is not the master. */
const lookForMaster = throttled(LOOK_MS, async () => {
  // A node writes to the stream every 2 s. A hung master may have been replaced.
  const isSure = isMaster() && performance.now() - aliveAt < SURE_MS;
  if (isSure) looks = 0;
  // During an election there is no master to find. The endpoint reports the winner immediately.
  const isElecting = isElected() && health?.master === null;
  if (!hasContact || isSure || isElecting || document.hidden) return;
  looks += 1;
  // Behind a proxy the master may never be reachable.
  if (looks > LOOKS_MAX && looks % 10 > 0) return;
  const found = await findPlace();
  if (found?.isMaster) goOnAt(found.url);
});

/** Shows how to stop a node to try out a failure, or how to restart a node that is down. */
function showStopWords() {
  const others = health?.secondaries.filter((one) => !isSilent(one)) ?? [];
  const id = (isElected() && health?.role === 'master' ? health.nodeId : others.at(-1)?.id) ?? '';
  const gone = shownNodes().find(({ status }) => status === 'Unhealthy')?.id ?? '';
  const now = `${id} ${gone}`;
  const how = byId('stop-how');
  if (how.dataset.of === now) return;
  how.dataset.of = now;
  if (gone !== '') how.replaceChildren(`Restart node ${gone}: `, ...runWords('start', gone));
  else if (id === '') how.replaceChildren();
  else {
    const what = isElected()
      ? `To watch a failover, stop node ${id}`
      : `To simulate a failure, stop node ${id}`;
    how.replaceChildren(`${what}: `, ...runWords('stop', id));
  }
}

/** Opens a panel with the curl equivalents of the web UI. */
function openCurl() {
  const token = needsToken ? ' -H "authorization: Bearer $API_TOKEN"' : '';
  const events = "curl -N -H 'accept: text/event-stream'";
  const commands = {
    'Tail the log': `${events}${token} ${placeUrl}/messages`,
    'Watch the cluster health': `${events} ${placeUrl}/health`,
    'Read the last ten messages': `curl${token} '${placeUrl}/messages?last=10'`,
    'Get the OpenAPI description': `curl ${placeUrl}/openapi.json`,
  };
  const items = Object.entries(commands).map(([what, command]) => {
    return element('p', '', `${what}: `, ...commandWords(command));
  });
  openPanel('curl commands', items);
}

// On a phone, the log fills the part of the first screen below the cluster status.
new ResizeObserver(() => {
  document.body.style.setProperty('--top', `${byId('mode').offsetHeight}px`);
}).observe(byId('mode'));
startToken();
startPanel();
onCluster(showMode);
// The cluster status counts the waiting appends of this tab.
appendListeners.push(showMode);
startOutbox();
startTable();
onCluster(tellChanges);
onCluster(showStopWords);
onCluster(lookForMaster);
startComposer();
startSelfCheck();
byId('legend-open').addEventListener('click', () => {
  const { content } = /** @type {HTMLTemplateElement} */ (byId('legend'));
  openPanel('Legend', [content.cloneNode(true)]);
});
byId('charts-open').addEventListener('click', openCharts);
byId('curl-open').addEventListener('click', openCurl);
setInterval(() => {
  if (ownAppends.some(({ state }) => state === 'waiting' || state === 'sent')) followAppends();
}, TICK_MS);
setInterval(() => {
  lookForMaster();
  showMode();
  takeSample();
}, LOOK_MS);
followHealth();
