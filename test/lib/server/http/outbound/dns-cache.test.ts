import assert from 'node:assert/strict';
import type { LookupAddress } from 'node:dns';
import { describe, it } from 'node:test';
import {
  LOOKUP_INTERVAL_MS_MIN,
  LOOKUP_MS_MAX,
  LOOKUP_REFRESH_MS,
} from '../../../../../src/lib/server/http/limits.ts';
import { DnsCache, NameError } from '../../../../../src/lib/server/http/outbound/dns-cache.ts';

/** A DNS cache whose lookups and clock the test controls. */
class Resolver {
  nowMs = 0;
  readonly lookups: string[] = [];
  readonly #waiting = new Map<string, ((outcome: readonly LookupAddress[] | Error) => void)[]>();
  readonly cache = new DnsCache(
    (name) => {
      this.lookups.push(name);
      return new Promise((resolve, reject) => {
        const end = (outcome: readonly LookupAddress[] | Error) =>
          outcome instanceof Error ? reject(outcome) : resolve(outcome);
        this.#waiting.set(name, [...(this.#waiting.get(name) ?? []), end]);
      });
    },
    () => this.nowMs,
  );

  /** Completes the lookup of a name, with addresses or an error code. */
  async end(name: string, outcome: readonly string[] | string): Promise<void> {
    const end = this.#waiting.get(name)?.shift();
    assert(end !== undefined, `${name} is being looked up`);
    if (typeof outcome === 'string') end(Object.assign(new Error(), { code: outcome }));
    else end(outcome.map(at));
    await new Promise((resolve) => setImmediate(resolve));
  }

  isLookingUp(name: string): boolean {
    return (this.#waiting.get(name)?.length ?? 0) > 0;
  }

  /** Asserts that the name s2 resolves to this address. */
  async assertResolvesTo(address: string, ...message: [string?]): Promise<void> {
    assert.deepEqual(await this.cache.resolve('s2'), [at(address)], ...message);
  }

  /** Caches these addresses for a name. */
  async prime(name: string, ...addresses: string[]): Promise<void> {
    const found = this.cache.resolve(name);
    await this.end(name, addresses);
    assert.deepEqual(await found, addresses.map(at));
  }
}

function at(address: string): LookupAddress {
  return { address, family: address.includes(':') ? 6 : 4 };
}

function isNameError(code: string, message: RegExp) {
  return (error: unknown) =>
    error instanceof NameError && error.code === code && message.test(error.message);
}

const timedOut = /the name s2 did not resolve in time/;

describe('DnsCache', () => {
  it('runs one lookup per name at a time, independently of other names', async () => {
    const resolver = new Resolver();
    const { cache, lookups } = resolver;
    const calls = [
      cache.resolve('s2'),
      cache.resolve('s1'),
      cache.resolve('s2'),
      cache.resolve('s1'),
    ];
    assert.deepEqual(lookups, ['s2', 's1']);
    await resolver.end('s1', ['10.0.0.1']);
    assert.deepEqual(await calls[1], [at('10.0.0.1')]);
    assert.deepEqual(await calls[3], [at('10.0.0.1')]);
    await resolver.end('s2', ['10.0.0.2', 'fd00::2']);
    for (const found of [await calls[0], await calls[2], cache.cached('s2')]) {
      assert.deepEqual(found, [at('10.0.0.2'), at('fd00::2')]);
    }
    assert.deepEqual(cache.cached('s3'), []);
    assert.equal(cache.findError('s3'), null);
  });

  it('times out a hanging lookup once, and then fails immediately', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const resolver = new Resolver();
    const { cache, lookups } = resolver;
    const first = cache.resolve('s2');
    t.mock.timers.tick(LOOKUP_MS_MAX);
    await assert.rejects(first, isNameError('EAI_AGAIN', timedOut));
    resolver.nowMs = LOOKUP_MS_MAX;
    await assert.rejects(
      cache.resolve('s2'),
      isNameError('EAI_AGAIN', timedOut),
      'fails without waiting',
    );
    assert.equal(lookups.length, 1, 'the same lookup is still in flight');
    assert.match(cache.findError('s2')?.message ?? '', timedOut);
    await resolver.end('s2', ['10.0.0.2']);
    await resolver.assertResolvesTo('10.0.0.2');
    assert.equal(cache.findError('s2'), null);
  });

  it('stops waiting when the signal aborts', async () => {
    const { cache } = new Resolver();
    const abort = new AbortController();
    const found = cache.resolve('s2', abort.signal);
    abort.abort();
    await assert.rejects(found, isNameError('EAI_AGAIN', timedOut));
    await assert.rejects(cache.resolve('s2', abort.signal), isNameError('EAI_AGAIN', timedOut));
  });

  it('reports the lookup error, and looks the name up again for the next request', async () => {
    const resolver = new Resolver();
    const { cache, lookups } = resolver;
    for (const code of ['ENOTFOUND', 'EAI_FAIL']) {
      const problem = isNameError(code, /the name s2 has no address \(E/);
      await Promise.all([assert.rejects(cache.resolve('s2'), problem), resolver.end('s2', code)]);
    }
    const none = assert.rejects(cache.resolve('s2'), isNameError('ENOTFOUND', /s2/));
    await Promise.all([none, resolver.end('s2', [])]);
    await resolver.prime('s2', '10.0.0.2');
    assert.equal(lookups.length, 4);
  });

  it('serves the cached addresses while a refresh is in flight or has failed', async () => {
    const resolver = new Resolver();
    const { cache } = resolver;
    await resolver.prime('s2', '10.0.0.2');
    resolver.nowMs += LOOKUP_REFRESH_MS;
    await cache.resolve('s2');
    assert.equal(resolver.isLookingUp('s2'), false, 'no refresh yet');
    resolver.nowMs += 1;
    await resolver.assertResolvesTo('10.0.0.2');
    assert.equal(resolver.isLookingUp('s2'), true);
    resolver.nowMs += 10 * LOOKUP_REFRESH_MS;
    await resolver.assertResolvesTo('10.0.0.2', 'the name server is unresponsive');
    await resolver.end('s2', 'ENOTFOUND');
    await resolver.assertResolvesTo('10.0.0.2', 'ENOTFOUND does not evict an address that works');
    resolver.nowMs += LOOKUP_REFRESH_MS + 1;
    await cache.resolve('s2');
    await resolver.end('s2', ['10.0.0.3']);
    await resolver.assertResolvesTo('10.0.0.3', 'the address has changed');
  });

  it('refreshes after a failed request, and picks up the new address', async () => {
    const resolver = new Resolver();
    const { cache, lookups } = resolver;
    await resolver.prime('s2', '10.0.0.2');
    cache.reportFailure('s2');
    assert.equal(resolver.isLookingUp('s2'), false, 'the last lookup is too recent');
    resolver.nowMs += LOOKUP_INTERVAL_MS_MIN + 1;
    cache.reportFailure('s2');
    cache.reportFailure('s2');
    assert.equal(lookups.length, 2);
    await resolver.assertResolvesTo('10.0.0.2');
    await resolver.end('s2', ['10.0.0.3']);
    await resolver.assertResolvesTo('10.0.0.3');
  });

  it('evicts the addresses only after both ENOTFOUND and a failed request', async () => {
    const resolver = new Resolver();
    const { cache } = resolver;
    await resolver.prime('s2', '10.0.0.2');
    const fails = async (code: string) => {
      resolver.nowMs += LOOKUP_INTERVAL_MS_MIN + 1;
      cache.reportFailure('s2');
      await resolver.end('s2', code);
    };
    await fails('EAI_AGAIN');
    assert.equal(cache.findError('s2'), null, 'a name server failure does not evict');
    cache.reportSuccess('s2');
    resolver.nowMs += LOOKUP_REFRESH_MS + 1;
    await cache.resolve('s2');
    await resolver.end('s2', 'ENOTFOUND');
    assert.equal(cache.findError('s2'), null, 'the last request succeeded');
    await fails('ENOTFOUND');
    assert.match(cache.findError('s2')?.message ?? '', /has no address \(ENOTFOUND\)/);
    await resolver.prime('s2', '10.0.0.2');
  });

  it('rotates to the next address after a failed request', async () => {
    const resolver = new Resolver();
    const { cache } = resolver;
    await resolver.prime('s2', '::1', '127.0.0.1');
    resolver.nowMs += LOOKUP_INTERVAL_MS_MIN + 1;
    cache.reportFailure('s2');
    assert.deepEqual(cache.cached('s2'), [at('127.0.0.1'), at('::1')]);
    await resolver.end('s2', ['::1', '127.0.0.1']);
    assert.deepEqual(cache.cached('s2'), [at('127.0.0.1'), at('::1')], 'a refresh keeps the order');
    resolver.nowMs += LOOKUP_REFRESH_MS + 1;
    await cache.resolve('s2');
    await resolver.end('s2', ['::1', '127.0.0.2']);
    assert.deepEqual(cache.cached('s2'), [at('::1'), at('127.0.0.2')]);
  });
});
