/**
 * `make bench`: runs the scenarios in sequence, prints their tables, and saves the results as JSON.
 * If a scenario fails, the others still run and the exit code is 1.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { installLibraries } from './peers/libraries.ts';
import { findPeers } from './peers/peers.ts';
import { textTable } from './report/table.ts';
import { describeMachine, type ScenarioResult, saveResults } from './results.ts';
import { SCENARIOS } from './scenarios/all.ts';
import type { Scenario } from './scenarios/scenario.ts';
import { settings } from './settings.ts';

function print(text = ''): void {
  process.stdout.write(`${text}\n`);
}

const known = SCENARIOS.map(({ name }) => name);
const unknown = settings.only.filter((name) => !known.includes(name));
if (unknown.length > 0) {
  print(`unknown scenario: ${unknown.join(', ')}; available scenarios:`);
  for (const { name, shows } of SCENARIOS) print(`  ${name.padEnd(14)} ${shows}`);
  process.exit(1);
}
const chosen = SCENARIOS.filter(
  ({ name }) => settings.only.length === 0 || settings.only.includes(name),
);
const machine = describeMachine();
const peers = preparePeers();
const libraries = Object.keys(peers).length > 0 ? installLibraries() : {};
print(`${machine.runtime}, ${machine.cores} cores of ${machine.cpu}, ${machine.memoryGiB} GiB`);
const peerVersions = Object.entries(peers).map((pair) => pair.join(' '));
if (peerVersions.length > 0) print(peerVersions.join(', '));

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

async function runScenario({ name, shows }: Scenario): Promise<ScenarioResult> {
  print(`\n=== ${name}\n`);
  const begun = performance.now();
  const script = new URL('scenario-process.ts', import.meta.url);
  const args = [name, JSON.stringify(Object.entries(peers))];
  const child = fork(script, args);
  let result: ScenarioResult = { name, shows, failure: 'its process has exited', outcome: null };
  child.once('message', (report: Partial<ScenarioResult>) => {
    result = { ...result, ...report };
  });
  await once(child, 'close');
  print(result.outcome?.tables.map(textTable).join('\n') ?? `FAILED: ${result.failure}`);
  print(`  (${secondsSince(begun)} s)`);
  return result;
}
