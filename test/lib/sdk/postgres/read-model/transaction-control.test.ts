/** Which statements the `tx` of `project` rejects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTransactionControl } from '../../../../../src/lib/sdk/postgres/read-model/transactions/control.ts';

for (const [sql, keyword] of [
  ['begin', 'BEGIN'],
  ['start transaction isolation level serializable', 'START'],
  ['\n COMMIT AND CHAIN;', 'COMMIT'],
  ['End', 'END'],
  ['abort', 'ABORT'],
  ['ROLLBACK', 'ROLLBACK'],
  ['ROLLBACK WORK -- TO a', 'ROLLBACK'],
  ["PREPARE /* a */ TRANSACTION 'a'", 'PREPARE TRANSACTION'],
  ["-- it's done\rCOMMIT", 'COMMIT'],
  ["/* a /* nested */ ' */COMMIT", 'COMMIT'],
  [';;COMMIT', 'COMMIT'],
  ['INSERT INTO a VALUES (1);COMMIT', 'COMMIT'],
  ['ROLLBACK TO a; ROLLBACK', 'ROLLBACK'],
  ["SELECT '\\'; COMMIT", 'COMMIT'],
  ["SELECT name'\\'; COMMIT", 'COMMIT'],
  ["SELECT E'\\''; COMMIT", 'COMMIT'],
  ["SELECT '--', '/*', \"'\"; COMMIT", 'COMMIT'],
  ["SELECT $$'$$, 1 AS a$b$; COMMIT", 'COMMIT'],
] as const)
  test(`finds ${keyword} in ${JSON.stringify(sql)}`, () =>
    assert.equal(findTransactionControl(sql), keyword));

for (const sql of [
  '',
  'SAVEPOINT a; ROLLBACK TO a; RELEASE a',
  'rollback transaction /* a */ to savepoint "a"',
  'ROLLBACK WORK TO"a"',
  'PREPARE transactions AS SELECT $1',
  'SELECT CASE WHEN true THEN 1\nEND AS commit;',
  "SELECT 'it''s; COMMIT', E'''\\'; COMMIT', 1 AS \"; COMMIT\"",
  'SELECT 1 -- ; COMMIT',
  'SELECT 1 /* /* */ ; COMMIT */',
  'DO $$\nBEGIN NULL;\nEND $$',
  'DO $a$ BEGIN PERFORM $A$ $$ $A$; END $a$;',
  "SELECT E'unclosed; COMMIT",
  'SELECT /* unclosed; COMMIT',
])
  test(`accepts ${JSON.stringify(sql)}`, () =>
    assert.equal(findTransactionControl(sql), undefined));

test('finds a statement after strings of 10 million characters', () => {
  const text = 'a;'.repeat(5_000_000);
  assert.equal(findTransactionControl(`SELECT '${text}', E'${text}', $$${text}$$; END`), 'END');
});
