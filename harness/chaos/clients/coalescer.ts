/**
 * Coalesces concurrent appends with the same `w`, from all writers, into bulk requests. A retry
 * therefore arrives in a different bulk request, next to new appends, and possibly at a different
 * node.
 */
import type { IncomingMessage } from 'node:http';
import type { Dice } from '../../server/support.ts';
import type { Append, Condition, WriteConcern } from '../history.ts';
import { callWith, type JsonResponse, readJson } from '../http.ts';
import type { Workload } from './workload.ts';

/** The result of one append attempt. */
export interface AttemptResult extends JsonResponse {
  /** The node that received the request. */
  readonly node: string;
  readonly incarnation: number;
  /** For a bulk request: when the headers arrived, by which time every append had its seq. */
  readonly takenAt?: number | undefined;
}

/** The fields of an append that go into a bulk request. */
type AppendRequest = Pick<Append, 'key' | 'texts' | 'w' | 'tags' | 'unless'>;

/** An append that is queued or waiting for its result. */
interface PendingAppend {
  readonly append: AppendRequest;
  readonly resolve: (result: AttemptResult) => void;
  readonly reject: (reason: unknown) => void;
}

export class Coalescer {
  readonly #run: Workload;
  readonly #queues = new Map<WriteConcern, PendingAppend[]>();

  constructor(run: Workload) {
    this.#run = run;
  }

  /** Rejects if the response is aborted before it includes this append's result. */
  append(append: AppendRequest, dice: Dice): Promise<AttemptResult> {
    return new Promise((resolve, reject) => {
      const queue = this.#queues.get(append.w) ?? [];
      queue.push({ append, resolve, reject });
      if (queue.length > 1) return;
      this.#queues.set(append.w, queue);
      const send = () => {
        this.#queues.delete(append.w);
        this.#send(queue, append.w, dice);
      };
      setTimeout(send, dice.integer(0, 50));
    });
  }

  async #send(group: readonly PendingAppend[], w: WriteConcern, dice: Dice): Promise<void> {
    const { node, incarnation, url, ...callOptions } = randomTarget(this.#run, dice);
    const messages = group.map(({ append }) => append.texts[0]);
    const keys = group.map(({ append }) => append.key);
    const tags = listOrNone(group.map(({ append }) => append.tags?.[0]));
    const unless = listOrNone(group.map(({ append }) => unlessField(append.unless)));
    const options = { method: 'POST', ...callOptions, body: { messages, keys, w, tags, unless } };
    const read = async (response: IncomingMessage) => {
      const origin = { node, incarnation, takenAt: this.#run.now() };
      if (response.statusCode === 200) return this.#read(response, group, origin);
      const result = await readJson(response);
      for (const { resolve } of group) resolve({ ...result, ...origin });
    };
    const end = await callWith(`${url}/appends`, options, read).catch((error: unknown) => error);
    // No effect on appends that are already resolved.
    for (const { reject } of group) reject(end);
  }

  /** Resolves each append as soon as its response line arrives. */
  async #read(
    response: IncomingMessage,
    group: readonly PendingAppend[],
    origin: Omit<AttemptResult, keyof JsonResponse>,
  ): Promise<void> {
    const { headers } = response;
    const seqs = new Map<number, number>();
    const reported: number[] = [];
    let rest = '';
    for await (const chunk of response.setEncoding('utf8')) {
      const lines = `${rest}${chunk}`.split('\n');
      rest = lines.pop() as string;
      for (const line of lines) {
        const { at, count, status, body } = JSON.parse(line);
        for (let index = at; index < at + count; index += 1) {
          const itemBody = 'seq' in body ? { ...body, seq: body.seq + index - at } : body;
          reported.push(index);
          if (status < 300 && !body.duplicate) seqs.set(index, itemBody.seq);
          group[index]?.resolve({ status, headers, body: itemBody, ...origin });
        }
      }
    }
    const inOrder = [...seqs].sort(([a], [b]) => a - b).map(([, seq]) => seq);
    const isInOrder = inOrder.every((seq, index) => seq > (inOrder[index - 1] ?? 0));
    if (!isInOrder)
      this.#record('reorder', `new appends of one bulk request got the seqs ${inOrder}`);
    const isWhole =
      rest === '' && reported.sort((a, b) => a - b).join() === [...group.keys()].join();
    if (!isWhole)
      this.#record(
        'bad response',
        `results for ${group.length} appends: ${reported}, followed by '${rest}'`,
      );
  }

  #record(name: string, detail: string): void {
    this.#run.history.findings.push({ name, detail });
  }
}

/** A condition as it is sent. */
export function unlessField(unless: Condition | undefined) {
  return unless && { tags: unless.tags, after: unless.after };
}

/** Undefined if no append has the field. JSON has null for the others. */
function listOrNone<Item>(items: readonly (Item | undefined)[]) {
  return items.some((item) => item !== undefined) ? items : undefined;
}

/** Picks a random node, `Prefer: wait` header and timeout. */
export function randomTarget({ cluster, candidates }: Workload, dice: Dice) {
  const node = dice.pick(candidates);
  const headers: Record<string, string> = dice.chance(0.2)
    ? { prefer: `wait=${dice.integer(0, 2)}` }
    : {};
  const timeoutMs = dice.integer(300, 3000);
  const url = cluster.url(node);
  const incarnation = cluster.incarnation(node);
  return { node, url, incarnation, headers, timeoutMs };
}
