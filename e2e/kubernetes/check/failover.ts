/** Rolling restarts with late DNS, an eviction, a lost volume, new tokens, and a backup with its restore, all under load. */
import assert from 'node:assert/strict';
import { findCommand } from '../../../harness/deploy/kubernetes-manual.ts';
import { checkBackups } from './backups.ts';
import { Members, PODS } from './members.ts';
import { checkNamedTokens, enableNamedTokens } from './named-tokens.ts';
import type { Namespace } from './namespace.ts';
import type { Scenario } from './scenario.ts';

export const checkFailover: Scenario = async (context) => {
  const { namespace, image, step } = context;
  const members = new Members(namespace, image);

  await step('deploy three members, and run health in one', async () => {
    enableNamedTokens(namespace, 'failover');
    await members.deploy(image);
    const [{ nodes }] = await members.command('node-0', 'health');
    assert.deepEqual(
      nodes.map(({ node }: { node: string }) => node),
      PODS,
    );
  });

  for (const ordinal of ['first', 'second']) {
    await step(`the ${ordinal} rolling restart, with late DNS`, async () => {
      await namespace.run('kubectl rollout restart statefulset/node');
      await members.waitUntilRolledOut();
      const logs = await namespace.run(`for pod in ${PODS.join(' ')}; do kubectl logs $pod; done`);
      assert.match(logs, /node-\d=http:\/\/\d+\./, 'DNS was not late enough to list an IP address');
      return members.assertNothingLost();
    });
  }

  await step('the member list returns to the names', () =>
    namespace.waitFor('the names', async () => (await members.listByAddress()).length === 0),
  );

  await step('evict the master, while the disruption budget protects the others', async () => {
    const master = await members.findMaster();
    await namespace.waitFor(
      'the eviction',
      async () => (await evict(namespace, master)).code === 0,
    );
    const { errors } = await evict(namespace, PODS.find((pod) => pod !== master) as string);
    assert.match(errors, /disruption budget/);
    await members.waitUntilRolledOut();
    return members.assertNothingLost();
  });

  await step("replace the master's volume with an empty one", async () => {
    const master = await members.findMaster();
    const readVolume = async () => (await namespace.get(`pvc/data-${master}`)).spec.volumeName;
    const lostVolume = await readVolume();
    for (const text of ['kubectl delete pvc', 'kubectl delete pod secondary-2']) {
      const command = findCommand('runbooks', 'Replace a node', text);
      await namespace.run(command.replace('secondary-2', master));
    }
    await members.waitUntilRolledOut();
    assert.notEqual(await readVolume(), lostVolume);
    return members.assertNothingLost();
  });

  await step('rotate CLUSTER_TOKEN', async () => {
    await members.applyWithNewToken();
    await namespace.run(findCommand('deployment', 'Update', 'kubectl delete pod -l'));
    await members.waitUntilRolledOut();
    return members.assertNothingLost();
  });

  await checkNamedTokens(context, 'failover', 'log');
  await checkBackups(context, members);
};

/** Evicts one pod, as `kubectl drain` does for each pod of a machine. */
function evict(namespace: Namespace, pod: string) {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod } };
  const path = `/api/v1/namespaces/${namespace.name}/pods/${pod}/eviction`;
  return namespace.try(`kubectl create --raw ${path} -f -`, JSON.stringify(eviction));
}
