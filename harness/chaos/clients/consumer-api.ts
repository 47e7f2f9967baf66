/** The requests about one consumer, which its workers and its operator send to random nodes. */
import type { Dice } from '../../server/support.ts';
import type { Consumer } from '../history.ts';
import { type CallOptions, call, type JsonResponse } from '../http.ts';
import type { Workload } from './workload.ts';
import { isImpossible } from './writers.ts';

export const LIMITS = { ackTimeoutMs: 500, maxAttempts: 2 };

export interface RequestOptions extends CallOptions {
  /** Whether the request names a seq that may be trimmed, so that 410 is a valid response. */
  readonly mayBeTrimmed?: boolean;
}

export class ConsumerApi {
  readonly #run: Workload;
  readonly #consumer: Consumer;

  constructor(run: Workload, consumer: Consumer) {
    this.#run = run;
    this.#consumer = consumer;
  }

  /** Sends a `PUT`, and returns whether it succeeded. */
  async put(dice: Dice, settings = this.#consumer.settings): Promise<boolean> {
    const response = await this.send('', { method: 'PUT', body: { ...settings, ...LIMITS } }, dice);
    return response?.status === 200 || response?.status === 201;
  }

  /** Null if there is no response. */
  send(path: string, options: RequestOptions, dice: Dice): Promise<JsonResponse | null> {
    return this.sendOrThrow(path, options, dice).catch(() => null);
  }

  /** Rejects if there is no response. */
  async sendOrThrow(path: string, options: RequestOptions, dice: Dice): Promise<JsonResponse> {
    const { cluster, candidates, history } = this.#run;
    const url = `${cluster.url(dice.pick(candidates))}/consumers/${this.#consumer.name}${path}`;
    const response = await call(url, options);
    const { status, body } = response;
    // Only faults beyond the fault model may lose a consumer, or the entry that a request names.
    const isSeqGone = status === 410 || (status === 400 && history.voids.length > 0);
    if (status === 404 && options.method !== 'PUT' && history.voids.length > 0)
      await this.put(dice);
    else if (isImpossible(status) && !(isSeqGone && options.mayBeTrimmed)) {
      const detail = `HTTP ${status} from ${url}: ${JSON.stringify(body)}`;
      history.findings.push({ name: 'bad response', detail });
    }
    return response;
  }
}
