/** A node under a container's memory limit. No test reads the machine's own limit. */

import assert from 'node:assert/strict';
import { totalmem } from 'node:os';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { ConsumerReplica } from '../../../../../src/lib/server/consumers/table/replica.ts';
import {
  memoryBudget,
  sizeMemoryBudget,
} from '../../../../../src/lib/server/http/memory-budget.ts';
import { Logger } from '../../../../../src/lib/server/runtime/logging/logger.ts';
import {
  collectGarbageNear,
  findUsableMemory,
  logBytesWithin,
  processHeap,
  readMemoryLimit,
} from '../../../../../src/lib/server/runtime/process/memory-limit.ts';
import { buildRole, parseConfig } from '../../../../../src/lib/server/runtime/start.ts';

const MIB = 2 ** 20;

describe('the memory limit', () => {
  const [v1, v2] = ['memory/memory.limit_in_bytes', 'memory.max'];
  const cases: [
    what: string,
    cgroup: string,
    files: Record<string, number | string>,
    limit: number | null,
  ][] = [
    ['a v2 container', '0::/', { [v2]: 128 * MIB }, 128 * MIB],
    ['v2 without a limit', '0::/', { [v2]: 'max' }, null],
    ['a v2 soft limit', '0::/', { [v2]: 'max', 'memory.high': 64 * MIB }, null],
    [
      'a lower limit of a v2 ancestor',
      '0::/a/b',
      { [`a/${v2}`]: 128 * MIB, [`a/b/${v2}`]: 256 * MIB },
      128 * MIB,
    ],
    [
      "a v1 container that sees the host's path",
      '5:cpu:/x\n4:memory:/docker/1\n0::/',
      { [v1]: 256 * MIB },
      256 * MIB,
    ],
    [
      'a v1 group with two controllers',
      '4:cpu,memory:/a',
      { 'memory/a/memory.limit_in_bytes': 256 * MIB },
      256 * MIB,
    ],
    [
      'a v1 limit on a hidden parent',
      '4:memory:/pod/1',
      {
        [v1]: '9223372036854771712',
        'memory/memory.stat': `rss 1\nhierarchical_memory_limit ${256 * MIB}\nhierarchical_memsw_limit 1`,
      },
      256 * MIB,
    ],
    ['v1 without a limit', '4:memory:/', { [v1]: '9223372036854771712' }, null],
    ["a limit above the machine's memory", '0::/', { [v2]: 4097 * MIB }, null],
    ['a system without cgroups', '', {}, null],
  ];
  for (const [what, cgroup, files, limit] of cases) {
    it(`is ${limit} for ${what}`, () => {
      const read = (path: string) =>
        `${path === '/proc/self/cgroup' ? cgroup : (files[path.replace('/sys/fs/cgroup/', '')] ?? '')}\n`;
      assert.equal(readMemoryLimit(read, 4096 * MIB), limit);
    });
  }
});

describe('the memory budget', () => {
  const cases: [
    what: string,
    limit: number | null,
    heap: number,
    body: number,
    shares: number[],
  ][] = [
    ['a large machine', null, 4096, 16, [256, 64, 64]],
    ['a container of 1 GiB', 1024, 512, 16, [256, 64, 64]],
    ['a container of 128 MiB', 128, 256, 16, [32, 8, 8]],
    ['a heap of 256 MiB', null, 256, 16, [128, 32, 32]],
    ['a limit at which the largest body would not fit', 128, 256, 60, [60, 8, 8]],
  ];
  for (const [what, limit, heap, body, shares] of cases) {
    it(`has shares of ${shares.join(', ')} MiB for ${what}`, () => {
      sizeMemoryBudget(
        findUsableMemory(limit && limit * MIB, heap * MIB, 16_384 * MIB),
        body * MIB,
      );
      assert.deepEqual(
        Object.values(memoryBudget).map(({ bytesMax }) => bytesMax / MIB),
        shares,
      );
    });
  }
});

describe('MAX_LOG_BYTES under a memory limit', () => {
  const logBytesOf = (env: Record<string, string>, limit: number | null = 128 * MIB) =>
    parseConfig('master', env, false, limit).core?.logBytesMax;

  it('defaults to the sizes that docs/operate/capacity.md states', () => {
    const sizes = [64, 128, 256, 1024].map((limit) =>
      Math.floor(logBytesWithin(limit * MIB) / MIB),
    );
    assert.deepEqual(sizes, [2, 16, 67, 374]);
  });

  it('is derived if the variable is unset or empty', () => {
    assert.equal(logBytesOf({}), 16 * MIB);
    assert.equal(logBytesOf({ MAX_LOG_BYTES: '' }), 16 * MIB);
  });

  it('keeps an explicit value, including 0', () => {
    for (const bytes of [0, 10, 1024 * MIB])
      assert.equal(logBytesOf({ MAX_LOG_BYTES: String(bytes) }), bytes);
  });

  it('is derived from a quarter of the machine if a consumer can suspend the retention', () => {
    const expected = logBytesWithin(totalmem() / 4);
    assert.equal(logBytesOf({ RETAIN_MESSAGES: '10', RETAIN_MS: '0' }, null), expected);
    assert.equal(logBytesOf({ RETAIN_BYTES: '1MB', RETAIN_MS: '1d' }, null), expected);
    assert.equal(logBytesOf({ RETAIN_MS: '1d' }, null), 0);
  });

  it('leaves room for RETAIN_BYTES, and a third more', () => {
    assert.equal(logBytesOf({ RETAIN_BYTES: '30MiB', RETAIN_MS: '0' }), 40 * MIB);
    assert.equal(logBytesOf({ RETAIN_BYTES: '12MiB', RETAIN_MS: '0' }), 16 * MIB);
    assert.equal(
      logBytesOf({ RETAIN_BYTES: '1GiB', RETAIN_MS: '0', RETAIN_MESSAGES: '10' }),
      16 * MIB,
    );
    assert.equal(logBytesOf({ RETAIN_BYTES: '30MiB', RETAIN_MS: '0', MAX_LOG_BYTES: '1MiB' }), MIB);
  });

  it('gives way to retention up to the memory that docs/operate/capacity.md states, unless it is set', () => {
    const memoryOf = (limitMib: number, env = {}) =>
      parseConfig('master', env, false, limitMib * MIB).core?.logMemoryBytesMax;
    const sizes = [64, 128, 256, 1024].map((limit) => Math.floor(Number(memoryOf(limit)) / MIB));
    assert.deepEqual(sizes, [8, 40, 160, 880]);
    assert.equal(memoryOf(128, { MAX_LOG_BYTES: '1GiB' }), undefined);
    assert.equal(logBytesOf({ RETAIN_BYTES: '1GiB', RETAIN_MS: '0' }), 40 * MIB);
  });

  it('warns at startup of retention that cannot take effect', () => {
    const cases: [env: Record<string, string>, expected: RegExp][] = [
      [{ RETAIN_BYTES: '200MB', RETAIN_MS: '0' }, /^$/],
      [
        { RETAIN_BYTES: '400MB', RETAIN_MS: '0' },
        /retention-exceeds-limit.*out of memory before RETAIN_BYTES/,
      ],
      [{ RETAIN_BYTES: '400MB', RETAIN_MS: '0', MAX_LOG_BYTES: '0' }, /^$/],
      [{ RETAIN_BYTES: '1MB', RETAIN_MS: '0', MAX_LOG_BYTES: '2MB' }, /^$/],
      [{ RETAIN_BYTES: '2MB', RETAIN_MS: '0', MAX_LOG_BYTES: '2MB' }, /full before RETAIN_BYTES/],
      [
        { RETAIN_MESSAGES: '1000', RETAIN_MS: '0', MAX_LOG_BYTES: '5KB' },
        /full before RETAIN_MESSAGES/,
      ],
    ];
    for (const [env, expected] of cases) {
      const lines: string[] = [];
      const logger = new Logger('m', 'warn', 'json', (line) => void lines.push(line));
      buildRole(parseConfig('master', env, false, 512 * MIB), logger, new ConsumerReplica());
      assert.match(lines.join(''), expected);
    }
  });

  it('stays unlimited with DATA_DIR, or without a limit', () => {
    assert.equal(logBytesOf({ DATA_DIR: '/nonexistent/data' }), 0);
    assert.equal(logBytesOf({}, null), 0);
  });

  it('leaves results the room that docs/operate/capacity.md states', () => {
    const overflowMib = (env: Record<string, string>, limit: number) =>
      Math.floor(
        (parseConfig('master', env, false, limit * MIB).core?.overflowBytesMax ?? 0) / MIB,
      );
    const DISK = { DATA_DIR: '/nonexistent/data' };
    const cases: [env: Record<string, string>, limitMib: number, expectedMib: number][] = [
      [{ ...DISK, MAX_LOG_BYTES: '100KB' }, 128, 64],
      [{ ...DISK, MAX_LOG_BYTES: '1GiB' }, 128, 10_240],
      [{}, 1024, 93],
      [{ MAX_LOG_BYTES: '40MiB' }, 1024, 400],
      [{ MAX_LOG_BYTES: '100MiB' }, 1024, 367],
      [{ MAX_LOG_BYTES: '800MiB' }, 1024, 200],
      [{ MAX_OVERFLOW_BYTES: '0' }, 1024, 0],
      [{ ...DISK, MAX_OVERFLOW_BYTES: '1MiB' }, 1024, 1],
    ];
    for (const [env, limit, expected] of cases) assert.equal(overflowMib(env, limit), expected);
  });

  it('is logged at startup, together with the memory limit', () => {
    const factsOf = (limit: number | null) =>
      buildRole(
        parseConfig('master', {}, false, limit),
        new Logger('m', 'warn', 'json', () => {}),
        new ConsumerReplica(),
      ).facts;
    assert.deepEqual(factsOf(128 * MIB), {
      secondaries: [],
      memoryLimitBytes: 128 * MIB,
      maxLogBytes: 16 * MIB,
    });
    assert.deepEqual(factsOf(null), { secondaries: [] });
  });
});

describe('early garbage collection', () => {
  /** Watches a fake heap under a limit of 256 MiB. `step` takes MiB, and returns the collections so far. */
  function watch(t: TestContext) {
    let check = () => {};
    const schedule = (callback: () => void) => {
      check = callback;
      return { unref() {} };
    };
    let rss = 0;
    let arrayBuffers = 0;
    let collections = 0;
    const heap = {
      usage() {
        if (rss < 0) throw new Error('EMFILE');
        return { rss, arrayBuffers };
      },
      collect: () => {
        collections += 1;
      },
    };
    const withFakeTimer = (run: () => void) => {
      const timer = t.mock.method(
        globalThis,
        'setTimeout',
        schedule as unknown as typeof setTimeout,
      );
      run();
      assert.equal(timer.mock.callCount(), 1, 'the next check is scheduled');
      timer.mock.restore();
    };
    withFakeTimer(() => collectGarbageNear(256 * MIB, heap));
    return (resident: number, buffers: number) => {
      [rss, arrayBuffers] = [resident * MIB, buffers * MIB];
      withFakeTimer(check);
      return collections;
    };
  }

  it('runs only near the limit, after buffers grew by 8 MiB and a quarter of the free memory', (t) => {
    const step = watch(t);
    assert.equal(step(150, 60), 0);
    assert.equal(step(176, 60), 1);
    assert.equal(step(176, 80), 1);
    assert.equal(step(176, 81), 2);
    assert.equal(step(250, 89), 2, 'live buffers do not cause repeated collections');
    assert.equal(step(250, 10), 2);
    assert.equal(step(250, 19), 3);
  });

  it('continues after the usage could not be read', (t) => {
    const step = watch(t);
    assert.equal(step(-1, 60), 0);
    assert.equal(step(170, 60), 1);
  });

  it('frees unreachable buffers of this process', async () => {
    const heap = processHeap();
    const buffers = [new Uint8Array(64 * MIB)];
    const before = heap.usage().arrayBuffers;
    buffers.pop();
    await waitFor('the buffer to be freed', () => {
      heap.collect();
      return heap.usage().arrayBuffers < before - 32 * MIB;
    });
  });
});
