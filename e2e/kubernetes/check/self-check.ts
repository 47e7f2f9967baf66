/** The self-check, on the fixed master and the two secondaries of `deploy/kubernetes`. */
import assert from 'node:assert/strict';
import {
  findCommand,
  findCommands,
  formatImageEntry,
} from '../../../harness/deploy/kubernetes-manual.ts';
import { checkNamedTokens, enableNamedTokens } from './named-tokens.ts';
import type { Scenario } from './scenario.ts';

export const checkFixedMaster: Scenario = async (context) => {
  const { namespace, image, step } = context;
  const append = (message: string, w: number) =>
    namespace.run(`kubectl exec master-0 -- replicated-log append --w ${w} ${message}`);
  const waitForMessages = (pod: string, port: number, expected: string) =>
    namespace.waitFor(`${pod} to show ${expected}`, async () => {
      const { output } = await namespace.try(
        `kubectl exec ${pod} -- replicated-log read --nodes ${port} --read-concern local`,
      );
      return output.trim().replaceAll('\n', ' ') === expected;
    });

  await step('deploy a fixed master, and run health', async () => {
    namespace.edit('kustomization.yaml', 'newTag: latest', formatImageEntry(image));
    namespace.edit('settings.env', /^MAX_LOG_BYTES=.*/m, 'MAX_LOG_BYTES=400000000');
    enableNamedTokens(namespace, '.');
    const output = await namespace.run(findCommands('deployment', 'Kubernetes', 'master-0'));
    assert.match(output, /^ok: appends are possible/m);
    const health = await namespace.run('kubectl exec master-0 -- replicated-log health --json');
    assert.match(health, /"maxLogBytes":400000000\b/);
  });

  await step('the self-check', async () => {
    await namespace.run(`kubectl scale statefulset/secondary --replicas=1
      kubectl wait pod/secondary-2 --for=delete --timeout=5m`);
    await append('Msg1', 1);
    await append('Msg2', 2);
    const third = append('Msg3', 3);
    let isWaiting = true;
    const stopWaiting = () => {
      isWaiting = false;
    };
    third.then(stopWaiting, stopWaiting);
    await waitForMessages('master-0', 8080, 'Msg1 Msg2 Msg3');
    await append('Msg4', 1);
    assert.ok(isWaiting, 'Msg3 did not wait for secondary-2');
    await namespace.run('kubectl scale statefulset/secondary --replicas=2');
    await third;
    await waitForMessages('secondary-2', 8081, 'Msg1 Msg2 Msg3 Msg4');
  });

  await step('replace a secondary', async () => {
    await namespace.run(
      findCommand('runbooks', 'Replace a node', 'kubectl delete pod secondary-2'),
    );
    await waitForMessages('secondary-2', 8081, 'Msg1 Msg2 Msg3 Msg4');
  });

  await checkNamedTokens(context, '.', 'master');

  await step('kubectl describe pod shows why a node has exited with 78', async () => {
    namespace.edit('settings.env', /^MAX_LOG_BYTES=.*/m, 'MAX_LOG_BYTES=much');
    await namespace.run('kubectl apply -k deploy/kubernetes');
    await namespace.waitFor('the message', async () => {
      const { output } = await namespace.try('kubectl describe pod master-0');
      return /Message:.*MAX_LOG_BYTES must.*Exit Code: +78/s.test(output);
    });
  });
};
