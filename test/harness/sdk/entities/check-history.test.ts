/** Histories that the checker must accept or reject. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkHistory } from '../../../../harness/sdk/entities/model/check-history.ts';
import {
  applyChange,
  type Call,
  createWallet,
  type Outcome,
} from '../../../../harness/sdk/entities/model/model.ts';

const BEFORE = [{ state: createWallet('a'), version: 0 }];
const AFTER = [
  {
    state: applyChange(createWallet('a'), { type: 'changed', call: 10, cents: { a: 5 } }, 'a'),
    version: 1,
  },
];

function buildReceipt(seq: number, isDuplicate: boolean): Outcome {
  return { kind: 'receipt', receipt: { seq, count: 1, isDuplicate } };
}

function buildCall(start: number, fields: Partial<Call>, cents = -5): Call {
  const changes = [{ type: 'changed', call: start, cents: { a: cents } }] as const;
  const command = {
    method: 'decide',
    ids: ['a'],
    commandId: undefined,
    ifOverdrawn: 'null',
  } as const;
  return { ...command, changes, start, end: start + 1, ...fields };
}

const TOP_UP = buildCall(
  10,
  { end: 20, commandId: 'c', view: BEFORE, outcome: buildReceipt(1, false) },
  5,
);
const OLD_LOAD = { method: 'load', view: BEFORE, outcome: { kind: 'loaded' } } as const;
const NEW_LOAD = { ...OLD_LOAD, view: AFTER };
const REPEAT = { commandId: 'c', outcome: buildReceipt(1, true) };

/** @param callsByStart the calls beside a top-up that lasts from 10 to 20 */
function checkBesideTopUp(callsByStart: Record<number, Partial<Call>>): void {
  const calls = Object.entries(callsByStart).map(([start, fields]) => buildCall(+start, fields));
  checkHistory(
    TOP_UP.changes,
    [TOP_UP, ...calls].sort((a, b) => a.start - b.start),
  );
}

it('accepts the old and then the new state during a command, and its duplicate', () => {
  checkBesideTopUp({ 11: OLD_LOAD, 13: NEW_LOAD, 21: REPEAT });
});

for (const [name, calls, error] of [
  ['a stale load', { 21: OLD_LOAD }, /no state/],
  ['a stale null', { 21: { view: BEFORE, outcome: { kind: 'null' } } }, /no state/],
  [
    'a stale throw',
    { 21: { view: BEFORE, ifOverdrawn: 'thrown', outcome: { kind: 'thrown' } } },
    /no state/,
  ],
  ['the new and then the old state', { 11: NEW_LOAD, 13: OLD_LOAD }, /no state/],
  ['a load of a later command', { 1: NEW_LOAD }, /stored before/],
  [
    'a receipt without events',
    { 21: { view: AFTER, outcome: buildReceipt(2, false) } },
    /no state/,
  ],
  [
    'a duplicate with another seq',
    { 21: { ...REPEAT, outcome: buildReceipt(2, true) } },
    /no state/,
  ],
  ['a duplicate whose decider ran', { 21: { ...REPEAT, view: AFTER } }, /repeated decider/],
] as const)
  it(`rejects ${name}`, () => assert.throws(() => checkBesideTopUp(calls), error));
