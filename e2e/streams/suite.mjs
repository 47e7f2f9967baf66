/** The Durable Streams conformance suite, run by vitest for check.ts. */
import { runConformanceTests } from '@durable-streams/server-conformance-tests';

runConformanceTests({ baseUrl: process.env.STREAMS_URL });
