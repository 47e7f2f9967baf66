/** The rows of the card "Storage", and the cluster status while a log or a disk is full. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

const load = openPage({});
const { applyHealth, isWritable, reachesMaster, withDefaults } = await load('data/cluster.js');
const { clusterStatus } = await load('views/cluster/cluster-status.js');
const { listStorageRows } = await load('views/cluster/storage-status.js');

const GIB = 2 ** 30;
const MASTER = { status: 'degraded', nodeId: 'a', logId: 'L', length: 5, secondaries: [] };
const SECONDARY = { status: 'ok', secondaries: undefined };
const fullLog = (cause: string, more = {}) => ({ logFull: { cause, advice: 'trim', ...more } });
const withPeer = (status: string, lastError: string | null) => ({
  secondaries: [{ id: 'b', status, lastError }],
});

describe('the storage rows', () => {
  const keepsAll = 'Retention | keeps everything';
  // biome-ignore format: one case per line
  const table: [what: string, health: object, figures: object, rows: string[]][] = [
    ['show an empty log without a limit', {}, { logBytes: 0 }, ['Log | 0 B, no limit', keepsAll]],
    ['do not mark a log below four fifths', {}, { logBytes: 799, limitBytes: 1000 }, ['Log | 799 B of 1,000 B | 201 B left', keepsAll]],
    ['mark a log at four fifths', {}, { logBytes: 800, limitBytes: 1000 }, ['Log | 800 B of 1,000 B | 80% full · 200 B left | warn', keepsAll]],
    ['show a full log in the unit of its limit', fullLog('hold'), { logBytes: GIB - 50, limitBytes: GIB }, ['Log | 1 GiB of 1 GiB | full | bad', keepsAll]],
    ['show a log beyond its limit', fullLog('hold'), { logBytes: 1_254_000, limitBytes: 2 ** 20 }, ['Log | 1.2 MiB of 1 MiB | full | bad', keepsAll]],
    ['mark a disk at four fifths', {}, { diskFreeBytes: 2 * GIB, diskBytes: 10 * GIB }, ['Disk | 8 GiB of 10 GiB | 80% full · 2 GiB left | warn']],
    ['show a disk without a free byte', { diskFull: true }, { diskFreeBytes: 0, diskBytes: GIB }, ['Disk | 1 GiB of 1 GiB | full | bad']],
    ['show only the retention before the first poll', { limits: { retainMs: 60 * 3_600_000, retainBytes: GIB, retainMessages: 5000 } }, {}, ['Retention | 60 h or 1 GiB or 5,000 messages | whichever is reached first']],
    ['are empty if the master reports nothing', {}, {}, []],
    ['claim no limit or retention on a secondary', SECONDARY, { logBytes: 12 }, ['Log | 12 B']],
  ];
  for (const [what, health, figures, expected] of table)
    it(what, () => {
      const rows = listStorageRows(withDefaults(healthOf({ ...MASTER, ...health })), figures);
      const texts = rows.map(({ label, value, note, kind }) =>
        [label, value, note, kind].filter(Boolean).join(' | '),
      );
      assert.deepEqual(texts, expected);
    });
});

describe('the cluster status', () => {
  const logIsFull = 'The log is full · writes unavailable';
  // biome-ignore format: one case per line
  const table: [what: string, health: object, summary: string, detail: RegExp][] = [
    ['has the cause and the advice for a full log', fullLog('no-retention'), logIsFull, /^No retention is set\. To make room, trim\.$/],
    ['names three holders', fullLog('hold', { heldBy: [...'vwxyz'] }), logIsFull, /of v, w, x and 2 more hold/],
    ['names a lagging node, and that it is down', { ...fullLog('secondary', { lagging: ['b'] }), ...withPeer('Unhealthy', null) }, logIsFull, /not reached b\..*Node b is down\.$/],
    ['tolerates an unknown cause', fullLog('new'), logIsFull, /reached its size limit/],
    ['explains both a full disk and a full log', { diskFull: true, ...fullLog('retention') }, 'The disk is full · writes unavailable', /free space.*more than fits/],
    ['has a missing quorum before a full disk', { status: 'read-only', diskFull: true }, 'No quorum · writes unavailable', /free space/],
    ["has a secondary's full disk on the master", withPeer('Healthy', '507 log-full'), 'The disk is full on b', /to b has stopped/],
    ["has a secondary's own full disk", { ...SECONDARY, diskFull: true }, 'The disk is full on a', /to a has stopped/],
  ];
  for (const [what, health, summary, detail] of table)
    it(what, () => {
      applyHealth(healthOf({ ...MASTER, ...health }));
      assert.equal(clusterStatus().summary, summary);
      assert.match(clusterStatus().detail, detail);
    });
});

it('a full master is not writable, but still serves its consumers', () => {
  for (const full of [{ diskFull: true }, fullLog('hold')]) {
    applyHealth(healthOf({ ...MASTER, ...full }));
    assert.deepEqual([isWritable(), reachesMaster()], [false, true]);
  }
});
