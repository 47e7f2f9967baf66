/**
 * Entry point of the nodes of `startLog`. Its argument is the cluster's temporary directory, if it
 * has one. A test that is killed cannot clean up, so each node then removes that directory and exits.
 */
import { rmSync } from 'node:fs';
import { startFrom } from '../../server/runtime/start.ts';
import { watchParent } from '../parent.ts';

const [, , temporaryDirectory] = process.argv;

watchParent(() => {
  try {
    // The other nodes may still be adding files.
    if (temporaryDirectory)
      rmSync(temporaryDirectory, { recursive: true, force: true, maxRetries: 5 });
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
});
await startFrom('master', process.env);
