/** The parsers of consumer requests, and of the consumer table in frames, acks and heartbeats. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BASE_SETTINGS } from '../../../../harness/server/consumers/consumer-harness.ts';
import { CHANGE, TABLE } from '../../../../harness/server/consumers/consumer-table.ts';
import {
  bytes,
  each,
  formatValue,
  itRejects,
  json,
} from '../../../../harness/server/wire/rejection-tables.ts';
import { DEFAULT_SETTINGS } from '../../../../src/lib/protocol/consumers/settings.ts';
import { parseAck } from '../../../../src/lib/server/wire/ack.ts';
import { parseRetry } from '../../../../src/lib/server/wire/consumer-operations.ts';
import {
  deliveryIdText,
  parseConsumerName,
  parsePull,
  parseSettingsRequest,
} from '../../../../src/lib/server/wire/consumer-requests.ts';
import {
  isTableVersion,
  parseTableSnapshot,
  parseTableUpdate,
} from '../../../../src/lib/server/wire/consumer-table.ts';
import { requireObject } from '../../../../src/lib/server/wire/fields.ts';
import { parseFrame } from '../../../../src/lib/server/wire/frame.ts';

const ID = 'Zk3-Q1x8TtLm0.17.2';

describe('parseConsumerName', () => {
  it('accepts 1 to 100 characters', () => {
    for (const name of ['a', '_a.b-c:9', 'a'.repeat(100)])
      assert.equal(parseConsumerName(name), name);
  });

  itRejects(parseConsumerName, 'bad-request', [
    [/1 to 100/, '', '..', '-a', 'a/b', 'é', 'a\n', 'a'.repeat(101)],
  ]);
});

describe('parseSettingsRequest', () => {
  it('gives absent and null settings their defaults', () => {
    const nulls = Object.fromEntries(Object.keys(DEFAULT_SETTINGS).map((name) => [name, null]));
    for (const body of [{}, nulls]) assert.deepEqual(parseSettingsRequest(body), BASE_SETTINGS);
  });

  it('omits a flag that is to be kept', () => {
    assert.ok(!('holdRetention' in parseSettingsRequest({ holdRetention: 'keep' })));
  });

  it('sorts a filter, and drops repeated alternatives', () => {
    const { tags } = parseSettingsRequest({ tags: [['c'], ['b', 'a'], ['a', 'b']] });
    assert.deepEqual(tags, [['a', 'b'], ['c']]);
  });

  itRejects<unknown>(parseSettingsRequest, 'bad-request', [
    [/'from' must be a seq from 1, or "end"/, ...each({ from: json('0 1.5 "start" "1"') })],
    [/'orderBy' must be a prefix/, ...each({ orderBy: json('1 ["a"]') })],
    [
      /'ackTimeoutMs' must be an integer from 1 to 86400000/,
      ...each({ ackTimeoutMs: json('0 86400001 "1s"') }),
    ],
    [
      /'maxAttempts' must be an integer from 1 to 1000000/,
      ...each({ maxAttempts: [0, 1_000_001] }),
    ],
    [/'maxInFlight' must be an integer from 1 to 10000/, ...each({ maxInFlight: [0, 10_001] })],
    [/'holdRetention' must be true or false/, { holdRetention: 1 }],
  ]);
  itRejects<unknown>(parseSettingsRequest, 'bad-tag', [
    [/./, ...each({ orderBy: ['', 'order:*'], tags: [[], ['a b']] })],
  ]);
});

describe('parsePull', () => {
  it('parses ids that encode to the same text, and replaces control characters in errors', () => {
    const id = { prefix: 'Zk3-Q1x8TtLm0', seq: 17, serial: 2 };
    assert.equal(deliveryIdText(id), ID);
    const nack = [{ id: ID }, { id: ID, error: 'a\u0000b\n\tc', retryMs: 0 }];
    assert.deepEqual(parsePull({ ack: [ID], nack, release: [ID] }), {
      max: 1,
      ack: [id],
      nack: [
        { id, error: '', retryMs: null },
        { id, error: 'a b\n\tc', retryMs: 0 },
      ],
      extend: [],
      release: [id],
    });
  });

  it('rejects a list of 10,001 ids', () => {
    assert.equal(parsePull({ ack: Array(10_000).fill(ID) }).ack.length, 10_000);
    assert.throws(() => parsePull({ ack: Array(10_001).fill(ID) }), /at most 10000/);
  });

  itRejects<unknown>(parsePull, 'bad-request', [
    [/'max' must be an integer from 0 to 10000/, ...each({ max: json('-1 10001 0.5 "1"') })],
    [/must be a list/, ...each({ ack: [ID, null], nack: [{}], extend: [1], release: [true] })],
    [/an id in 'ack' is not/, ...each({ ack: json('[17] ["17"] ["a.0.1"] ["a.1.1."] [null]') })],
    [/an item of 'nack' must be an object/, ...each({ nack: [[ID], [null]] })],
    [/an id in 'nack'/, { nack: [{}] }],
    [/'error' must be a string/, { nack: [{ id: ID, error: 1 }] }],
    [/'retryMs' must be an integer from 0/, { nack: [{ id: ID, retryMs: -1 }] }],
    [/unknown field 'delay'/, { nack: [{ id: ID, delay: 1 }] }],
  ]);

  it('does not suggest its fields for an append', () => {
    const append = () => requireObject({ message: 'a', id: 1 }, 'POST /messages');
    assert.throws(append, ({ message }: Error) => /'id'/.test(message) && !/nack/.test(message));
  });
});

describe('parseRetry', () => {
  it('returns null for all dead letters, which an empty list is not', () => {
    assert.deepEqual(
      [{}, { seqs: [] }, { seqs: [3] }].map((body) => parseRetry(body).seqs),
      [null, [], [3]],
    );
  });

  itRejects<unknown>(parseRetry, 'bad-request', [
    [/'seqs' must be a list/, ...each({ seqs: json('null 3 [0] ["3"]') })],
  ]);
});

describe('parseTableUpdate', () => {
  const delta = { base: 1, count: 2, changes: [CHANGE] };
  const parse = (update: unknown) => parseTableUpdate(JSON.stringify(update));

  it('accepts a table and a delta; only the table is a snapshot', () => {
    assert.deepEqual([parse(TABLE), parse(delta)], [TABLE, delta]);
    const snapshots = [TABLE, delta, 1].map((update) => parseTableSnapshot(JSON.stringify(update)));
    assert.deepEqual(snapshots, [TABLE, null, null]);
  });

  const changes = each({
    name: ['a b', 1],
    next: [0],
    skipped: [-1],
    reported: [null],
    open: json('[1,0,0] [1,4,0,0] [1,0,"0",0] [1,0,null,0] 1'),
    errors: json('[[0,"e"]] [[1,1]] [null]'),
    finished: [[0]],
  });
  const definitions = each({
    id: ['', 'a"', 1],
    generation: [-1],
    settings: [{}, null, { ...DEFAULT_SETTINGS, from: 0 }],
  });
  const heads = each({
    epoch: [-1],
    writer: [1],
    count: [-1],
    logId: [''],
    definedAt: [1],
    consumers: [null],
    epochs: [[{ epoch: 1, writer: '' }]],
  });
  for (const fields of [...changes, ...definitions]) {
    it(`rejects a consumer with ${formatValue(fields)}`, () => {
      assert.equal(parse({ ...TABLE, consumers: [{ ...TABLE.consumers[0], ...fields }] }), null);
    });
  }
  it('rejects a delta without a base, or with an invalid change', () => {
    for (const fields of each({ base: [null], count: [-1], changes: [[{ ...CHANGE, next: 0 }]] }))
      assert.equal(parse({ ...delta, ...fields }), null);
  });
  for (const fields of heads) {
    it(`rejects a table with ${formatValue(fields)}`, () =>
      assert.equal(parse({ ...TABLE, ...fields }), null));
  }

  it('validates the table of a frame, and the versions in acks and heartbeats', () => {
    const frameWith = (consumers: unknown) =>
      parseFrame({ logId: 'L', epoch: 1, from: 1, messages: [], consumers });
    assert.deepEqual(frameWith(JSON.stringify(delta)).consumers, delta);
    for (const value of [delta, '{', 'null'])
      assert.throws(() => frameWith(value), /'consumers' must be a string/);

    const ack = { bootId: 'B', logId: 'L', epoch: 1, length: 0 };
    const ackWith = (consumers: unknown) => parseAck(bytes(JSON.stringify({ ...ack, consumers })));
    assert.deepEqual([ackWith(0), ackWith(-1)], [{ ...ack, consumers: 0 }, null]);
    assert.deepEqual([TABLE, null, { epoch: 1, count: 1 }].map(isTableVersion), [
      true,
      false,
      false,
    ]);
  });
});
