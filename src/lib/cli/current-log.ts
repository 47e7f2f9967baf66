/** Finds a node that has the master's log. A node that lags, or a master that recovers, lacks messages that a trim deletes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { NoAnswerError, type Page, type ReplicatedLogClient } from '../../client.ts';
import { isMember } from '../sdk/client/admin/health.ts';
import { DisposableScope } from '../sdk/client/disposable-scope.ts';
import { isRetryable } from '../sdk/client/errors.ts';
import { findMaster } from '../sdk/client/routing/master-discovery.ts';
import { createClient, isAllUnreachable } from './cluster.ts';
import type { Call } from './command.ts';
import { CommandError, EXIT } from './errors.ts';

/** The pause between two attempts, in ms. */
const PAUSE_MS = 250;

export interface CurrentLog {
  /** A client of only that node. */
  readonly client: ReplicatedLogClient;
  readonly log: Page;
}

interface SearchOptions {
  /** Ends the search, and the calls of the returned client. */
  readonly signal?: AbortSignal;
  /** Called before each retry, with the time since the start. It may throw to end the search. */
  readonly onRetry?: (error: Error, failingMs: number) => void;
}

/**
 * Retries during an election or a recovery.
 * @throws NoAnswerError if no node responds
 */
export async function findCurrentLog(
  call: Call,
  { signal, onRetry }: SearchOptions,
): Promise<CurrentLog> {
  const cluster = createClient(call, { signal });
  const { nodes } = cluster;
  const startedAt = performance.now();
  for (;;) {
    try {
      using scope = new DisposableScope([signal]);
      // A member that follows an unreachable master will do, because its read is linearizable.
      const acceptFollower = async () => true;
      const { url } = await findMaster(
        nodes,
        (node) => cluster.health(node),
        scope,
        acceptFollower,
      );
      return await readCurrentLog(createClient(call, { nodes: [url], signal }));
    } catch (error) {
      if (!isRetryable(error) || isAllUnreachable({ nodes, error })) throw error;
      onRetry?.(error, performance.now() - startedAt);
    }
    await sleep(PAUSE_MS, undefined, { signal });
  }
}

async function readCurrentLog(client: ReplicatedLogClient): Promise<CurrentLog> {
  const [url] = client.nodes;
  const health = await client.health();
  if (health.status === 'recovering')
    throw new NoAnswerError(`${url} is recovering${health.reason ? `: ${health.reason}` : ''}`);
  const isMaster = health.role === 'master';
  if (!isMaster && !isMember(health))
    throw new CommandError(`${url} is not the master; list the master in --nodes`, EXIT.rejected);
  // A master trims without a majority, which a linearizable read would need.
  const readConcern = isMaster ? 'local' : 'linearizable';
  return { client, log: await client.read({ last: 0, readConcern }) };
}
