/** The calls of the self-check, for a node of the product or of `examples/minimal/`. */
import assert from 'node:assert/strict';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

export interface NodeClient {
  /** `waiting` is the number of blocked appends, on a master. */
  health(): Promise<{ readonly status: string; readonly waiting?: number }>;
  /** Resolves with the nodes that have acknowledged the message, once there are `w` of them. */
  append(message: string, w: number): Promise<readonly string[]>;
  /** Resolves with the node's own messages, once it has at least `length`. */
  list(length: number): Promise<readonly string[]>;
}

export function connectToProduct(url: string, signal: AbortSignal): NodeClient {
  const client = new ReplicatedLogClient({ nodes: [url], signal });
  return {
    health: () => client.health(),
    async append(message, w) {
      const result = await client.append(message, { w });
      assert.equal(result.status, 'acknowledged');
      return result.acked;
    },
    async list(length) {
      return (await client.read({ readConcern: 'local', minSeq: length, waitMs: 20_000 })).messages;
    },
  };
}

/** The example lacks the routes and parameters that the product's client uses. */
export function connectToMinimal(url: string, signal: AbortSignal): NodeClient {
  async function request<Body>(path: string, status: number, init?: RequestInit): Promise<Body> {
    const response = await fetch(url + path, { ...init, signal });
    const text = await response.text();
    assert.equal(response.status, status, `${path} returned ${response.status}: ${text}`);
    return JSON.parse(text);
  }
  return {
    health: () => request('/health', 200),
    async append(message, w) {
      const headers = { 'content-type': 'application/json' };
      const post = { method: 'POST', headers, body: JSON.stringify({ message, w }) };
      return (await request<{ acked: string[] }>('/messages', 201, post)).acked;
    },
    list: (length) =>
      waitFor(`${length} messages at ${url}`, async () => {
        const messages = await request<string[]>('/messages', 200);
        return messages.length >= length && messages;
      }),
  };
}
