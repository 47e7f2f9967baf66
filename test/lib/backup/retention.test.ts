import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isRetentionShared } from '../../../src/lib/backup/retention.ts';
import type { MasterHealth } from '../../../src/lib/sdk/client/admin/health.ts';

const differ = (node: string, name: string) => ({ node, name, value: '2', masterValue: '0' });

describe('backup --trim follows the retention of a master of three nodes', () => {
  // biome-ignore format: one row for each case
  const cases = [
    ['if no setting differs', {}, true],
    ['if one node differs', { differentSettings: [differ('b', 'RETAIN_MS'), differ('b', 'RETAIN_BYTES')] }, true],
    ['if only other settings differ', { differentSettings: [differ('b', 'DEFAULT_W'), differ('c', 'DEFAULT_W')] }, true],
    ['unless both other nodes differ', { differentSettings: [differ('b', 'RETAIN_MS'), differ('c', 'RETAIN_MS')] }, false],
    ['unless the master has suspended it', { retentionSuspended: true }, false],
  ] as const;
  for (const [name, fields, isShared] of cases) {
    it(name, () => {
      const quorum = { required: 2, available: 3, nodes: 3 };
      assert.equal(isRetentionShared({ quorum, ...fields } as MasterHealth), isShared);
    });
  }
});
