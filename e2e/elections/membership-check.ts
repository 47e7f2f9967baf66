/**
 * Runs the membership scenario (`scenarios/membership.ts`) on a fresh cluster with elections: a node
 * joins, is promoted, and replaces a lost member, while a client keeps appending. Exits with 1
 * under the same conditions as `failover-check.ts`.
 *
 *   WHERE=docker|local  where the cluster runs; default: local
 *   RUNTIME="bun"       the runtime for local nodes; default: node
 */
import { check } from '../../harness/failover/check.ts';
import { runMembership } from './scenarios/membership.ts';

await check('Membership changes in a cluster of three nodes, a, b and c', 'local', runMembership);
