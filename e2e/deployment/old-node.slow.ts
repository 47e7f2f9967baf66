/** The public `make` targets that need Node name a version that is too old. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { Checkout } from '../../harness/deploy/checkout.ts';

const OLD = "Object.defineProperty(process.versions,'node',{value:'24.16.0'})";
const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(OLD)}`;

for (const target of ['up', 'acceptance', 'test', 'package']) {
  it(`make ${target} fails on Node 24, with the required version`, (t) => {
    const checkout = new Checkout();
    t.after(() => checkout.remove());
    const env = { ...checkout.env, NODE_OPTIONS };
    // The copy has no lock file, and must not install packages.
    const args = [target, '--assume-old=package-lock.json'];
    const { status, stderr } = spawnSync('make', args, {
      cwd: checkout.path,
      env,
      encoding: 'utf8',
    });
    assert.notEqual(status, 0);
    assert.match(stderr, /^replicated-log needs Node 26 or later; this is Node 24\.16\.0 /);
  });
}
