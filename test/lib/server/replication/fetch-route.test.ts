/** `GET /replicate`, which exports a secondary's log, and long reads that the log changes under. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import {
  type ServedSecondary,
  serveSecondary,
} from '../../../../harness/server/replication/secondary-server.ts';
import { preparing } from '../../../../harness/server/support.ts';
import { request } from '../../../../harness/support/http/client.ts';
import { openRaw } from '../../../../harness/support/http/raw.ts';
import {
  FRAME_MESSAGE_BYTES_MAX,
  FRAME_MESSAGES_MAX,
} from '../../../../src/lib/server/core/replication/frame-end.ts';
import { FRAME_EPOCHS_MAX } from '../../../../src/lib/server/core/replication/outgoing-stream.ts';

interface ExportedFrame {
  readonly from: number;
  readonly messages: string[];
  readonly epochs?: unknown;
  readonly epochsPart?: unknown[];
  readonly epochsOffset?: number;
  readonly epochsMore?: boolean;
}

/** The frames of the response, and its `Log-Length`. */
async function framesOf({ url }: ServedSecondary, query = '') {
  const { status, headers, body } = await request(`${url}/replicate${query}`);
  assert.deepEqual([status, headers.get('content-type')], [200, 'application/x-ndjson']);
  const frames: ExportedFrame[] = JSON.parse(`[${body.trimEnd().replaceAll('\n', ',')}]`);
  return { frames, length: headers.get('log-length') };
}

/** The status and problem name of a rejected request. */
async function rejectionOf({ url }: ServedSecondary, path: string, options = {}) {
  const { status, body } = await request(url + path, options);
  return [status, body.type.replace('/problems/', '')];
}

describe('GET /replicate on a secondary', () => {
  it('exports the log as frames, the first with the epoch list', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['a', 'b']);
    node.feed(2, 3, ['c'], { keys: [[3, 'k']] });
    const rest = { epochs: JSON.parse('[[1,1],[2,3]]'), keys: { 3: 'k' } };
    const frame = { logId: 'L', epoch: 2, bootId: 'B', ...rest };
    const whole = { ...frame, from: 1, messages: ['a', 'b', 'c'] };
    assert.deepEqual(await framesOf(node), { frames: [whole], length: '3' });
    const { frames } = await framesOf(node, '?from=3');
    assert.deepEqual(frames, [{ ...frame, from: 3, messages: ['c'] }]);
  });

  it('splits a long epoch list into parts, of which the last carries the first entries', async (t) => {
    const node = await serveSecondary(t);
    const count = 2 * FRAME_EPOCHS_MAX + 5;
    for (let epoch = 1; epoch <= count; epoch += 1) node.feed(epoch, epoch, [`${epoch}`]);
    const { frames } = await framesOf(node, '?from=2');
    const sentEpochs = frames.flatMap(({ epochsPart = [] }) => epochsPart);
    const all = Array.from({ length: count }, (_, i) => [i + 1, i + 1]);
    assert.deepEqual(sentEpochs, all);
    const shapes = frames.map(({ from, messages, epochsOffset, epochsMore }) => {
      return [from, messages.length, epochsOffset, epochsMore];
    });
    assert.deepEqual(shapes, [
      [2, 0, 0, true],
      [2, 0, FRAME_EPOCHS_MAX, true],
      [2, count - 1, 2 * FRAME_EPOCHS_MAX, false],
    ]);
  });

  it('sends an empty frame beyond the end of the log, so that the logs can be compared', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['a']);
    const frame = { logId: 'L', epoch: 1, bootId: 'B', epochs: [[1, 1]], messages: [] };
    for (const from of [2, 3, 9]) {
      assert.deepEqual((await framesOf(node, `?from=${from}`)).frames, [{ ...frame, from }]);
    }
  });

  it('reports the ballot of the last prepare that it accepted', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['a']);
    const prepare = { logId: 'L', epoch: 4, writer: 'W' };
    node.core.heartbeat(preparing(prepare));
    const { frames } = await framesOf(node);
    const entries = { from: 1, epochs: [[1, 1]], messages: ['a'] };
    assert.deepEqual(frames, [{ ...prepare, bootId: 'B', ...entries }]);
  });

  it('exports only durable entries', async (t) => {
    const journal = new ManualDisk();
    const node = await serveSecondary(t, { journal });
    node.feed(1, 1, ['a', 'b', 'c']);
    journal.sync(2);
    const { frames, length } = await framesOf(node);
    assert.deepEqual([frames[0]?.messages, length], [['a', 'b'], '2']);
  });

  it('splits frames by message count and bytes, but never within a keyed append', async (t) => {
    const node = await serveSecondary(t);
    const count = FRAME_MESSAGES_MAX + 5;
    const keys = Array.from({ length: 10 }, (_, i) => [count - 9 + i, 'batch'] as const);
    node.feed(1, 1, Array<string>(count).fill(''), { keys });
    node.feed(1, count + 1, ['x'.repeat(FRAME_MESSAGE_BYTES_MAX - 3), 'y', 'z']);
    const { frames } = await framesOf(node);
    const shapes = frames.map(({ from, messages, epochs }) => {
      return [from, from + messages.length - 1, epochs !== undefined];
    });
    assert.deepEqual(shapes, [
      [1, count - 10, true],
      [count - 9, count, false],
      [count + 1, count + 1, false],
      [count + 2, count + 3, false],
    ]);
  });

  it('sends only headers for HEAD', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['a']);
    const { status, headers, body } = await request(`${node.url}/replicate`, { method: 'HEAD' });
    assert.deepEqual([status, headers.get('log-length'), body], [200, '1', '']);
  });

  it('returns 404 without a log, 400 for an invalid query, and 405 for PUT', async (t) => {
    const node = await serveSecondary(t);
    for (const empty of [node, await serveSecondary(t, { logId: 'L' })]) {
      assert.deepEqual(await rejectionOf(empty, '/replicate'), [404, 'not-found']);
    }
    node.feed(1, 1, ['a']);
    for (const from of ['0', '-1', 'x', '1.5', '']) {
      assert.deepEqual(
        await rejectionOf(node, `/replicate?from=${from}`),
        [400, 'bad-range'],
        from,
      );
    }
    for (const query of ['?to=1', '?from=1&from=2']) {
      assert.deepEqual(await rejectionOf(node, `/replicate${query}`), [400, 'bad-request'], query);
    }
    const { status, headers } = await request(`${node.url}/replicate`, { method: 'PUT' });
    assert.deepEqual(
      [status, headers.get('allow')?.split(', ').sort().join()],
      [405, 'GET,HEAD,POST'],
    );
  });
});

describe('a long response of a secondary', () => {
  /** Serves a secondary with a log of 40 MB. */
  async function serveLarge(t: TestContext): Promise<ServedSecondary> {
    const node = await serveSecondary(t);
    for (let seq = 1; seq <= 40; seq += 1) node.feed(1, seq, ['x'.repeat(1_000_000)]);
    return node;
  }

  /** Starts a read, pauses it for `act`, and asserts that the response does not look complete. */
  async function assertAborted(
    t: TestContext,
    node: ServedSecondary,
    path: string,
    act: () => void,
  ) {
    const connection = openRaw(t, node).send(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`);
    await connection.until('xx');
    connection.pause();
    act();
    connection.resume();
    const received = await connection.closed();
    assert(received.length < 40_000_000 && !received.endsWith('\r\n0\r\n\r\n'));
  }

  for (const path of ['/replicate', '/messages']) {
    it(`to ${path} is aborted when the log is truncated`, async (t) => {
      const node = await serveLarge(t);
      await assertAborted(t, node, path, () => {
        const epochs = [{ epoch: 2, writer: 'W', firstSeq: 1 }];
        node.feed(2, 1, ['other'], { writer: 'W', epochs });
        assert.equal(node.core.length, 1);
      });
      assert.deepEqual((await request(`${node.url}/messages`)).body, ['other']);
    });
  }

  it('to /replicate is aborted when a newer master prepares', async (t) => {
    const node = await serveLarge(t);
    for (const writer of ['A', 'B']) {
      await assertAborted(t, node, '/replicate', () => {
        node.core.heartbeat(preparing({ logId: 'L', epoch: 2, writer }));
        assert.deepEqual([node.core.epoch, node.core.writer, node.core.length], [2, writer, 40]);
      });
    }
  });
});

describe('GET /messages on a secondary', () => {
  it('has a different entity tag for each writer of the same epoch', async (t) => {
    const tags = new Set<string | null>();
    for (const writer of ['', 'A', 'B']) {
      const node = await serveSecondary(t);
      node.feed(1, 1, ['a'], { writer, epochs: [{ epoch: 1, writer, firstSeq: 1 }] });
      tags.add((await request(`${node.url}/messages`)).headers.get('etag'));
    }
    assert.equal(tags.size, 3);
  });
});
