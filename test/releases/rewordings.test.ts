import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingHistory, releasedText } from './history.ts';
import { REWORDINGS, type Rewording, reword } from './rewordings.ts';

describe('a rewording', () => {
  const file = 'test/client/retries.test.ts';
  const list: Rewording[] = [
    { file, releases: ['0.1.0-b'], texts: { 'no answer': 'no response' } },
  ];

  it('fails as stale if it matches nothing', () => {
    assert.throws(() => reword('0.1.0-b', file, '/no reply/', list), /stale entry/);
  });

  // Most files run only in `make promises`.
  it('in the list matches its file in each of its releases', { skip: missingHistory }, () => {
    for (const { file, releases } of REWORDINGS)
      for (const release of releases) reword(release, file, releasedText(release, file));
  });
});
