import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingHistory, NEWEST, releasedText } from '../../../harness/releases/history.ts';
import { REWORDINGS, type Rewording, reword } from '../../../harness/releases/rewordings.ts';

describe('a rewording', () => {
  const file = 'test/client/retries.test.ts';
  const list: Rewording[] = [{ file, texts: { 'no answer': 'no response' } }];

  it('fails as stale if it matches nothing', () => {
    assert.throws(() => reword(file, '/no reply/', list), /stale entry/);
  });

  // The gate does not run the files themselves.
  it('in the list matches its file in the newest release', { skip: missingHistory }, () => {
    for (const { file } of REWORDINGS) reword(file, releasedText(NEWEST, file));
  });
});
