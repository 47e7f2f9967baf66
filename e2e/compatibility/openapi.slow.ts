/** Current nodes respond as the openapi.yaml of the baseline describes. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { parse } from 'yaml';
import { textOf } from '../../harness/manual/pages.ts';
import { BASELINE, missingHistory, releasedText } from '../../harness/releases/history.ts';
import { type HasUrl, mustAppend } from '../../harness/support/http/client.ts';
import { ConsumerAt, type Delivery } from '../../harness/support/http/consumers.ts';
import { startCluster, startSecondary } from '../../harness/support/nodes/local.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import { assertCompatible, type Broken } from './guard.ts';
import { type GeneratedRequest, type OpenApiNode, requestsFor } from './requests.ts';
import { type HttpResponse, StrictClient } from './strict-client.ts';

/** Enough messages for every position that an example refers to. */
const MESSAGES = Array.from({ length: 50 }, (_, index) => `${index}`);

/** Sends a request. Of an event stream, only the first events are read. */
async function send(
  { url }: HasUrl,
  { method, target, headers, body }: GeneratedRequest,
): Promise<HttpResponse> {
  const end = new AbortController();
  const signal = AbortSignal.any([end.signal, AbortSignal.timeout(DEADLINE_MS)]);
  const init = { method, headers, signal, ...(body === undefined ? {} : { body }) };
  const response = await fetch(url + target, init);
  const { status, headers: got } = response;
  if (got.get('content-type') !== 'text/event-stream') {
    return { status, headers: got, body: await response.text() };
  }
  let text = '';
  for await (const chunk of response.body as unknown as AsyncIterable<Uint8Array>) {
    text += new TextDecoder().decode(chunk);
    if (/^data:.*\n\n/ms.test(text)) break;
  }
  end.abort();
  return { status, headers: got, body: text.slice(0, text.lastIndexOf('\n\n')) };
}

/**
 * Starts a node for each kind of request. The `peer` node knows no other node, so no request can
 * make it call one.
 */
async function nodesOf(
  t: TestContext,
  release: OldRelease | null,
): Promise<Record<string, HasUrl>> {
  const settings = { FAULT_INJECTION: true };
  const start = release?.starters ?? { startCluster, startSecondary };
  const [{ master, s1 }, peer, members] = await Promise.all([
    start.startCluster(t, { master: settings }),
    start.startSecondary(t, settings),
    processes.startMembers(
      t,
      2,
      { ELECTION_TIMEOUT_MS: 15_000 },
      { runtime: release ?? PROCESSES },
    ),
  ]);
  const [member] = members.nodes as [Member];
  if ((await members.waitUntilHealthy()) !== member) await members.changeMaster(member);
  for (const node of [master, member]) await mustAppend(node, { messages: MESSAGES, w: 'all' });
  return { master, secondary: s1, peer, member };
}

/** Creates the consumer that the examples name, with a dead letter. Otherwise most would get 404. */
async function createConsumer({ master, secondary, member }: Record<string, HasUrl>) {
  for (const node of [master, member] as HasUrl[]) {
    const mailer = await new ConsumerAt(node).create({ maxAttempts: 1 });
    const [{ id }] = (await mailer.take()) as [Delivery];
    await mailer.take({ nack: [{ id, error: 'declined' }], max: 0 });
  }
  await new ConsumerAt(secondary as HasUrl).until({ dead: 1 });
}

/**
 * Sends a request to an old and a current node. If only one returns 503, the machine is busy, and
 * that one is retried.
 */
async function sendToBoth(
  old: HasUrl,
  now: HasUrl,
  request: GeneratedRequest,
): Promise<[HttpResponse, HttpResponse]> {
  const deadline = performance.now() + DEADLINE_MS;
  let [before, after] = await Promise.all([send(old, request), send(now, request)]);
  while (before.status !== after.status) {
    assert(performance.now() < deadline, `${request.method} ${request.target} keeps returning 503`);
    if (before.status === 503) before = await send(old, request);
    else if (after.status === 503) after = await send(now, request);
    else break;
    await setTimeout(100);
  }
  return [before, after];
}

/** Simulates a later version by adding a field to every object in the response, except maps by seq. */
const withExtraField = (response: HttpResponse): HttpResponse => ({
  ...response,
  body: response.body.replaceAll(/\{"(?!\d+":)/g, '{"later":1,"'),
});

const TODAY = parse(textOf('openapi.yaml'));
const currentClient = new StrictClient(TODAY);
const OPERATIONS: OpenApiNode[] = Object.values<OpenApiNode>(TODAY.paths).flatMap(Object.values);

describe('openapi.yaml of the baseline', { skip: missingHistory }, () => {
  it('matches the status codes and responses of current nodes', async (t) => {
    const document = parse(releasedText(BASELINE, 'openapi.yaml'));
    const client = new StrictClient(document);
    const old = await nodesOf(t, await OldRelease.of(t, BASELINE));
    const now = await nodesOf(t, null);
    await Promise.all([old, now].map(createConsumer));
    const broken: Broken[] = [];
    for (const request of requestsFor(document)) {
      const { node, method, target, headers, body = '', operation } = request;
      const [before, after] = await sendToBoth(old[node] as HasUrl, now[node] as HasUrl, request);
      const detail = [method, target, JSON.stringify(headers), body, after.body.slice(0, 300)].join(
        ' ',
      );
      if (before.status !== after.status) {
        const what = `${node}: ${method} ${target} ${body}`.trim();
        broken.push({ what, how: `${after.status} instead of ${before.status}`, detail });
      }
      const violations = client.violations(request, after);
      const isSame = (one: OpenApiNode) => one.operationId === operation.operationId;
      const today = OPERATIONS.find(isSame) ?? operation;
      const next = currentClient.violations(
        { ...request, operation: today },
        withExtraField(after),
      );
      violations.push(...next.map((violation) => `in the next release: ${violation}`));
      broken.push(...violations.map((how) => ({ what: operation.operationId, how, detail })));
    }
    assertCompatible('openapi', broken);
  });
});
