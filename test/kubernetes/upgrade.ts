/** The upgrade from 0.7.0, whose members reject a restarted one while they list two by IP address. */
import assert from 'node:assert/strict';
import { findCommand, findCommands } from './manual.ts';
import { Members, PODS } from './members.ts';
import type { ScenarioContext } from './scenario.ts';

/** @param oldImage the image of 0.7.0 */
export async function checkUpgrade(
  { namespace, image, step }: ScenarioContext,
  oldImage: string,
): Promise<void> {
  const members = new Members(namespace, image);
  const withImage = (commands: string) => commands.replace('replicated-log:2', image);

  await step('deploy 0.7.0, and replace two pods with late DNS', async () => {
    // As in the manifest of 0.7.0.
    namespace.edit('failover/node.yaml', ', rollingUpdate: { partition: 0 }', '');
    await members.deploy(oldImage);
    const [first, ...others] = PODS as [string, ...string[]];
    for (const pod of others) {
      if ((await members.findMaster()) !== first) await members.command(first, `handover ${first}`);
      await namespace.run(`kubectl delete pod ${pod}`);
      await namespace.waitFor(`the address of ${pod}`, async () =>
        (await members.listByAddress()).includes(pod),
      );
      await members.waitUntilRolledOut();
    }
  });

  await step('the rolling update stalls', async () => {
    await namespace.run(withImage(findCommand('deployment', 'Update', 'kubectl set image')));
    await namespace.waitFor('the rejection', () =>
      namespace.succeeds('kubectl logs node-2 | grep other-cluster'),
    );
  });

  await step('the upgrade steps complete it', async () => {
    await namespace.run(withImage(findCommands('upgrading', 'Members on Kubernetes', 'set image')));
    await members.waitUntilRolledOut();
    const { items } = await namespace.get('pods -l app.kubernetes.io/component=node');
    for (const { spec } of items) assert.equal(spec.containers[0].image, image);
    await namespace.waitFor('the names', async () => (await members.listByAddress()).length === 0);
    return members.assertNothingLost();
  });
}
