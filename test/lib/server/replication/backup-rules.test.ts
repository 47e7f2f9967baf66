/** Which node may continue a backup, how a backup begins, and which consumer table it gets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { tableOf } from '../../../../harness/server/consumers/consumer-harness.ts';
import {
  ballotOf,
  epochsOf,
  frameOf,
  restoredOf,
} from '../../../../harness/server/core/fixtures.ts';
import { DEAD, IN_FLIGHT, READY } from '../../../../src/lib/server/consumers/table/state.ts';
import { MEMORY } from '../../../../src/lib/server/core/log/journal.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import {
  type BackupSource,
  beginBackup,
  checkBackupEnd,
  dropErrors,
  explainUnknownCommit,
  findBackupEnd,
  fitTable,
  listBaseEpochs,
  restoreTable,
} from '../../../../src/lib/server/replication/backup-rules.ts';

function buildSource(entries: string, committed: number, start = 1): BackupSource {
  const { log } = restoredOf(entries, '9Z');
  log.trim(start);
  return { logId: 'L', log, committed, notReadyReason: null };
}

describe('the end of a backup', () => {
  const ENTRIES = '1A:ab 2B:cd';
  const rows: [backup: string, source: BackupSource, confirmed: unknown, unconfirmed: unknown][] = [
    ['', buildSource(ENTRIES, 4), null, null],
    ['1A:ab', buildSource(ENTRIES, 4), null, null],
    [ENTRIES, buildSource(ENTRIES, 4), null, null],
    ['1A:ab', buildSource(ENTRIES, 4, 3), null, null],
    ['1A:a', buildSource(ENTRIES, 4, 3), 'trimmed', 'trimmed'],
    ['', buildSource(ENTRIES, 4, 2), 'trimmed', 'trimmed'],
    ['1A:abc', buildSource(ENTRIES, 4), 'diverged', 'diverged'],
    ['1A:ab 2C:c', buildSource(ENTRIES, 4), 'diverged', 'diverged'],
    ['1A:ab 2B:cde', buildSource(ENTRIES, 4), 'diverged', 'behind'],
    ['1A:ab 3C:c', buildSource(ENTRIES, 2), 'diverged', 'behind'],
    ['1A:a', { ...buildSource(ENTRIES, 4), logId: 'M' }, 'log-mismatch', 'log-mismatch'],
  ];
  for (const [backup, source, ...expected] of rows) {
    const { logId, log, committed } = source;
    it(`'${backup}' at log ${logId}, committed from ${log.start} to ${committed}: ${expected.map(String)}`, () => {
      const end = findBackupEnd('L', restoredOf(backup, '1A').log);
      const results = [true, false].map((isConfirmed) => checkBackupEnd(source, end, isConfirmed));
      const names = results.map((result) =>
        result === 'behind' ? result : (result?.problem ?? null),
      );
      assert.deepEqual(names, expected);
    });
  }
});

describe('an unconfirmed commit index', () => {
  it('is usable once the node has caught up and committed all earlier epochs', () => {
    const source = buildSource('1A:ab 2B:cd', 2);
    assert.equal(explainUnknownCommit(source), null);
    assert.equal(explainUnknownCommit({ ...source, notReadyReason: 'starting' }), 'starting');
    for (const early of [{ ...source, committed: 1 }, buildSource('', 0)])
      assert.match(explainUnknownCommit(early) ?? '', /does not know yet/);
  });
});

describe('a new backup', () => {
  const ENTRIES = '1A:a 2B:b 3C:c 4D:d';

  it('gets the first epoch, or the last two that are trimmed', () => {
    assert.deepEqual(listBaseEpochs(buildSource(ENTRIES, 4).log), epochsOf('1A@1'));
    assert.deepEqual(listBaseEpochs(buildSource(ENTRIES, 4, 4).log), epochsOf('2B@2 3C@3'));
  });

  it('is a log even without entries', () => {
    const replica = new Replica();
    assert(beginBackup(replica, frameOf('4', 1, [], { epochs: '1A@1' })));
    assert(replica.hasLog);
    assert.deepEqual(findBackupEnd('L', replica.log), { logId: 'L', length: 0, ...ballotOf('0') });
  });

  it('begins after the trimmed entries', () => {
    const replica = new Replica();
    const head = { ...frameOf('4', 4, [], { epochs: '2B@2 3C@3' }), start: 4, trimmedTime: 7 };
    assert(beginBackup(replica, head));
    assert.deepEqual(findBackupEnd('L', replica.log), { logId: 'L', length: 3, ...ballotOf('3C') });
    assert.equal(replica.log.trimmedTime, 7);
  });

  it('fails on a full disk', () => {
    const replica = new Replica({ ...MEMORY, begin: () => false });
    assert.equal(beginBackup(replica, frameOf('1', 1, [], { epochs: '1A@1' })), false);
  });
});

describe("a backup's consumer table", () => {
  it('is unchanged if no consumer is ahead of the log', () => {
    assert.deepEqual(fitTable(tableOf('1A', 3, 6), 5), tableOf('1A', 3, 6));
  });

  it('gets only a new log id and a generation that depends on it in a restore', () => {
    const plain = tableOf('1A', 3, 6);
    const reset = { from: 1, keySalt: 'salt', requests: [], unknown: 1 };
    const build = (logId: string, generation: number) => ({
      ...plain,
      logId,
      consumers: plain.consumers.map((row) => ({ ...row, reset, generation })),
    });
    const [first = 0, second] = ['M', 'N'].map(
      (logId) => restoreTable(plain, logId, 5).consumers[0]?.generation,
    );
    assert(first >= 2 ** 32 && first !== second);
    assert.deepEqual(restoreTable(build('L', 7), 'M', 5), build('M', first));
  });

  it('releases the deliveries in flight in a restore, without counting their attempt', () => {
    const table = tableOf('1A', 3, 6);
    const consumers = table.consumers.map((row) => ({
      ...row,
      open: [1, DEAD, 5, 5, 2, IN_FLIGHT, 1, 1],
    }));
    const [restored] = restoreTable({ ...table, consumers }, 'M', 5).consumers;
    assert.deepEqual(restored?.open, [1, DEAD, 5, 5, 2, READY, 0, 1]);
  });

  it('loses the errors of replaced messages, and nothing else', () => {
    const table = tableOf('1A', 3, 6);
    const build = (error: string) => ({
      ...table,
      consumers: table.consumers.map((row) => ({
        ...row,
        open: [1, DEAD, 5, 5, 2, DEAD, 5, 5, 3, READY, 0, 0],
        errors: [[1, error] as const, [2, 'kept'] as const],
      })),
    });
    assert.deepEqual(
      dropErrors(build('secret'), new Set([1, 3])),
      build('the message was replaced'),
    );
  });

  it('moves a consumer back to the end of the log, also after a reset beyond it', () => {
    const table = tableOf('1A', 3, 10);
    const reset = { from: 8, keySalt: '', requests: [] };
    const consumers = table.consumers.map((row) => ({ ...row, reset, open: [9, IN_FLIGHT, 1, 1] }));
    const [fitted] = fitTable({ ...table, consumers }, 5).consumers;
    assert.deepEqual([fitted?.next, fitted?.reset?.from, fitted?.open], [6, 6, []]);
  });
});
