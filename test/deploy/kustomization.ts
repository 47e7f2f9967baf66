/**
 * Implements the subset of `kubectl kustomize` that deploy/kubernetes uses, so that the manifests
 * can be tested without kubectl. If kubectl is installed, the tests compare both results.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { parse, parseAllDocuments } from 'yaml';

// biome-ignore lint/suspicious/noExplicitAny: parsed YAML is untyped; the schemas validate it
export type Resource = any;

const kubectl = spawnSync('kubectl', ['kustomize', '--help']);
/** The reason to skip comparisons with kubectl; false if it is installed. */
export const withoutKubectl = kubectl.status === 0 ? false : 'kubectl is not installed';

interface Kustomization {
  readonly resources?: string[];
  readonly components?: string[];
  readonly replicas?: { name: string; count: number }[];
  readonly images?: { name: string; newTag: string }[];
  readonly labels?: { pairs: Record<string, string> }[];
  readonly secretGenerator?: { name: string; envs: string[] }[];
  readonly replacements?: unknown[];
  readonly patches?: { target: { kind: string; name?: string }; patch: string }[];
}

const copies = mkdtempSync(`${tmpdir()}/kubernetes-`);
process.once('exit', () => rmSync(copies, { recursive: true }));
export const newFolder = () => mkdtempSync(`${copies}/copy-`);

/** Typical edits that operators make to deploy/kubernetes/kustomization.yaml. */
export const FIXED_MASTER = {
  unmodified: (text: string) => text,
  'with disks, and five secondaries': (text: string) =>
    text.replace('# components: [disk, tls]', 'components: [disk]').replace('count: 2', 'count: 5'),
  'with disks and TLS': (text: string) => text.replace('# components:', 'components:'),
};

/** Builds a copy of the folder, with a tokens.env and an edited kustomization.yaml. */
export function deploy(source: string, edit = (text: string) => text) {
  const folder = newFolder();
  cpSync(source, folder, { recursive: true });
  writeFileSync(`${folder}/tokens.env`, 'CLUSTER_TOKEN=0123456789abcdef\nAPI_TOKEN=a=b\n');
  const file = `${folder}/kustomization.yaml`;
  writeFileSync(file, edit(readFileSync(file, 'utf8')));
  const resources = build(folder);
  const all = (kind: string) => resources.filter((item) => item.kind === kind);
  const named = (kind: string, name: string) =>
    all(kind).find((item) => item.metadata.name === name);
  const workloads = [...all('StatefulSet'), ...all('Deployment')];
  /**
   * The names of the workloads that a selector matches. A Service's selector is a plain label map.
   */
  const finds = (selector: Resource): string[] =>
    workloads
      .filter((item) => selects(selector, labelsOf(item)))
      .map(({ metadata }) => metadata.name);
  return { folder, resources, all, named, workloads, finds };
}

export const labelsOf = (workload: Resource): Record<string, string> =>
  workload.spec.template.metadata.labels;

export function selects(selector: Resource, labels: Record<string, string>): boolean {
  const { matchLabels = selector, matchExpressions = [] } = selector;
  const isMet = ({ key, operator, values }: Resource) =>
    values.includes(labels[key]) === (operator === 'In');
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(isMet)
  );
}

/** The container's environment in the pod with this name, with `$(NAME)` references expanded. */
export function environmentOf(workload: Resource, pod: string): Record<string, string> {
  const values: Record<string, string> = { CLUSTER_TOKEN: '0123456789abcdef' };
  for (const { name, value, valueFrom } of containersOf(workload)[0].env) {
    assert(value !== undefined || valueFrom.fieldRef.fieldPath === 'metadata.name');
    values[name] = (value ?? pod).replace(
      /\$\((\w+)\)/g,
      (_: string, reference: string) => values[reference],
    );
  }
  return values;
}

/** Builds all resources of the folder, which must contain `tokens.env`. */
function build(folder: string): Resource[] {
  const read = (path: string) => readFileSync(`${folder}/${path}`, 'utf8');
  const kustomization: Kustomization = parse(read('kustomization.yaml'));
  const resources: Resource[] = (kustomization.resources ?? []).flatMap((path) =>
    parseAllDocuments(read(path)).map((document) => document.toJS()),
  );
  const named = (kind: string, name: string) =>
    resources.find((item) => item.kind === kind && item.metadata.name === name);
  const components = (kustomization.components ?? []).map(
    (component): Kustomization => parse(read(`${component}/kustomization.yaml`)),
  );
  for (const { target, patch } of [...components, kustomization].flatMap(
    (item) => item.patches ?? [],
  )) {
    const { kind, name } = target;
    const isTarget = (item: Resource) =>
      item.kind === kind && (name === undefined || item.metadata.name === name);
    for (const item of resources.filter(isTarget)) {
      for (const { path, value } of parse(patch)) add(item, path, value);
    }
  }
  for (const { name, count } of kustomization.replicas ?? []) {
    const isTarget = ({ metadata, spec }: Resource) => metadata.name === name && spec?.template;
    for (const item of resources.filter(isTarget)) item.spec.replicas = count;
  }
  for (const { name, newTag } of kustomization.images ?? []) {
    for (const container of resources.flatMap(containersOf)) {
      if (container.image === name) container.image = `${name}:${newTag}`;
    }
  }
  for (const { name, envs } of kustomization.secretGenerator ?? []) {
    const lines = envs.flatMap((path) => read(path).split('\n')).filter((line) => line !== '');
    const data = Object.fromEntries(
      lines.map((line) => {
        const [key = '', ...value] = line.split('=');
        return [key, Buffer.from(value.join('=')).toString('base64')];
      }),
    );
    resources.push({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, type: 'Opaque', data });
  }
  for (const item of resources) {
    for (const { pairs } of kustomization.labels ?? []) {
      item.metadata.labels = { ...item.metadata.labels, ...pairs };
    }
  }
  // The only replacement in the folder; the comparison with kubectl verifies it.
  if (kustomization.replacements !== undefined) {
    const [container] = containersOf(named('StatefulSet', 'master'));
    const count = named('StatefulSet', 'secondary').spec.replicas;
    container.env.find(({ name }: Resource) => name === 'SECONDARY_COUNT').value = String(count);
  }
  return resources;
}

/** Asserts that `kubectl kustomize` builds the same resources. */
export function checkBuild(folder: string, resources: readonly Resource[]): void {
  const { stdout, stderr } = spawnSync('kubectl', ['kustomize', folder], { encoding: 'utf8' });
  // Strip the content hash from the Secret's name.
  const text = stdout.replace(/\btokens-[a-z0-9]{10}\b/g, 'tokens');
  const fromKubectl: Resource[] = parseAllDocuments(text).map((document) => document.toJS());
  assert.equal(fromKubectl.length, resources.length, stderr);
  for (const item of resources) {
    const same = fromKubectl.find(
      (other) => other.kind === item.kind && other.metadata.name === item.metadata.name,
    );
    assert.deepEqual(same, item);
  }
}

export function containersOf(resource: Resource): Resource[] {
  return resource.spec?.template?.spec.containers ?? [];
}

/** Applies a JSON Patch (RFC 6902) "add" or "replace", without checking that the target exists. */
function add(resource: Resource, path: string, value: unknown): void {
  const steps = path
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/'));
  const last = steps.pop() ?? '';
  const parent = steps.reduce((current, step) => current[step], resource);
  if (last === '-') parent.push(structuredClone(value));
  else parent[last] = structuredClone(value);
}
