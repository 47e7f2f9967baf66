/** Runs the tables of scenarios with one kind of worker, each against a master of its own. */
import { describe, it } from 'node:test';
import { startMaster } from '../../../harness/support/nodes/local.ts';
import type { Adapter } from './adapter.ts';
import { DELAY_SCENARIOS } from './delay-scenarios.ts';
import { Fixture } from './fixture.ts';
import { RATE_SCENARIOS } from './rate-scenarios.ts';
import { REPORT_SCENARIOS } from './report-scenarios.ts';
import { RESET_SCENARIOS } from './reset-scenarios.ts';
import { RESULT_SCENARIOS } from './result-scenarios.ts';
import { SCENARIOS } from './scenarios.ts';

export function describeScenarios(name: string, adapter: Adapter): void {
  describe(name, { concurrency: 3 }, () => {
    for (const scenario of [
      ...SCENARIOS,
      ...DELAY_SCENARIOS,
      ...RATE_SCENARIOS,
      ...REPORT_SCENARIOS,
      ...RESET_SCENARIOS,
      ...RESULT_SCENARIOS,
    ]) {
      it(scenario.name, { skip: scenario.except?.[adapter.kind] ?? false }, async (t) => {
        const master = await startMaster(t, [], scenario.master);
        const fixture = new Fixture(t, adapter, master, scenario.settings);
        await fixture.append(scenario.messages);
        await scenario.run(fixture);
      });
    }
  });
}
