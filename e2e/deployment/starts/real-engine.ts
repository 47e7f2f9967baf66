/** Clones for a real Docker engine. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { waitFor } from '../../../harness/support/wait.ts';
import { Clone } from './clone.ts';

export function docker(...args: string[]): string {
  return execFileSync('docker', args, { encoding: 'utf8', stdio: 'pipe' }).trim();
}

/** The clone's cluster, volumes and images are removed after the test. */
export async function createRealClone(t: TestContext, target: 'up' | 'swarm'): Promise<Clone> {
  const clone = new Clone(target, await Clone.reservePorts());
  // A build does not follow links.
  fs.unlinkSync(join(clone.path, 'src'));
  fs.cpSync('src', join(clone.path, 'src'), { recursive: true });
  t.after(async () => {
    await clone.stop();
    // A swarm removes its containers a moment after their tasks.
    const removal = `docker volume ls -q --filter name=${clone.name}_ | xargs -r docker volume rm`;
    await waitFor('the volumes to be removed', async () => (await clone.run(removal)).code === 0);
    await clone.run(
      `docker images --format '{{.Repository}}' '${clone.name}*' | xargs -r docker rmi`,
    );
    clone.removeFiles();
  });
  return clone;
}
