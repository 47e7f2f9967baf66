/** What `make kubernetes-check` may touch, and the faults that it has found in the manual's commands. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { parse } from 'yaml';
import { textOf } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** Runs the check with a kubectl that records its arguments, and fails at the first `apply`. */
async function runCheck(t: TestContext, env: Record<string, string>) {
  const bin = newDirectory(t);
  const stub = `#!/bin/sh\necho "$*" >>${bin}/calls\ncase "$*" in *' apply '*) exit 1;; esac\n`;
  fs.writeFileSync(`${bin}/kubectl`, stub, { mode: 0o755 });
  fs.writeFileSync(`${bin}/calls`, '');
  const line = [process.execPath, 'e2e/kubernetes/check/main.ts'];
  const PATH = `${bin}:${process.env.PATH}`;
  const ended = await new CommandRun(t, line, { PATH, ONLY: '', ...env }).ended;
  return { ...ended, calls: fs.readFileSync(`${bin}/calls`, 'utf8').split('\n').slice(0, -1) };
}

describe('make kubernetes-check', () => {
  it('exits with 2 without CONTEXT, and never calls kubectl', async (t) => {
    const { code, errors, calls } = await runCheck(t, { CONTEXT: '' });
    assert.deepEqual([code, calls], [2, []]);
    assert.match(errors, /set CONTEXT/);
  });

  it('names the context and its own namespace in every call, and deletes that after a failure', async (t) => {
    const { code, calls } = await runCheck(t, { CONTEXT: 'staging' });
    const namespace = /create namespace (replicated-log-check-\w+)$/.exec(calls[0] ?? '')?.[1];
    const flags = `--context staging --namespace ${namespace} `;
    assert.equal(code, 1);
    assert.ok(calls.includes(`${flags}apply -k deploy/kubernetes`));
    assert.deepEqual(
      calls.filter((call) => !call.startsWith(flags)),
      [],
    );
    assert.equal(calls.at(-1), `${flags}delete namespace ${namespace}`);
  });
});

describe('a backup on Kubernetes', () => {
  it('fails before the next hourly run, which a pod that cannot start would otherwise block', () => {
    const { spec } = parse(textOf('deploy/kubernetes/failover/backup.yaml'));
    assert.match(spec.schedule, /^\d+ \* \* \* \*$/);
    const { activeDeadlineSeconds } = spec.jobTemplate.spec;
    assert.ok(activeDeadlineSeconds > 1800 && activeDeadlineSeconds < 3600);
  });

  it('is waited for before the manual reads its log, which is empty until the pod has started', () => {
    const lines = textOf('docs/operate/backups.md').split('\n');
    const before = lines.filter((_, index) => /kubectl logs .*job\//.test(lines[index + 1] ?? ''));
    assert.equal(before.length, 4);
    for (const line of before) assert.match(line, /kubectl wait job/);
  });
});
