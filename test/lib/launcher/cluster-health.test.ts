import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Health } from '../../../src/client.ts';
import {
  findAgreedMaster,
  isElectedClusterHealthy,
} from '../../../src/lib/launcher/cluster-health.ts';

function report(nodeId: string, role: string, fields: object = {}): Health {
  return { nodeId, role, status: 'ok', complete: true, master: { id: 'a' }, ...fields } as Health;
}

const master = report('a', 'master');
const fullMaster = (status: string) =>
  report('a', 'master', { status: 'degraded', logFull: {}, secondaries: [{ status }] });
const secondary = report('b', 'secondary');

describe('a cluster of two members', () => {
  const cases: [name: string, reports: Health[], hasMaster: boolean, isHealthy: boolean][] = [
    ['that agree and are complete', [master, secondary], true, true],
    ['of which one does not respond', [master], true, false],
    [
      'of which one is incomplete',
      [master, report('b', 'secondary', { complete: false })],
      true,
      false,
    ],
    [
      'with a degraded master',
      [report('a', 'master', { status: 'degraded' }), secondary],
      true,
      false,
    ],
    ['with a full log', [fullMaster('Healthy'), secondary], true, true],
    [
      'with a full log and a Suspected secondary',
      [fullMaster('Suspected'), secondary],
      true,
      false,
    ],
    [
      'with a read-only master',
      [report('a', 'master', { status: 'read-only' }), secondary],
      false,
      false,
    ],
    [
      'of which one knows no master',
      [master, report('b', 'candidate', { master: null })],
      false,
      false,
    ],
    ['that are both masters', [master, report('b', 'master')], false, false],
    ['without a master', [report('a', 'candidate'), secondary], false, false],
  ];
  for (const [name, reports, hasMaster, isHealthy] of cases) {
    it(`${name} has ${hasMaster ? 'an' : 'no'} agreed master and is ${isHealthy ? '' : 'not '}healthy`, () => {
      assert.equal(findAgreedMaster(reports), hasMaster ? reports[0] : null);
      assert.equal(isElectedClusterHealthy(reports, 2), isHealthy);
    });
  }
});
