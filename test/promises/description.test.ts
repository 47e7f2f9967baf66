/** Current nodes respond as the openapi.yaml of each release describes. */
import { describe, it, type TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { parse } from 'yaml';
import { textOf } from '../docs/pages.ts';
import { type At, appended } from '../support/client.ts';
import { startCluster, startSecondary } from '../support/local.ts';
import { type Member, startMembers } from '../support/members.ts';
import { missing, OldRelease, RELEASES, releasedText } from '../support/old-release.ts';
import { DEADLINE_MS } from '../support/wait.ts';
import { type Answer, StrictClient } from './answers.ts';
import { assertKept, type Broken } from './guard.ts';
import { type Asked, type Described, requestsFor } from './requests.ts';

/** Enough messages for every position that an example refers to. */
const MESSAGES = Array.from({ length: 50 }, (_, index) => `${index}`);

/** How long a node on a busy machine may return 503 for a valid request. */
const MOMENT_MS = 10_000;

/** Sends a request. Of an event stream, only the first events are read. */
async function answerTo({ url }: At, { method, target, headers, body }: Asked): Promise<Answer> {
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
async function nodesOf(t: TestContext, release: OldRelease | null): Promise<Record<string, At>> {
  const own = { FAULT_INJECTION: true };
  const start = release?.starters ?? { startCluster, startSecondary };
  const [{ master, s1 }, peer, members] = await Promise.all([
    start.startCluster(t, { master: own }),
    start.startSecondary(t, own),
    startMembers(t, 2, { ELECTION_TIMEOUT_MS: 15_000 }, undefined, release),
  ]);
  const [member] = members.list as [Member];
  if ((await members.whole()) !== member) await members.changeMaster(member);
  for (const node of [master, member]) await appended(node, { messages: MESSAGES, w: 'all' });
  return { master, secondary: s1, peer, member };
}

/**
 * Sends a request to an old and a current node. If only one returns 503, the machine is busy, and
 * that one is retried.
 */
async function ask(old: At, now: At, asked: Asked): Promise<[Answer, Answer]> {
  const deadline = performance.now() + MOMENT_MS;
  let [before, after] = await Promise.all([answerTo(old, asked), answerTo(now, asked)]);
  while (before.status !== after.status && performance.now() < deadline) {
    if (before.status === 503) before = await answerTo(old, asked);
    else if (after.status === 503) after = await answerTo(now, asked);
    else break;
    await setTimeout(100);
  }
  return [before, after];
}

/** Simulates a later version by adding a field to every object in the response. */
const later = (answer: Answer): Answer => ({
  ...answer,
  body: answer.body.replaceAll('{"', '{"later":1,"'),
});

const TODAY = parse(textOf('openapi.yaml'));
const OPERATIONS: Described[] = Object.values<Described>(TODAY.paths).flatMap(Object.values);

describe('openapi.yaml of', { skip: missing }, () => {
  for (const release of RELEASES) {
    it(`${release} matches the status codes and responses of current nodes`, async (t) => {
      const document = parse(releasedText(release, 'openapi.yaml'));
      const client = new StrictClient(document);
      const clientOfToday = new StrictClient(TODAY);
      const old = await nodesOf(t, await OldRelease.of(t, release));
      const now = await nodesOf(t, null);
      const broken: Broken[] = [];
      for (const asked of requestsFor(document)) {
        const { node, method, target, headers, body = '', operation } = asked;
        const [before, after] = await ask(old[node] as At, now[node] as At, asked);
        const detail = [
          method,
          target,
          JSON.stringify(headers),
          body,
          after.body.slice(0, 300),
        ].join(' ');
        if (before.status !== after.status) {
          const what = `${node}: ${method} ${target} ${body}`.trim();
          broken.push({ what, how: `${after.status} instead of ${before.status}`, detail });
        }
        const refusals = client.refusals(asked, after);
        const isSame = (one: Described) => one.operationId === operation.operationId;
        const today = OPERATIONS.find(isSame) ?? operation;
        const next = clientOfToday.refusals({ ...asked, operation: today }, later(after));
        refusals.push(...next.map((refusal) => `in the next release: ${refusal}`));
        broken.push(...refusals.map((how) => ({ what: operation.operationId, how, detail })));
      }
      assertKept(release, 'description', broken);
    });
  }
});
