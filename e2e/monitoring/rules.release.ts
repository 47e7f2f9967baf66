/**
 * Prometheus accepts the alerts and the dashboard's queries, and they use only existing metrics.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { APPLICATION_METRIC, promtool, withoutPromtool } from '../../harness/deploy/promtool.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { METRIC_NAMES } from '../../src/lib/server/runtime/metrics/metrics.ts';

interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly annotations: { readonly summary: string; description: string; runbook: string };
}
interface Panel {
  readonly targets: readonly { readonly expr: string }[];
}

const rules: { groups: { rules: Alert[] }[] } = parse(textOf('deploy/prometheus-alerts.yml'));
const alerts = rules.groups.flatMap((group) => group.rules.filter(({ alert }) => alert));
const dashboard: { panels: Panel[]; templating: { list: { name: string }[] } } = JSON.parse(
  textOf('deploy/grafana-dashboard.json'),
);

const allNames: ReadonlySet<string> = new Set(Object.values(METRIC_NAMES).flat());

/** The metric names in a PromQL expression, without histogram suffixes. */
const metricsIn = (expr: string) =>
  expr.match(/\b(?:replicated_log|process|nodejs)_[a-z_]+?(?=(?:_bucket|_sum|_count)?\b)/g) ?? [];

const skip = withoutPromtool;

describe('the alerts', () => {
  it('pass promtool check config', { skip }, () =>
    promtool('check', 'config', 'deploy/prometheus.yml'),
  );

  it('fire when they should', { skip }, () =>
    promtool('test', 'rules', 'deploy/prometheus-alerts.test.yml'),
  );

  it('each have a promtool test', () => {
    const tests = textOf('deploy/prometheus-alerts.test.yml');
    for (const { alert } of alerts) assert(tests.includes(`- name: ${alert}\n`), alert);
  });

  it('use only existing metrics', () => {
    for (const { alert, expr } of alerts) {
      for (const name of metricsIn(expr))
        assert(allNames.has(name) || name === APPLICATION_METRIC, `${alert}: ${name}`);
    }
  });

  it('warn of the size limit before the disk in the Kubernetes manifests', () => {
    const readNumber = (file: string, pattern: RegExp) =>
      Number(pattern.exec(textOf(`deploy/kubernetes/${file}`))?.[1]);
    for (const [node, volume] of [
      ['settings.env', 'disk/kustomization.yaml'],
      ['failover/settings.env', 'failover/node.yaml'],
    ] as const) {
      const logBytes = readNumber(node, /^MAX_LOG_BYTES=(\d+)/m);
      const volumeBytes = readNumber(volume, /storage: (\d+)Gi/) * 2 ** 30;
      // The factor allows for record headers, indexes and partly trimmed segments.
      assert(2 * logBytes < 0.8 * volumeBytes, node);
    }
  });

  it('each have a summary, a description and an existing runbook', () => {
    const headings = textOf('docs/operate/runbooks.md').match(/^#+ .*/gm) ?? [];
    const anchors = headings.map((line) => line.replace(/^#+ /, '').toLowerCase());
    for (const { alert, annotations } of alerts) {
      assert(annotations.summary && annotations.description, alert);
      const [, anchor = ''] = /^docs\/operate\/runbooks\.md#(.+)$/.exec(annotations.runbook) ?? [];
      assert(
        anchors.some((text) => text.replaceAll(' ', '-') === anchor),
        `${alert}: ${anchor}`,
      );
    }
  });
});

describe('the dashboard', () => {
  it('uses only existing metrics, and all of them except read_only', () => {
    const named = dashboard.panels.flatMap((panel) =>
      panel.targets.flatMap(({ expr }) => metricsIn(expr)),
    );
    for (const name of named) assert(allNames.has(name), name);
    const seenElsewhere = ['replicated_log_read_only'];
    assert.deepEqual(
      [...allNames].filter((name) => !named.includes(name)),
      seenElsewhere,
    );
  });

  it('selects one cluster in every query', () => {
    assert(dashboard.templating.list.some(({ name }) => name === 'job'));
    for (const { expr } of dashboard.panels.flatMap(({ targets }) => targets))
      assert.doesNotMatch(expr, /\b(replicated_log|process|nodejs)[_:]\w+\b(?!\{job="\$job")/);
  });

  it('works with a one-minute scrape interval and any job name', { skip }, (t) => {
    // Grafana sets $__rate_interval to four scrape intervals.
    const queries = dashboard.panels.flatMap(({ targets }) =>
      targets.map(({ expr }) =>
        expr.replaceAll('$__rate_interval', '4m').replaceAll('$job', 'pods'),
      ),
    );
    const labels = 'job="pods",instance="a:8080",w="1",le="0.1",result="won",quantile="0.99"';
    const all = queries.flatMap(
      (expr) => expr.match(/\b(replicated_log|process|nodejs)_\w+/g) ?? [],
    );
    const series = [...new Set(all)].map((name) => `${name}{${labels}}`);
    // Unrelated processes export these metrics too.
    series.push('process_cpu_seconds_total{job="pods",instance="of-others:8080"}');
    series.push('process_resident_memory_bytes{job="pods",instance="of-others:8080"}');
    const test = {
      interval: '1m',
      input_series: series.map((name) => ({ series: name, values: '1+0x30' })),
      promql_expr_test: queries.map((expr) => ({
        expr: `count(${expr})`,
        eval_time: '20m30s',
        exp_samples: [{ labels: '{}', value: 1 }],
      })),
    };
    const folder = newDirectory(t);
    writeFileSync(`${folder}/test.yml`, JSON.stringify({ tests: [test] }));
    promtool('test', 'rules', `${folder}/test.yml`);
  });
});
