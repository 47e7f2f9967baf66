/**
 * Waits until the `make up` cluster accepts appends, then prints its addresses and example
 * commands. Runs on the host or in one of the cluster's containers.
 *   ready.mjs NAME=PORT=URL ... [NAME=PORT ...]
 * PORT is the port on the host, and URL is the address as seen from this script. An argument
 * without a URL is a read replica, whose state comes from the master. The name `streams` denotes
 * the streams gateway, whose token is STREAMS_TOKEN or else API_TOKEN. WITHOUT names the
 * secondaries that were not started.
 */
import { setTimeout as sleep } from 'node:timers/promises';

const READY_TIMEOUT_MS = 30_000;
const PROGRESS_INTERVAL_MS = 5000;

/** The start of a JSON list whose first message was written by a streams gateway. */
const GATEWAY_MESSAGE = /^\[\s*"streams\/\d+[ <|>]/;
const { TLS_DIR, API_TOKEN } = process.env;
const STREAMS_TOKEN = process.env.STREAMS_TOKEN || API_TOKEN;
const OMITTED = process.env.WITHOUT?.match(/\S+/g) ?? [];

const targets = process.argv.slice(2).map((text) => {
  const [name, port, url] = text.split('=');
  return { name, port, url };
});
const streams = targets.find(({ name }) => name === 'streams');
const allNodes = targets.filter((target) => target !== streams);
const nodes = allNodes.filter(({ url }) => url);
const readers = allNodes.filter(({ url }) => !url);

async function healthOf({ name, url }) {
  const signal = AbortSignal.timeout(2000);
  return fetch(`${url}/${name === 'streams' ? 'readyz' : 'health'}`, { signal })
    .then((response) => response.json())
    .catch(() => ({}));
}

/** Whether the master has a quorum, and all started secondaries are Healthy. Its log may be full. */
function isMasterReady({ status, secondaries }) {
  const started = secondaries.filter(({ id }) => !OMITTED.includes(id));
  return (
    ['ok', 'degraded'].includes(status) &&
    started.every((secondary) => secondary.status === 'Healthy')
  );
}

/** Returns the master's health if the cluster is ready, or else the reason why it is not. */
async function checkReady() {
  const all = await Promise.all(nodes.map(healthOf));
  const master = all.find((health) => health.secondaries && (health.role ?? 'master') === 'master');
  const areMembersComplete = !all.some((health) => health.members && !health.complete);
  const joined = master?.readers?.filter(({ status }) => status === 'Healthy').length ?? 0;
  if (master && isMasterReady(master) && areMembersComplete && joined >= readers.length) {
    if (!streams) return { master };
    const { status, detail = 'the streams gateway is not responding' } = await healthOf(streams);
    return ['ok', 'degraded'].includes(status) ? { master } : { reason: detail };
  }
  const reason = master?.reason ?? all.find((health) => health.reason)?.reason;
  return { reason: reason ?? `${joined} of ${readers.length} read replicas have joined` };
}

const startedAt = performance.now();
let reportedAt = startedAt;
for (;;) {
  const { master, reason } = await checkReady();
  if (master !== undefined) {
    if (streams && master.length === 0) await markLog();
    printSummary(master, streams !== undefined || (await hasGatewayMessages(master)));
    if (master.logFull) console.error(`The log is full: ${master.logFull.advice}.`);
    if (master.diskFull)
      console.error('The disk is full: free space, or trim the log if it has only jobs.');
    for (const name of OMITTED)
      console.log(`${name} is not running. To start it: make start NODE=${name}`);
    break;
  }
  const now = performance.now();
  if (now - reportedAt > PROGRESS_INTERVAL_MS) {
    console.error(`Not ready yet: ${reason}.`);
    reportedAt = now;
  }
  if (now - startedAt > READY_TIMEOUT_MS) {
    console.error(`The cluster is not ready after ${READY_TIMEOUT_MS / 1000} s.`);
    process.exit(1);
  }
  await sleep(100);
}

/** Resolves with the response body, or with '' after a network error: the summary is still useful. */
function bodyOf(method, url, token) {
  const headers = token ? { authorization: `Bearer ${token}` } : {};
  return fetch(url, { method, headers, signal: AbortSignal.timeout(READY_TIMEOUT_MS) })
    .then((response) => response.text())
    .catch(() => '');
}

/** Creates and deletes a stream: the web UI warns only on a log that a gateway has written. */
async function markLog() {
  const url = `${streams.url}/make-up-${Date.now()}`;
  for (const method of ['PUT', 'DELETE']) await bodyOf(method, url, STREAMS_TOKEN);
}

/** Whether a gateway wrote the first or the last message, as after an earlier `STREAMS=1`. */
async function hasGatewayMessages({ nodeId, length }) {
  if (length === 0) return false;
  const { url } = nodes.find(({ name }) => name === nodeId);
  const ends = ['limit=1', 'last=1'].map((query) =>
    bodyOf('GET', `${url}/messages?${query}`, API_TOKEN),
  );
  return (await Promise.all(ends)).some((body) => GATEWAY_MESSAGE.test(body));
}

function printStreamsUsage() {
  const warning = 'Do not write to the log directly: one foreign message stops its compaction.';
  if (!streams) {
    console.log(`This log stores streams; to serve them, add STREAMS=1. ${warning}`);
    return;
  }
  const token = STREAMS_TOKEN ? ' -H @.cluster/streams-authorization' : '';
  const curl = `curl -s 127.0.0.1:${streams.port}/hello${token}`;
  const json = "-H 'content-type: application/json'";
  console.log(`The streams gateway is at http://127.0.0.1:${streams.port}: docs/build/streams.md
  create a stream:   ${curl} ${json} -X PUT
  write to it:       ${curl} ${json} -d '"Hello"'
  read it:           ${curl}
${warning}`);
}

/** @param isStreamsLog whether gateways write this log, so that no append may be suggested */
function printSummary({ nodeId, epoch, length, members }, isStreamsLog) {
  const urlOf = ({ port, url }) => `${new URL(url).protocol}//127.0.0.1:${port}`;
  const master = nodes.find(({ name }) => name === nodeId);
  const others = nodes.filter((node) => node !== master);
  if (length > 0)
    console.log(
      `Resuming the existing log with ${length} ${length === 1 ? 'message' : 'messages'}.`,
    );
  const curl = TLS_DIR ? `curl --cacert '${TLS_DIR}/ca.crt'` : 'curl';
  // Read the header from a file, to keep the token off the screen.
  const token = API_TOKEN ? ' -H @.cluster/authorization' : '';
  const post = `${curl} -s ${urlOf(master)}/messages${token} -H 'content-type: application/json' -d`;
  if (members === undefined) {
    const where = [...others, ...readers].map(({ name, port }) => `${name} at :${port}`).join(', ');
    const append = isStreamsLog ? '' : ` Append a message:\n  ${post} '{"message":"Hello","w":2}'`;
    console.log(`Ready: the master and its web UI are at ${urlOf(master)}, ${where}.${append}`);
    if (isStreamsLog) printStreamsUsage();
    return;
  }
  const where = allNodes.map(({ name, port }) => `${name} at :${port}`).join(', ');
  const append = isStreamsLog ? '' : `\n  append:            ${post} '{"message":"Hello"}'`;
  console.log(`Ready: ${where}. The master is ${nodeId}, epoch ${epoch}; web UI: ${urlOf(master)}${append}
  stop the master:   make stop NODE=${nodeId}       (triggers a failover; to restart it: make start NODE=${nodeId})
  show the master:   ${curl} -s ${urlOf(others[0])}/health
  watch failovers:   ${curl} -sN ${urlOf(others[0])}/health -H 'accept: text/event-stream'`);
  if (isStreamsLog) printStreamsUsage();
}
