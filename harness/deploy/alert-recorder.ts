/**
 * Records scrapes of real nodes, and has promtool evaluate the supplied alert rules on them. Each
 * scrape counts as one minute, however long the test took. Durations that nodes report, such as a
 * lag in seconds, are not scaled.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { ROOT, textOf } from '../manual/pages.ts';
import { newDirectory } from '../support/directory.ts';
import type { HasUrl } from '../support/http/client.ts';
import { DEADLINE_MS } from '../support/wait.ts';

const RULES_FILE = 'deploy/prometheus-alerts.yml';
const WORDS_IN_RULES = new Set(textOf(RULES_FILE).match(/\w+/g));
/** This metric measures the load on the test machine, so it is not recorded. */
const EVENT_LOOP_DELAY = 'nodejs_eventloop_delay_seconds';
const IS_TIMESTAMP = /_(time|timestamp)_seconds$/;

export interface FiredAlert {
  readonly name: string;
  /** Such as `instance`, `consumer` and `severity`. */
  readonly labels: Readonly<Record<string, string>>;
  /** The indexes of the first and the last scrape at which the alert was firing. */
  readonly first: number;
  readonly last: number;
}

export class AlertRecorder {
  readonly #directory: string;
  readonly #headers: Record<string, string>;
  /** For each scrape, the values by series. */
  readonly #scrapes: Map<string, number>[] = [];
  readonly #simulatedTimes = new Map<number, number>();

  /** @param token the `API_TOKEN` of the nodes */
  constructor(t: TestContext, token?: string) {
    this.#directory = newDirectory(t);
    this.#headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /** The number of scrapes so far. An alert with a lower `first` has fired before this moment. */
  get count(): number {
    return this.#scrapes.length;
  }

  /** Records one minute. A node that returns no metrics is recorded as down. */
  async scrape(...nodes: HasUrl[]): Promise<void> {
    const samples = await Promise.all(nodes.map((node) => this.#readSamples(node)));
    this.#scrapes.push(new Map(samples.flat()));
  }

  /** Returns the alerts that have fired, the earliest first. Blocks while promtool runs. */
  evaluate(): FiredAlert[] {
    assert(
      this.#scrapes.some((scrape) => [...scrape.keys()].some((name) => !name.startsWith('up{'))),
      'no scrape has returned metrics',
    );
    const minutes = `(timestamp(ALERTS{alertstate="firing"}) / 60)[${this.count}m:1m]`;
    // One query returns both indexes, as the digits of a number in base `count`.
    const samples = this.#query(
      `min_over_time(${minutes}) * ${this.count} + max_over_time(${minutes})`,
    );
    return samples
      .map(({ labels, value }) => ({
        name: labels.alertname as string,
        labels,
        first: Math.floor(value / this.count),
        last: value % this.count,
      }))
      .sort((a, b) => a.first - b.first || a.name.localeCompare(b.name));
  }

  async #readSamples({ url }: HasUrl): Promise<[string, number][]> {
    const target = `job="replicated-log",instance="${new URL(url).host}"`;
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const page = await fetch(`${url}/metrics`, { headers: this.#headers, signal })
      .then((response) => (response.ok ? response.text() : ''))
      .catch(() => '');
    const samples: [string, number][] = [[`up{${target}}`, Number(page !== '')]];
    for (const [, name = '', labels = '', text] of page.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      if (!WORDS_IN_RULES.has(name) || name === EVENT_LOOP_DELAY) continue;
      const value = IS_TIMESTAMP.test(name) ? this.#toSimulatedTime(Number(text)) : Number(text);
      samples.push([`${name}{${target},${labels}}`, value]);
    }
    return samples;
  }

  /** promtool's clock starts at 0. A timestamp keeps its distance from the scrape that first had it. */
  #toSimulatedTime(seconds: number): number {
    const simulated =
      this.#simulatedTimes.get(seconds) ?? seconds - Date.now() / 1000 + 60 * this.count;
    this.#simulatedTimes.set(seconds, simulated);
    return simulated;
  }

  /** promtool prints the result of a query only if it is unexpected, so this expects an empty one. */
  #query(expr: string): { labels: Record<string, string>; value: number }[] {
    const allSeries = new Set(this.#scrapes.flatMap((scrape) => [...scrape.keys()]));
    const test = {
      interval: '1m',
      input_series: [...allSeries].map((series) => ({
        series,
        values: this.#scrapes.map((scrape) => scrape.get(series) ?? 'stale').join(' '),
      })),
      promql_expr_test: [{ expr, eval_time: `${this.count - 1}m`, exp_samples: [] }],
    };
    const file = join(this.#directory, 'test.yml');
    const rules = { rule_files: [join(ROOT, RULES_FILE)], evaluation_interval: '1m' };
    writeFileSync(file, JSON.stringify({ ...rules, tests: [test] }));
    const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file]);
    const output = `${stdout}${stderr}`;
    const [, result = ''] = output.split('got:');
    const samples = [...result.matchAll(/\{(.*?)\} ([\d.E+]+)/g)];
    assert(status === 0 || samples.length > 0, output);
    return samples.map(([, labels = '', value]) => ({
      labels: Object.fromEntries([...labels.matchAll(/(\w+)="(.*?)"/g)].map(([, ...pair]) => pair)),
      value: Number(value),
    }));
  }
}
