/** `make bench-report` writes the figures of one whole run into the manual. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { canFill, fillPage } from '../../bench/report/pages.ts';
import type { Results, ScenarioResult } from '../../bench/results.ts';

const PAGE = 'Before\n<!-- bench: tls disk -->\n| old |\n<!-- /bench -->\nAfter\n';

function createResult(name: string, rate: number): ScenarioResult {
  const table = {
    title: '',
    columns: ['target', 'rate', 'at its limit'],
    rows: [[name, rate, 'load']],
  };
  return { name, shows: '', failure: null, outcome: { tables: [table] } };
}

const tls = createResult('tls', 1000);
const disk = createResult('disk', 20);
const machine = { cpu: 'CPU', cores: 2, memoryGiB: 4, kernel: '6', runtime: 'Node', date: 'today' };
const peers = {
  redis: '8.8.0',
  postgres: '15.18',
  nats: '2.10.27',
  etcd: '3.4.23',
  bun: '1.4.5',
  celery: '5.6.3',
};
const run: Results = { machine, isQuick: false, peers, scenarios: [disk, tls] };

test('replaces the text between markers with one table, without the columns for tuning', () => {
  const table = '\n| target | rate |\n| --- | ---: |\n| tls | 1,000 |\n| disk | 20 |\n';
  const filled = fillPage(PAGE, run);
  assert.equal(filled, PAGE.replace('| old |', table));
  assert.equal(fillPage(filled, run), filled);
});

test('a quick, partial or failed run does not fill a page', () => {
  const failed = { ...disk, failure: 'timed out', outcome: null };
  assert.equal(canFill(PAGE, run), true);
  assert.equal(canFill(PAGE, { ...run, isQuick: true }), false);
  assert.equal(canFill(PAGE, { ...run, scenarios: [tls] }), false);
  assert.equal(canFill(PAGE, { ...run, scenarios: [tls, failed] }), false);
});

test('a run that has skipped a peer does not fill a page', () => {
  for (const skipped of Object.keys(peers)) {
    const others = Object.entries(peers).filter(([name]) => name !== skipped);
    assert.equal(canFill(PAGE, { ...run, peers: Object.fromEntries(others) }), false, skipped);
  }
});

test('a run whose NATS is too old for durable appends does not fill a page', () => {
  assert.equal(canFill(PAGE, { ...run, peers: { ...peers, nats: '2.9.25' } }), false);
});
