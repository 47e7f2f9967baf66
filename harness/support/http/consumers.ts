/** Sends the requests of one consumer to one node. Responses are validated against openapi.yaml. */
import { isDeepStrictEqual } from 'node:util';
import { waitFor } from '../wait.ts';
import { assertStatus, type HasUrl, post, put, request, type TestResponse } from './client.ts';

export interface Delivery {
  readonly id: string;
  readonly seq: number;
  readonly message: string;
  readonly attempt: number;
  readonly idempotencyKey: string;
}

/** The longest wait of a pull, which no test may reach. */
export const LONG_POLL = { prefer: 'wait=120' };

export const idsOf = (deliveries: readonly Delivery[]) => deliveries.map(({ id }) => id);
export const seqsOf = (deliveries: readonly Delivery[]) => deliveries.map(({ seq }) => seq);

export class ConsumerAt {
  readonly url: string;

  constructor(node: HasUrl, name = 'mailer') {
    this.url = `${node.url}/consumers/${name}`;
  }

  put(settings: object = {}): Promise<TestResponse> {
    return put(this.url, settings);
  }

  /** Creates the consumer as test setup. Deliveries do not expire, unless `settings` say so. */
  async create(settings: object = {}): Promise<this> {
    await retried(() => this.put({ ackTimeoutMs: 3_600_000, ...settings }));
    return this;
  }

  get(path = ''): Promise<TestResponse> {
    return request(this.url + path);
  }

  delete(): Promise<TestResponse> {
    return request(this.url, { method: 'DELETE' });
  }

  pull(body: object = {}, headers = {}, signal?: AbortSignal): Promise<TestResponse> {
    return post(`${this.url}/pull`, body, headers, signal);
  }

  /** Pulls, and resolves with the messages. */
  async take(body: object = {}, headers = {}): Promise<Delivery[]> {
    return (await retried(() => this.pull(body, headers))).messages;
  }

  retry(body: object = {}): Promise<TestResponse> {
    return post(`${this.url}/retry`, body);
  }

  pause(headers = {}): Promise<TestResponse> {
    return post(`${this.url}/pause`, {}, headers);
  }

  resume(headers = {}): Promise<TestResponse> {
    return post(`${this.url}/resume`, {}, headers);
  }

  reset(body: object, headers = {}): Promise<TestResponse> {
    return post(`${this.url}/reset`, body, headers);
  }

  replay(body: object, headers = {}): Promise<TestResponse> {
    return post(`${this.url}/replay`, body, headers);
  }

  setFilter(body: object, headers = {}): Promise<TestResponse> {
    return put(`${this.url}/filter`, body, headers);
  }

  /** Waits until the consumer's description has these field values. */
  async until(fields: object): Promise<void> {
    await waitFor(`${this.url} to report ${JSON.stringify(fields)}`, async () => {
      const { body } = await this.get();
      return isDeepStrictEqual({ ...body, ...fields }, body);
    });
  }
}

/** Resolves with the body of a 2xx. Retries the 503s of a busy machine, which change nothing. */
async function retried(send: () => Promise<TestResponse>): Promise<TestResponse['body']> {
  for (;;) {
    const response = await send();
    if (response.status < 300) return response.body;
    if (!/read-only|no-master/.test(response.body.type)) await assertStatus('200 ok', response);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
