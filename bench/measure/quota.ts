/**
 * Limits processes to a share of a core each, to simulate separate slow machines. Needs Linux and
 * root.
 */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The cgroup period in µs. It is short, so that a throttled process does not stall for long. */
const PERIOD_US = 10_000;
const IS_V2 = existsSync('/sys/fs/cgroup/cgroup.controllers');
const ROOT = IS_V2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu';

const releases = new Set<() => void>();
// Also runs after Ctrl-C, and before the processes are killed.
process.prependListener('exit', () => {
  for (const release of releases) release();
});

/** Returns a function that removes the limit. Throws if cgroups cannot be created. */
export function limitCpu(pid: number, share: number): () => void {
  const group = join(ROOT, `replicated-log-bench-${pid}`);
  const quotaUs = Math.round(share * PERIOD_US);
  const limits = IS_V2
    ? { 'cpu.max': `${quotaUs} ${PERIOD_US}` }
    : { 'cpu.cfs_period_us': PERIOD_US, 'cpu.cfs_quota_us': quotaUs };
  mkdirSync(group);
  for (const [name, value] of Object.entries({ ...limits, 'cgroup.procs': pid })) {
    writeFileSync(join(group, name), `${value}`);
  }
  const release = () => {
    releases.delete(release);
    if (existsSync(`/proc/${pid}`)) writeFileSync(join(ROOT, 'cgroup.procs'), `${pid}`);
    rmdirSync(group);
  };
  releases.add(release);
  return release;
}
