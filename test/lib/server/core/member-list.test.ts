import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { firstList, parseMemberList } from '../../../../src/lib/server/core/member-list.ts';

const [A, B] = ['a', 'b'].map((id) => ({ id, url: `http://${id}:1`, disk: `disk-${id}` }));
const LIST = { logId: 'L', epoch: 2, writer: 'a2', version: 3, members: [A, B] };

describe('parseMemberList', () => {
  const valid: [what: string, value: unknown][] = [
    ['a list written by a master', LIST],
    ['the initial list', firstList([{ id: 'a', url: 'https://a' }])],
    ['a vacant voter slot', { ...LIST, members: [A, { ...B, disk: null }] }],
  ];
  for (const [what, value] of valid) {
    it(`accepts ${what}`, () => assert.deepEqual(parseMemberList(value), value));
  }

  const invalid: [what: string, value: unknown][] = [
    ['nothing', null],
    ['a list without a log id', { ...LIST, logId: null }],
    ['a list without an epoch', { ...LIST, epoch: 0 }],
    ['a list without a writer', { ...LIST, writer: undefined }],
    ['a version that is not a number', { ...LIST, version: '3' }],
    ['members that are not an array', { ...LIST, members: {} }],
    [
      '101 members',
      { ...LIST, members: Array.from({ length: 101 }, (_, n) => ({ ...A, id: `${n}` })) },
    ],
    ['two members with the same id', { ...LIST, members: [A, A] }],
    ['a null member', { ...LIST, members: [null] }],
    ['a member with an empty id', { ...LIST, members: [{ ...A, id: '' }] }],
    ['a URL with a space', { ...LIST, members: [{ ...A, url: 'http://a b' }] }],
    ['a URL with a path', { ...LIST, members: [{ ...A, url: 'http://a/b' }] }],
    ['a URL with a password', { ...LIST, members: [{ ...A, url: 'http://u:p@a:81' }] }],
    ['a disk id that is not a string', { ...LIST, members: [{ ...A, disk: 7 }] }],
  ];
  for (const [what, value] of invalid) {
    it(`rejects ${what}`, () => assert.equal(parseMemberList(value), null));
  }
});
