/** The exact bytes of a traced message. The master compares them under a reused idempotency key. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTraceFields } from '../../../../src/lib/sdk/events/trace-fields.ts';

const PARENT = { traceparent: 'p', tracestate: undefined };
const NONE = { traceparent: undefined, tracestate: undefined };

for (const [name, message, trace, expected] of [
  [
    'adds the fields last',
    '{"type":"a"}',
    { traceparent: 'p', tracestate: 's' },
    '{"type":"a","traceparent":"p","tracestate":"s"}',
  ],
  ['adds nothing for an untraced original', '{"type":"a"}', NONE, '{"type":"a"}'],
  [
    'replaces a field in place',
    '{"traceparent":"old","type":"a"}',
    PARENT,
    '{"traceparent":"p","type":"a"}',
  ],
  [
    'removes the state of another trace',
    '{"type":"a","tracestate":"old"}',
    PARENT,
    '{"type":"a","traceparent":"p"}',
  ],
  [
    'keeps a nested field',
    '{"type":"a","b":{"traceparent":"x"}}',
    PARENT,
    '{"type":"a","b":{"traceparent":"x"},"traceparent":"p"}',
  ],
] as const) {
  it(name, () => {
    const event = { type: 'a', message, tags: ['a'] };
    assert.deepEqual(setTraceFields(event, trace), { ...event, message: expected });
  });
}
