/**
 * Expansion of `DATA_DIR`, and compatibility with logs that an earlier release stored under the
 * literal path.
 */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newDirectory } from '../../../../../harness/support/directory.ts';
import { EnvParser } from '../../../../../src/lib/server/runtime/config/env-parser.ts';
import {
  readDataDirectory,
  readFilePath,
} from '../../../../../src/lib/server/runtime/config/paths.ts';

/** Parses `DATA_DIR` in an environment that also sets `HOME` and `BASE`. */
function read(DATA_DIR: string, HOME = '/home/me') {
  const parser = new EnvParser({ DATA_DIR, HOME, BASE: '/srv/log' });
  return { ...readDataDirectory(parser), problems: parser.problems };
}

/** Creates a directory that contains a segment file. */
function withLog(t: TestContext, path: string): string {
  mkdirSync(path, { recursive: true });
  writeFileSync(join(path, 'log-000001-from-1.ndjson'), '');
  t.after(() => rmSync(path, { recursive: true }));
  return path;
}

describe('DATA_DIR', () => {
  const meant: [written: string, path: string][] = [
    ['/data', '/data'],
    ['data', resolve('data')],
    ['./some dir/', resolve('some dir')],
    ['~', '/home/me'],
    ['~/data', '/home/me/data'],
    ['$HOME/data', '/home/me/data'],
    [`'\${HOME}/data'`, '/home/me/data'],
    ['$BASE/a', '/srv/log/a'],
    ['"data dir"', resolve('data dir')],
    // `make up` and `demo` append the node name like this.
    ['"data dir"/s1', resolve('data dir/s1')],
    ["/data/it's", "/data/it's"],
    ['/data/a~b$', '/data/a~b$'],
  ];
  for (const [written, path] of meant) {
    it(`resolves ${written} to ${path}`, () => {
      assert.deepEqual(read(written), { dataDir: path, dataDirMeant: null, problems: [] });
    });
  }

  it('falls back to the OS home directory if HOME is unset', () => {
    assert.equal(read('~/data', '').dataDir, join(homedir(), 'data'));
    assert.equal(read('$HOME/data', '').dataDir, join(homedir(), 'data'));
  });

  const mistakes: [written: string, rule: RegExp][] = [
    ['~you/data', /must not start with ~user/],
    ['"data', /must not start with an unclosed quote/],
    ['$NOT_SET/data', /must not contain unset variables or shell syntax/],
    ['$(pwd)/data', /must not contain unset variables or shell syntax/],
    ['data # where it is', /must not have a trailing comment/],
    ['C:\\data', /must not be a Windows path/],
    ['a\tb', /must not contain control characters/],
  ];
  for (const [written, rule] of mistakes) {
    it(`rejects ${JSON.stringify(written)}`, () => {
      const { problems } = read(written);
      assert.equal(problems.length, 1);
      assert.match(problems[0] ?? '', rule);
      assert(problems[0]?.endsWith(`; got ${JSON.stringify(written)}`), problems[0]);
    });
  }

  it('keeps using a log under the literal path, and fails if the expanded path has one too', (t) => {
    const home = newDirectory(t);
    // A name unique to this test, relative to the working directory.
    const name = `$HOME-of-${process.pid}`;
    const here = withLog(t, resolve(name));
    const there = `${home}-of-${process.pid}`;
    assert.deepEqual(read(name, home), { dataDir: here, dataDirMeant: there, problems: [] });
    const mistaken = withLog(t, resolve(`~${process.pid}`));
    assert.deepEqual(read(`~${process.pid}`), {
      dataDir: mistaken,
      dataDirMeant: null,
      problems: [],
    });
    withLog(t, there);
    const [problem = ''] = read(name, home).problems;
    assert(problem.includes(`matches two logs: one in ${here} and another in ${there};`), problem);
  });
});

describe('other file paths', () => {
  it('are expanded like DATA_DIR', () => {
    const parser = new EnvParser({ TLS_CERT_FILE: '"~/tls.crt"', HOME: '/home/me' });
    assert.equal(readFilePath(parser, 'TLS_CERT_FILE'), '/home/me/tls.crt');
    assert.equal(readFilePath(parser, 'TLS_KEY_FILE'), null);
  });
});
