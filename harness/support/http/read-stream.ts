/** A `POST /reads` whose body stays open, for tests of the route itself. */
import { request } from 'node:http';
import type { TestContext } from 'node:test';
import { LineSplitter } from '../../../src/lib/protocol/encoding/lines.ts';
import { FRAME_LINE_BYTES_MAX } from '../../../src/lib/protocol/limits.ts';
import type { ReadResultBody } from '../../../src/lib/protocol/reads/read-lines.ts';
import { waitFor } from '../wait.ts';
import type { HasUrl } from './client.ts';

export interface ReadResult {
  readonly at: number;
  readonly status: number;
  readonly headers?: string[];
  readonly body: ReadResultBody & { readonly type?: string };
}

/** Opens a read stream, which is closed after the test. */
export function openReadStream(t: TestContext, { url }: HasUrl) {
  const results = new Map<number, ReadResult>();
  const headers = { 'content-type': 'application/x-ndjson' };
  const req = request(`${url}/reads`, { method: 'POST', headers }).on('error', () => {});
  const ended = Promise.withResolvers<void>();
  req.on('response', (response) => {
    response.on('end', ended.resolve);
    const lines = new LineSplitter(FRAME_LINE_BYTES_MAX);
    response.on('error', () => {});
    response.on('data', (chunk: Buffer) => {
      for (const line of lines.push(chunk)) {
        const result = JSON.parse(Buffer.from(line).toString());
        results.set(result.at, result);
      }
    });
  });
  t.after(() => req.destroy());
  let nextIndex = 0;

  /** Sends the lines in one write, and returns the index of the first. */
  function send(...lines: object[]): number {
    req.write(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    const first = nextIndex;
    nextIndex += lines.filter((line) => !('left' in line)).length;
    return first;
  }

  async function resultAt(index: number): Promise<ReadResult> {
    await waitFor(`the result of line ${index}`, () => results.has(index));
    return results.get(index) as ReadResult;
  }

  const read = (line: object) => resultAt(send(line));
  return { req, results, send, resultAt, read, ended: ended.promise };
}
