/** The rolling update of the three members by the manual's command, while a client appends. */
import assert from 'node:assert/strict';
import { findCommand } from '../../../harness/deploy/kubernetes-manual.ts';
import { Members, PODS } from './members.ts';
import type { Namespace } from './namespace.ts';
import type { ScenarioContext } from './scenario.ts';

export async function checkUpgrade(
  { namespace, image, step }: ScenarioContext,
  previousImage: string,
): Promise<void> {
  const members = new Members(namespace, image);

  await step(`deploy ${previousImage}, and replace two pods with late DNS`, async () => {
    await members.deploy(previousImage);
    await replaceSecondaries(namespace, members);
    return members.assertNothingLost();
  });

  await step('the rolling update completes', async () => {
    await namespace.run(withImage(findCommand('deployment', 'Update', 'kubectl set image'), image));
    await waitUntilUpgraded(namespace, members, image);
    return members.assertNothingLost();
  });
}

function withImage(commands: string, image: string): string {
  return commands.replace('replicated-log:2', image);
}

/** Makes the first pod the master, and deletes the others in turn. */
async function replaceSecondaries(namespace: Namespace, members: Members): Promise<void> {
  const [first, ...others] = PODS as [string, ...string[]];
  for (const pod of others) {
    if ((await members.findMaster()) !== first) await members.command(first, `handover ${first}`);
    await namespace.run(`kubectl delete pod ${pod}`);
    await members.waitUntilRolledOut();
  }
}

async function waitUntilUpgraded(
  namespace: Namespace,
  members: Members,
  image: string,
): Promise<void> {
  await members.waitUntilRolledOut();
  const { items } = await namespace.get('pods -l app.kubernetes.io/component=node');
  for (const { spec } of items) assert.equal(spec.containers[0].image, image);
  await namespace.waitFor('the names', async () => (await members.listByAddress()).length === 0);
}
