/**
 * Validates Kubernetes resources: values must match the schemas, and unknown fields are rejected.
 */
import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { newFolder, type Resource } from '../../harness/deploy/kustomization.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { compile } from '../../harness/releases/compiler.ts';

export async function checkValues(resources: readonly Resource[]): Promise<void> {
  for (const resource of resources) {
    const models = await import(`kubernetes-models/${resource.apiVersion}`);
    assert.doesNotThrow(() => new models[resource.kind](resource).validate(), `${resource.kind}`);
  }
}

/**
 * Rejects unknown fields by type checking: the schemas allow them, but the generated types do not.
 */
export function checkFields(resources: readonly Resource[]): void {
  const lines = resources.map(
    (resource, index) =>
      `import type { I${resource.kind} as T${index} } from 'kubernetes-models/${resource.apiVersion}';\n` +
      `export const r${index}: T${index} = ${JSON.stringify(resource)};`,
  );
  const project = newFolder();
  symlinkSync(`${ROOT}node_modules`, `${project}/node_modules`);
  writeFileSync(`${project}/package.json`, '{"type":"module"}');
  writeFileSync(`${project}/all.ts`, lines.join('\n'));
  const options = { noEmit: true, module: 'nodenext', moduleResolution: 'nodenext' };
  assert.deepEqual(compile(project, ['all.ts'], options), []);
}
