/**
 * `make kubernetes-check`: runs the manual's commands on real pods. Each scenario has a temporary
 * namespace. The cluster needs a default storage class, and 4 GiB of memory for pods.
 *
 *   CONTEXT=name         the context of kubectl; there is no default
 *   IMAGE=name           an image of this checkout that the cluster can run, as after `make image` and
 *                        `kind load docker-image replicated-log`; default: replicated-log
 *   PREVIOUS_IMAGE=name  the image of the previous release; without it, the upgrades are skipped
 *   ONLY=regex           selects scenarios: self-check, failover, upgrade, upgrade-in-memory
 */
import { checkFailover } from './failover.ts';
import { Namespace } from './namespace.ts';
import type { Scenario, ScenarioContext } from './scenario.ts';
import { checkFixedMaster } from './self-check.ts';
import { checkUpgrade } from './upgrade.ts';
import { checkUpgradeInMemory } from './upgrade-in-memory.ts';

const { CONTEXT, IMAGE, PREVIOUS_IMAGE, ONLY = '' } = process.env;
const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'self-check': checkFixedMaster,
  failover: checkFailover,
  upgrade: withPreviousImage(checkUpgrade),
  'upgrade-in-memory': withPreviousImage(checkUpgradeInMemory),
};

function withPreviousImage(
  check: (context: ScenarioContext, previousImage: string) => Promise<void>,
): Scenario {
  return async (context) => {
    if (PREVIOUS_IMAGE) await check(context, PREVIOUS_IMAGE);
    else console.log('    skipped: the upgrade on Kubernetes (PREVIOUS_IMAGE is not set)');
  };
}

function exitWithUsage(problem: string): never {
  console.error(`kubernetes-check: ${problem}`);
  process.exit(2);
}

async function step(name: string, run: () => Promise<unknown>): Promise<void> {
  const startedAt = performance.now();
  console.log(`  ${name}`);
  const result = await run();
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  console.log(`    ok after ${seconds} s${typeof result === 'string' ? `: ${result}` : ''}`);
}

/** Resolves with whether the scenario has passed. */
async function runScenario(context: string, name: string, scenario: Scenario): Promise<boolean> {
  const namespace = new Namespace(context);
  console.log(`${name}, in the namespace ${namespace.name} of ${context}`);
  const interrupted = Promise.race(
    ['SIGINT', 'SIGTERM'].map((signal) => new Promise((resolve) => process.once(signal, resolve))),
  );
  const run = async () => {
    await namespace.create();
    await scenario({ namespace, image: IMAGE || 'replicated-log', step });
    return true;
  };
  try {
    return (await Promise.race([run(), interrupted])) === true;
  } catch (error) {
    console.error(`FAILED: ${(error as Error).stack}\n${await namespace.describe()}`);
    return false;
  } finally {
    await namespace.delete();
  }
}

if (!CONTEXT)
  exitWithUsage(
    'set CONTEXT to one of `kubectl config get-contexts`; the current one is never used',
  );
const selected = Object.entries(SCENARIOS).filter(([name]) => new RegExp(ONLY).test(name));
if (selected.length === 0) exitWithUsage(`ONLY must match one of ${Object.keys(SCENARIOS)}`);
for (const [name, scenario] of selected) {
  if (!(await runScenario(CONTEXT, name, scenario))) process.exit(1);
}
console.log('The Kubernetes check has passed.');
