/**
 * No rule mixes clusters. Each case of prometheus-alerts.test.yml runs beside a healthy cluster, which must
 * hide no alert, and beside a copy of itself, which must change no value. All share their instances and consumers.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { promtool, withoutPromtool } from '../../harness/deploy/promtool.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';

interface Series {
  readonly series: string;
  readonly values: string;
}
interface ExpectedAlert {
  readonly exp_labels: Readonly<Record<string, string>>;
  readonly exp_annotations: Readonly<Record<string, string>>;
}
interface Case {
  readonly name: string;
  readonly interval: string;
  readonly input_series: readonly Series[];
  readonly alert_rule_test: readonly {
    alertname: string;
    eval_time: string;
    exp_alerts: ExpectedAlert[];
  }[];
}

const rules: { alert?: string; expr: string }[] = parse(
  textOf('deploy/prometheus-alerts.yml'),
).groups.flatMap((group: { rules: unknown[] }) => group.rules);
const suite: { tests: Case[] } = parse(textOf('deploy/prometheus-alerts.test.yml'));

/** The series of a healthy node. A string is a start and a step in promtool's notation. */
const HEALTHY_NODE = {
  up: 1,
  'replicated_log_info{role="secondary"}': 1,
  process_start_time_seconds: -86_400,
  'nodejs_eventloop_delay_seconds{quantile="0.99"}': 0.01,
  replicated_log_master_known: 1,
  replicated_log_stale: 0,
  replicated_log_read_only: 0,
  'replicated_log_status{status="recovering"}': 0,
  'replicated_log_elections_total{result="won"}': 0,
  // Each would cancel an election of the other cluster.
  'replicated_log_handovers_total{result="done"}': '0+1',
  'replicated_log_handovers_total{result="failed"}': 0,
  replicated_log_quorum_available: 3,
  replicated_log_quorum_required: 2,
  'replicated_log_secondary_status{secondary="s1",status="Unhealthy"}': 0,
  'replicated_log_secondary_lag_entries{secondary="s1"}': 0,
  'replicated_log_secondary_lag_seconds{secondary="s1"}': 0,
  'replicated_log_secondary_different_settings{secondary="s1"}': 0,
  replicated_log_time_ahead_seconds: 0,
  replicated_log_oldest_wait_seconds: 0,
  replicated_log_discarded_entries_total: 0,
  replicated_log_damaged_entries: 0,
  replicated_log_repaired_segments_total: 0,
  replicated_log_size_bytes: 1,
  replicated_log_size_limit_bytes: 1e9,
  replicated_log_full: 0,
  replicated_log_disk_free_bytes: 1e9,
  replicated_log_disk_size_bytes: 1e9,
  replicated_log_disk_full: 0,
  replicated_log_certificate_start_timestamp_seconds: 0,
  replicated_log_certificate_expiry_timestamp_seconds: 1e9,
  'replicated_log_tokens_file_refused{version="33333333"}': 0,
  replicated_log_last_backup_timestamp_seconds: 1,
};

/** Each consumer of a case is busy here, because that suppresses most alerts of consumers. */
const HEALTHY_CONSUMER = {
  replicated_log_consumer_last_pull_age_seconds: 0,
  replicated_log_consumer_in_flight_messages: 1,
  replicated_log_consumer_ready_lag_seconds: 1,
  replicated_log_consumer_lag_seconds: 1,
  replicated_log_consumer_backlog_messages: 1,
  replicated_log_consumer_delayed_messages: 0,
  replicated_log_consumer_dead_letters: 0,
  replicated_log_consumer_paused: 0,
  replicated_log_consumer_stopped: 0,
  replicated_log_consumer_skipped_messages_total: 0,
  replicated_log_consumer_retention_used_ratio: 0,
  replicated_log_consumer_holds_retention: 0,
};

const HEALTHY_READ_MODEL = { replicated_log_read_model_lag_seconds: 0 };

function addLabels(series: string, labels: string): string {
  return series.includes('{') ? series.replace('{', `{${labels},`) : `${series}{${labels}}`;
}

function parseSeconds(duration: string): number {
  const [, h = 0, m = 0, s = 0] = /^(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?$/.exec(duration) as string[];
  return 3600 * Number(h) + 60 * Number(m) + Number(s);
}

function listHealthySeries({ input_series, interval }: Case, seconds: number): Series[] {
  const labels = input_series.flatMap(({ series }) => series.match(/\w+="[^"]*"/g) ?? []);
  const listLabels = (name: string) => [...new Set(labels.filter((one) => one.startsWith(name)))];
  const steps = Math.ceil(seconds / parseSeconds(interval));
  const expand = (table: Record<string, number | string>, target: string) =>
    Object.entries(table).map(([series, value]) => ({
      series: addLabels(series, `job="healthy",${target}`),
      values: `${value}x${steps}`,
    }));
  const instances = listLabels('instance=');
  return [
    ...expand({ 'replicated_log_info{role="master"}': 1 }, 'instance="master"'),
    ...instances.flatMap((instance) => expand(HEALTHY_NODE, instance)),
    ...listLabels('read_model=').flatMap((name) =>
      expand(HEALTHY_READ_MODEL, `${instances[0]},${name}`),
    ),
    ...listLabels('consumer=').flatMap((name) =>
      expand(HEALTHY_CONSUMER, `${instances[0]},${name}`),
    ),
  ];
}

/** The case and its copy, each in jobs of their own, and the healthy cluster. */
function addClusters(test: Case) {
  const suffixes = ['-1', '-2'];
  const moveSeries = ({ series, values }: Series) =>
    suffixes.map((suffix) => {
      const withJob = series.includes('job=') ? series : addLabels(series, 'job="cluster"');
      return { series: withJob.replace(/job="([^"]*)/, `$&${suffix}`), values };
    });
  const moveAlert = ({ exp_labels, exp_annotations }: ExpectedAlert) =>
    suffixes.map((suffix) => {
      const { job = 'cluster' } = exp_labels;
      const description = exp_annotations.description?.replace(
        ` of ${job} `,
        ` of ${job}${suffix} `,
      );
      return {
        exp_labels: { ...exp_labels, job: job + suffix },
        exp_annotations: { ...exp_annotations, description },
      };
    });
  const seconds = Math.max(...test.alert_rule_test.map(({ eval_time }) => parseSeconds(eval_time)));
  return {
    ...test,
    input_series: [...test.input_series.flatMap(moveSeries), ...listHealthySeries(test, seconds)],
    alert_rule_test: test.alert_rule_test.map((check) => ({
      ...check,
      exp_alerts: check.exp_alerts.flatMap(moveAlert),
    })),
    promql_expr_test: [
      {
        expr: `count_over_time(ALERTS{job=~"healthy|"}[${seconds}s])`,
        eval_time: `${seconds}s`,
        exp_samples: [],
      },
    ],
  };
}

describe('with several clusters in one Prometheus', () => {
  for (const test of suite.tests) {
    it(test.name, { skip: withoutPromtool }, (t) => {
      const folder = newDirectory(t);
      // Evaluating the other alerts too would take most of the time.
      const names = test.alert_rule_test.map(({ alertname }) => alertname);
      const own = rules.filter(({ alert }) => alert === undefined || names.includes(alert));
      const groups = [{ name: 'rules', rules: own }];
      writeFileSync(join(folder, 'rules.yml'), JSON.stringify({ groups }));
      const file = { ...suite, rule_files: ['rules.yml'], tests: [addClusters(test)] };
      writeFileSync(join(folder, 'test.yml'), JSON.stringify(file));
      promtool('test', 'rules', join(folder, 'test.yml'));
    });
  }

  it('the healthy cluster has every metric of the rules', () => {
    const healthy = Object.keys({ ...HEALTHY_NODE, ...HEALTHY_CONSUMER, ...HEALTHY_READ_MODEL });
    const names = healthy.map((series) => series.replace(/\{.*/, ''));
    for (const { expr } of rules)
      for (const name of expr.match(/\b(replicated_log|process|nodejs)_\w+/g) ?? [])
        assert(names.includes(name), name);
  });

  it('every aggregation and every match keeps the job', () => {
    // This match asks whether Prometheus knows any node at all.
    const exception = 'unless on () replicated_log:node';
    const dropsJob = /\b(sum|min|max|avg|count|group|vector|scalar) *\(|\b(by|on) *\((?!job\b)/;
    for (const { expr } of rules) assert.doesNotMatch(expr.replace(exception, ''), dropsJob);
  });
});
