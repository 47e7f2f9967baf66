import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Histogram } from '../../../../src/lib/server/runtime/metrics/histogram.ts';
import { formatMetric } from '../../../../src/lib/server/wire/exposition.ts';

describe('formatMetric', () => {
  it('formats samples with escaped labels', () => {
    const text = formatMetric('b_total', 'counter', 'Two.', [
      [1.5],
      [1, { node: 'x"y\\z\n' }],
      [2, { node: 's2', w: 3 }, '_sum'],
    ]);
    const lines = [
      '# HELP b_total Two.',
      '# TYPE b_total counter',
      'b_total 1.5',
      'b_total{node="x\\"y\\\\z\\n"} 1',
      'b_total_sum{node="s2",w="3"} 2',
    ];
    assert.equal(text, `${lines.join('\n')}\n`);
  });

  it('formats cumulative histogram buckets', () => {
    const histogram = new Histogram();
    for (const seconds of [0.00005, 0.0001, 0.003, 1000]) histogram.observe(seconds);
    const text = formatMetric('h_seconds', 'histogram', 'H.', histogram.samples({ w: 2 }));
    const counts = { '0.0001': 2, '0.0025': 2, '0.005': 3, '60': 3, '+Inf': 4 };
    for (const [le, count] of Object.entries(counts)) {
      assert(text.includes(`\nh_seconds_bucket{w="2",le="${le}"} ${count}\n`), text);
    }
    assert.match(text, /h_seconds_count\{w="2"\} 4/);
    assert.match(text, /h_seconds_sum\{w="2"\} 1000\.003/);
  });
});
