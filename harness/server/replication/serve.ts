import { createServer, type RequestListener } from 'node:http';
import type { TestContext } from 'node:test';
import { listen } from '../http/listen.ts';

/** Serves a fake peer until the test ends, and returns its URL. */
export async function serve(t: TestContext, handler: RequestListener): Promise<string> {
  return `http://127.0.0.1:${await listen(t, createServer(handler))}`;
}
