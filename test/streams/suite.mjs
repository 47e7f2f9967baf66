/** The public suite for servers of Durable Streams, as vitest runs it for check.ts. */
import { runConformanceTests } from '@durable-streams/server-conformance-tests';

runConformanceTests({ baseUrl: process.env.STREAMS_URL });
