/** A replication stream to a secondary, written by hand. */
import type { TestContext } from 'node:test';
import { frameOf } from './client.ts';
import { openRaw } from './raw.ts';

/** Opens a replication stream with one frame and these chunks, and waits for the first ack. */
export async function openStream(
  t: TestContext,
  node: { readonly port: number },
  ...pieces: string[]
) {
  const head = 'POST /replicate HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-ndjson\r\n';
  const all = [`${JSON.stringify(frameOf(1, 'a'))}\n`, ...pieces];
  const chunks = all.map((text) => `${text.length.toString(16)}\r\n${text}\r\n`).join('');
  const connection = openRaw(t, node).send(`${head}Transfer-Encoding: chunked\r\n\r\n${chunks}`);
  await connection.until('"length":1');
  return connection;
}
