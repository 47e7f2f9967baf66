/** The nodes of `make up` start from Node's compile cache. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Checkout } from '../../harness/deploy/checkout.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { assertStartedFromCache } from './compile-cache.ts';

describe('the compile cache', { skip: process.platform === 'win32' }, () => {
  it('of `make up` is private to its user, and outlasts `make down`', async (t) => {
    const checkout = new Checkout();
    t.after(() => checkout.remove());
    fs.unlinkSync(join(checkout.path, 'node_modules'));
    const settings = { PORT_BASE: String(await freePorts(3)), WITHOUT: 's2' };
    await checkout.up(settings);
    await checkout.cluster(['down']);
    const state = join(checkout.path, '.cluster');
    assert.equal(fs.statSync(join(state, 'compile-cache')).mode & 0o777, 0o700);

    await checkout.up({ ...settings, NODE_DEBUG_NATIVE: 'COMPILE_CACHE' });
    for (const log of ['master.log', 's1.log'])
      assertStartedFromCache(fs.readFileSync(join(state, log), 'utf8'));
  });
});
