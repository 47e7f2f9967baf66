/**
 * Runs the scenario that its argument names, and sends the outcome to its parent. Its exit stops the
 * servers, so a scenario that crashes or hangs cannot affect the next one.
 */
import { LoadGenerator } from './measure/load.ts';
import { SCENARIOS } from './scenarios/all.ts';
import type { Scenario } from './scenarios/scenario.ts';
import { settings } from './settings.ts';

const [name, peers = '[]'] = process.argv.slice(2);
const scenario = SCENARIOS.find((each) => each.name === name) as Scenario;

process.on('disconnect', () => process.exit(1));
process.on('uncaughtException', (error) => {
  console.error(error);
  process.send?.({ failure: error.message, outcome: null }, () => process.exit(1));
});
setTimeout(() => {
  throw new Error(`timed out after ${settings.scenarioMs / 1000} s`);
}, settings.scenarioMs);

const outcome = await scenario.run({
  load: new LoadGenerator(),
  peers: new Map(JSON.parse(peers)),
});
process.send?.({ failure: null, outcome }, () => process.exit(0));
