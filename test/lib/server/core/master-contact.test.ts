import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterContact } from '../../../../src/lib/server/core/master-contact.ts';

describe('MasterContact', () => {
  it('counts a contact as recent for less than the given time', () => {
    const contact = new MasterContact();
    assert.equal(contact.isWithin(100, 0), false);
    contact.record(10);
    assert.deepEqual([contact.isWithin(100, 109), contact.isWithin(100, 110)], [true, false]);
  });

  it('ignores a contact from before the end of the last stream', () => {
    const contact = new MasterContact();
    contact.record(10);
    contact.streamEnded(20);
    assert.equal(contact.isWithin(100, 30), false);
    contact.record(30);
    assert.equal(contact.isWithin(100, 30), true);
  });
});
