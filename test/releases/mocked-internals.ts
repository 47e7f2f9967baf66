/** The internals that the tests of a release mock or inspect. They must be those of the current client. */
export { PullStream } from '../../src/lib/client/consume/pull-stream.ts';
export { BulkStream } from '../../src/lib/client/line-stream/bulk-stream.ts';
export { isProcessKeptAlive } from '../../src/lib/client/line-stream/process-alive.ts';
export { RouteHealth } from '../../src/lib/client/line-stream/route-health.ts';
export { StreamOpener } from '../../src/lib/client/line-stream/stream-opener.ts';
