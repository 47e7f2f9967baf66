import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { firstList, memberListOf } from '../../../src/lib/core/member-list.ts';

const [A, B] = ['a', 'b'].map((id) => ({ id, url: `http://${id}:1`, disk: `disk-${id}` }));
const LIST = { logId: 'L', epoch: 2, writer: 'a2', version: 3, members: [A, B] };

describe('memberListOf', () => {
  const right: [what: string, value: unknown][] = [
    ['what a master wrote', LIST],
    ['the first one', firstList([{ id: 'a', url: 'https://a' }])],
    ['a vacant seat', { ...LIST, members: [A, { ...B, disk: null }] }],
  ];
  for (const [what, value] of right) {
    it(`takes ${what}`, () => assert.deepEqual(memberListOf(value), value));
  }

  const wrong: [what: string, value: unknown][] = [
    ['nothing', null],
    ['a list without a log', { ...LIST, logId: null }],
    ['a list without an epoch', { ...LIST, epoch: 0 }],
    ['a list without a writer', { ...LIST, writer: undefined }],
    ['a version that is no number', { ...LIST, version: '3' }],
    ['no members', { ...LIST, members: {} }],
    [
      'too many members',
      { ...LIST, members: Array.from({ length: 101 }, (_, n) => ({ ...A, id: `${n}` })) },
    ],
    ['two members of one name', { ...LIST, members: [A, A] }],
    ['a member that is none', { ...LIST, members: [null] }],
    ['a member without a name', { ...LIST, members: [{ ...A, id: '' }] }],
    ['an address with a space', { ...LIST, members: [{ ...A, url: 'http://a b' }] }],
    ['an address with a path', { ...LIST, members: [{ ...A, url: 'http://a/b' }] }],
    ['a disk that is no name', { ...LIST, members: [{ ...A, disk: 7 }] }],
  ];
  for (const [what, value] of wrong) {
    it(`refuses ${what}`, () => assert.equal(memberListOf(value), null));
  }
});
