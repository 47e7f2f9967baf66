/**
 * `make streams-check`: runs the Durable Streams conformance suite against a gateway on three
 * members, and kills the master during the run. Some of the suite's tests sleep for fixed times, so
 * it does not run alongside other tests.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startGateway } from '../../harness/streams/gateway.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { processes } from '../../harness/support/nodes/processes.ts';

/** The suite's version is pinned. Its six subscription tests are skipped. */
const TESTS = 332;
/**
 * The master is killed when this stream appears: its test appends a lot and does not depend on
 * timing.
 */
const KILLED_AT = '/fc-monotonic-';

it(`passes ${TESTS} conformance tests while the master is killed`, async (t) => {
  const members = await processes.startMembers(t, 3, { ELECTION_TIMEOUT_MS: 3000 });
  const { url } = await startGateway(t, members.nodes);
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--reporter=json'];
  const line = [process.execPath, ...vitest, '--config', 'e2e/streams/vitest.config.mjs'];
  const suite = new CommandRun(t, line, { STREAMS_URL: url });
  for await (const { message } of clientOf(members.nodes).tail({ signal: t.signal })) {
    if (message.includes(KILLED_AT)) break;
  }
  await (await members.master()).kill();
  const { numPassedTests, numFailedTests, testResults } = JSON.parse((await suite.ended).output);
  const failed = testResults[0].assertionResults.flatMap(
    (result: { fullName: string; failureMessages: string[] }) =>
      result.failureMessages.map((message) => `${result.fullName}: ${message}`),
  );
  assert.deepEqual([numPassedTests, numFailedTests, failed], [TESTS, 0, []]);
});
