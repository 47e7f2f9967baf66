/** A fake node that responds to a worker's requests from a script. */
import type { ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { fakeNode, type Handler, json } from '../support.ts';

export const INFO = {
  name: 'jobs',
  tags: null,
  from: null,
  orderBy: null,
  ackTimeoutMs: 600_000,
  maxAttempts: 5,
  maxInFlight: 1000,
};

/** Responds to a pull with these messages. `fields` are added to each, and `report` to the response. */
export const deliver =
  (seqs: readonly number[], prefix = 'c', fields: object = {}, report: object = {}) =>
  (res: ServerResponse) => {
    const messages = seqs.map((seq) => {
      return {
        id: `${prefix}.${seq}.1`,
        seq,
        message: 'a',
        attempt: 1,
        idempotencyKey: `k${seq}`,
        ...fields,
      };
    });
    json(res, 200, { messages, expired: [], ...report });
  };

interface Script {
  readonly info?: object;
  /** The responses to the pulls that ask for messages. Later long polls get no response. */
  readonly fetches: readonly Handler[];
  readonly settle?: Handler;
  /** Serves the requests that are neither the PUT nor a pull. */
  readonly other?: Handler;
}

export async function scriptedNode(t: TestContext, script: Script, options = {}) {
  const { info, fetches, settle = deliver([]), other } = script;
  const pulls: Record<string, unknown>[] = [];
  let fetched = 0;
  let others = 0;
  const respond: Handler = (res, seen, index) => {
    if (seen.method === 'PUT') return json(res, 201, { ...INFO, ...info });
    if (!seen.url.endsWith('/pull')) return other?.(res, seen, others++);
    pulls.push(JSON.parse(seen.body));
    const idle = seen.headers.prefer ? undefined : deliver([]);
    (pulls.at(-1)?.max === 0 ? settle : (fetches[fetched++] ?? idle))?.(res, seen, index);
  };
  const node = await fakeNode(t, respond, { signal: t.signal, ...options });
  const sent = (list: string) => [
    ...new Set(pulls.flatMap((pull) => (pull[list] ?? []) as string[])),
  ];
  return { ...node, pulls, sent };
}
