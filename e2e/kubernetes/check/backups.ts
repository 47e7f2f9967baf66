/** The manual's steps for the CronJob, for a restore, and for the removal of a secret. */
import assert from 'node:assert/strict';
import { findCommands } from '../../../harness/deploy/kubernetes-manual.ts';
import { KUSTOMIZATION, type Members, PODS } from './members.ts';
import type { Namespace } from './namespace.ts';
import type { ScenarioContext } from './scenario.ts';

const ZONE_LABEL = 'topology.kubernetes.io/zone';
const HOST_LABEL = 'kubernetes.io/hostname';
const SECRET = 'hunter2-of-the-check';
const RANGE = /has seq 1 to \d+/;

const findBackupStep = (text: string) => findCommands('backups', 'Back up on Kubernetes', text);
const findRestoreStep = (text: string) => findCommands('backups', 'Restore on Kubernetes', text);
const findOverStep = (text: string) =>
  findCommands('backups', 'Restore over the nodes on Kubernetes', text);

export async function checkBackups(context: ScenarioContext, members: Members): Promise<void> {
  const { namespace, image, step } = context;
  const backUp = async () => {
    const output = await namespace.run(findBackupStep('manual-backup'));
    assert.match(output, RANGE);
    return output;
  };

  await step('a backup whose pod cannot start fails at its deadline', async () => {
    namespace.edit(KUSTOMIZATION, 'resources: [', 'resources: [backup.yaml, ');
    // A scheduled run would compete for the directory.
    namespace.edit('failover/backup.yaml', /schedule: .*/, 'schedule: "0 0 29 2 *"');
    await namespace.run(`kubectl apply -k deploy/kubernetes/failover
      kubectl create job without-claim --from=cronjob/backup`);
    assert.ok((await namespace.get('job/without-claim')).spec.activeDeadlineSeconds < 3600);
    await namespace.run(`kubectl patch job without-claim -p '{"spec":{"activeDeadlineSeconds":3}}'
      kubectl wait job/without-claim --for=condition=Failed --timeout=2m`);
  });

  await step('back up under load, and continue that backup after the last append', async () => {
    // kind and k3s have no `ReadWriteMany` volumes, so all pods that use this claim run on one machine.
    namespace.edit('backup-claim.yaml', '[ReadWriteMany]', '[ReadWriteOnce]');
    await namespace.run(findBackupStep('backup-claim.yaml'));
    const first = await backUp();
    await members.stopWriter();
    assert.notEqual((await backUp()).match(RANGE)?.[0], first.match(RANGE)?.[0]);
  });

  await step('delete all volumes, and restore the backup', async () => {
    for (const file of ['restore/verify.yaml', 'restore/volume.yaml'])
      namespace.edit(file, 'image: replicated-log', `image: ${image}`);
    const verify = findRestoreStep('verify-backup');
    assert.match(await namespace.run(verify), /^ok: seq 1 to .* last message at 2/m);
    const readLabels = async () => (await namespace.get('pvc/data-node-1')).metadata.labels;
    const labels = await readLabels();
    await namespace.run(findRestoreStep('kubectl scale'));
    const setBackup = verify.match(/backup=.*/)?.[0];
    const restore = findRestoreStep('zone-a').replace(/zone-[abc]/g, await selectZone(namespace));
    const logIds = (await namespace.run(`${setBackup}\n${restore}`)).match(/restored-\d+/g);
    assert.deepEqual([logIds?.length, new Set(logIds).size], [3, 1]);
    assert.deepEqual(await readLabels(), labels);
    namespace.edit('failover/backup.yaml', '/backup/1]', '/backup/2]');
    await namespace.run(findRestoreStep('kubectl apply -k'));
    await members.waitUntilRolledOut();
    assert.equal((await namespace.get('cronjob/backup')).spec.suspend, false);
    await members.startWriter();
    return members.assertNothingLost();
  });

  await step('a second restore would select the backup of the restored log', async () => {
    await backUp();
    assert.match(await namespace.run(findRestoreStep('verify-backup')), /^ok: .* log restored-/m);
  });

  await checkSecretRemoval(context, members, backUp);

  await step("back up into a new directory with the CronJob's line for streams", async () => {
    namespace.edit('failover/backup.yaml', /args: \[backup, .*\n.*\n *# /, '');
    await namespace.run('kubectl apply -k deploy/kubernetes/failover');
    assert.match(await backUp(), /^\/backup\/streams\/2\S+-restored-\d+ has /m);
  });
}

/** Expects a running writer, and backups in /backup/1 and /backup/2. */
async function checkSecretRemoval(
  { namespace, image, step }: ScenarioContext,
  members: Members,
  backUp: () => Promise<string>,
): Promise<void> {
  const backUpClean = findOverStep('--replace');
  // An operator's shell keeps the function.
  const defineSearch = backUpClean.match(/search\(\).*/)?.[0];
  const search = (target: string) => namespace.try(`${defineSearch}\nsearch ${target}`);
  const stopAndRestore = async () => {
    await namespace.run(findOverStep('--replicas=0'));
    return namespace.try(findOverStep('run_jobs'));
  };

  await step('replace a secret in a backup on the claim, under load', async () => {
    await namespace.run('cat > secret.txt', `${SECRET}\n`);
    const [{ seq }] = await members.command('node-0', `append password=${SECRET} --w 3`);
    await backUp();
    await namespace.run(findOverStep('idle-patch.yaml'));
    assert.equal((await namespace.get('cronjob/backup')).spec.suspend, true);
    assert.equal((await namespace.get('job/clean')).spec.activeDeadlineSeconds, undefined);
    for (const target of ['node-1 /data', 'job/clean /backup'])
      assert.match((await search(target)).output, new RegExp(`/log-.*: seq ${seq}$`, 'm'));
    await namespace.run(`edited=$(sed 's/${SECRET}/removed/' edits.ndjson)
      printf '%s\\n' "$edited" > edits.ndjson`);
    assert.match(await namespace.run(backUpClean), RANGE);
    await members.stopWriter();
    assert.match(await namespace.run(backUpClean), RANGE);
  });

  await step('restore over no volume after an append that the backup lacks', async () => {
    namespace.edit('restore/over.yaml', 'image: replicated-log', `image: ${image}`);
    await members.command('node-0', 'append Late --w 3');
    const { code, output } = await stopAndRestore();
    assert.notEqual(code, 0);
    assert.match(output, /which the backup lacks/);
    assert.doesNotMatch(await namespace.run('kubectl get jobs -o name'), /restore-node/);
    await namespace.run(findOverStep('--replicas=3'));
    await members.waitUntilRolledOut();
  });

  await step('complete that backup, and restore it over the volumes', async () => {
    await namespace.run(backUpClean);
    const { code, output, errors } = await stopAndRestore();
    assert.equal(code, 0, output + errors);
    const logIds = output.match(/(?<=log id is now )restored-\d+/g);
    assert.deepEqual([logIds?.length, new Set(logIds).size], [3, 1], output);
    namespace.edit('failover/backup.yaml', '/backup/2]', '/backup/3]');
    await namespace.run(`${defineSearch}\n${findOverStep('kubectl apply -k')}`);
    for (const pod of PODS) {
      const entries = await members.command(pod, 'read --nodes 8080');
      const messages = entries.map(({ message }) => message);
      assert.ok(messages.includes('password=removed') && messages.includes('Late'), pod);
    }
    await members.startWriter();
    return members.assertNothingLost();
  });

  await step('delete the backups that have the secret', async () => {
    await backUp();
    const remove = findOverStep('rmSync').replace('/backup/1', '/backup/1 /backup/2');
    await namespace.run(`${defineSearch}\n${remove}`);
    assert.equal(await namespace.succeeds('kubectl get job clean'), false);
    assert.match(await namespace.run(findRestoreStep('verify-backup')), /^ok: /m);
  });
}

/** The zone of the backup's volume. Without zones it selects the machine, as the manual does for local volumes. */
async function selectZone(namespace: Namespace): Promise<string> {
  const [pod] = (await namespace.get('pods -l job-name=manual-backup')).items;
  const { labels } = (await namespace.get(`node/${pod.spec.nodeName}`)).metadata;
  if (ZONE_LABEL in labels) return labels[ZONE_LABEL];
  namespace.edit('restore/volume.yaml', ZONE_LABEL, HOST_LABEL);
  return labels[HOST_LABEL];
}
