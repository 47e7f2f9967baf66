/** Serves a secondary's routes on a real socket, with a core that the test controls. */

import type { TestContext } from 'node:test';
import { nodeRoutes } from '../../../src/lib/server/api/routes.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import { type Journal, MEMORY } from '../../../src/lib/server/core/log/journal.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Frame } from '../../../src/lib/server/core/rpc.ts';
import type { Secondary } from '../../../src/lib/server/core/secondary.ts';
import { createServer } from '../../../src/lib/server/http/inbound/server.ts';
import { NodeDriver } from '../../../src/lib/server/runtime/driver.ts';
import { Logger } from '../../../src/lib/server/runtime/logging/logger.ts';
import { listen } from '../http/listen.ts';

const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

export interface ServedSecondary {
  readonly url: string;
  readonly core: Secondary;
  readonly driver: NodeDriver;
  /** The paths of all requests so far, with their queries. */
  readonly requestedPaths: readonly string[];
  /** Delivers a frame of log L, as a master would. */
  feed(epoch: number, from: number, texts: readonly string[], overrides?: Partial<Frame>): void;
  /** Shuts the node down. */
  stop(): void;
}

/** Listens until the test ends. */
export async function serveSecondary(
  t: TestContext,
  { journal = MEMORY, logId = null }: { journal?: Journal; logId?: string | null } = {},
): Promise<ServedSecondary> {
  const names = { nodeId: 's', bootId: 'B', newWriterId: () => 'W' };
  const core = { ...names, faults: NO_FAULTS, master: null, election: null };
  const logger = new Logger('s', 'error', 'json', () => {});
  const config = { core, clusterToken: null, faultRandom: () => 0.5 };
  const replica = new ConsumerReplica(journal);
  if (logId !== null) replica.begin(logId);
  const driver = new NodeDriver(config, logger, replica);
  const node = { nodeId: 's', faultInjection: false, master: null, masterLength: null };
  const routes = nodeRoutes(driver, node);
  const { server } = createServer({ routes, apiToken: null, clusterToken: null, logger });
  const requestedPaths: string[] = [];
  server.on('request', ({ url = '' }) => requestedPaths.push(url));
  const url = `http://127.0.0.1:${await listen(t, server)}`;
  t.after(() => driver.close());
  const feed: ServedSecondary['feed'] = (epoch, from, texts, overrides = {}) => {
    const origin = { logId: 'L', epoch, writer: '', keys: [], epochs: null };
    const frame = { ...origin, from, messages: packMessages(texts), ...overrides };
    driver.receive(frame, () => {});
  };
  const stop = () => driver.close();
  return { url, core: driver.core.secondary, driver, requestedPaths, feed, stop };
}
