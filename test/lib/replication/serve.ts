import { createServer, type RequestListener } from 'node:http';
import type { TestContext } from 'node:test';
import { listen } from '../http/listen.ts';

/** A peer that answers so until the test is over; returns its URL. */
export async function serve(t: TestContext, answer: RequestListener): Promise<string> {
  return `http://127.0.0.1:${await listen(t, createServer(answer))}`;
}
