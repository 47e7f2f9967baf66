import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sizeThreadpool } from '../../../../../src/lib/server/runtime/process/threadpool.ts';

describe('threadpool size', () => {
  it('grows by two per hostname up to 128, unless UV_THREADPOOL_SIZE is set', () => {
    const cases: [number, string | undefined, string | undefined][] = [
      [0, undefined, undefined],
      [2, undefined, '8'],
      [500, undefined, '128'],
      [2, '5', '5'],
    ];
    for (const [names, set, expected] of cases) {
      const environment = set === undefined ? {} : { UV_THREADPOOL_SIZE: set };
      sizeThreadpool(names, environment);
      assert.equal((environment as NodeJS.ProcessEnv).UV_THREADPOOL_SIZE, expected);
    }
  });
});
