/**
 * The fixed-master manifests in deploy/kubernetes are consistent, and nodes accept their
 * configuration.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  containersOf,
  deploy,
  FIXED_MASTER,
  type Resource,
  withoutKustomize,
} from '../../harness/deploy/kustomization.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import {
  readMasterConfig,
  readSecondaryConfig,
} from '../../src/lib/server/runtime/config/config.ts';
import { readMemberConfig } from '../../src/lib/server/runtime/config/member-config.ts';

for (const [name, edit] of Object.entries(FIXED_MASTER)) {
  describe(`deploy/kubernetes, ${name}`, { skip: withoutKustomize }, () => {
    const { all, named, workloads, finds, environmentOf } = deploy('deploy/kubernetes', edit);
    const sets = all('StatefulSet');
    const workload = (name: string) => workloads.find(({ metadata }) => metadata.name === name);
    const isTls = name.includes('TLS');

    it('gives every node a valid configuration', (t) => {
      const { certFile, keyFile } = new Authority(t).issue();
      // Substitute a test certificate for the files in the `tls` volume.
      const files: Record<string, string> = { '/tls/tls.crt': certFile, '/tls/tls.key': keyFile };
      const envOf = (set: string, pod: string) => {
        const values = Object.entries(environmentOf(workload(set), pod));
        return Object.fromEntries(values.map(([name, value]) => [name, files[value] ?? value]));
      };
      const { replicas, ordinals, serviceName } = workload('secondary').spec;
      const pods = Array.from(
        { length: replicas },
        (_, index) => `secondary-${ordinals.start + index}`,
      );
      const master = readMasterConfig(envOf('master', 'master-0'), false);
      assert.deepEqual(
        master.core.secondaries,
        pods.map((id) => ({ id, url: `http${isTls ? 's' : ''}://${id}.${serviceName}:8081` })),
      );
      for (const pod of pods) {
        const { nodeId, tls } = readSecondaryConfig(envOf('secondary', pod), false);
        assert.deepEqual([nodeId, tls !== null], [pod, isTls]);
      }
    });

    it('configures read replicas to join through the master', () => {
      const [{ ports }] = containersOf(workload('reader'));
      const { join, port } = readMemberConfig(environmentOf(workload('reader'), ''), false);
      assert.deepEqual(join, { urls: ['http://master:8080'], advertised: null });
      assert.deepEqual(ports, [{ name: 'http', containerPort: port }]);
    });

    it('has selectors that match the intended pods', () => {
      for (const { metadata, spec } of sets) {
        assert.deepEqual(finds(named('Service', spec.serviceName).spec.selector), [metadata.name]);
      }
      for (const { metadata, spec } of all('Service')) {
        if (metadata.name !== 'readers') assert.equal(finds(spec.selector).length, 1);
        else assert.deepEqual(finds(spec.selector), ['reader', 'secondary']);
      }
      for (const { spec } of all('PodDisruptionBudget')) {
        assert.deepEqual(finds(spec.selector), ['master', 'secondary']);
      }
      const guarded = all('NetworkPolicy').flatMap(({ spec }) => finds(spec.podSelector));
      assert.deepEqual(guarded.sort(), ['master', 'reader', 'secondary']);
    });

    it('allows the required connections between nodes, in both egress and ingress rules', () => {
      const calls = (caller: string) => {
        const { egress } = named('NetworkPolicy', caller).spec;
        const toPods = egress.filter(({ to }: Resource) => to?.[0].podSelector);
        return toPods.map(({ to, ports }: Resource) => {
          const [called = ''] = finds(to[0].podSelector);
          assert.equal(ports[0].port, containersOf(workload(called))[0].ports[0].containerPort);
          const { from } = named('NetworkPolicy', called).spec.ingress[0];
          assert(
            from.some(
              ({ podSelector: selector }: Resource) => selector && finds(selector).includes(caller),
            ),
          );
          return called;
        });
      };
      assert.deepEqual(calls('master'), ['secondary', 'reader']);
      // A secondary repairs its segments from the master and from the other secondaries.
      assert.deepEqual(calls('secondary'), ['master', 'secondary']);
      assert.deepEqual(calls('reader'), ['master']);
    });

    it('uses the PORT of each node in its probes, Service and NetworkPolicy', () => {
      for (const { metadata, spec } of sets) {
        const { ports, env, startupProbe, livenessProbe, readinessProbe } =
          spec.template.spec.containers[0];
        const port = Number(env.find(({ name }: Resource) => name === 'PORT').value);
        assert.deepEqual(ports, [{ name: 'http', containerPort: port }]);
        const scheme = isTls ? { scheme: 'HTTPS' } : {};
        for (const probe of [startupProbe, livenessProbe])
          assert.deepEqual(probe.httpGet, { path: '/livez', port: 'http', ...scheme });
        assert.deepEqual(readinessProbe.httpGet, { path: '/readyz', port: 'http', ...scheme });
        assert.equal(named('NetworkPolicy', metadata.name).spec.ingress[0].ports[0].port, port);
        assert.equal(named('Service', spec.serviceName).spec.ports[0].port, port);
        assert.equal(spec.template.metadata.annotations['prometheus.io/port'], String(port));
      }
    });

    it('has one master, which can resolve secondaries that are not ready', () => {
      const { spec } = named('Service', workload('secondary').spec.serviceName);
      assert.deepEqual([spec.publishNotReadyAddresses, spec.clusterIP], [true, 'None']);
      assert.equal(workload('master').spec.replicas, 1);
    });

    it('gives a node a volume exactly if DATA_DIR is set', () => {
      for (const set of sets) {
        const [{ env, volumeMounts }] = containersOf(set);
        const dataDir = env.find(({ name }: Resource) => name === 'DATA_DIR')?.value;
        const volumeClaims: Resource[] = set.spec.volumeClaimTemplates ?? [];
        // The first volume has the named tokens.
        const volumes = set.spec.template.spec.volumes.slice(1);
        assert.deepEqual(volumes, isTls ? [{ name: 'tls', secret: { secretName: 'tls' } }] : []);
        assert.deepEqual(volumeMounts.slice(1), [
          ...volumeClaims.map(({ metadata }) => ({ name: metadata.name, mountPath: dataDir })),
          ...volumes.map(({ name }: Resource) => ({ name, mountPath: '/tls', readOnly: true })),
        ]);
        assert.equal(dataDir !== undefined, volumeClaims.length === 1);
        assert.equal(volumeClaims.length === 1, name.includes('disks'));
      }
    });
  });
}
