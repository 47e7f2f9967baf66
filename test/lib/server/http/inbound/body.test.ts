import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { describe, it } from 'node:test';
import { readBody } from '../../../../../src/lib/server/http/inbound/body.ts';
import type { RequestContext } from '../../../../../src/lib/server/http/inbound/request-context.ts';
import { BODY_TIMEOUT_MS } from '../../../../../src/lib/server/http/limits.ts';

describe('readBody', () => {
  /** A context whose request is a plain stream, as on Bun. */
  const streaming = (state: object = {}) => {
    const req = Object.assign(new EventEmitter(), { headers: {}, destroyed: false, ...state });
    const failures: unknown[] = [];
    const context = {
      req,
      fail: (error: unknown) => failures.push(error),
    } as unknown as RequestContext;
    return { req, failures, context };
  };
  const endOfTurn = () => new Promise((resolve) => setImmediate(resolve));

  it('reads a request that is a plain stream', () => {
    const { req, context } = streaming();
    const bodies: string[] = [];
    readBody(context, 100, (bytes) => bodies.push(Buffer.from(bytes).toString()));
    for (const piece of ['ab', 'cd']) req.emit('data', Buffer.from(piece));
    assert.deepEqual(bodies, []);
    req.emit('end');
    assert.deepEqual(bodies, ['abcd']);
  });

  it('starts no timeout if the client disconnected within the same turn', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { req, failures, context } = streaming({ destroyed: true });
    readBody(context, 100, () => assert.fail('onBody must not be called'));
    req.emit('data', Buffer.from('ab'));
    await endOfTurn();
    t.mock.timers.tick(BODY_TIMEOUT_MS);
    req.emit('end');
    assert.deepEqual(failures, []);
  });
});
