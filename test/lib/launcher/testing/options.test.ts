import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { describe, it } from 'node:test';
import { parseOptions } from '../../../../src/lib/launcher/testing/options.ts';

describe('the options of startLog', () => {
  it('default to one node without a disk', () => {
    const expected = { nodeCount: 1, dataDirectory: null, settings: {} };
    assert.deepEqual(parseOptions({}), expected);
    assert.deepEqual(parseOptions({ nodes: undefined, env: { DATA_DIR: '' } }), expected);
  });

  it('turn numbers and booleans into strings, and drop undefined settings', () => {
    const env = { RETAIN_MESSAGES: 5, QUORUM_APPEND: false, API_TOKEN: undefined };
    const expected = { RETAIN_MESSAGES: '5', QUORUM_APPEND: 'false' };
    assert.deepEqual(parseOptions({ env }).settings, expected);
  });

  it("resolve DATA_DIR from the test's directory, and leave ~ to the node", () => {
    assert.equal(parseOptions({ env: { DATA_DIR: 'data' } }).dataDirectory, resolve('data'));
    assert.equal(parseOptions({ env: { DATA_DIR: '~/data' } }).dataDirectory, '~/data');
  });

  it('forward variables that are not settings', () => {
    const names = ['NODE_OPTIONS', 'NODE_ENV', 'TZ', 'HOME', 'PATH', 'SSL_CERT_FILE', 'NPM_TOKEN'];
    const env = Object.fromEntries(names.map((name) => [name, 'x']));
    assert.deepEqual(parseOptions({ env }).settings, env);
  });

  const rejected: [unknown, RegExp][] = [
    [3, /^TypeError: the options of startLog\(\) must be an object; got 3/],
    [null, /must be an object; got null/],
    [{ node: 3 }, /^TypeError: startLog\(\) has no option 'node'; its options are nodes, env$/],
    [{ nodes: 0 }, /^RangeError: nodes must be an integer from 1 to 9; got 0/],
    [{ nodes: 10 }, /^RangeError: nodes must/],
    [{ nodes: 2.5 }, /^RangeError: nodes must/],
    [{ nodes: '3' }, /^TypeError: nodes must .* got '3'/],
    [{ env: ['PORT=1'] }, /^TypeError: env of startLog\(\) must be an object/],
    [
      { env: { JOIN: new URL('http://ann:sesame@a:81') } },
      /^TypeError: env.JOIN .* got \[?URL\]?( \{\})?$/,
    ],
    [{ env: { DATA_DIR: {} } }, /^TypeError: env.DATA_DIR must be a string, a number or a boolean/],
    [{ env: { RETAIN_MESAGES: 5 } }, /^TypeError: env.RETAIN_MESAGES is not a setting; did you/],
    [{ env: { retain_messages: 5 } }, /did you mean RETAIN_MESSAGES\?$/],
    [{ env: { RETAIN_MESAGE: 5 } }, /did you mean RETAIN_MESSAGES\?$/],
    [{ env: { dataDir: 'data' } }, /did you mean DATA_DIR\?$/],
    [{ nodes: 3, env: { PORT: 8080 } }, /^TypeError: env.PORT needs nodes: 1/],
  ];
  for (const [options, error] of rejected) {
    it(`reject ${JSON.stringify(options)}`, () =>
      assert.throws(() => parseOptions(options), error));
  }
});
