import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { phraseChanges, Wording } from './wording.ts';

const wording = new Wording(
  phraseChanges(
    `warn(id + ' does not answer within ' + ms + ' ms: raise TIMEOUT_MS'); fail('nothing was appended');`,
    `// Was: does not answer.
     warn(id + ' timed out after ' + ms + ' ms: raise TIMEOUT_MS'); fail('nothing was appended');`,
  ),
);
const BEFORE = 's1 does not answer within 50 ms: raise TIMEOUT_MS';
const AFTER = 's1 timed out after 50 ms: raise TIMEOUT_MS';

describe('the comparison with a text of an earlier release', () => {
  it('accepts new wording with the same values', () => {
    assert(wording.isEquivalent(AFTER, BEFORE));
    assert(wording.containsRewording(`warning: ${AFTER}`, /^s1 does not answer \w+ \d{2} ms/));
    assert(wording.containsRewording(AFTER, /(s1|s2) does not answer/));
  });

  it('rejects new wording with another id, number or setting', () => {
    for (const value of ['s1', '50', 'TIMEOUT_MS']) {
      assert(!wording.isEquivalent(AFTER.replace(value, `${value}0`), BEFORE), value);
    }
    assert(!wording.containsRewording(AFTER, /^s2 does not answer/));
  });

  it('rejects another text where the expected one can still be printed', () => {
    assert(!wording.isEquivalent('timed out after', 'nothing was appended'));
  });

  it('rejects a missing text, and a text that the release could print as well', () => {
    assert(!wording.containsRewording('', /does not answer/));
    assert(!wording.containsRewording('nothing was appended', /does not answer/));
  });

  it('compares all other lines exactly', () => {
    assert(wording.isEquivalent(`Msg1\n${AFTER}\n`, `Msg1\n${BEFORE}\n`));
    assert(!wording.isEquivalent(`Msg2\n${AFTER}\n`, `Msg1\n${BEFORE}\n`));
    assert(!wording.isEquivalent(`${AFTER}\n`, `Msg1\n${BEFORE}\n`));
  });
});
