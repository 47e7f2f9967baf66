/** The exit code of `.ci/release-check` on a machine without Docker and Kubernetes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ROOT } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** Replaces the installations, and every `make` target succeeds. */
const STUBS = `
install_tools() { :; }
use_pinned_node() { :; }
make() { :; }
docker() { return 1; }
`;

function runReleaseCheck(t: TestContext, variables: Record<string, string>) {
  const scripts = join(newDirectory(t), '.ci');
  cpSync(join(ROOT, '.ci'), scripts, { recursive: true });
  writeFileSync(join(scripts, 'tools.sh'), STUBS);
  const env = { PATH: process.env.PATH, ...variables };
  return spawnSync('bash', [join(scripts, 'release-check')], { env, encoding: 'utf8' });
}

describe('the release check', () => {
  for (const step of ['compose', 'systemd', 'swarm', 'kubernetes']) {
    it(`exits with 1 if ${step} cannot run`, (t) => {
      const { status, stdout } = runReleaseCheck(t, { STEPS: `model ${step}` });
      assert.equal(status, 1);
      assert.match(stdout, new RegExp(`^failed step: ${step} \\(it could not run: no `, 'm'));
    });
  }

  it('exits with 1 if a cluster has no images for the upgrades', (t) => {
    const { status, stdout } = runReleaseCheck(t, { STEPS: 'kubernetes', CONTEXT: 'kind' });
    assert.equal(status, 1);
    assert.match(stdout, /need PREVIOUS_IMAGE and OLD_IMAGE/);
  });

  it('exits with 0 if the selected steps pass, and lists the others', (t) => {
    const images = { PREVIOUS_IMAGE: 'previous', OLD_IMAGE: 'old' };
    const { status, stdout } = runReleaseCheck(t, {
      STEPS: 'model kubernetes',
      CONTEXT: 'kind',
      ...images,
    });
    assert.equal(status, 0);
    assert.match(stdout, /^skipped step: compose \(not in STEPS\)$/m);
  });
});
