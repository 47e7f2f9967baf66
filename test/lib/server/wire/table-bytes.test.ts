/** The consumer table as bytes: the same JSON as in one piece, without a large string or a second filter. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CHANGE, TABLE } from '../../../../harness/server/consumers/consumer-table.ts';
import { range } from '../../../../harness/support/range.ts';
import { DEFAULT_SETTINGS } from '../../../../src/lib/protocol/consumers/settings.ts';
import {
  ALTERNATIVES_MAX,
  TAG_BYTES_MAX,
  TAGS_MAX,
} from '../../../../src/lib/protocol/tags/tags.ts';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import type { TableSnapshot } from '../../../../src/lib/server/consumers/table/table.ts';
import { WHOLE_LIST } from '../../../../src/lib/server/core/log/epochs.ts';
import { parseSettingsRequest } from '../../../../src/lib/server/wire/consumer-requests.ts';
import { encodeFrame, parseFrame, readFrame } from '../../../../src/lib/server/wire/frame.ts';
import {
  decodeTable,
  ESCAPED_JSON,
  encodeTable,
  PLAIN_JSON,
} from '../../../../src/lib/server/wire/table-bytes.ts';

const FILTER_BYTES_MAX = ALTERNATIVES_MAX * TAGS_MAX * TAG_BYTES_MAX;
/** Looks like the start of a consumer, and like the end of a table in a frame. */
const ERROR = 'é,{"id":"x"]}","messages":[]}\\';

function tableWith(count: number, settings = (_: number) => DEFAULT_SETTINGS): TableSnapshot {
  const consumers = range(1, count).map((n) => {
    const progress = { ...CHANGE, name: `c${n}`, errors: [[2, ERROR] as const], waiting: n };
    return { id: `id${n}`, generation: 0, settings: settings(n), ...progress };
  });
  return { ...TABLE, consumers };
}

function largestSettings(n: number) {
  const tag = (a: number, b: number) => `${n}:${a}:${b}:`.padEnd(TAG_BYTES_MAX, 'x');
  const tags = range(1, ALTERNATIVES_MAX).map((a) => range(1, TAGS_MAX).map((b) => tag(a, b)));
  return { ...DEFAULT_SETTINGS, ...parseSettingsRequest({ tags }) };
}

function encodeLine(consumers: TableSnapshot): Buffer {
  const { log, keys } = new ConsumerReplica();
  const origin = { logId: 'L', epoch: 1, writer: 'W', epochs: null, part: WHOLE_LIST };
  return Buffer.concat(encodeFrame({ ...origin, log, keys, from: 1, to: 0, consumers })).subarray(
    0,
    -1,
  );
}

describe('the consumer table as bytes', () => {
  it('is the JSON of the table', () => {
    for (const table of [0, 1, 3].map((count) => tableWith(count))) {
      const json = JSON.stringify(table);
      const texts = [
        [PLAIN_JSON, json],
        [ESCAPED_JSON, JSON.stringify(json).slice(1, -1)],
      ] as const;
      for (const [form, text] of texts) {
        assert.equal(Buffer.concat(encodeTable(table, form)).toString(), text);
        assert.deepEqual(decodeTable(Buffer.from(text), form), table);
      }
    }
  });

  it('may have spaces or later fields, but no invalid part', () => {
    const table = tableWith(2);
    const json = JSON.stringify(table);
    const decode = (text: string) => decodeTable(Buffer.from(text), PLAIN_JSON);
    assert.deepEqual(decode(JSON.stringify(table, null, 1)), table);
    assert.deepEqual(decode(JSON.stringify({ ...table, later: [] }))?.consumers, table.consumers);
    const invalid = [
      json.slice(0, -1),
      json.replace('"count":1', '"count":-1'),
      json.replace('"waiting":2', '"waiting":-2'),
      json.replace('"maxAttempts":5', '"maxAttempts":0'),
      json.replace('},{"id":"id2"', '} {"id":"id2"'),
    ];
    assert.deepEqual(
      invalid.map(decode),
      invalid.map(() => null),
    );
  });

  it('passes through a frame without a string of two filters, and without copying a known filter', (t) => {
    const table = tableWith(4, largestSettings);
    const stringify = t.mock.method(JSON, 'stringify');
    const parse = t.mock.method(JSON, 'parse');
    const line = encodeLine(table);
    const received = readFrame(line).consumers as TableSnapshot;
    const texts = [
      ...stringify.mock.calls.map(({ result }) => result as string),
      ...parse.mock.calls.map(({ arguments: [text] }) => text),
    ];
    t.mock.restoreAll();
    assert.ok(texts.every(({ length }) => length < 2 * FILTER_BYTES_MAX));
    assert.deepEqual(received, table);
    assert.equal(received.consumers[3]?.settings, table.consumers[3]?.settings);
    assert.deepEqual(parseFrame(JSON.parse(line.toString())).consumers, table);
  });

  it('is parsed by consumer from a response too, which ends with a newline', () => {
    const table = tableWith(2);
    const body = Buffer.concat([...encodeTable(table, PLAIN_JSON), Buffer.from('\n')]);
    // Only that path reuses the settings.
    assert.equal(decodeTable(body, PLAIN_JSON)?.consumers[1]?.settings, DEFAULT_SETTINGS);
  });

  it('makes a large frame invalid if a consumer is invalid', () => {
    const line = encodeLine(tableWith(1, largestSettings)).toString();
    const invalid = Buffer.from(line.replace('\\"next\\":3', '\\"next\\":0'));
    assert.throws(() => readFrame(invalid), /'consumers' must be a string/);
  });
});
