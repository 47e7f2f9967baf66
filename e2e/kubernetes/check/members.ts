/** The three members of `deploy/kubernetes/failover`, with late DNS and a client that keeps appending. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  findCommand,
  findCommands,
  formatImageEntry,
} from '../../../harness/deploy/kubernetes-manual.ts';
import { textOf } from '../../../harness/manual/pages.ts';
import type { Namespace } from './namespace.ts';

export const PODS = ['node-0', 'node-1', 'node-2'];
export const KUSTOMIZATION = 'failover/kustomization.yaml';
const TOKENS = 'failover/tokens.env';

interface Entry {
  readonly seq: number;
  readonly message: string;
}

/** An append that the writer has printed, with the time of its acknowledgement in ms since 1970. */
interface Acknowledged extends Entry {
  readonly at: number;
}

const parseLines = (text: string) =>
  text.match(/^\{.*\}$/gm)?.map((line) => JSON.parse(line)) ?? [];

export class Members {
  readonly #namespace: Namespace;
  readonly #image: string;
  /** The appends of the writers that have been stopped. */
  readonly #earlier: Acknowledged[] = [];
  #writers = 0;
  #writer: string | null = null;

  /** @param image the image for the writer and the name server */
  constructor(namespace: Namespace, image: string) {
    this.#namespace = namespace;
    this.#image = image;
  }

  /** Deploys the members with this image, and starts the writer. */
  async deploy(image: string): Promise<void> {
    const namespace = this.#namespace;
    namespace.edit(KUSTOMIZATION, 'newTag: latest', formatImageEntry(image));
    const spec = { template: { spec: await this.#startLateDns() } };
    const patch = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'node' }, spec };
    const patches = JSON.stringify([{ patch: JSON.stringify(patch) }]);
    namespace.edit(KUSTOMIZATION, /^labels:/m, `patches: ${patches}\n\nlabels:`);
    const output = await namespace.run(findCommands('deployment', 'Kubernetes', 'node-0'));
    assert.match(output, /^ok: appends are possible/m);
    await this.waitUntilRolledOut();
    await this.startWriter();
  }

  /** Replaces only `CLUSTER_TOKEN`, because the writer keeps its `API_TOKEN`. */
  async applyWithNewToken(): Promise<void> {
    const line = `CLUSTER_TOKEN=${randomBytes(24).toString('hex')}`;
    this.#namespace.edit(TOKENS, /^CLUSTER_TOKEN=.*/m, line);
    await this.#namespace.run(
      findCommand('deployment', 'Deployment', 'deploy/kubernetes/failover'),
    );
  }

  /** Returns the settings with which a pod uses that name server. */
  async #startLateDns() {
    const namespace = this.#namespace;
    const selector = { app: 'late-dns' };
    await this.#startScript('late-dns', 'late-dns.mjs', selector, []);
    const ports = [{ port: 53, targetPort: 5353, protocol: 'UDP' }];
    const metadata = { name: 'late-dns' };
    await namespace.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector, ports },
    });
    const nameservers = [(await namespace.get('service/late-dns')).spec.clusterIP];
    const searches = [`${namespace.name}.svc.cluster.local`];
    const options = [{ name: 'ndots', value: '5' }];
    return { dnsPolicy: 'None', dnsConfig: { nameservers, searches, options } };
  }

  async #startScript(name: string, file: string, labels: object, env: object[]): Promise<void> {
    const args = ['--input-type=module', '-e', textOf(`e2e/kubernetes/check/pods/${file}`)];
    const container = { name, image: this.#image, imagePullPolicy: 'IfNotPresent', args, env };
    const spec = {
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      containers: [container],
    };
    await this.#namespace.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, labels },
      spec,
    });
    await this.#namespace.run(`kubectl wait pod/${name} --for=condition=Ready --timeout=5m`);
  }

  async startWriter(): Promise<void> {
    this.#writers += 1;
    this.#writer = `writer-${this.#writers}`;
    const token = await this.#namespace.run(
      `sed -n 's/^API_TOKEN=//p' deploy/kubernetes/${TOKENS}`,
    );
    const env = [
      { name: 'REPLICATED_LOG_NODES', value: 'http://log:8080' },
      { name: 'API_TOKEN', value: token.trim() },
    ];
    await this.#startScript(this.#writer, 'writer.mjs', { 'replicated-log/client': 'true' }, env);
  }

  async stopWriter(): Promise<void> {
    this.#earlier.push(...(await this.#readWriter()));
    await this.#namespace.run(`kubectl delete pod ${this.#writer}`);
    this.#writer = null;
  }

  async #readWriter(): Promise<Acknowledged[]> {
    if (this.#writer === null) return [];
    const { phase } = (await this.#namespace.get(`pod/${this.#writer}`)).status;
    assert.equal(phase, 'Running', 'the writer has failed');
    return parseLines(await this.#namespace.run(`kubectl logs ${this.#writer}`));
  }

  /** Waits until each member is updated and ready. `rollout status` can end before it notices a deleted pod. */
  async waitUntilRolledOut(): Promise<void> {
    await this.#namespace.run('kubectl rollout status statefulset/node');
    await this.#namespace.waitFor('three ready pods', async () => (await this.countReady()) === 3);
  }

  async countReady(): Promise<number> {
    const { items } = await this.#namespace.get('pods -l app.kubernetes.io/component=node');
    const isReady = ({ metadata, status }: (typeof items)[number]) =>
      !metadata.deletionTimestamp && status.containerStatuses?.[0]?.ready;
    return items.filter(isReady).length;
  }

  /** Runs the `replicated-log` command in a pod, and parses its lines. */
  async command(pod: string, args: string) {
    return parseLines(
      await this.#namespace.run(`kubectl exec ${pod} -- replicated-log ${args} --json`),
    );
  }

  async findMaster(): Promise<string> {
    const [{ nodes }] = await this.command('node-0', 'members');
    return nodes.find(({ role }: { role: string }) => role === 'master').node;
  }

  /** The members that the master lists by IP address. */
  async listByAddress(): Promise<string[]> {
    const [{ nodes }] = await this.command('node-0', 'members');
    const rows: { node: string; url: string }[] = nodes;
    return rows.filter(({ node, url }) => !url.includes(node)).map(({ node }) => node);
  }

  /** Checks that the writer continues, and that every member has each acknowledged append once, at its seq. */
  async assertNothingLost(): Promise<string> {
    const before = (await this.#readWriter()).length;
    const current = await this.#namespace.waitFor('another acknowledged append', async () => {
      const lines = await this.#readWriter();
      return lines.length > before && lines;
    });
    const acknowledged = [...this.#earlier, ...current];
    const last = (current.at(-1) as Acknowledged).seq;
    for (const pod of PODS) {
      const entries = await this.#namespace.waitFor<Entry[]>(`${pod} to catch up`, async () => {
        const read = await this.command(pod, 'read --nodes 8080 --read-concern local');
        return read.length >= last && read;
      });
      const lost = acknowledged.filter(({ seq, message }) => entries[seq - 1]?.message !== message);
      assert.deepEqual(lost, [], `${pod} lacks acknowledged appends`);
      const messages = new Set(entries.map(({ message }) => message));
      assert.equal(messages.size, entries.length, `${pod} has a message twice`);
    }
    const pausesMs = current.map(({ at }, index) => at - (current[index - 1]?.at ?? at));
    const longest = `the writer's longest wait so far was ${Math.max(...pausesMs)} ms`;
    return `all members have the ${acknowledged.length} acknowledged appends; ${longest}`;
  }
}
