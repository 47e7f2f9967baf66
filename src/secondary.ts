/**
 * Entry point of a secondary. With `MEMBERS`, it runs a member of a cluster that elects its master.
 *
 * The secondary's rules are in `lib/server/core/`:
 * - `secondary.ts`: receiving and acknowledging messages;
 * - `log/apply.ts`: de-duplication and total order;
 * - `faults.ts`: injected delays and errors.
 *
 * docs/internals/reading-path.md explains each of them with a small example.
 */
import { requireNode } from './lib/server/runtime/process/node-version.js';

requireNode();
// Imported after the version check, because an older Node cannot parse it.
const { startFrom } = await import('./lib/server/runtime/start.ts');
await startFrom('secondary', process.env, process.argv.slice(2));
