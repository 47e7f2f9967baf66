/**
 * Waits until all nodes have the log, so that the next one can be restarted. Prints each new reason
 * for the wait. It runs on the cluster's network, and takes its settings from the environment:
 *   REPLICATED_LOG_NODES   the URLs at which to look for the master, separated by commas
 *   READER_URLS            read replicas that must be ready too
 *   EXCEPT                 a secondary that need not have the log, because it is restarted next
 *   TOKENS_VERSION         the version of TOKENS_FILE that all nodes must use
 *   WAIT_SECONDS           exit with 1 after this time; by default the caller limits the wait
 */
import { setTimeout as sleep } from 'node:timers/promises';

const REQUEST_TIMEOUT_MS = 2000;
const POLL_MS = 250;

const { REPLICATED_LOG_NODES, READER_URLS = '', EXCEPT, WAIT_SECONDS = 'Infinity' } = process.env;
const { TOKENS_VERSION } = process.env;

/** The JSON body of a response, whatever its status code. */
function get(url) {
  return fetch(url, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
    .then((response) => response.json())
    .catch(() => ({}));
}

/** Why a node does not have the log; null if it does. */
async function explainNotReady(name, url) {
  const { status, detail = 'no response' } = await get(`${url}/readyz`);
  return status === 'ok' ? null : `${name} is not ready: ${detail}`;
}

async function explainSecondary({ id, url, status, complete, lag, lastError }) {
  const cause = lastError ? ` (${lastError})` : '';
  if (status !== 'Healthy') return `${id} is ${status}${cause}`;
  if (!complete) return `${id} has a lag of ${lag}${cause}`;
  // Until its next heartbeat, the master still reports the process that was just replaced.
  return explainNotReady(id, url);
}

/** Why a node does not use the expected tokens, by its `/health`; null if it does. */
function explainTokens({ nodeId = 'a node', tokensFile }) {
  if (tokensFile?.refused) return `${nodeId} has rejected tokens.json; its log gives the reason`;
  return tokensFile?.version === TOKENS_VERSION ? null : `${nodeId} has not loaded tokens.json`;
}

/** The first reason to wait; null if there is none. */
async function findReason() {
  const all = await Promise.all(REPLICATED_LOG_NODES.split(',').map((url) => get(`${url}/health`)));
  // A master with a full log or disk is `degraded`, which must not block the update that makes room.
  const master = all.find(
    ({ status, secondaries }) => secondaries && ['ok', 'degraded'].includes(status),
  );
  if (master === undefined) {
    const failing = all.flatMap(({ secondaries = [] }) => secondaries).find((s) => s.lastError);
    const cause = all.find(({ reason }) => reason)?.reason ?? failing?.lastError;
    return `no master accepts appends${cause ? ` (${cause})` : ''}`;
  }
  const readers = READER_URLS.split(',').filter(Boolean);
  const reasons = await Promise.all([
    ...master.secondaries.filter(({ id }) => id !== EXCEPT).map(explainSecondary),
    ...readers.map((url) => explainNotReady(new URL(url).hostname, url)),
  ]);
  if (TOKENS_VERSION) {
    const urls = [...master.secondaries.map(({ url }) => url), ...readers];
    const others = await Promise.all(urls.map((url) => get(`${url}/health`)));
    reasons.push(...[master, ...others].map(explainTokens));
  }
  return reasons.find(Boolean) ?? null;
}

let printed = null;
for (let reason = await findReason(); reason !== null; reason = await findReason()) {
  if (reason !== printed) console.log(reason);
  printed = reason;
  if (process.uptime() > Number(WAIT_SECONDS)) process.exit(1);
  await sleep(POLL_MS);
}
