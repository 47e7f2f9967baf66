/** The manual's steps for named tokens and for an application, on every kind of pod. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { findCommands } from '../../../harness/deploy/kubernetes-manual.ts';
import { formatTokens, NEW_TOKEN, OLD_TOKEN } from '../../../harness/deploy/named-tokens.ts';
import { readSection } from '../../../harness/manual/pages.ts';
import type { Namespace } from './namespace.ts';
import type { ScenarioContext } from './scenario.ts';

const NODES = '-l app.kubernetes.io/name=replicated-log';

/** @param folder `.` or `failover`, before its first `kubectl apply` */
export function enableNamedTokens(namespace: Namespace, folder: string): void {
  namespace.edit(`${folder}/settings.env`, '# TOKENS_FILE=', 'TOKENS_FILE=');
  namespace.edit(`${folder}/tokens.json`, '{}\n', formatTokens(OLD_TOKEN));
}

/** @param service the Service that accepts appends */
export async function checkNamedTokens(
  { namespace, image, step }: ScenarioContext,
  folder: string,
  service: string,
): Promise<void> {
  const apply = () => namespace.run(`kubectl apply -k deploy/kubernetes/${folder}`);
  const scaleReaders = async (count: number) => {
    namespace.edit(`${folder}/kustomization.yaml`, /(?<=name: reader, count: )\d/, `${count}`);
    await apply();
    await namespace.run('kubectl rollout status deployment/reader');
  };

  await step("append with a named token from the manual's pod", async () => {
    const heading = 'Connect an application';
    await namespace.run(`TOKEN=${OLD_TOKEN}\n${findCommands('deployment', heading, 'secret')}`);
    const section = readSection('docs/operate/deployment.md', heading);
    const pod = (section.split(/^```\w*$/m)[1] as string)
      .replace('image: replicated-log', `image: ${image}`)
      .replace('//log:', `//${service}:`);
    await namespace.run('kubectl apply -f -', pod);
    const phase = await namespace.waitFor('the pod to end', async () => {
      const { status } = await namespace.get('pod/billing');
      return ['Succeeded', 'Failed'].includes(status.phase) && status.phase;
    });
    assert.equal(phase, 'Succeeded');
    const [{ metadata }] = (await namespace.get(`pods ${NODES}`)).items;
    const read = `kubectl exec ${metadata.name} -- replicated-log read --json --tags '~by:billing'`;
    assert.match(await namespace.run(read), /"message":"Hello"/);
  });

  await step('revoke that token on all nodes and a read replica, without a restart', async () => {
    await scaleReaders(1);
    const before = await listContainers(namespace);
    const pods = Object.keys(before);
    assert.equal(pods.length, 4);
    for (const pod of pods) assert.equal(await readStatuses(namespace, pod), '200 401', pod);

    namespace.edit(`${folder}/tokens.json`, formatTokens(OLD_TOKEN), formatTokens(NEW_TOKEN));
    await apply();
    for (const pod of pods) {
      const isRevoked = async () => (await readStatuses(namespace, pod)) === '401 200';
      await namespace.waitFor(`${pod} to reload the tokens`, isRevoked);
    }
    assert.deepEqual(await listContainers(namespace), before);

    const loop = findCommands('deployment', 'On Kubernetes', 'replicated-log health');
    const output = await namespace.run(loop);
    const version = hash('sha256', formatTokens(NEW_TOKEN)).slice(0, 8);
    for (const pod of pods) assert.match(output, new RegExp(`^${pod} .* ${version}\\b`, 'm'));
    await scaleReaders(0);
  });
}

/** The container of each pod. A restart changes its id. */
async function listContainers(namespace: Namespace): Promise<Record<string, string>> {
  const { items } = await namespace.get(`pods ${NODES}`);
  return Object.fromEntries(
    items.map(({ metadata, status }: (typeof items)[number]) => [
      metadata.name,
      status.containerStatuses[0].containerID,
    ]),
  );
}

/** The status codes of a read in that pod with the old token, and with the new one. */
async function readStatuses(namespace: Namespace, pod: string): Promise<string> {
  const script = `const url = 'http://localhost:' + process.env.PORT + '/messages?limit=1';
    const read = (token) => fetch(url, { headers: { authorization: 'Bearer ' + token } });
    console.log((await read('${OLD_TOKEN}')).status, (await read('${NEW_TOKEN}')).status);
    process.exit()`;
  return (await namespace.run(`kubectl exec ${pod} -- node -e "${script}"`)).trim();
}
