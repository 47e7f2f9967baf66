import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { each, itRejects, json } from '../../../../harness/server/wire/rejection-tables.ts';
import { parseFrame } from '../../../../src/lib/server/wire/frame.ts';

const USUAL = { logId: 'L', epoch: 9, from: 5, messages: ['é', 'b'] };

/** Parses the usual frame with these extra fields. */
const read = (members: string) => parseFrame({ ...USUAL, ...JSON.parse(`{${members}}`) });

describe('parseFrame', () => {
  it('returns keys in seq order, and expands seq ranges', () => {
    const keysOf = (keys: string) => JSON.stringify(read(`"keys":${keys}`).keys);
    assert.equal(keysOf('{"6":"l","5":"k"}'), '[[5,"k"],[6,"l"]]');
    assert.equal(keysOf('{"6-6":"l","5-5":"k"}'), '[[5,"k"],[6,"l"]]');
    assert.equal(keysOf('{"5-6":"k"}'), '[[5,"k"],[6,"k"]]');
  });

  it('accepts a frame without messages, and ignores unknown fields', () => {
    assert.deepEqual(read('"messages":[],"later":[[1,1]]').messages.ends, []);
  });

  it('accepts epochs without writers, and treats an empty list as absent', () => {
    const { epochs, writer } = read('"epochs":[[1,1]],"writer":null');
    assert.deepEqual([epochs, writer], [[{ epoch: 1, writer: '', firstSeq: 1 }], '']);
    assert.equal(read('"epochs":[]').epochs, null);
  });

  it('accepts two writers of one epoch only in ascending order', () => {
    const readWriters = (writers: string) => read(`"epochs":[[1,1],[1,4]],"writers":${writers}`);
    const second = readWriters('["A","B"]').epochs?.at(1);
    assert.deepEqual(second, { epoch: 1, writer: 'B', firstSeq: 4 });
    for (const writers of ['["B","A"]', '["A","A"]', '["A",null]', '[null,null]']) {
      assert.throws(() => readWriters(writers), /both ascending/);
    }
  });

  it('accepts a part of an epoch list, which need not start at the first entry', () => {
    const last = '"epochsPart":[[4,7]],"epochsOffset":3,"epochsMore":false,"writers":["W"]';
    const { epochs, part } = read(last);
    assert.deepEqual(epochs, [{ epoch: 4, writer: 'W', firstSeq: 7 }]);
    assert.deepEqual(part, { offset: 3, hasMore: false });
    const first = '"epochsPart":[[1,1]],"epochsOffset":0,"epochsMore":true,"messages":[]';
    assert.deepEqual(read(`${first},"epochsStart":5`).part, { offset: 0, hasMore: true, start: 5 });
  });
});

describe('parseFrame with an invalid frame', () => {
  const changed = (changes: object) => parseFrame({ ...USUAL, ...changes });
  const names = ['', 'x'.repeat(256), 1, '\ud800', '\udfff'];
  const counts = [null, -1, 1.5, '1', true, [], 2 ** 53];
  const epochs = [0, 1.5, '1', 2 ** 48 + 1, 2 ** 53 - 1];
  const keys = [
    ...json('{"5-7":"k"} {"6-5":"k"} {"5":"k","5-6":"l"} {"5-5-6":"k"}'),
    ...json('{"4":"k"} {"7":"k"} {"05":"k"} {"5":1} {"5":"é"}'),
  ];
  itRejects(changed, 'bad-request', [
    [/'logId' must be a string of 1 to 255/, ...each({ logId: [undefined, ...names] })],
    [/'writer' must be a string of 1 to 255/, ...each({ writer: names })],
    [/'bootId' must be a string of 1 to 255/, ...each({ bootId: [null, ...names] })],
    [/'epoch' must be .* 1 to 281474976710656$/, ...each({ epoch: epochs })],
    [/'from' must be an integer from 1/, ...each({ from: [0, -1] })],
    [/last seq/, { from: Number.MAX_SAFE_INTEGER }],
    [/'completeFrom' must be an integer from 0/, ...each({ completeFrom: counts })],
    [/'committed' must be an integer from 0/, ...each({ committed: counts })],
    [/must be a list of strings/, { messages: 'a' }],
    [/must be strings without lone/, ...each({ messages: [[1], ['\ud800']] })],
    [/'keys' must map seqs or seq ranges of the frame/, ...each({ keys })],
    [/expected a JSON object/, { keys: ['k'] }],
  ]);

  const lists = [
    ...json('1 null [1] [[1]] [[1,1,1]] [[0,1]] [["1",1]] [[1,1.5]] [[1,2]] [[1,0]]'),
    ...json('[[2,1],[1,5]] [[1,1],[2,5],[3,4]]'),
  ];
  itRejects((changes) => changed({ epochs: [[1, 1]], ...changes }), 'bad-request', [
    [/'epochs' must be a list of/, ...each({ epochs: lists })],
    [/must not exceed its 'epoch'/, ...each({ epochs: json('[[1,1],[10,5]]') })],
    [/'writers' must be a list as long/, ...each({ writers: ['A', [], ['A', 'B']] })],
    [/'writers' must be strings, or null/, { writers: [1] }],
  ]);

  const part = { epochsPart: [[4, 7]], epochsOffset: 3, epochsMore: false };
  itRejects((changes) => changed({ ...part, ...changes }), 'bad-request', [
    [/must not have 'epochs' and 'epochsPart'/, { epochs: [[1, 1]] }],
    [/needs an 'epochsOffset'.* and 'epochsMore'/, ...each({ epochsOffset: [undefined, -1] })],
    [/needs an 'epochsOffset'.* and 'epochsMore'/, { epochsMore: undefined }],
    [/'epochsStart'/, { epochsStart: 0 }],
    [/must not have messages/, { epochsMore: true }],
    [/must not be empty/, { epochsPart: [] }],
    [/the first seq 1/, { epochsOffset: 0 }],
  ]);

  it('rejects a value that is not an object', () => {
    assert.throws(() => parseFrame([]), {
      problem: 'bad-request',
      message: /expected a JSON object/,
    });
  });
});
