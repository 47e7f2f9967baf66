/** A proxy that records the pulls which request messages. It offers no pull stream. */
import type { TestContext } from 'node:test';
import { fakeNode, json } from '../../../harness/sdk/client/support.ts';

export interface RecordedPull {
  readonly max: number;
  /** Whether it is a long poll. */
  readonly waits: boolean;
  /** Whether its response has arrived, and has `paced`. */
  isPaced: boolean;
}

export async function startRecordingProxy(t: TestContext, target: string) {
  const fetches: RecordedPull[] = [];
  const { url } = await fakeNode(t, async (res, { method, url, headers, body }) => {
    const { max = 1 } = JSON.parse(body || '{}');
    const prefer = String(headers.prefer ?? '');
    const pull = { max, waits: /wait=[1-9]/.test(prefer), isPaced: false };
    if (url.endsWith('/pull') && max > 0) fetches.push(pull);
    try {
      const response = await fetch(target + url, {
        method,
        headers: { 'content-type': 'application/json', prefer },
        body: body || null,
        signal: t.signal,
      });
      const content = (await response.json()) as object;
      pull.isPaced = 'paced' in content;
      json(res, response.status, content);
    } catch {
      res.destroy();
    }
  });
  return { url, fetches };
}
