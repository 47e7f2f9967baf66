/** The classes whose methods the tests of a release mock. A mock must reach the current client. */
export { BulkStream } from '../../src/lib/client/line-stream/bulk-stream.ts';
export { RouteHealth } from '../../src/lib/client/line-stream/route-health.ts';
