import assert from 'node:assert/strict';
import { it } from 'node:test';
import { waitFor } from '../../../harness/support/wait.ts';
import type { Command } from '../../../src/lib/streams/commands.ts';
import { Compactor } from '../../../src/lib/streams/compaction.ts';
import type { LogTailer } from '../../../src/lib/streams/log-tailer.ts';
import { StateMachine } from '../../../src/lib/streams/state-machine.ts';
import { Warnings } from '../../../src/lib/streams/warnings.ts';

const MIB = 1024 * 1024;

it('starts no snapshot that cannot fit, even if an abandoned one times out within a step', async (t) => {
  const machine = new StateMachine();
  machine.size = 30 * MIB;
  machine.metadata.logBytes = 40 * MIB;
  const canStart = t.mock.method(machine, 'canStartSnapshot', () => true);
  canStart.mock.mockImplementationOnce(() => false);
  const written: string[] = [];
  const tailer = {
    start: 1,
    limits: { maxLogBytes: 64 * MIB },
    write: async ({ op }: Command) => void written.push(op),
  };
  const warnings = new Map<string, Readonly<Record<string, unknown>>>();
  const ignore = () => {};
  const log = { debug: ignore, info: ignore, warn: warnings.set.bind(warnings), error: ignore };
  const compactor = new Compactor(tailer as unknown as LogTailer, machine, new Warnings(log), {
    limits: [64 * MIB, 512 * MIB],
    garbageBytes: 16 * MIB,
    dropsForeign: true,
    lifetimeMs: 0,
    log,
  });
  void compactor.run();
  t.after(() => compactor.stop());
  const warning = await waitFor('the warning', () => warnings.get('streams-log-full'));
  assert.deepEqual(written, []);
  assert.equal(warning.freeBytes, 24 * MIB);
  assert(Number(warning.snapshotBytes) > 30 * MIB);
});
