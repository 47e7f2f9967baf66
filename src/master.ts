/**
 * Entry point of a master. With `MEMBERS`, it runs a member of a cluster that elects its master.
 */
import { requireNode } from './lib/runtime/process/node-version.ts';

requireNode();
// Imported after the version check, because an older Node cannot parse it.
const { startFrom } = await import('./lib/runtime/start.ts');
await startFrom('master', process.env, process.argv.slice(2));
