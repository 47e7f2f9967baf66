/**
 * Checks the documented kubectl commands for upgrading deploy/kubernetes from an earlier release.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import {
  containersOf,
  deploy,
  labelsOf,
  newFolder,
  type Resource,
  selects,
  withoutKustomize,
} from '../../harness/deploy/kustomization.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { extract, missingHistory, RELEASED, RELEASES } from '../../harness/releases/history.ts';

const OLDEST_MANIFESTS = 'Kubernetes manifests of 70c6cdc';

/** The resources that the folder builds in this release. */
function builtBy(release: string, folder: string): Resource[] {
  const to = newFolder();
  extract(release, [folder], to);
  return deploy(join(to, folder)).resources;
}

/** The remaining arguments of the command under `heading` that starts with `prefix`. */
function documentedArgs(heading: string, prefix: string): string[] {
  const lines = readSection('docs/operate/upgrading-older-releases.md', heading).split('\n');
  const line = lines.find((text) => text.trim().startsWith(prefix));
  assert(line, prefix);
  return line.trim().slice(prefix.length).trim().split(/[ =,]/);
}

const named = (resources: Resource[], kind: string, name: string) =>
  resources.find((resource) => resource.kind === kind && resource.metadata.name === name);

/** The mutable fields of a StatefulSet's spec. */
const MUTABLE_FIELDS = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
];

const skip = missingHistory || withoutKustomize;

describe('upgrading deploy/kubernetes from an earlier release', { skip }, () => {
  it('deletes exactly the StatefulSets whose immutable fields have changed', () => {
    const immutableFields = ({ spec }: Resource) =>
      Object.fromEntries(Object.entries(spec).filter(([field]) => !MUTABLE_FIELDS.includes(field)));
    const changed = new Set<string>();
    for (const folder of ['deploy/kubernetes', 'deploy/kubernetes/failover']) {
      const after = deploy(folder).resources;
      for (const before of RELEASES.flatMap((release) => builtBy(release, folder))) {
        const { kind, metadata } = before;
        const same = kind === 'StatefulSet' && named(after, kind, metadata.name);
        if (same && !isDeepStrictEqual(immutableFields(same), immutableFields(before)))
          changed.add(metadata.name);
      }
    }
    const [name, option] = documentedArgs('From 80aa89c', 'kubectl delete statefulset');
    assert.deepEqual([[...changed], option], [[name], '--cascade']);
  });

  it('labels the old pods so that the `readers` Service selects only secondaries', () => {
    const before = builtBy(RELEASED, 'deploy/kubernetes');
    const readers = deploy('deploy/kubernetes').named('Service', 'readers');
    const [key = '', value = '', label = '', labelValue = ''] = documentedArgs(
      OLDEST_MANIFESTS,
      'kubectl label pods -l',
    );
    for (const set of before.filter(({ kind }) => kind === 'StatefulSet')) {
      const labels = labelsOf(set);
      const labelled = labels[key] === value ? { ...labels, [label]: labelValue } : labels;
      assert.equal(selects(readers.spec.selector, labelled), set.metadata.name === 'secondary');
    }
  });

  it('sets the image of the right container, and deletes exactly the obsolete resources', () => {
    const before = builtBy(RELEASED, 'deploy/kubernetes/failover');
    const after = deploy('deploy/kubernetes/failover').resources;
    const [, set = '', container] = documentedArgs(OLDEST_MANIFESTS, 'kubectl set image').flatMap(
      (word) => word.split('/'),
    );
    assert.equal(containersOf(named(before, 'StatefulSet', set))[0].name, container);
    const obsolete = before.filter(({ kind, metadata }) => !named(after, kind, metadata.name));
    const deleted = documentedArgs(OLDEST_MANIFESTS, 'kubectl delete deployment,');
    const name = deleted.pop();
    assert.deepEqual(
      obsolete.map(({ kind, metadata }) => [kind.toLowerCase(), metadata.name]).sort(),
      ['deployment', ...deleted].map((kind) => [kind, name]).sort(),
    );
  });
});
