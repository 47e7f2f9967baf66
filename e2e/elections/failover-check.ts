/**
 * Runs the failover scenario (`scenarios/failover.ts`) on a fresh cluster with elections: kills,
 * hangs, partitions, leadership transfers, a lost disk and a full restart, while a client keeps
 * appending. Exits with 1 if an acknowledged append is lost, duplicated or reordered, or if writes
 * are unavailable for too long.
 *
 *   WHERE=docker|local  where the cluster runs; default: Docker if an engine is available
 *   RUNTIME="bun"       the runtime for local nodes; default: node
 */
import { check, dockerIfAvailable } from '../../harness/failover/check.ts';
import { runFailover } from './scenarios/failover.ts';

const title = 'Three nodes, a, b and c, replicate one log and elect their master';
await check(title, dockerIfAvailable(), runFailover);
