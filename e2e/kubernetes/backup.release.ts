/** The manifests that back up and restore on Kubernetes are valid, and their commands work on local nodes. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { waitUntilReady } from '../../harness/backup/busy-application.ts';
import { backUp } from '../../harness/backup/support.ts';
import { findCommands } from '../../harness/deploy/kubernetes-manual.ts';
import {
  containersOf,
  deploy,
  FIXED_MASTER,
  labelsOf,
  type Resource,
  selects,
  withoutKustomize,
} from '../../harness/deploy/kustomization.ts';
import { ROOT, readSection, textOf } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { health, messages, mustAppend } from '../../harness/support/http/client.ts';
import { newMembers, startMembers } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { checkFields, checkValues } from './schemas.ts';

/** Replaces `$(NAME)`, as the kubelet does. */
function expand(text: string, variables: Record<string, string>): string {
  return text.replace(/\$\((\w+)\)/g, (reference, name) => variables[name] ?? reference);
}

/** Enables the CronJob as the comment in kustomization.yaml says. */
function deployWithBackups(folder: string, edit = (text: string) => text) {
  const deployment = deploy(folder, (text) =>
    edit(text).replace(/# Add (\S+) for hourly.*\nresources: \[/, 'resources: [$1, '),
  );
  const cronJob = deployment.named('CronJob', 'backup');
  const job = cronJob.spec.jobTemplate;
  const env: Record<string, string> = {};
  for (const { name, value } of containersOf(job)[0].env) if (value) env[name] = expand(value, env);
  return { ...deployment, cronJob, job, env };
}

/** Runs the manual's commands with a stub for kubectl. Returns the resources and the log id that they create. */
function followSteps(commands: readonly string[]) {
  const stub = `kubectl() { case "$*" in
    'apply -f -') echo ---; cat;;
    'get cronjob backup '*) echo /backup/1;;
    'get job/'*) echo Complete;;
    'create configmap restore '*) echo "# $4";;
  esac; }`;
  const script = [stub, ...commands].join('\n');
  const output = execFileSync('sh', ['-euc', script], { cwd: ROOT, encoding: 'utf8' });
  const resources: Resource[] = parseAllDocuments(output).map((document) => document.toJS());
  const [, LOG_ID = ''] = /--from-literal=LOG_ID=(\S+)/.exec(output) ?? [];
  return { resources, jobs: resources.filter(({ kind }) => kind === 'Job'), LOG_ID };
}

/** Runs a job's command, with a local directory for each of its claims. */
function runJob(t: TestContext, job: Resource, claims: Record<string, string>, variables = {}) {
  const [{ args, volumeMounts }] = containersOf(job);
  const localize = (arg: string) => {
    if (!arg.startsWith('/')) return expand(arg, variables);
    const mount = volumeMounts.find(({ mountPath }: Resource) => arg.startsWith(mountPath));
    const volume = job.spec.template.spec.volumes.find(({ name }: Resource) => name === mount.name);
    return arg.replace(mount.mountPath, claims[volume.persistentVolumeClaim.claimName] as string);
  };
  const { command, env } = programOf('cli');
  const line = [...command, ...args.map(localize)];
  return new CommandRun(t, line, { ...env, ...variables }).succeeded();
}

describe('backups on Kubernetes', { skip: withoutKustomize }, () => {
  const elected = deployWithBackups('deploy/kubernetes/failover');
  const fixed = deployWithBackups('deploy/kubernetes');
  const withTls = deployWithBackups('deploy/kubernetes', FIXED_MASTER['with disks and TLS']);
  const deployments = [elected, fixed, withTls];
  const section = readSection('docs/operate/backups.md', 'Restore on Kubernetes\n');
  const restore = followSteps(section.match(/^ {8}.*/gm) ?? []);
  const over = followSteps(
    ['--replicas=0', 'run_jobs'].map((text) =>
      findCommands('backups', 'Restore over the nodes on Kubernetes', text),
    ),
  );
  const claim = parse(textOf('deploy/kubernetes/backup-claim.yaml'));
  const resources = [
    ...deployments.map(({ cronJob }) => cronJob),
    claim,
    ...restore.resources,
    ...over.resources,
  ];

  it('have manifests that are valid against the Kubernetes schemas', () => checkValues(resources));

  it('have no unknown fields', () => checkFields(resources));

  it('contact every node that can be the master', () => {
    assert.deepEqual(
      deployments.map(({ env }) => env.REPLICATED_LOG_NODES),
      [
        [0, 1, 2].map((index) => `http://node-${index}.nodes:8080`).join(),
        'http://master:8080',
        'https://master:8080',
      ],
    );
  });

  it('trust the CA of the nodes with TLS', () => {
    assert.equal(withTls.env.NODE_EXTRA_CA_CERTS, '/tls/ca.crt');
    assert.equal(containersOf(withTls.job)[0].volumeMounts.at(-1).mountPath, '/tls');
  });

  it('get API_TOKEN from the generated Secret', () => {
    for (const { job, named } of deployments) {
      const token = containersOf(job)[0].env.find(({ name }: Resource) => name === 'API_TOKEN');
      const { name, key } = token.valueFrom.secretKeyRef;
      assert(named('Secret', name).data[key]);
    }
  });

  it('are admitted by every network policy', () => {
    for (const { job, all } of deployments) {
      const admits = ({ podSelector }: Resource) =>
        podSelector && selects(podSelector, labelsOf(job));
      for (const { spec } of all('NetworkPolicy')) assert(spec.ingress[0].from.some(admits));
    }
  });

  it("are restored into claims with the labels of the StatefulSet's own", () => {
    const { matchLabels } = elected.named('StatefulSet', 'node').spec.selector;
    const claims = restore.resources.filter(({ kind }) => kind === 'PersistentVolumeClaim');
    assert.deepEqual(
      claims.map(({ metadata }) => metadata.labels),
      [matchLabels, matchLabels, matchLabels],
    );
  });

  it('are restored into three zones', () => {
    const zones = restore.jobs.flatMap(({ spec }) =>
      Object.values(spec.template.spec.nodeSelector ?? {}),
    );
    assert.equal(new Set(zones).size, 3);
  });

  it("restore a cluster with the commands of the CronJob and of the manual's jobs", async (t) => {
    const source = await startMembers(t);
    await mustAppend(await source.master(), { message: 'Kept' });
    const claims: Record<string, string> = { backup: newDirectory(t) };
    await runJob(t, elected.job, claims, { REPLICATED_LOG_NODES: source.urls.join() });
    await source.stop();

    const restored = await newMembers(t, ['a', 'b', 'c']);
    for (const [index, node] of restored.entries()) claims[`data-node-${index}`] = node.directory;
    await Promise.all(
      restore.jobs.map((job) => runJob(t, job, claims, { LOG_ID: restore.LOG_ID })),
    );
    await Promise.all(restored.map((node) => node.start()));
    for (const node of restored) {
      await waitUntilReady(node);
      assert.deepEqual(await messages(node), ['Kept']);
      assert.equal((await health(node)).logId, restore.LOG_ID);
    }
  });

  it('check every volume before the first job restores over one', () => {
    const options = over.jobs.map((job) => containersOf(job)[0].args.at(-1));
    assert.deepEqual(options, [
      ...Array(3).fill('--dry-run'),
      ...Array(3).fill('--log-id=$(LOG_ID)'),
    ]);
  });

  it("restore over stopped members with the commands of the manual's jobs", async (t) => {
    const cluster = await startMembers(t);
    await mustAppend(await cluster.master(), { message: 'Kept', w: 3 });
    const backup = newDirectory(t);
    await backUp(t, cluster.nodes, `${backup}/clean`);
    await cluster.stop();

    const claims: Record<string, string> = { backup };
    for (const [index, node] of cluster.nodes.entries())
      claims[`data-node-${index}`] = node.directory;
    for (const job of over.jobs) await runJob(t, job, claims, { LOG_ID: over.LOG_ID });
    await Promise.all(cluster.nodes.map((node) => node.start()));
    for (const node of cluster.nodes) {
      await waitUntilReady(node);
      assert.deepEqual(await messages(node), ['Kept']);
      assert.equal((await health(node)).logId, over.LOG_ID);
    }
  });
});
