/** The update of a fixed master in memory by the manual's commands, from nodes that have no `API_TOKEN`. */
import assert from 'node:assert/strict';
import {
  findCommand,
  findCommands,
  formatImageEntry,
} from '../../../harness/deploy/kubernetes-manual.ts';
import type { ScenarioContext } from './scenario.ts';

const PODS = ['master-0', 'secondary-1', 'secondary-2'];

export async function checkUpgradeInMemory(
  { namespace, image, step }: ScenarioContext,
  previousImage: string,
): Promise<void> {
  const listImages = async () => {
    const { items } = await namespace.get(`pods ${PODS.join(' ')}`);
    return items.map(({ spec }: (typeof items)[number]) => spec.containers[0].image);
  };

  await step(`deploy ${previousImage} without API_TOKEN`, async () => {
    namespace.edit('kustomization.yaml', 'newTag: latest', formatImageEntry(previousImage));
    await namespace.run(findCommand('deployment', 'Kubernetes', 'tokens.env'));
    namespace.edit('tokens.env', /^API_TOKEN=.*/m, 'API_TOKEN=\nALLOW_ANONYMOUS=true');
    await namespace.run(`kubectl apply -k deploy/kubernetes
      kubectl rollout status statefulset/secondary
      kubectl rollout status statefulset/master
      kubectl exec master-0 -- replicated-log append Kept`);
  });

  await step('kubectl apply changes nothing while tokens.env lacks API_TOKEN', async () => {
    namespace.edit('kustomization.yaml', formatImageEntry(previousImage), formatImageEntry(image));
    namespace.edit('tokens.env', 'API_TOKEN=\nALLOW_ANONYMOUS=true\n', '');
    const { code, errors } = await namespace.try('kubectl apply -k deploy/kubernetes');
    assert.notEqual(code, 0);
    assert.match(errors, /API_TOKEN.* missing/);
  });

  await step('add API_TOKEN, and update the master last', async () => {
    await namespace.run('echo API_TOKEN=the-token-of-clients >>deploy/kubernetes/tokens.env');
    await namespace.run(findCommands('deployment', 'Update the master last', 'kubectl patch'));
    await namespace.waitFor('the new master', async () => {
      const { output } = await namespace.try('kubectl get pod/master-0 -o json');
      const { spec, status } = JSON.parse(output || '{}');
      return spec?.containers[0].image === image && status.containerStatuses?.[0]?.ready;
    });
    assert.deepEqual(await listImages(), [image, image, image]);
    const read = 'kubectl exec master-0 -- replicated-log read --nodes 8080';
    assert.equal(await namespace.run(read), 'Kept\n');
    const script = "fetch('http://localhost:8080/messages').then((r) => console.log(r.status))";
    assert.equal(await namespace.run(`kubectl exec master-0 -- node -e "${script}"`), '401\n');
  });
}
