import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type FrameOptions,
  frameOf,
  replyOf,
  requestOf,
} from '../../../../harness/server/core/fixtures.ts';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import { Transcript } from '../../../../harness/server/core/transcript.ts';
import { Dice, messagesOf, seeds } from '../../../../harness/server/support.ts';
import {
  DELAYED_BYTES_MAX,
  type FaultRolls,
  type Faults,
  FRAME_OVERHEAD_BYTES,
} from '../../../../src/lib/server/core/faults.ts';
import {
  BUFFERED_BYTES_MAX,
  BUFFERED_MESSAGES_MAX,
} from '../../../../src/lib/server/core/log/hold-back.ts';
import { Replica, type Restored } from '../../../../src/lib/server/core/log/replica.ts';
import type { LogEvent } from '../../../../src/lib/server/core/rejection.ts';
import { type FrameResponse, Secondary } from '../../../../src/lib/server/core/secondary.ts';

/** The longest that the reorder fault delays a frame while waiting for the next one. */
const OVERTAKEN_MS_MAX = 8000;
const NO_FAULTS: Faults = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

interface Options extends Partial<Faults> {
  /** With a disk, nothing is durable before `sync`. */
  readonly disk?: ManualDisk;
  readonly restored?: Restored;
  readonly isVerbose?: boolean;
}

/**
 * Test harness for a secondary. The test drives its clock, its master and its disk; responses go to
 * the transcript.
 */
class SecondaryHarness extends Transcript {
  readonly secondary: Secondary;
  readonly replica: Replica;
  readonly logEvents: LogEvent[] = [];
  now = 0;
  readonly #disk: ManualDisk | undefined;

  constructor({ disk, restored, isVerbose = false, ...faults }: Options = {}) {
    super();
    this.#disk = disk;
    this.replica = new Replica(disk, restored ?? null);
    this.secondary = new Secondary(
      { nodeId: 's1', bootId: 'B', faults: { ...NO_FAULTS, ...faults }, isVerbose },
      (event) => this.logEvents.push(event),
      this.replica,
    );
  }

  /**
   * Delivers a frame with ballot `by`, by default a manual frame without a writer. Each letter of a
   * string is one message.
   */
  receive(
    from: number,
    texts: string | readonly string[],
    {
      by = '1',
      draws = [0.5, 0.5],
      ...fields
    }: FrameOptions & { by?: string; draws?: FaultRolls } = {},
  ): this {
    const frame = frameOf(by, from, [...texts], fields);
    this.secondary.receive(frame, draws, this.now, (response) => this.record(summarize(response)));
    // The caller owns the buffer again and may reuse it.
    frame.messages.bytes.fill(0);
    return this;
  }

  /** Asserts the visible messages and the number of buffered ones. */
  expectVisible(text: string, held = 0): this {
    const { log, length } = this.secondary;
    const shown = messagesOf(log).slice(0, length).join('');
    assert.deepEqual([shown, this.secondary.bufferedCount], [text, held]);
    return this;
  }

  at(now: number): this {
    this.now = now;
    return this;
  }

  tick(now: number): this {
    this.secondary.tick(now);
    return this.at(now);
  }

  wakesAt(now: number): this {
    assert.equal(this.secondary.nextWakeAt(), now);
    return this;
  }

  /** Makes `length` entries durable, or all of them by default. */
  sync(length?: number): this {
    this.#disk?.sync(length);
    this.secondary.synced();
    return this;
  }

  /** Delivers a prepare from a master or candidate with this ballot. */
  prepare(by: string, logId = 'L'): this {
    this.secondary.heartbeat(requestOf(by, { logId }));
    return this;
  }

  set(faults: Partial<Faults>): this {
    this.secondary.setFaults(faults);
    return this;
  }

  /** Returns and clears the log events so far, formatted as `event {...}`. */
  takeEvents(only = /./): string[] {
    const events = this.logEvents.splice(0).filter(({ event }) => only.test(event));
    return events.map(({ event, fields }) => `${event} ${JSON.stringify(fields)}`);
  }

  keys(): unknown {
    return this.secondary.keys.within(1, 1000);
  }
}

/** Formats a response as `ack 3` or `gap {"length":0}`. */
function summarize(response: FrameResponse): string {
  if (response.kind === 'ack') return `ack ${response.ack.length}`;
  const { kind: _, problem, ...facts } = response;
  return `${problem} ${JSON.stringify(facts)}`;
}

describe('Secondary: the visible log', () => {
  // The frame `3cd@2` carries c and d from seq 3 in epoch 2. The state `ab+2` means that a and b
  // are visible and two messages are buffered.
  const table: [what: string, frames: string, shown: string][] = [
    ['has no gap', '1a 3c 4d 2b', 'a+0 a+1 a+2 abcd+0'],
    ['starts with seq 1, however many later messages arrived first', '2bc 1a', '+2 abc+0'],
    ['advances to the second of two gaps', '2b 4d 1a 3c', '+1 +2 ab+1 abcd+0'],
    ['deduplicates buffered messages', '3c 3c 2b 1abc', '+1 +1 +2 abc+0'],
    ['deduplicates visible messages', '1ab 1ab 1a 2bc', 'ab+0 ab+0 ab+0 abc+0'],
    ['is unchanged by an empty frame', '1a 1 2', 'a+0 a+0 a+0'],
    ['excludes messages buffered under a lower epoch', '1a 3x 2b@2 3c@2', 'a+0 a+1 ab+0 abc+0'],
    [
      'has the message of the higher epoch if the other was only buffered',
      '2x 2b@2 1a@2',
      '+1 +1 ab+0',
    ],
  ];
  for (const [what, frames, shown] of table) {
    it(what, () => {
      const node = new SecondaryHarness();
      const steps = shown.split(' ');
      for (const [i, frame] of frames.split(' ').entries()) {
        const [text, held] = (steps[i] as string).split('+') as [string, string];
        const [messages, by = '1'] = frame.slice(1).split('@') as [string, string?];
        node.receive(Number(frame[0]), messages, { by });
        node.did(`ack ${text.length}`).expectVisible(text, Number(held));
      }
    });
  }

  it('ends up whole however frames are split, reordered and repeated, in 300 random histories', () => {
    for (const seed of seeds(300)) {
      const dice = new Dice(seed);
      const node = new SecondaryHarness();
      const all = dice.list(dice.integer(1, 30), () => dice.text(6));
      const keysWithin = (from: number, to: number) =>
        all.flatMap((_, i) => {
          const seq = i + 1;
          return seq >= from && seq <= to && seq % 3 === 0 ? [[seq, `key-${seq}`] as const] : [];
        });
      const received = new Set<number>();
      const send = (from: number, to: number) => {
        node.receive(from, all.slice(from - 1, to), { keys: keysWithin(from, to) });
        for (let seq = from; seq <= to; seq += 1) received.add(seq);
        // The reference model: a set of seqs, whose contiguous prefix is recounted each time.
        let length = 0;
        while (received.has(length + 1)) length += 1;
        node
          .did(`ack ${length}`)
          .expectVisible(all.slice(0, length).join(''), received.size - length);
        assert.deepEqual(node.keys(), keysWithin(1, length));
      };
      for (let step = 0; step < 20; step += 1) {
        const from = dice.integer(1, all.length);
        send(from, dice.integer(from, Math.min(all.length, from + 5)));
      }
      send(1, all.length);
      assert.deepEqual(messagesOf(node.secondary.log), all);
    }
  });
});

describe('Secondary: a rejected frame changes nothing', () => {
  /** A node with a and b visible and d buffered, all in epoch 2. */
  const sampleNode = () => {
    const node = new SecondaryHarness().receive(1, 'ab', { by: '2', keys: [[2, 'k']] });
    return node.receive(4, 'd', { by: '2' }).did('ack 2', 'ack 2');
  };
  const large = 'x'.repeat(BUFFERED_BYTES_MAX * 0.75);
  const diverged = (seq: number) => ({ problem: 'diverged', seq, length: 2 });
  const gap = { problem: 'gap', length: 2 };
  const table: [why: string, frame: Parameters<SecondaryHarness['receive']>, rejection: object][] =
    [
      ['a conflict with a visible message', [2, 'x'], diverged(2)],
      ['a conflict followed by a new message', [2, 'xc'], diverged(2)],
      ['two conflicts, of which the first is reported', [1, 'xy'], diverged(1)],
      ['a conflict after a matching message', [1, 'ax'], diverged(2)],
      ['a conflict with a buffered message', [4, 'x'], diverged(4)],
      ['a conflict with a buffered message after a new one', [3, 'cx'], diverged(4)],
      ['a conflict with a visible message, in a higher epoch', [1, 'x', { by: '3' }], diverged(1)],
      ['a lower epoch', [3, 'c', { by: '1' }], { problem: 'stale-epoch', epoch: 2 }],
      ['a different log', [3, 'c', { logId: 'M' }], { problem: 'log-mismatch', logId: 'L' }],
      ['a seq too far ahead', [3 + BUFFERED_MESSAGES_MAX, 'x'], gap],
      ['too many bytes to buffer', [5, ['x'.repeat(BUFFERED_BYTES_MAX)]], gap],
    ];
  for (const [why, [from, texts, more], rejection] of table) {
    it(`for ${why}`, () => {
      const node = sampleNode().receive(from, texts, { by: '2', ...more });
      const { problem, ...facts } = rejection as { problem: string };
      node.did(`${problem} ${JSON.stringify(facts)}`).expectVisible('ab', 1);
      const { logId, epoch } = node.secondary;
      assert.deepEqual([logId, epoch, node.keys()], ['L', 2, [[2, 'k']]]);
      const seqs = texts.length === 1 ? { seq: from } : { to: from + texts.length - 1 };
      const fields = { from, ...seqs, ...rejection };
      assert.deepEqual(node.logEvents.at(-1), { level: 'warn', event: 'frame-refused', fields });
      node.receive(3, 'c', { by: '2' }).did('ack 4').expectVisible('abcd');
    });
  }

  it('but the last bufferable seq is accepted, as is an in-order frame of any size', () => {
    const farthest = 2 + BUFFERED_MESSAGES_MAX;
    sampleNode().receive(farthest, 'x', { by: '2' }).did('ack 2');
    const whole = ['x'.repeat(BUFFERED_BYTES_MAX)];
    sampleNode().receive(3, whole, { by: '2' }).did('ack 4');
  });

  it('but a duplicate or a frame that clears the buffer needs no buffer space', () => {
    const node = new SecondaryHarness()
      .receive(3, [large])
      .receive(3, [large])
      .did('ack 0', 'ack 0');
    node.receive(4, [large]).did('gap {"length":0}');
    node.receive(5, [large], { by: '2' }).did('ack 0').expectVisible('', 1);
  });
});

describe('Secondary: log events', () => {
  it('report the joined log and the new epoch once', () => {
    const node = new SecondaryHarness().receive(1, 'a').receive(2, 'b');
    assert.deepEqual(node.logEvents, [
      { level: 'info', event: 'joined-log', fields: { logId: 'L' } },
      { level: 'info', event: 'epoch-seen', fields: { epoch: 1, writer: null } },
    ]);
  });

  it('report a traced entry, at info level if sampled and at debug level otherwise', () => {
    const traces = [
      { seq: 2, parent: 'p2', isSampled: true },
      { seq: 3, parent: 'p3', isSampled: false },
    ];
    const again = { traces: traces.slice(0, 1) };
    const node = new SecondaryHarness().receive(2, 'bc', { traces }).receive(1, 'ab', again);
    node.receive(1, 'xb', again);
    const noted = node.logEvents.filter(({ event }) => event === 'entry-received');
    const event = 'entry-received';
    assert.deepEqual(noted, [
      { level: 'info', event, fields: { seq: 2, epoch: 1, shown: false, traceparent: 'p2' } },
      { level: 'debug', event, fields: { seq: 3, epoch: 1, shown: false, traceparent: 'p3' } },
      { level: 'info', event, fields: { seq: 2, epoch: 1, shown: true, traceparent: 'p2' } },
    ]);
  });

  const aboutFrames = /^(frame|gap|fault)/;

  it('report a frame as applied or repeated, even if its ack is lost', () => {
    const node = new SecondaryHarness({ isVerbose: true, errorAfterApplyRate: 1 }).receive(1, 'a');
    const came = 'frame {"seq":1,"from":1,"count":1}';
    const fault = 'fault-after-apply {"seq":1,"from":1}';
    const applied = 'frame-applied {"seq":1,"length":1}';
    assert.deepEqual(node.takeEvents(aboutFrames), [came, applied, fault]);
    const repeated = 'frame-repeated {"seq":1,"length":1}';
    assert.deepEqual(node.receive(1, 'a').takeEvents(aboutFrames), [came, repeated, fault]);
    node.set({ errorAfterApplyRate: 0 }).receive(1, 'abc');
    const whole = 'frame {"from":1,"to":3,"count":3}';
    assert.deepEqual(node.takeEvents(/^frame/), [
      whole,
      'frame-repeated {"seq":1,"length":3}',
      'frame-applied {"from":1,"to":3,"length":3}',
    ]);
    assert.deepEqual(node.receive(1, '').takeEvents(), [], 'an empty frame logs nothing');
  });

  it('include dropped duplicates at the default level, with their seqs', () => {
    const node = new SecondaryHarness({ errorAfterApplyRate: 1 }).receive(1, 'a');
    node.receive(1, 'a').receive(1, 'abc').receive(2, 'bcd').receive(5, 'e').expectVisible('abcde');
    const event = 'frame-repeated';
    assert.deepEqual(
      node.logEvents.filter((logged) => logged.event === event),
      [
        { level: 'info', event, fields: { seq: 1, length: 1 } },
        { level: 'info', event, fields: { seq: 1, length: 3 } },
        { level: 'info', event, fields: { from: 2, to: 3, length: 4 } },
      ],
    );
    assert.equal(node.secondary.counts.duplicates, 4);
  });

  it('report which message is missing, and when the gap closes', () => {
    const node = new SecondaryHarness({ isVerbose: true, reorder: true })
      .receive(1, 'a')
      .receive(2, 'bc');
    assert.deepEqual(node.takeEvents(aboutFrames), [
      'frame {"seq":1,"from":1,"count":1}',
      'fault-reorder {"seq":1}',
      'frame {"from":2,"to":3,"count":2}',
      'frame-held-back {"from":2,"to":3,"missing":1,"length":0}',
      'frame-applied {"seq":1,"length":3}',
      'gap-closed {"from":2,"to":3,"length":3}',
    ]);
  });
});

describe('Secondary: the injected delay', () => {
  it('is counted from the arrival of each frame', () => {
    const node = new SecondaryHarness({ delayMs: 100 }).wakesAt(Number.POSITIVE_INFINITY);
    node
      .at(10)
      .receive(1, 'a')
      .at(60)
      .receive(2, 'b')
      .wakesAt(110)
      .tick(109)
      .did()
      .expectVisible('', 2);
    node.tick(110).did('ack 1').wakesAt(160).tick(1000).did('ack 2').expectVisible('ab');
  });

  it('applies to waiting frames when changed, and preserves their order', () => {
    const node = new SecondaryHarness({ delayMs: 100 }).receive(1, 'a').receive(2, 'b');
    node.set({ delayMs: 300 }).wakesAt(300).set({ delayMs: 0 }).at(1).receive(3, 'c');
    node.did('ack 1', 'ack 2', 'ack 3').expectVisible('abc');
  });

  it('counts each delayed message once as buffered', () => {
    const node = new SecondaryHarness()
      .receive(1, 'a')
      .receive(5, 'ef')
      .set({ delayMs: 100 })
      .expectVisible('a', 2);
    node.receive(1, 'xxx').receive(2, 'xx').receive(6, 'xxx').receive(2, '');
    node.expectVisible('a', 2 + 2 + 2); // Seqs 2 and 3, 5 and 6, 7 and 8.
  });

  it('rejects frames beyond its byte limit as overloaded, and never applies them', () => {
    const half = ['x'.repeat(DELAYED_BYTES_MAX / 2 - 3 - FRAME_OVERHEAD_BYTES)];
    const node = new SecondaryHarness({ delayMs: 100 }).receive(1, half).receive(2, half).did();
    node.receive(3, ['']).did(`overloaded {"limit":${DELAYED_BYTES_MAX}}`);
    node.tick(100).did('ack 1', 'ack 2').receive(3, half).receive(4, half).did();
  });

  it('counts empty frames toward the limit, and accepts a single frame of any size', () => {
    const node = new SecondaryHarness({ delayMs: 100 });
    for (let i = 0; i < DELAYED_BYTES_MAX / FRAME_OVERHEAD_BYTES; i += 1) node.receive(1, '');
    node.did().receive(1, '').did(`overloaded {"limit":${DELAYED_BYTES_MAX}}`);
    new SecondaryHarness({ delayMs: 100 }).receive(1, ['x'.repeat(DELAYED_BYTES_MAX)]).did();
  });
});

describe('Secondary: injected errors', () => {
  const before = 'injected-fault {"applied":false}';
  const after = 'injected-fault {"applied":true}';
  const table: [faults: Partial<Faults>, draws: FaultRolls, response: string, shown: string][] = [
    [{ errorRate: 0.3 }, [0.29, 0], before, ''],
    [{ errorRate: 0.3 }, [0.3, 0], 'ack 1', 'a'],
    [{ errorRate: 1 }, [0.999, 0], before, ''],
    [{ errorRate: 0 }, [0, 0], 'ack 1', 'a'],
    [{ errorAfterApplyRate: 0.3 }, [0, 0.29], after, 'a'],
    [{ errorAfterApplyRate: 0.3 }, [0, 0.3], 'ack 1', 'a'],
    [{ errorRate: 1, errorAfterApplyRate: 1 }, [0, 0], before, ''],
  ];
  for (const [faults, draws, response, shown] of table) {
    it(`with ${JSON.stringify(faults)} and draws ${draws}: ${response}`, () => {
      new SecondaryHarness(faults).receive(1, 'a', { draws }).did(response).expectVisible(shown);
    });
  }

  it('are logged, as is a change of settings, which replaces only the given fields', () => {
    const node = new SecondaryHarness({ delayMs: 0, errorRate: 1 })
      .receive(1, 'a')
      .set({ errorRate: 0 });
    node.set({ errorAfterApplyRate: 1 }).receive(1, 'a');
    const events = node.logEvents.map(({ event }) => event);
    const joined = ['joined-log', 'epoch-seen'];
    const changed = ['faults-set', 'faults-set'];
    assert.deepEqual(events, ['fault-before-apply', ...changed, ...joined, 'fault-after-apply']);
    node.set({ delayMs: 5 });
    assert.deepEqual(node.secondary.faults, { delayMs: 5, errorRate: 0, errorAfterApplyRate: 1 });
  });
});

describe('Secondary: the reorder fault', () => {
  it('swaps each pair of frames, and keeps the acks in order', () => {
    const node = new SecondaryHarness({ reorder: true }).receive(1, 'a').did().expectVisible('', 1);
    node
      .receive(2, 'b')
      .did('ack 2', 'ack 2')
      .expectVisible('ab')
      .receive(3, 'c')
      .did()
      .expectVisible('ab', 1);
    node.receive(4, 'd').did('ack 4', 'ack 4').expectVisible('abcd');
  });

  it('leaves the gap open for the configured delay', () => {
    const node = new SecondaryHarness({ reorder: true, delayMs: 300 })
      .receive(1, 'a')
      .at(100)
      .receive(2, 'b');
    node
      .did()
      .expectVisible('', 2)
      .wakesAt(400)
      .tick(400)
      .did('ack 2', 'ack 2')
      .expectVisible('ab');
  });

  it('releases an unpaired frame after 8000 ms, and then delays the next one', () => {
    const node = new SecondaryHarness({ reorder: true, delayMs: 300 }).at(100).receive(1, 'a');
    node.wakesAt(100 + OVERTAKEN_MS_MAX).tick(100 + OVERTAKEN_MS_MAX);
    node.did('ack 1').receive(2, 'b').expectVisible('a', 1);
  });

  it('accepts the first frame of a stream without its messages, but only once', () => {
    const first = { by: '1A', epochs: '1A@1' };
    const node = new SecondaryHarness({ reorder: true }).receive(1, 'a', first).did('ack 0');
    node.receive(1, 'a', { by: '1A' }).did().receive(2, 'b', { by: '1A' }).did('ack 2', 'ack 2');
    // The master retries with a new stream.
    new SecondaryHarness({ reorder: true })
      .receive(1, 'a', first)
      .receive(1, 'a', first)
      .did('ack 0', 'ack 1');
  });

  it('releases the waiting frame when it is turned off', () => {
    const node = new SecondaryHarness()
      .set({ reorder: true })
      .receive(1, 'a')
      .set({ reorder: false });
    assert.deepEqual(node.secondary.faults, NO_FAULTS, 'the field is removed');
    node.tick(0).did('ack 1').receive(2, 'b').did('ack 2');
  });
});

describe('Secondary: a heartbeat response', () => {
  it('reports the identity and the visible length, without buffered messages', () => {
    const node = new SecondaryHarness();
    const empty = { logId: null, epoch: 0, length: 0, prepareReply: null };
    assert.deepEqual(node.secondary.heartbeat(), { nodeId: 's1', bootId: 'B', ...empty });
    const other = new SecondaryHarness().receive(1, 'a', { by: '4' }).receive(3, 'c', { by: '4' });
    const { logId, epoch, length } = other.secondary.heartbeat();
    assert.deepEqual([logId, epoch, length], ['L', 4, 1]);
  });

  it('reports received bytes and buffered messages only to a master', () => {
    const named = { by: '1A', epochs: '1A@1' };
    const { secondary } = new SecondaryHarness().receive(2, 'bc').receive(2, 'bc', named);
    const extraFields = (request?: ReturnType<typeof requestOf>) => {
      const fields = Object.entries(secondary.heartbeat(request));
      return Object.fromEntries(fields.filter(([name]) => /^(receivedBytes|held)$/.test(name)));
    };
    assert.deepEqual(extraFields(requestOf('1A')), { held: 2 });
    secondary.received(1000);
    secondary.received(500);
    assert.deepEqual(extraFields(requestOf('1A')), { receivedBytes: 1500, held: 2 });
    assert.deepEqual(extraFields(), {});
  });

  const A = { lastEpoch: 2, lastWriter: 'A' };
  const table: [by: string, logId: string, epoch: number, reply: ReturnType<typeof replyOf>][] = [
    ['2A', 'L', 2, replyOf('A', { ...A, isLogMatched: true })],
    ['3B', 'L', 3, replyOf('B', A)],
    ['1A', 'L', 2, replyOf('A', A)],
    ['9Z', 'M', 2, replyOf('A', A)],
  ];
  for (const [by, log, newEpoch, reply] of table) {
    it(`to prepare ${by} for log ${log}, after frames of 2A, has epoch ${newEpoch}`, () => {
      const node = new SecondaryHarness().receive(1, 'ab', { by: '2A', epochs: '2A@1' });
      const { logId, epoch, length, prepareReply } = node.secondary.heartbeat(
        requestOf(by, { logId: log }),
      );
      assert.deepEqual([logId, epoch, length, prepareReply], ['L', newEpoch, 2, reply]);
      assert.deepEqual([node.secondary.epoch, node.secondary.writer], [newEpoch, reply.writer]);
    });
  }
});

describe('Secondary: logEpoch', () => {
  it('advances on a frame but not on a prepare, and divergent entries are truncated', () => {
    const node = new SecondaryHarness();
    const is = (epoch: number, logEpoch: number, discarded: number) => {
      const { secondary } = node;
      const state = [secondary.epoch, secondary.logEpoch, secondary.discarded];
      assert.deepEqual(state, [epoch, logEpoch, discarded]);
    };
    is(0, 0, 0);
    node.receive(1, 'axy', { by: '1A', epochs: '1A@1' }).prepare('2A').expectVisible('axy');
    is(2, 1, 0);
    node.receive(2, 'b', { by: '2A', epochs: '1A@1 2A@2' }).expectVisible('ab');
    is(2, 2, 2);
  });
});

describe('Secondary: with a disk', () => {
  const onDisk = () => {
    const disk = new ManualDisk();
    return { disk, node: new SecondaryHarness({ disk }) };
  };

  it('exposes and reports only durable entries, and counts the rest as buffered', () => {
    const { node } = onDisk();
    node.receive(1, 'abc').receive(5, 'e').expectVisible('', 4).sync(2).expectVisible('ab', 2);
    assert.equal(node.secondary.heartbeat().length, 2);
    node.sync().expectVisible('abc', 1);
  });

  it('counts a message once if it is both unsynced and delayed', () => {
    onDisk().node.receive(1, 'ab').set({ delayMs: 100 }).receive(2, 'bc').expectVisible('', 3);
  });

  it("rejects an older master's frames that were waiting for a sync, but keeps their entries", () => {
    const { node } = onDisk();
    node.receive(1, 'a').receive(2, 'b').sync(1).prepare('2A');
    node.did('ack 1', 'stale-epoch {"epoch":2}').sync().did().expectVisible('ab');
  });

  it('keeps acknowledging frames after one failed with an out-of-memory error', () => {
    const { node, disk } = onDisk();
    const outOfMemory = new RangeError('Array buffer allocation failed');
    const { append } = disk;
    disk.append = () => {
      throw outOfMemory;
    };
    assert.throws(() => node.receive(1, 'a'), outOfMemory);
    disk.append = append;
    node.receive(2, '').did('ack 0');
  });

  it('does not report a promise until it is on disk', () => {
    const { node, disk } = onDisk();
    node.receive(1, 'a').sync().did('ack 1');
    const fields = () => {
      const { epoch, prepareReply } = node.secondary.heartbeat(requestOf('2B'));
      return [epoch, prepareReply?.writer];
    };
    disk.isFull = true;
    assert.deepEqual(fields(), [1, ''], 'after a crash it would accept the old master again');
    node.receive(2, 'b').did('stale-epoch {"epoch":2}'); // This incarnation already rejects it.
    disk.isFull = false;
    assert.deepEqual(fields(), [2, 'B']);
    const count = disk.writes.length;
    fields();
    assert.equal(disk.writes.length, count, 'the promise is written once');
  });
});

describe('Secondary: its reported state', () => {
  const onDisk = () => new SecondaryHarness({ disk: new ManualDisk() });
  const stateOf = ({ secondary }: SecondaryHarness) => [secondary.isComplete, secondary.committed];

  it('acks a partial epoch list with isLogMatched false, and stays incomplete', () => {
    const node = onDisk();
    const acks: unknown[] = [];
    const fields = { bootId: 'B', completeFrom: 1, committed: 1 };
    const parts = [
      frameOf('2B', 1, [], { ...fields, epochs: '1A@1' }),
      frameOf('2B', 1, ['a'], { ...fields, epochs: '2B@2' }),
    ].map((frame, offset) => ({ ...frame, part: { offset, hasMore: offset === 0 } }));
    for (const frame of parts) {
      node.secondary.receive(frame, [0.5, 0.5], 0, (response) => {
        if (response.kind === 'ack') acks.push(response.ack);
      });
      assert.deepEqual(stateOf(node), [false, 0]);
    }
    const ack = { bootId: 'B', logId: 'L', epoch: 2 };
    assert.deepEqual(acks, [{ ...ack, length: 0, isLogMatched: false }]);
    assert.deepEqual(stateOf(node.sync()), [true, 1]);
    assert.deepEqual(acks.slice(1), [{ ...ack, length: 1 }]);
  });
});

describe('Secondary: its heartbeat response', () => {
  it('counts duplicates, and has the start of the log after a trim', () => {
    const { secondary, replica } = new SecondaryHarness().receive(1, 'abc').receive(1, 'a');
    assert.equal(secondary.heartbeat().start, undefined);
    replica.trim(3);
    const request = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    const { start, duplicates } = secondary.heartbeat(request);
    assert.deepEqual([start, duplicates, secondary.trimmed.messages], [3, 1, 2]);
  });
});
