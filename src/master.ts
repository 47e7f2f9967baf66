/**
 * Entry point of a master. With `MEMBERS`, it runs a member of a cluster that elects its master.
 *
 * The master's rules are in `lib/server/core/`:
 * - `master.ts`: the append, its place in the total order, and the quorum;
 * - `concerns/write-concern.ts`: the wait for `w` nodes;
 * - `replication/peer.ts`: retries, catch-up and heartbeats, for one secondary.
 *
 * docs/internals/reading-path.md explains each of them with a small example.
 */
import { requireNode } from './lib/server/runtime/process/node-version.js';

requireNode();
// Imported after the version check, because an older Node cannot parse it.
const { startFrom } = await import('./lib/server/runtime/start.ts');
await startFrom('master', process.env, process.argv.slice(2));
