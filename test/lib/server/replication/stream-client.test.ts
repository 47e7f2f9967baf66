import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { FakeSecondary } from '../../../../harness/support/http/fake-secondary.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import type { StreamFailure } from '../../../../src/lib/server/core/replication/cluster.ts';
import { ReplicationStream } from '../../../../src/lib/server/replication/stream-client.ts';

const LINE = [Buffer.from('{"logId":"L","epoch":1,"from":1,"messages":["a"]}\n')];

/** Opens a stream, sends a frame, and records the acks and failures. */
function open(fake: FakeSecondary) {
  const [lengths, failures]: [number[], StreamFailure[]] = [[], []];
  const stream = new ReplicationStream(
    `http://127.0.0.1:${fake.port}`,
    { token: null },
    {
      onAck: ({ length }) => lengths.push(length),
      onTaken: () => {},
      onFailed: (failure) => failures.push(failure),
    },
  );
  stream.send(LINE);
  return { stream, reported: { lengths, failures } };
}

describe('ReplicationStream', () => {
  it('sends frames, reports acks, and closes without a failure', async (t) => {
    const fake = await new FakeSecondary({}).listen(t);
    const { stream, reported } = open(fake);
    await waitFor('the ack', () => reported.lengths.length === 1);
    stream.close();
    stream.close();
    stream.send(LINE);
    await waitFor('the end of the body', () => fake.ended === 1);
    assert.deepEqual(reported, { lengths: [1], failures: [] });
    assert.equal(fake.frames.length, 1);
  });

  it('aborts the connection after close() if the secondary does not end its response', async (t) => {
    const fake = await new FakeSecondary({ end: () => {} }).listen(t);
    const { stream, reported } = open(fake);
    await waitFor('the ack', () => reported.lengths.length === 1);
    stream.close();
    await waitFor('the connection to be closed', () => fake.closed === 1);
    assert.deepEqual(reported.failures, []);
  });

  it('reports a failure once, and nothing after abort()', async (t) => {
    const fake = await new FakeSecondary({ frame: (_, res) => res.writeHead(500).end() }).listen(t);
    const failed = open(fake);
    await waitFor('the failure', () => failed.reported.failures.length === 1);
    assert.match(failed.reported.failures[0]?.reason as string, /^HTTP 500/);
    const dropped = open(fake);
    dropped.stream.abort();
    failed.stream.send(LINE);
    await waitFor('the connections to be closed', () => fake.closed === fake.streams);
    assert.deepEqual(dropped.reported.failures, []);
    assert.equal(failed.reported.failures.length, 1);
  });

  const stale = '{"type":"/problems/stale-epoch","detail":"x","epoch":7}';
  const failures: [
    what: string,
    respond: (res: ServerResponse) => void,
    reason: string,
    staleBy?: number,
  ][] = [
    [
      'a stale-epoch rejection, with the newer epoch',
      (res) => res.writeHead(409).end(stale),
      'HTTP 409 stale-epoch: x',
      7,
    ],
    [
      'endless blank lines as an invalid ack',
      (res) => res.write('\n'.repeat(20_000)),
      'the response is not an ack',
    ],
  ];
  for (const [what, respond, reason, staleBy = null] of failures) {
    it(`reports ${what}`, async (t) => {
      const fake = await new FakeSecondary({ frame: (_, res) => respond(res) }).listen(t);
      const { reported } = open(fake);
      await waitFor('the failure', () => reported.failures.length === 1);
      assert.deepEqual(reported.failures, [
        { reason, staleBy, isRestarted: false, isServerError: false },
      ]);
    });
  }

  const endings: [what: string, respond: (res: ServerResponse) => void, isServerError: boolean][] =
    [
      ['HTTP 500', (res) => res.writeHead(500).end(), true],
      ['the end of the response', (res) => res.writeHead(200).end(), true],
      ['a connection reset', (res) => res.destroy(), false],
    ];
  for (const [what, respond, isServerError] of endings) {
    it(`reports ${what} with isServerError=${isServerError}`, async (t) => {
      const fake = await new FakeSecondary({ frame: (_, res) => respond(res) }).listen(t);
      const { reported } = open(fake);
      await waitFor('the failure', () => reported.failures.length === 1);
      assert.equal(reported.failures[0]?.isServerError, isServerError);
    });
  }
});
