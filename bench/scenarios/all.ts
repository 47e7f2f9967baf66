/** All scenarios, in run order. */
import { anywhere } from './anywhere.ts';
import { backup } from './backup.ts';
import { batches } from './batches.ts';
import { bun } from './bun.ts';
import { catchUp } from './catch-up.ts';
import { connections } from './connections.ts';
import { consumers } from './consumers.ts';
import { delays } from './delays.ts';
import { disk } from './disk.ts';
import { durable } from './durable.ts';
import { entities } from './entities.ts';
import { entityLoad } from './entity-load.ts';
import { events } from './events.ts';
import { failover } from './failover.ts';
import { features } from './features.ts';
import { growth } from './growth.ts';
import { largeLog } from './large-log.ts';
import { memory } from './memory.ts';
import { outbox } from './outbox.ts';
import { outboxGrowth } from './outbox-growth.ts';
import { pausedReaders } from './paused-readers.ts';
import { programs } from './programs.ts';
import { python } from './python.ts';
import { queues } from './queues.ts';
import { rateLimits } from './rate-limits.ts';
import { readModelLatency } from './read-model-latency.ts';
import { readModelMemory } from './read-model-memory.ts';
import { readModelRebuild } from './read-model-rebuild.ts';
import { reading } from './reading.ts';
import { recovery } from './recovery.ts';
import { retention } from './retention.ts';
import { roundTrip } from './round-trip.ts';
import type { Scenario } from './scenario.ts';
import { secondaries } from './secondaries.ts';
import { sizes } from './sizes.ts';
import { testServer } from './start-log.ts';
import { streams } from './streams.ts';
import { tags } from './tags.ts';
import { tenants } from './tenants.ts';
import { throughput } from './throughput.ts';
import { tls } from './tls.ts';
import { tokens } from './tokens.ts';
import { traffic } from './traffic.ts';
import { work } from './work.ts';

export const SCENARIOS: readonly Scenario[] = [
  queues,
  traffic,
  tenants,
  python,
  outbox,
  outboxGrowth,
  entities,
  entityLoad,
  readModelRebuild,
  readModelLatency,
  readModelMemory,
  throughput,
  bun,
  programs,
  roundTrip,
  events,
  work,
  tls,
  batches,
  connections,
  sizes,
  secondaries,
  reading,
  catchUp,
  memory,
  pausedReaders,
  disk,
  durable,
  largeLog,
  growth,
  tags,
  tokens,
  consumers,
  delays,
  rateLimits,
  recovery,
  failover,
  anywhere,
  retention,
  streams,
  features,
  testServer,
  backup,
];
