/**
 * Every way to write, against each of its time limits, aborts and shutdowns. The writes go at `majority` to a partitioned
 * master, which is then killed. A write that reported success must be in the next master's log.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { skip as skipWithoutPython } from '../../harness/python/support.ts';
import { skip as skipWithoutBrowser } from '../../harness/ui/browser/browser.ts';
import { describeAll, findFailedWrites, findFalseSuccesses } from './harness.ts';
import { CLI_ROWS } from './rows/cli.ts';
import { CLIENT_ROWS } from './rows/client.ts';
import { GATEWAY_ROW } from './rows/gateway.ts';
import { HTTP_ROWS } from './rows/http.ts';
import { JOB_ROWS } from './rows/jobs.ts';
import { OUTBOX_ROW } from './rows/outbox.ts';
import { CARELESS_ROW, PYTHON_ROWS } from './rows/python.ts';
import { WEB_UI_ROWS } from './rows/web-ui.ts';

/** The rows with the longest waits start first. */
const ROWS = [
  OUTBOX_ROW,
  ...PYTHON_ROWS,
  GATEWAY_ROW,
  ...JOB_ROWS,
  ...CLI_ROWS,
  ...WEB_UI_ROWS,
  ...CLIENT_ROWS,
  ...HTTP_ROWS,
];

// One at a time: on a busy machine, a write with a short time limit must still reach the master.
describe('every way to write at majority', () => {
  const rows = ROWS.filter(({ skip }) => !skip);
  for (const { name, skip } of ROWS) if (skip) it(name, { skip });

  it('reports no success for a write that a failover loses', async (t) => {
    const others = rows.filter((row) => !WEB_UI_ROWS.includes(row) && !row.usesDefaultW);
    assert.deepEqual(describeAll(await findFalseSuccesses(t, others)), []);
  });

  it('reports no such success if it has no option for w, and the default is majority', {
    skip: skipWithoutPython,
  }, async (t) => {
    const withoutOption = rows.filter((row) => row.usesDefaultW);
    assert.deepEqual(describeAll(await findFalseSuccesses(t, withoutOption)), []);
  });

  // It has its own cluster, because each page would render again for every write of the other rows.
  it('shows no lost append as acknowledged in the web UI', {
    skip: skipWithoutBrowser,
  }, async (t) => {
    assert.deepEqual(describeAll(await findFalseSuccesses(t, WEB_UI_ROWS)), []);
  });

  it('reports success on a healthy cluster', async (t) => {
    assert.deepEqual(describeAll(await findFailedWrites(t, rows)), []);
  });

  it('finds the false success of a program that ignores a timeout', {
    skip: skipWithoutPython,
  }, async (t) => {
    const columns = CARELESS_ROW.columns.filter(({ name }) => name === 'timeout');
    assert.notEqual((await findFalseSuccesses(t, [{ ...CARELESS_ROW, columns }])).length, 0);
  });
});
