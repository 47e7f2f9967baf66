/**
 * Pins format 1 of the outbox's tables. Applications have this statement in their own migrations, and rows in
 * their databases, so a change needs a new `FORMAT` and a way to upgrade.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { decodeBody, encodeBody, encodeName } from '../../../../src/lib/sdk/postgres/content.ts';
import { buildMigration, nameTables } from '../../../../src/lib/sdk/postgres/table.ts';

test('the statement that creates the tables is that of format 1', () => {
  const sql = buildMigration(nameTables('outbox')).replace(/\s+/g, ' ');
  assert.equal(createHash('sha256').update(sql).digest('hex').slice(0, 16), 'eae94026ec71ff1f');
});

test("the relay's table is named after the outbox, or after its hash if that is too long", () => {
  assert.equal(nameTables('jobs.a"b').relay, '"jobs"."a""b_relay"');
  assert.equal(nameTables('a'.repeat(58)).relay, '"outbox_d5c039b748aa6466_relay"');
});

test('a body is JSON in ASCII, with one list of tags or one for each message', () => {
  for (const [body, text] of [
    [{ messages: ['\0é'], tags: ['a'] }, String.raw`{"messages":["\u0000\u00e9"],"tags":["a"]}`],
    [{ messages: ['a', 'b'], tags: [['a'], []] }, '{"messages":["a","b"],"tags":[["a"],[]]}'],
    [{ messages: [''], tags: undefined }, '{"messages":[""]}'],
  ] as const) {
    assert.equal(encodeBody(body), text);
    assert.deepEqual(decodeBody(text), body);
  }
});

test('a name is escaped as in a JSON string', () => {
  assert.equal(encodeName('remind:17 "é\\'), String.raw`remind:17 \"\u00e9\\`);
});
