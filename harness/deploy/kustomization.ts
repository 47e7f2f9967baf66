/** Renders the Kubernetes manifests with kustomize, and looks up resources in the result. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { parseAllDocuments } from 'yaml';

// biome-ignore lint/suspicious/noExplicitAny: parsed YAML is untyped; the schemas validate it
export type Resource = any;

const TOOLS = [
  { program: 'kustomize', build: 'build', version: ['version'] },
  { program: 'kubectl', build: 'kustomize', version: ['version', '--client'] },
];
/** Matches either tool's report of kustomize 5 or later. */
const RECENT_VERSION = /^(Kustomize Version: )?v?[5-9]\./m;
const TOOL_OPTIONS = {
  encoding: 'utf8',
  env: { ...process.env, KUBECONFIG: 'harness/deploy/no-cluster.kubeconfig' },
} as const;

const tool = TOOLS.find(({ program, version }) =>
  RECENT_VERSION.test(spawnSync(program, version, TOOL_OPTIONS).stdout ?? ''),
);
/** The reason to skip the tests that call `deploy`; false if they can run. */
export const withoutKustomize =
  tool === undefined && 'kustomize 5 is not installed, by itself or in kubectl';

const copies = mkdtempSync(`${tmpdir()}/kubernetes-`);
process.once('exit', () => rmSync(copies, { recursive: true }));
export const newFolder = () => mkdtempSync(`${copies}/copy-`);

/** Typical edits that operators make to deploy/kubernetes/kustomization.yaml. */
export const FIXED_MASTER = {
  unmodified: (text: string) => text,
  'with disks, and five secondaries': (text: string) =>
    text.replace('# components: [disk, tls]', 'components: [disk]').replace('count: 2', 'count: 5'),
  'with TLS': (text: string) => text.replace('# components: [disk, tls]', 'components: [tls]'),
  'with disks and TLS': (text: string) => text.replace('# components:', 'components:'),
};

export const TOKENS = 'CLUSTER_TOKEN=0123456789abcdef\nAPI_TOKEN=the=token-of-clients\n';

/** Builds a copy of the folder, with a tokens.env and an edited kustomization.yaml. */
export function deploy(source: string, edit = (text: string) => text, tokens = TOKENS) {
  const folder = newFolder();
  cpSync(source, folder, { recursive: true });
  writeFileSync(`${folder}/tokens.env`, tokens);
  const file = `${folder}/kustomization.yaml`;
  writeFileSync(file, edit(readFileSync(file, 'utf8')));
  const resources = build(folder);
  const all = (kind: string) => resources.filter((item) => item.kind === kind);
  const named = (kind: string, name: string) =>
    all(kind).find((item) => item.metadata.name === name);
  const workloads = [...all('StatefulSet'), ...all('Deployment')];
  /**
   * The sorted names of the workloads that a selector matches. A Service's selector is a plain label
   * map.
   */
  const finds = (selector: Resource): string[] =>
    workloads
      .filter((item) => selects(selector, labelsOf(item)))
      .map(({ metadata }) => metadata.name)
      .sort();
  /** The container's environment in the pod with this name: its Secret, and then its `env`. */
  const environmentOf = (workload: Resource, pod: string) => {
    const [{ envFrom, env }] = containersOf(workload);
    const secret = Object.entries<string>(named('Secret', envFrom[0].secretRef.name).data);
    const decoded = secret.map(([name, value]) => [name, atob(value)]);
    return expandEnvironment(Object.fromEntries(decoded.filter(([, value]) => value)), env, pod);
  };
  return { resources, all, named, workloads, finds, environmentOf };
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

/** Adds a container's `env` to `values`, with `$(NAME)` references expanded. */
function expandEnvironment(values: Record<string, string>, env: Resource[], pod: string) {
  for (const { name, value, valueFrom } of env) {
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
  assert(tool, `${withoutKustomize}`);
  const text = execFileSync(tool.program, [tool.build, folder], { ...TOOL_OPTIONS, stdio: 'pipe' });
  return parseAllDocuments(text).map((document) => document.toJS());
}

export function containersOf(resource: Resource): Resource[] {
  return resource.spec?.template?.spec.containers ?? [];
}
