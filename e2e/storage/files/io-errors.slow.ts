/**
 * Every I/O error has a defined outcome. The workload runs once for each file-system call and error
 * code, with that call failing. Then each file is lost in turn. The node must recover by itself or
 * exit with a documented code, never hang, and never claim to have what it has lost.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { CrashDisk } from '../../../harness/server/storage/crash-disk.ts';
import {
  ERROR_CODES,
  type ErrorCode,
  type Fault,
} from '../../../harness/server/storage/faulty-disk.ts';
import {
  buildPeer,
  type Fsync,
  PHASES,
  type Step,
  TestNode,
} from '../../../harness/server/storage/io-workload.ts';
import { scrub, seedHashKeys } from '../../../harness/server/storage/sealed-support.ts';
import { isInDepth } from '../../../harness/support/depth.ts';
import type { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import { EXIT_CANNOT_WRITE, EXIT_DAMAGED, EXIT_IO } from '../../../src/lib/server/storage/disk.ts';

/** What a run without a fault has found before or after a step. */
interface Expected {
  readonly state: object;
  readonly peer: ConsumerReplica;
}

interface Phase {
  readonly steps: readonly Step[];
  readonly filesBefore: CrashDisk;
  /** Before the first step, and after each one. */
  readonly expected: readonly Expected[];
}

/** Runs the workload without a fault. Returns its phases, and the stopped node. */
async function runClean(fsync: Fsync): Promise<{ phases: Phase[]; node: TestNode }> {
  const node = new TestNode(fsync);
  const phases: Phase[] = [];
  const taken: Step[] = [];
  for (const steps of PHASES) {
    const filesBefore = node.files.copy();
    assert.ok(node.start());
    const expected = [{ state: node.state, peer: node.peer }];
    for (const step of steps) {
      assert.ok(await step.run(node), step.name);
      await node.untilDurable();
      taken.push(step);
      node.peer = buildPeer(taken);
      expected.push({ state: node.state, peer: node.peer });
    }
    await node.stop();
    assert.equal(node.exit, null);
    phases.push({ steps, filesBefore, expected });
  }
  return { phases, node };
}

const namesLike = (node: TestNode, name: RegExp) => node.files.files.filter((it) => name.test(it));
const newestSegment = (node: TestNode) => namesLike(node, /^log-/).at(-1) as string;

function hasEmptyNewestSegment(node: TestNode): boolean {
  return (
    namesLike(node, /^log-/).length > 0 && node.files.contentOf(newestSegment(node)).length === 0
  );
}

/** Starts the node again after the fault has ended it. */
function restartAfterExit(node: TestNode, { code, call }: Fault, fsync: Fsync): void {
  const { exitCode = EXIT_IO, message, name } = node.exit as NonNullable<TestNode['exit']>;
  assert.ok(node.injector.isActive, `the node has exited without a fault: ${message}`);
  assert.ok([EXIT_CANNOT_WRITE, EXIT_IO].includes(exitCode), `exit code ${exitCode}: ${message}`);
  assert.ok(name === 'StorageError' || message === code, `a defect: ${node.exit?.stack}`);
  node.injector.heal();
  if (fsync === 'always' && call % 2 === 0) node.files.crash(false);
  assert.ok(node.start(), `the node does not start again: ${node.exit?.message}`);
}

/** A node that cannot store an entry must report a lack of space, and exit on any other error. */
function assertReportsRejection(node: TestNode): void {
  const { code } = node.injector;
  assert.ok(code === 'ENOSPC' || code === 'EMFILE', `${code} counts as a full disk`);
  const isReported = node.injector.without(() => node.replica.isDiskFull());
  assert.ok(isReported, 'the node reports no problem');
}

/** Runs a step. If the fault makes it fail, ends the fault and runs it again. */
async function runStep(
  node: TestNode,
  step: Step,
  [before, after]: Expected[],
  recover: () => void,
) {
  assert.ok(before !== undefined && after !== undefined);
  node.peer = before.peer;
  const isDone = await step.run(node);
  await node.untilDurable();
  if (isDone && node.exit === null) {
    node.peer = after.peer;
    return;
  }
  assert.ok(node.injector.isActive, `${step.name} fails without a fault: ${node.exit}`);
  if (node.exit === null && step.name.startsWith('append')) assertReportsRejection(node);
  recover();
  assert.ok(await node.repair(), `a repair fails after ${step.name}`);
  // A rejected step has changed nothing. One that an exit has interrupted may have succeeded.
  if (!isDeepStrictEqual(node.state, after.state)) assert.deepEqual(node.state, before.state);
  assert.ok(await step.run(node), `${step.name} still fails`);
  await node.untilDurable();
  node.peer = after.peer;
}

/** Returns false if the phase makes too few calls to reach the fault. */
async function runWithFault(fsync: Fsync, phase: Phase, fault: Fault): Promise<boolean> {
  const { steps, filesBefore, expected } = phase;
  const node = new TestNode(fsync, filesBefore.copy(), fault);
  let diskId: string | undefined;
  const recover = () => {
    const mustRejoin = node.exit !== null && fsync === 'never' && hasEmptyNewestSegment(node);
    const wasComplete = mustRejoin && node.replica.isComplete;
    if (node.exit !== null) restartAfterExit(node, fault, fsync);
    node.injector.heal();
    if (!mustRejoin) return;
    // Without syncs, a file that the node could not remove looks like one that has lost entries.
    assert.ok(!node.replica.isComplete);
    if (wasComplete) assert.ok(node.replica.becomeComplete());
    diskId = node.replica.members?.disk;
  };
  if (!node.start()) recover();
  diskId = node.replica.members?.disk;
  for (const [index, step] of steps.entries())
    await runStep(node, step, expected.slice(index), recover);
  const { state } = expected.at(-1) as Expected;
  if (node.injector.failedCall !== null) {
    recover();
    if (fault.code === 'EMFILE')
      assert.ok(!node.events.includes('index-damaged'), 'a lack of descriptors is no damage');
    assert.ok(await node.repair(), 'the last repair fails');
    assert.deepEqual(node.state, state, 'at the end');
  }
  await node.stop();
  if (node.injector.failedCall === null) return false;
  recover();
  node.kill();
  if (fsync === 'always') node.files.crash(false);
  assert.ok(node.start(), `the last start fails: ${node.exit?.message}`);
  assert.deepEqual(node.state, state, 'after a restart');
  assert.equal(node.replica.members?.disk, diskId, 'the member has lost its vote');
  node.kill();
  return true;
}

describe('a failing file-system call', () => {
  for (const fsync of ['always', 'never'] as const) {
    for (const isLasting of [false, true]) {
      const how = isLasting ? 'from then on' : 'once';
      it(`loses nothing and hangs nothing if it fails ${how}, FSYNC=${fsync}`, async (t) => {
        seedHashKeys(t);
        // Odd strides rotate through the codes.
        const gateStride = fsync === 'always' && !isLasting ? 13 : 29;
        const stride = isInDepth ? 1 : gateStride;
        const problems: string[] = [];
        let runs = 0;
        for (const [number, phase] of (await runClean(fsync)).phases.entries()) {
          for (let at = 0, isReached = true; isReached && problems.length < 5; at += stride) {
            const call = 1 + Math.floor(at / ERROR_CODES.length);
            const code = ERROR_CODES[at % ERROR_CODES.length] as ErrorCode;
            isReached = await runWithFault(fsync, phase, { call, code, isLasting }).catch(
              (error) =>
                problems.push(`phase ${number}, call ${call}, ${code}: ${error.stack}`) > 0,
            );
            runs += 1;
          }
        }
        assert.equal(problems.join('\n\n'), '');
        assert.ok(runs * stride > 1500, `only ${runs} runs`);
      });
    }
  }
});

const LOSSES: Record<string, (node: TestNode, name: string) => void> = {
  deleted: ({ files }, name) => files.remove(name),
  emptied: ({ files }, name) => files.overwrite(name, Buffer.alloc(0)),
  'cut after a line': ({ files }, name) => {
    const bytes = files.contentOf(name);
    files.overwrite(name, bytes.subarray(0, bytes.lastIndexOf('\n', -2) + 1));
  },
};

/** Returns how the node has dealt with the loss. */
async function startAfterLoss(node: TestNode, whole: object, diskId?: string): Promise<string> {
  // The second start must not forget what the first has noticed.
  for (let start = 0; start < 2; start += 1) {
    node.kill();
    if (node.start()) continue;
    assert.equal(node.exit?.exitCode, EXIT_DAMAGED, node.exit?.stack);
    return 'exits';
  }
  assert.ok(await node.repair());
  const isVoter = node.replica.members?.disk === diskId;
  const isWhole = isDeepStrictEqual(node.state, whole);
  assert.ok(isWhole || !isVoter, 'a member that has lost data keeps its vote');
  const hasLostOnlyList = isDeepStrictEqual({ ...node.state, list: 1 }, whole);
  assert.ok(hasLostOnlyList || !node.replica.isComplete, 'the node claims to be complete');
  node.kill();
  return isVoter ? 'recovers' : 'rejoins';
}

type CleanRun = Awaited<ReturnType<typeof runClean>>;

/** Lets `lose` change a copy of the stopped node's files. */
function outcomeAfter({ node, phases }: CleanRun, lose: (node: TestNode) => void): Promise<string> {
  const copy = new TestNode(node.fsync, node.files.copy());
  copy.peer = node.peer;
  lose(copy);
  const whole = phases.at(-1)?.expected.at(-1)?.state as object;
  return startAfterLoss(copy, whole, node.replica.members?.disk);
}

const removeAll = (node: TestNode, name: RegExp) => {
  for (const file of namesLike(node, name)) node.files.remove(file);
};

describe('a lost file', () => {
  for (const fsync of ['always', 'never'] as const) {
    for (const [how, lose] of Object.entries(LOSSES)) {
      it(`is noticed or harmless if it is ${how}, FSYNC=${fsync}`, async (t) => {
        seedHashKeys(t);
        const clean = await runClean(fsync);
        const { node } = clean;
        const sealed = namesLike(node, /^log-/).slice(0, -1);
        assert.ok(sealed.length > 2);
        for (const name of node.files.files) {
          await t.test(name, async () => {
            const outcome = await outcomeAfter(clean, (other) => lose(other, name));
            const isRepairable =
              sealed.includes(name) || /^(index|lookup|reserve|checkpoint)/.test(name);
            if (isRepairable) assert.equal(outcome, 'recovers');
            const isNewest = name === newestSegment(node);
            if (isNewest && how === 'deleted') assert.equal(outcome, 'exits');
          });
        }
      });
    }

    it(`is noticed if it is the newest segment, without any index, FSYNC=${fsync}`, async () => {
      const lose = (node: TestNode) => {
        node.files.remove(newestSegment(node));
        removeAll(node, /^index-/);
      };
      assert.equal(await outcomeAfter(await runClean(fsync), lose), 'exits');
    });

    it(`is noticed if it is the newest segment of an earlier version, FSYNC=${fsync}`, async () => {
      const lose = (node: TestNode) => {
        node.files.remove(newestSegment(node));
        node.files.remove('checkpoint.json');
      };
      assert.equal(await outcomeAfter(await runClean(fsync), lose), 'rejoins');
    });

    it(`costs a member its vote if all segments are moved away, FSYNC=${fsync}`, async () => {
      assert.equal(
        await outcomeAfter(await runClean(fsync), (node) => removeAll(node, /^log-/)),
        'rejoins',
      );
    });

    it(`is logged once, and can be put back while the node runs, FSYNC=${fsync}`, async () => {
      const { node } = await runClean(fsync);
      const name = namesLike(node, /^log-/).at(-2) as string;
      const content = node.files.contentOf(name);
      node.files.remove(name);
      node.events.length = 0;
      assert.ok(node.start());
      assert.deepEqual(node.events, ['segment-damaged']);
      assert.ok(node.replica.log.damage.length > 0);
      const { disk } = node.files;
      disk.writeSync(disk.openSync(`/data/${name}`, 'wx'), content, 0, content.length, 0);
      await scrub(node.storage.repairer);
      assert.deepEqual(node.replica.log.damage, []);
      node.kill();
    });

    it(`is repaired if all sealed segments are deleted, FSYNC=${fsync}`, async () => {
      const lose = (node: TestNode) => {
        for (const name of namesLike(node, /^log-/).slice(0, -1)) node.files.remove(name);
      };
      assert.equal(await outcomeAfter(await runClean(fsync), lose), 'recovers');
    });
  }
});
