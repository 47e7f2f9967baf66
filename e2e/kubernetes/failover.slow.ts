/**
 * The manifests in deploy/kubernetes/failover are consistent, and members accept their
 * configuration.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { containersOf, deploy, withoutKustomize } from '../../harness/deploy/kustomization.ts';
import { readMemberConfig } from '../../src/lib/server/runtime/config/member-config.ts';

describe('deploy/kubernetes/failover', { skip: withoutKustomize }, () => {
  const { all, named, finds, environmentOf } = deploy('deploy/kubernetes/failover');
  const set = named('StatefulSet', 'node');
  const reader = named('Deployment', 'reader');
  const [node] = containersOf(set);
  const configOf = (pod: string, workload = set) =>
    readMemberConfig(environmentOf(workload, pod), false);

  it('gives every member the same member list, and its own id and volume', () => {
    const { replicas, serviceName, volumeClaimTemplates } = set.spec;
    const pods = Array.from({ length: replicas }, (_, index) => `node-${index}`);
    const expected = pods.map((id) => ({ id, url: `http://${id}.${serviceName}:8080` }));
    for (const pod of pods) {
      const { nodeId, port, dataDir, election } = configOf(pod);
      assert.deepEqual([nodeId, port, dataDir], [pod, 8080, '/data']);
      assert.deepEqual(election.members, expected);
    }
    assert.deepEqual(node.volumeMounts.slice(1), [
      { name: volumeClaimTemplates[0].metadata.name, mountPath: '/data' },
    ]);
  });

  it('gives commands the existing pods as their nodes, and the next two as optional ones', () => {
    const { REPLICATED_LOG_NODES, REPLICATED_LOG_OPTIONAL_NODES } = environmentOf(set, 'node-0');
    const urls = configOf('node-0').election.members.map(({ url }) => url);
    assert.equal(REPLICATED_LOG_NODES, urls.join());
    const optional = ['node-3', 'node-4'].map((pod) => configOf(pod).election.ownUrl);
    assert.equal(REPLICATED_LOG_OPTIONAL_NODES, optional.join());
  });

  it('lets additional pods join, and advertise their own DNS names', () => {
    const { serviceName, replicas } = set.spec;
    const { join, election, nodeId } = configOf(`node-${replicas}`);
    assert.equal(join?.advertised, `http://${nodeId}.${serviceName}:8080`);
    assert.deepEqual([join.urls.length, election.members], [1 + replicas, []]);
    const readerConfig = configOf('', reader);
    assert.deepEqual([readerConfig.port, readerConfig.dataDir], [8080, null]);
    assert.deepEqual(readerConfig.join, { urls: ['http://members:8080'], advertised: null });
    assert.deepEqual(named('Service', 'members').spec.selector, set.spec.selector.matchLabels);
  });

  it('starts members in parallel, and updates them one at a time', () => {
    const { podManagementPolicy, updateStrategy, minReadySeconds, template } = set.spec;
    assert.deepEqual([podManagementPolicy, updateStrategy.type], ['Parallel', 'RollingUpdate']);
    // Otherwise the pods that a token rotation deletes return with the old token.
    assert.equal(updateStrategy.rollingUpdate.partition, 0);
    assert(minReadySeconds > 0);
    // 3 s to transfer leadership, and 5 s to drain pending requests.
    assert(template.spec.terminationGracePeriodSeconds > 8);
    // A rollout waits for each member to be ready, so readiness must not depend on the role.
    assert.deepEqual(node.readinessProbe.httpGet, { path: '/readyz', port: 'http' });
    assert.deepEqual(node.livenessProbe.httpGet, { path: '/livez', port: 'http' });
    // Opening a log of several gigabytes takes minutes.
    assert(node.startupProbe.periodSeconds * node.startupProbe.failureThreshold >= 1800);
    const service = named('Service', set.spec.serviceName);
    assert.deepEqual(
      [service.spec.publishNotReadyAddresses, service.spec.clusterIP],
      [true, 'None'],
    );
  });

  it('has selectors and ports that match the pods', () => {
    for (const workload of [set, reader]) {
      assert.deepEqual(containersOf(workload)[0].ports, [{ name: 'http', containerPort: 8080 }]);
    }
    const reached = all('Service').map(({ metadata, spec }) => [
      metadata.name,
      ...finds(spec.selector),
    ]);
    assert.deepEqual(reached.sort(), [
      ['log', 'node'],
      ['members', 'node'],
      ['nodes', 'node'],
      ['readers', 'reader'],
    ]);
    for (const { spec } of all('Service')) assert.equal(spec.ports[0].port, 8080);
    for (const { spec } of all('PodDisruptionBudget'))
      assert.deepEqual(finds(spec.selector), ['node']);
    const { spec } = named('NetworkPolicy', 'node');
    for (const { podSelector } of [spec, spec.ingress[0].from[0], spec.egress[0].to[0]]) {
      assert.deepEqual(finds(podSelector), ['node', 'reader']);
    }
  });
});
