import assert from 'node:assert/strict';
import type { LookupAddress } from 'node:dns';
import { describe, it } from 'node:test';
import { LOOKUP_MS_MAX, LOOKUP_PAUSE_MS, LOOKUP_REFRESH_MS } from '../../../src/lib/http/limits.ts';
import { NameError, Names } from '../../../src/lib/http/names.ts';

/** A DNS cache whose lookups and clock the test controls. */
class Resolver {
  nowMs = 0;
  readonly asked: string[] = [];
  readonly #waiting = new Map<string, ((outcome: readonly LookupAddress[] | Error) => void)[]>();
  readonly names = new Names(
    (name) => {
      this.asked.push(name);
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

  isAsked(name: string): boolean {
    return (this.#waiting.get(name)?.length ?? 0) > 0;
  }

  /** Asserts that the name s2 resolves to this address. */
  async finds(address: string, why?: string): Promise<void> {
    assert.deepEqual(await this.names.find('s2'), [at(address)], why);
  }

  /** Caches these addresses for a name. */
  async known(name: string, ...addresses: string[]): Promise<void> {
    const found = this.names.find(name);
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

const inTime = /the name s2 did not resolve in time/;

describe('DnsCache', () => {
  it('runs one lookup per name at a time, independently of other names', async () => {
    const resolver = new Resolver();
    const { names, asked } = resolver;
    const calls = [names.find('s2'), names.find('s1'), names.find('s2'), names.find('s1')];
    assert.deepEqual(asked, ['s2', 's1']);
    await resolver.end('s1', ['10.0.0.1']);
    assert.deepEqual(await calls[1], [at('10.0.0.1')]);
    assert.deepEqual(await calls[3], [at('10.0.0.1')]);
    await resolver.end('s2', ['10.0.0.2', 'fd00::2']);
    for (const found of [await calls[0], await calls[2], names.known('s2')]) {
      assert.deepEqual(found, [at('10.0.0.2'), at('fd00::2')]);
    }
    assert.deepEqual(names.known('s3'), []);
    assert.equal(names.problemOf('s3'), null);
  });

  it('times out a hanging lookup once, and then fails immediately', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const resolver = new Resolver();
    const { names, asked } = resolver;
    const first = names.find('s2');
    t.mock.timers.tick(LOOKUP_MS_MAX);
    await assert.rejects(first, isNameError('EAI_AGAIN', inTime));
    resolver.nowMs = LOOKUP_MS_MAX;
    await assert.rejects(
      names.find('s2'),
      isNameError('EAI_AGAIN', inTime),
      'fails without waiting',
    );
    assert.equal(asked.length, 1, 'the same lookup is still in flight');
    assert.match(names.problemOf('s2')?.message ?? '', inTime);
    await resolver.end('s2', ['10.0.0.2']);
    await resolver.finds('10.0.0.2');
    assert.equal(names.problemOf('s2'), null);
  });

  it('stops waiting when the signal aborts', async () => {
    const { names } = new Resolver();
    const abort = new AbortController();
    const found = names.find('s2', abort.signal);
    abort.abort();
    await assert.rejects(found, isNameError('EAI_AGAIN', inTime));
    await assert.rejects(names.find('s2', abort.signal), isNameError('EAI_AGAIN', inTime));
  });

  it('reports the lookup error, and looks the name up again for the next request', async () => {
    const resolver = new Resolver();
    const { names, asked } = resolver;
    for (const code of ['ENOTFOUND', 'EAI_FAIL']) {
      const problem = isNameError(code, /the name s2 has no address \(E/);
      await Promise.all([assert.rejects(names.find('s2'), problem), resolver.end('s2', code)]);
    }
    const none = assert.rejects(names.find('s2'), isNameError('ENOTFOUND', /s2/));
    await Promise.all([none, resolver.end('s2', [])]);
    await resolver.known('s2', '10.0.0.2');
    assert.equal(asked.length, 4);
  });

  it('serves the cached addresses while a refresh is in flight or has failed', async () => {
    const resolver = new Resolver();
    const { names } = resolver;
    await resolver.known('s2', '10.0.0.2');
    resolver.nowMs += LOOKUP_REFRESH_MS;
    await names.find('s2');
    assert.equal(resolver.isAsked('s2'), false, 'no refresh yet');
    resolver.nowMs += 1;
    await resolver.finds('10.0.0.2');
    assert.equal(resolver.isAsked('s2'), true);
    resolver.nowMs += 10 * LOOKUP_REFRESH_MS;
    await resolver.finds('10.0.0.2', 'the name server is unresponsive');
    await resolver.end('s2', 'ENOTFOUND');
    await resolver.finds('10.0.0.2', 'ENOTFOUND does not evict an address that works');
    resolver.nowMs += LOOKUP_REFRESH_MS + 1;
    await names.find('s2');
    await resolver.end('s2', ['10.0.0.3']);
    await resolver.finds('10.0.0.3', 'the address has changed');
  });

  it('refreshes after a failed request, and picks up the new address', async () => {
    const resolver = new Resolver();
    const { names, asked } = resolver;
    await resolver.known('s2', '10.0.0.2');
    names.failed('s2');
    assert.equal(resolver.isAsked('s2'), false, 'the last lookup is too recent');
    resolver.nowMs += LOOKUP_PAUSE_MS + 1;
    names.failed('s2');
    names.failed('s2');
    assert.equal(asked.length, 2);
    await resolver.finds('10.0.0.2');
    await resolver.end('s2', ['10.0.0.3']);
    await resolver.finds('10.0.0.3');
  });

  it('evicts the addresses only after both ENOTFOUND and a failed request', async () => {
    const resolver = new Resolver();
    const { names } = resolver;
    await resolver.known('s2', '10.0.0.2');
    const fails = async (code: string) => {
      resolver.nowMs += LOOKUP_PAUSE_MS + 1;
      names.failed('s2');
      await resolver.end('s2', code);
    };
    await fails('EAI_AGAIN');
    assert.equal(names.problemOf('s2'), null, 'a name server failure does not evict');
    names.reached('s2');
    resolver.nowMs += LOOKUP_REFRESH_MS + 1;
    await names.find('s2');
    await resolver.end('s2', 'ENOTFOUND');
    assert.equal(names.problemOf('s2'), null, 'the last request succeeded');
    await fails('ENOTFOUND');
    assert.match(names.problemOf('s2')?.message ?? '', /has no address \(ENOTFOUND\)/);
    await resolver.known('s2', '10.0.0.2');
  });

  it('rotates to the next address after a failed request', async () => {
    const resolver = new Resolver();
    const { names } = resolver;
    await resolver.known('s2', '::1', '127.0.0.1');
    resolver.nowMs += LOOKUP_PAUSE_MS + 1;
    names.failed('s2');
    assert.deepEqual(names.known('s2'), [at('127.0.0.1'), at('::1')]);
    await resolver.end('s2', ['::1', '127.0.0.1']);
    assert.deepEqual(names.known('s2'), [at('127.0.0.1'), at('::1')], 'a refresh keeps the order');
    resolver.nowMs += LOOKUP_REFRESH_MS + 1;
    await names.find('s2');
    await resolver.end('s2', ['::1', '127.0.0.2']);
    assert.deepEqual(names.known('s2'), [at('::1'), at('127.0.0.2')]);
  });
});
