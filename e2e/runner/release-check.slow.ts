/** The exit code of `.ci/release-check`, in a folder without git history, Docker and Kubernetes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ROOT } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** Replaces the installations, and every test and `make` target succeeds. Only the step `units` has a flaky file. */
const STUBS = `
install_tools() { :; }
use_pinned_node() { :; }
make() { :; }
npm() { [ "\${*: -1}" != --units ] || echo 'flaky: test/x.test.ts'; }
docker() { return 1; }
`;

function runReleaseCheck(
  t: TestContext,
  variables: Record<string, string>,
  project = createProject(t),
) {
  const env = { PATH: process.env.PATH, ...variables };
  return spawnSync('bash', [join(project, '.ci/release-check')], { env, encoding: 'utf8' });
}

function createProject(t: TestContext): string {
  const project = newDirectory(t);
  const scripts = join(project, '.ci');
  symlinkSync(join(ROOT, 'harness'), join(project, 'harness'));
  cpSync(join(ROOT, '.ci'), scripts, { recursive: true });
  writeFileSync(join(scripts, 'tools.sh'), STUBS);
  return project;
}

describe('the release check', () => {
  for (const step of ['compose', 'systemd', 'swarm', 'kubernetes']) {
    it(`exits with 1 if ${step} cannot run`, (t) => {
      const { status, stdout } = runReleaseCheck(t, { STEPS: `model ${step}` });
      assert.equal(status, 1);
      assert.match(stdout, new RegExp(`^failed step: ${step} \\(it could not run: no `, 'm'));
    });
  }

  it('exits with 1 if compatibility lacks the commits of the releases', (t) => {
    const { status, stdout } = runReleaseCheck(t, { STEPS: 'compatibility' });
    assert.equal(status, 1);
    assert.match(stdout, /^failed step: compatibility .*lacks the commits/m);
  });

  it('exits with 1 after a flaky file, and resumes only that step', (t) => {
    const project = createProject(t);
    const { status, stdout } = runReleaseCheck(t, { STEPS: 'units storage' }, project);
    assert.equal(status, 1);
    assert.deepEqual(stdout.match(/^failed step: .*/gm), ['failed step: units (a file is flaky)']);
    const resumed = runReleaseCheck(t, { STEPS: 'units storage', RESUME: '1' }, project);
    assert.deepEqual(resumed.stdout.match(/\w+(?= \(passed earlier)/g), ['storage']);
  });

  it('exits with 1 if a cluster has no image for the upgrade', (t) => {
    const { status, stdout } = runReleaseCheck(t, { STEPS: 'kubernetes', CONTEXT: 'kind' });
    assert.equal(status, 1);
    assert.match(stdout, /needs PREVIOUS_IMAGE/);
  });

  it('exits with 0 if the selected steps pass, and lists the others', (t) => {
    const { status, stdout } = runReleaseCheck(t, {
      STEPS: 'model kubernetes',
      CONTEXT: 'kind',
      PREVIOUS_IMAGE: 'previous',
    });
    assert.equal(status, 0);
    assert.match(stdout, /^skipped step: compose \(not in STEPS\)$/m);
  });
});
