/** A proxy that rejects pulls with `snooze` or `permanent`, as a cluster with an older node does. */
import type { TestContext } from 'node:test';
import { fakeNode, json, problem } from '../client/support.ts';

interface Nack {
  readonly retryMs?: number;
  readonly permanent?: boolean;
}

/** `nacks` are those that it has forwarded. */
export async function startOlderProxy(t: TestContext, target: string, older: 'master' | 'member') {
  const nacks: Nack[] = [];
  const { url } = await fakeNode(t, async (res, { method, url, headers, body }) => {
    const { snooze, nack = [] }: { snooze?: unknown; nack?: Nack[] } = JSON.parse(body || '{}');
    const field = snooze ? 'snooze' : nack.some((one) => 'permanent' in one) && 'permanent';
    if (field && older === 'member') return json(res, 409, problem(409, 'old-member'));
    if (field)
      return json(res, 400, problem(400, 'bad-request', { detail: `unknown field '${field}'` }));
    nacks.push(...nack);
    try {
      const response = await fetch(target + url, {
        method,
        headers: { 'content-type': 'application/json', prefer: String(headers.prefer ?? '') },
        body: body || null,
        signal: t.signal,
      });
      json(res, response.status, (await response.json()) as object);
    } catch {
      res.destroy();
    }
  });
  return { url, nacks };
}
