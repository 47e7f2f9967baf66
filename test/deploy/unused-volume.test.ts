import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { describeUnusedVolume, startsNode } from '../../deploy/image/unused-volume.ts';
import { newDirectory } from '../../harness/support/directory.ts';

describe('a node beside a volume', () => {
  /** The directories with a log, the environment, and the directory that the error names. */
  const cases: [logs: string[], environment: Record<string, string>, named: string | null][] = [
    [[], {}, null],
    [['data'], {}, 'data'],
    [['data'], { DATA_DIR: 'data' }, null],
    [['data'], { DATA_DIR: 'data/new' }, 'data'],
    [['data', 'other'], { DATA_DIR: 'other' }, null],
    [['data/a'], {}, 'data/a'],
    [['data/a'], { DATA_DIR: 'data/b' }, null],
    [['data'], { IGNORE_STORED_LOG: 'true' }, null],
    [['data'], { IGNORE_STORED_LOG: 'false' }, 'data'],
  ];
  for (const [logs, environment, named] of cases) {
    const result = named === null ? 'starts' : `names ${named}`;
    it(`${result} with logs in [${logs}] and ${JSON.stringify(environment)}`, (t) => {
      const root = newDirectory(t);
      for (const log of logs) {
        mkdirSync(join(root, log), { recursive: true });
        writeFileSync(join(root, log, 'log-000001-from-1.ndjson'), '');
      }
      const DATA_DIR = environment.DATA_DIR ? join(root, environment.DATA_DIR) : '';
      const problem = describeUnusedVolume(join(root, 'data'), { ...environment, DATA_DIR });
      if (named === null) assert.equal(problem, null);
      else assert(problem?.includes(`DATA_DIR=${join(root, named)}. `), String(problem));
    });
  }
});

describe('the entrypoint', () => {
  for (const [args, isNode] of [
    ['master', true],
    ['secondary --join a:8080', true],
    ['src/master.ts', true],
    ['node --max-old-space-size=99 /app/src/secondary.ts', true],
    ['node src/cli.ts master', true],
    ['master --help', false],
    ['append master', false],
    ['restore /backup /data', false],
    ['', false],
  ] as const) {
    it(`${isNode ? 'checks' : 'ignores'} the volume for "${args}"`, () => {
      assert.equal(startsNode(args.split(' ')), isNode);
    });
  }
});
