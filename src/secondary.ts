/**
 * Entry point of a secondary. With `MEMBERS`, it runs a member of a cluster that elects its master.
 */
import { requireNode } from './lib/runtime/process/node-version.ts';

requireNode();
// Imported after the version check, because an older Node cannot parse it.
const { startFrom } = await import('./lib/runtime/start.ts');
await startFrom('secondary', process.env, process.argv.slice(2));
