/**
 * The alerts and panels on counters report each event once: also if it precedes the first scrape,
 * and not again after a restart, a failover or a gap in the scrapes.
 */
import { writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { parse } from 'yaml';
import { promtool, withoutPromtool } from '../../harness/deploy/promtool.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** Series in promtool's notation, with one sample a minute: `0x29` is 30 samples, and `_x30` none. */
type Series = Record<string, string>;

const RULES: { alert?: string }[] = parse(textOf('deploy/prometheus-alerts.yml')).groups[0].rules;

const STARTED = 'process_start_time_seconds{instance="a"}';
/** The start time of a node that restarts just before minute 30. */
const RESTART = '0x29 1790x90';

/** Asserts the value of each expression at its minute; null for an empty result. */
function assertValues(t: TestContext, series: Series, checks: [string, number, number | null][]) {
  const test = {
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    promql_expr_test: checks.map(([expr, minute, value]) => ({
      expr: `sum(${expr})`,
      eval_time: `${minute}m`,
      exp_samples: value === null ? [] : [{ labels: '{}', value }],
    })),
  };
  const folder = newDirectory(t);
  // Evaluating the other alerts too would take most of the time.
  const rules = RULES.filter(({ alert }) => !alert || checks[0]?.[0].includes(`"${alert}"`));
  writeFileSync(`${folder}/rules.yml`, JSON.stringify({ groups: [{ name: 'rules', rules }] }));
  const file = `${folder}/test.yml`;
  writeFileSync(file, JSON.stringify({ rule_files: ['rules.yml'], tests: [test] }));
  promtool('test', 'rules', file);
}

/** Defines a test that the alert fires at minute `from`, and never outside the next 15 minutes. */
function itFires(name: string, alert: string, series: Series, from: number | null) {
  it(name, (t) => {
    const firing = `ALERTS{alertname="${alert}"}`;
    // The first 15 minutes report the counts that Prometheus finds at its start.
    const quiet = (first: number, last: number): [string, number, null] => [
      `count_over_time(${firing}[${last - first}m])`,
      last,
      null,
    ];
    assertValues(
      t,
      series,
      from === null
        ? [quiet(16, 110)]
        : [quiet(16, from - 1), [firing, from, 1], [firing, from + 13, 1], quiet(from + 16, 110)],
    );
  });
}

const skip = withoutPromtool;

for (const [alert, counter] of Object.entries({
  ReplicatedLogEntriesDiscarded: 'replicated_log_discarded_entries_total{instance="a"}',
  ReplicatedLogSegmentRepaired: 'replicated_log_repaired_segments_total{instance="a"}',
  ReplicatedLogHandoverFailed: 'replicated_log_handovers_total{instance="a",result="failed"}',
})) {
  describe(alert, { skip }, () => {
    const check = (name: string, values: string, from: number | null, started = '0x120') =>
      itFires(name, alert, { [counter]: values, [STARTED]: started }, from);
    check('fires for a count in the first sample', '_x30 1x90', 30);
    check('fires if the count is the same again after a restart', '1x120', 30, RESTART);
    check('fires for a count that rose during a gap', '1x19 stale _x39 2x60', 60);
    check('is silent after a restart', '1x29 0x90', null, RESTART);
    check('is silent after a failed scrape', '1x29 stale 1x90', null);
    check('is silent after a long gap', '1x19 stale _x39 1x60', null);
  });
}

describe('ReplicatedLogConsumerSkipped', { skip }, () => {
  const counter = (node: string) =>
    `replicated_log_consumer_skipped_messages_total{instance="${node}",consumer="mailer"}`;
  const check = (name: string, a: string, b: string, from: number | null) =>
    itFires(name, 'ReplicatedLogConsumerSkipped', { [counter('a')]: a, [counter('b')]: b }, from);
  check('fires for a count in the first sample', '_x30 5x90', '_', 30);
  check('fires for a count that rose during an outage', '5x19 stale', '_x60 8x60', 60);
  check('fires for the first count of a recreated consumer', '5x28 stale 2x90', '_', 30);
  check('fires for a later count of a recreated consumer', '5x19 stale', '_x20 0x39 2x60', 60);
  check('is silent after a restart', '5x29 stale 5x90', '_', null);
  check('is silent after a failover', '5x29 stale', '_x30 5x90', null);
  check('is silent after a long outage', '5x19 stale', '_x60 5x60', null);
});

describe('ReplicatedLogMasterFlapping', { skip }, () => {
  const won = 'replicated_log_elections_total{instance="a",result="won"}';
  const done = 'replicated_log_handovers_total{instance="a",result="done"}';
  const check = (name: string, series: Series, from: number | null) =>
    itFires(name, 'ReplicatedLogMasterFlapping', series, from);
  const newNode = { [won]: '_x30 5x90', [done]: '_x30 0x90', [STARTED]: '_x30 1790x90' };
  check('fires for elections in the first sample', newNode, 30);
  check('subtracts the transfers in the first sample', { ...newNode, [done]: '_x30 1x90' }, null);
  check('is silent for the first sample of an old node', { ...newNode, [STARTED]: '0x120' }, null);
  check('is silent after a long gap', { [won]: '5x19 stale _x39 5x60', [done]: '0x120' }, null);
});

describe('the dashboard', { skip }, () => {
  const { panels }: { panels: { targets: { expr: string }[] }[] } = JSON.parse(
    textOf('deploy/grafana-dashboard.json'),
  );
  for (const { expr } of panels.flatMap(({ targets }) => targets)) {
    const [, counter] = /increase\((\w+)/.exec(expr) ?? [];
    if (counter === undefined) continue;
    it(`shows the first sample of ${counter} for five minutes`, (t) => {
      // These series have no job.
      const query = expr.replaceAll('$job', '');
      const series = { [`${counter}{instance="a"}`]: '_x30 2x90', [STARTED]: RESTART };
      assertValues(t, series, [
        [query, 32, 2],
        [query, 36, 0],
      ]);
    });
  }
});
