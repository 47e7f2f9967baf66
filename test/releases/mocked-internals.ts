/** The classes whose methods the tests of a release mock. A mock must reach the current client. */
export { BulkStream } from '../../src/lib/client/append/bulk-stream.ts';
export { RouteHealth } from '../../src/lib/client/append/route-health.ts';
