/** No setting of a pod is silently ignored, and named tokens change without a restart. */
import assert from 'node:assert/strict';
import { posix } from 'node:path';
import { describe, it } from 'node:test';
import {
  containersOf,
  deploy,
  FIXED_MASTER,
  type Resource,
  TOKENS,
  withoutKustomize,
} from '../../harness/deploy/kustomization.ts';
import { textOf } from '../../harness/manual/pages.ts';

for (const folder of ['deploy/kubernetes', 'deploy/kubernetes/failover']) {
  describe(folder, { skip: withoutKustomize }, () => {
    const edit = FIXED_MASTER['with disks and TLS'];
    const { all, workloads, environmentOf } = deploy(folder, edit, `${TOKENS}RETAIN_MS=45d`);

    it('gives every node the settings of settings.env and of tokens.env', () => {
      for (const workload of workloads) {
        const { MAX_LOG_BYTES, RETAIN_MS } = environmentOf(workload, 'pod-1');
        assert.deepEqual([MAX_LOG_BYTES, RETAIN_MS], ['536870912', '45d']);
      }
    });

    for (const name of ['MAX_LOG_BYTES', 'PORT']) {
      it(`applies nothing if tokens.env repeats ${name}`, () => {
        const error = new RegExp(`illegally repeats the key .${name}`);
        assert.throws(() => deploy(folder, edit, `${TOKENS}${name}=9000`), error);
      });
    }

    it('reserves exactly the variables that a manifest sets', () => {
      const variables = workloads.flatMap(containersOf).flatMap(({ env }) => env);
      const { data } = all('Secret')[0];
      const reserved = Object.keys(data).filter((name) => data[name] === '');
      assert.deepEqual(new Set(reserved), new Set(variables.map(({ name }) => name)));
    });

    it('mounts the directory of TOKENS_FILE in every node, from a ConfigMap with a fixed name', () => {
      const [, path = ''] = /^# TOKENS_FILE=(.*)/m.exec(textOf(`${folder}/settings.env`)) ?? [];
      const { dir, base } = posix.parse(path);
      const [{ metadata, data }] = all('ConfigMap');
      const name = 'named-tokens';
      assert.deepEqual([metadata.name, data], [name, { [base]: '{}\n' }]);
      const findOwn = (items: Resource[]) => items.find((item) => item.name === name);
      for (const workload of workloads) {
        const [{ volumeMounts }] = containersOf(workload);
        assert.deepEqual(findOwn(volumeMounts), { name, mountPath: dir, readOnly: true });
        assert.deepEqual(findOwn(workload.spec.template.spec.volumes).configMap, { name });
      }
    });

    it("copies a node's last output into the status of its pod", () => {
      for (const { terminationMessagePolicy } of workloads.flatMap(containersOf))
        assert.equal(terminationMessagePolicy, 'FallbackToLogsOnError');
    });
  });
}
