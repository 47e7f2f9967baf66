/**
 * Checks every variant of deploy/kubernetes against the Kubernetes schemas and recommended
 * practices.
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
import { checkFields, checkValues } from './schemas.ts';

/** Shutdown time: a master first transfers leadership, then every node drains pending requests. */
const HANDOVER_SECONDS = 3;
const DRAIN_SECONDS = 5;
/** The default `terminationGracePeriodSeconds`. */
const GRACE_SECONDS = 30;

/** The memory that a node requests apart from its log. */
const PROCESS_BYTES = 256 * 2 ** 20;
/** The worst case for a log in memory, from docs/operate/capacity.md. */
const MEMORY_PER_LOG_BYTE = 2;

/** Parses a Kubernetes quantity in `Mi` or `Gi`. */
function parseBytes(quantity: string): number {
  assert.match(quantity, /^\d+[MG]i$/);
  return Number.parseInt(quantity, 10) * 2 ** (quantity.endsWith('Gi') ? 30 : 20);
}

const DEPLOYMENTS = [
  ...Object.entries(FIXED_MASTER).map(([variant, edit]) => ({
    variant,
    render: () => deploy('deploy/kubernetes', edit),
  })),
  { variant: 'failover', render: () => deploy('deploy/kubernetes/failover') },
];

for (const { variant, render } of DEPLOYMENTS) {
  describe(`deploy/kubernetes, ${variant}`, { skip: withoutKustomize }, () => {
    const { resources, all, named, workloads, finds, environmentOf } = render();

    it('is valid against the Kubernetes schemas', () => checkValues(resources));

    it('has no unknown fields', () => checkFields(resources));

    it('has workloads that select their own pods, reference the Secret, and run unprivileged', () => {
      for (const workload of workloads) {
        const [{ envFrom, securityContext }] = containersOf(workload);
        assert.deepEqual(finds(workload.spec.selector), [workload.metadata.name]);
        assert(named('Secret', envFrom[0].secretRef.name));
        const pod = workload.spec.template.spec;
        assert.deepEqual(
          [pod.securityContext.runAsNonRoot, pod.automountServiceAccountToken],
          [true, false],
        );
        assert.deepEqual(securityContext, {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        });
      }
    });

    it('requests memory for a full log exactly in the pods without a disk', () => {
      const environments = workloads.map((workload) => environmentOf(workload, 'pod-1'));
      const logBytes = Math.max(...environments.map((env) => Number(env.MAX_LOG_BYTES ?? 0)));
      assert(logBytes > 0);
      for (const workload of workloads) {
        const { requests, limits } = containersOf(workload)[0].resources;
        const hasDisk = 'DATA_DIR' in environmentOf(workload, 'pod-1');
        const expected = PROCESS_BYTES + (hasDisk ? 0 : MEMORY_PER_LOG_BYTE * logBytes);
        assert.equal(parseBytes(requests.memory), expected, workload.metadata.name);
        assert(expected <= parseBytes(limits.memory), workload.metadata.name);
      }
    });

    it('allows DNS egress to any destination on ports 53 and 5353', () => {
      const egressPolicies = all('NetworkPolicy').filter(({ spec }) => spec.egress !== undefined);
      assert(egressPolicies.length > 0);
      for (const { metadata, spec } of egressPolicies) {
        const toAnywhere = spec.egress.filter(({ to }: Resource) => to === undefined);
        const ports = toAnywhere.flatMap((rule: Resource) => rule.ports);
        assert.deepEqual(
          ports.map(({ port, protocol = 'TCP' }: Resource) => `${port} ${protocol}`).sort(),
          ['53 TCP', '53 UDP', '5353 TCP', '5353 UDP'],
          metadata.name,
        );
      }
    });

    it('sets imagePullPolicy to IfNotPresent, so that local images work', () => {
      for (const { imagePullPolicy } of workloads.flatMap(containersOf)) {
        assert.equal(imagePullPolicy, 'IfNotPresent');
      }
    });

    it('replaces pods that never became ready when their template is fixed', () => {
      for (const { metadata, spec } of all('StatefulSet')) {
        assert.equal(spec.podManagementPolicy, 'Parallel', metadata.name);
      }
    });

    it('has a preStop delay, and a grace period that also covers the shutdown', () => {
      const balanced = all('Service').filter(
        ({ spec }) => spec.clusterIP !== 'None' && !spec.publishNotReadyAddresses,
      );
      const names = balanced.flatMap(({ spec }) => finds(spec.selector));
      const behind = workloads.filter(({ metadata }) => names.includes(metadata.name));
      assert.equal(behind.length, 2);
      for (const workload of behind) {
        const { terminationGracePeriodSeconds: grace = GRACE_SECONDS } =
          workload.spec.template.spec;
        const [{ args, lifecycle }] = containersOf(workload);
        const { seconds } = lifecycle.preStop.sleep;
        assert(seconds >= 5);
        const stop = DRAIN_SECONDS + (args[0] === 'master' ? HANDOVER_SECONDS : 0);
        assert(grace > seconds + stop, workload.metadata.name);
      }
    });

    it('points REPLICATED_LOG_NODES in each pod at existing Services', () => {
      for (const workload of workloads) {
        for (const url of (environmentOf(workload, 'pod-1').REPLICATED_LOG_NODES ?? '').split(
          ',',
        )) {
          const { hostname, port } = new URL(url);
          if (hostname === 'localhost') continue;
          const service = named('Service', hostname.replace(/.*\./, ''));
          assert.equal(
            service?.spec.ports[0].port,
            Number(port),
            `${workload.metadata.name}: ${url}`,
          );
        }
      }
    });
  });
}
