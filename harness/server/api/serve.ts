/** Serves routes on a real socket. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import {
  createServer,
  type Route,
  type ServerOptions,
} from '../../../src/lib/server/http/inbound/server.ts';
import { listen } from '../http/listen.ts';

/**
 * Serves the routes until the test ends, and returns the base URL. An error in the server's log
 * fails the test.
 */
export async function serve(
  t: TestContext,
  routes: readonly Route[],
  others: Partial<ServerOptions> = {},
): Promise<string> {
  const logger = { debug: () => {}, error: (line: unknown) => assert.fail(String(line)) };
  const options = { routes, apiToken: null, clusterToken: null, logger, ...others };
  return `http://127.0.0.1:${await listen(t, createServer(options).server)}`;
}
