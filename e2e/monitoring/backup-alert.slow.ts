/** When `ReplicatedLogBackupOverdue` fires, over weeks. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { promtool, withoutPromtool } from '../../harness/deploy/promtool.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';

const HOUR_SECONDS = 3600;
const ALERT = 'ReplicatedLogBackupOverdue';

const groups: { rules: { alert?: string }[] }[] = parse(
  textOf('deploy/prometheus-alerts.yml'),
).groups;

/** The samples of a node that reports a backup at `hour`, from then on for this many hours. */
function reportBackup(hour: number, hours: number): string {
  return `${hour * HOUR_SECONDS}x${hours - 1}`;
}

/**
 * Defines a test with one sample and one evaluation an hour. That exceeds the five minutes for which
 * Prometheus keeps a series current, so each evaluation is like the first after an outage.
 * @param nodes the samples of each instance, in promtool's notation
 * @param isFiring whether the alert is firing, by hour
 */
function defineCase(
  name: string,
  nodes: Record<string, string>,
  isFiring: Record<number, boolean>,
) {
  it(name, (t) => {
    const test = {
      interval: '1h',
      input_series: Object.entries(nodes).map(([instance, values]) => ({
        series: `replicated_log_last_backup_timestamp_seconds{job="shop",instance="${instance}"}`,
        values,
      })),
      promql_expr_test: Object.entries(isFiring).map(([hour, expected]) => ({
        expr: `count by (job) (ALERTS{alertname="${ALERT}",alertstate="firing"})`,
        eval_time: `${hour}h`,
        exp_samples: expected ? [{ labels: '{job="shop"}', value: 1 }] : [],
      })),
    };
    const folder = newDirectory(t);
    // Evaluating the other alerts too would take most of the time.
    const own = groups.filter(({ rules }) => rules.some(({ alert }) => alert === ALERT));
    writeFileSync(join(folder, 'rules.yml'), JSON.stringify({ groups: own }));
    const suite = { rule_files: ['rules.yml'], evaluation_interval: '1h', tests: [test] };
    writeFileSync(join(folder, 'test.yml'), JSON.stringify(suite));
    promtool('test', 'rules', join(folder, 'test.yml'));
  });
}

describe(ALERT, { skip: withoutPromtool }, () => {
  defineCase(
    'fires two days after the last backup, until the next one',
    { a: `_ ${reportBackup(1, 60)} ${reportBackup(61, 10)}` },
    { 49: false, 51: true, 60: true, 61: false },
  );
  defineCase(
    'keeps firing for 40 days after the series has vanished',
    { a: `_ ${reportBackup(1, 1)} stale` },
    { 49: false, 51: true, [40 * 24]: true },
  );
  defineCase(
    'ignores a 0 after a restart',
    { a: `_ ${reportBackup(1, 5)} 0x100` },
    { 49: false, 51: true, 100: true },
  );
  defineCase(
    'follows the backups to other nodes and replaced pods',
    {
      a: `_ ${reportBackup(1, 200)}`,
      b: `_x40 ${reportBackup(40, 2)} stale`,
      c: `_x80 ${reportBackup(80, 2)} stale`,
    },
    { 60: false, 100: false, 128: false, 130: true },
  );
  defineCase(
    'is not disabled by a clock that was a year ahead',
    { a: `_ ${reportBackup(365 * 24, 1)} stale` },
    { 52: true },
  );
  defineCase('is silent for a cluster without backups', { a: '0x100', b: '_' }, { 100: false });
});
