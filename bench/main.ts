/**
 * `make bench`: runs the scenarios in sequence, prints their tables, and saves the results as JSON.
 * If a scenario fails, the others still run and the exit code is 1.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { endAll } from './measure/cleanup.ts';
import { LoadGenerator } from './measure/load.ts';
import { installLibraries } from './peers/libraries.ts';
import { findPeers, type Peer } from './peers/peers.ts';
import { textTable } from './report/table.ts';
import { describeMachine, type ScenarioResult, saveResults } from './results.ts';
import { SCENARIOS } from './scenarios/all.ts';
import type { Context, Outcome, Scenario } from './scenarios/scenario.ts';
import { settings } from './settings.ts';

function print(text = ''): void {
  process.stdout.write(`${text}\n`);
}

const unknown = settings.only.filter((name) => !SCENARIOS.some((each) => each.name === name));
if (unknown.length > 0) {
  print(`unknown scenario: ${unknown.join(', ')}; available scenarios:`);
  for (const { name, shows } of SCENARIOS) print(`  ${name.padEnd(12)} ${shows}`);
  process.exit(1);
}
const chosen = SCENARIOS.filter(
  ({ name }) => settings.only.length === 0 || settings.only.includes(name),
);
const machine = describeMachine();
const peers = preparePeers();
const libraries = Object.keys(peers).length > 0 ? installLibraries() : {};
print(`${machine.runtime}, ${machine.cores} cores of ${machine.cpu}, ${machine.memoryGiB} GiB`);

const start = performance.now();
const scenarios: ScenarioResult[] = [];
for (const scenario of chosen) scenarios.push(await runScenario(scenario));
const path = saveResults({ machine, isQuick: settings.isQuick, peers, libraries, scenarios });
const failed = scenarios.filter(({ failure }) => failure !== null);
print(`\n${secondsSince(start)} s; results in ${path}`);
if (failed.length > 0) print(`FAILED: ${failed.map(({ name }) => name).join(', ')}`);
process.exit(failed.length > 0 ? 1 : 0);

/** Returns the versions of the peers, and prints which peers are skipped. */
function preparePeers(): Record<string, string> {
  if (!settings.withPeers) return {};
  const { versions, hints } = findPeers();
  for (const hint of hints) print(hint);
  return versions;
}

function secondsSince(start: number): number {
  return Math.round((performance.now() - start) / 1000);
}

async function runScenario(scenario: Scenario): Promise<ScenarioResult> {
  const { name, shows } = scenario;
  print(`\n=== ${name}\n`);
  const begun = performance.now();
  try {
    const outcome = await runWithTimeout(scenario, {
      load: new LoadGenerator(),
      peers: new Map(Object.entries(peers) as [Peer, string][]),
    });
    print(outcome.tables.map(textTable).join('\n'));
    print(`  (${secondsSince(begun)} s)`);
    return { name, shows, failure: null, outcome };
  } catch (error) {
    const failure = error instanceof Error ? error.message : String(error);
    print(`FAILED: ${failure}`);
    return { name, shows, failure, outcome: null };
  } finally {
    await endAll();
  }
}

async function runWithTimeout(scenario: Scenario, context: Context): Promise<Outcome> {
  const timeoutMs = settings.scenarioMs * (scenario.timeoutFactor ?? 1);
  const cancelTimeout = new AbortController();
  const timeout = sleep(timeoutMs, undefined, { signal: cancelTimeout.signal }).then(() => {
    throw new Error(`timed out after ${timeoutMs / 1000} s`);
  });
  try {
    return await Promise.race([scenario.run(context), timeout]);
  } finally {
    cancelTimeout.abort();
    // The aborted timer rejects; that must not count as unhandled.
    timeout.catch(() => {});
  }
}
