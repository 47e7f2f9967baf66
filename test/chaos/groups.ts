/**
 * Coalesces concurrent appends with the same `w`, from all writers, into bulk requests. A retry
 * therefore arrives in a different bulk request, next to new appends, and possibly at a different
 * node.
 */
import type { IncomingMessage } from 'node:http';
import type { Dice } from '../lib/support.ts';
import type { ClientRun } from './clients.ts';
import type { Append, WriteConcern } from './history.ts';
import { type Answer, ask, wholeAnswer } from './http.ts';

/** The result of one append attempt. */
export interface Told extends Answer {
  /** The node that received the request. */
  readonly node: string;
  readonly incarnation: number;
  /** For a bulk request: when the headers arrived, by which time every append had its seq. */
  readonly takenAt?: number | undefined;
}

/** The fields of an append that go into a bulk request. */
type Member = Pick<Append, 'key' | 'texts' | 'w'>;

/** An append that is queued or waiting for its result. */
interface Waiting {
  readonly append: Member;
  readonly resolve: (result: Told) => void;
  readonly reject: (reason: unknown) => void;
}

export class Groups {
  readonly #run: ClientRun;
  readonly #due = new Map<WriteConcern, Waiting[]>();

  constructor(run: ClientRun) {
    this.#run = run;
  }

  /** Rejects if the response is aborted before it includes this append's result. */
  append(append: Member, dice: Dice): Promise<Told> {
    return new Promise((resolve, reject) => {
      const due = this.#due.get(append.w) ?? [];
      due.push({ append, resolve, reject });
      if (due.length > 1) return;
      this.#due.set(append.w, due);
      const send = () => {
        this.#due.delete(append.w);
        this.#send(due, append.w, dice);
      };
      setTimeout(send, dice.integer(0, 50));
    });
  }

  async #send(group: readonly Waiting[], w: WriteConcern, dice: Dice): Promise<void> {
    const { node, incarnation, url, ...how } = drawCall(this.#run, dice);
    const messages = group.map(({ append }) => append.texts[0]);
    const keys = group.map(({ append }) => append.key);
    const options = { method: 'POST', ...how, body: { messages, keys, w } };
    const read = async (response: IncomingMessage) => {
      const by = { node, incarnation, takenAt: this.#run.now() };
      if (response.statusCode === 200) return this.#read(response, group, by);
      const answer = await wholeAnswer(response);
      for (const { resolve } of group) resolve({ ...answer, ...by });
    };
    const end = await ask(`${url}/appends`, options, read).catch((error: unknown) => error);
    // No effect on appends that are already resolved.
    for (const { reject } of group) reject(end);
  }

  /** Resolves each append as soon as its response line arrives. */
  async #read(
    response: IncomingMessage,
    group: readonly Waiting[],
    by: Omit<Told, keyof Answer>,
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
          const own = 'seq' in body ? { ...body, seq: body.seq + index - at } : body;
          reported.push(index);
          if (status < 300 && !body.duplicate) seqs.set(index, own.seq);
          group[index]?.resolve({ status, headers, body: own, ...by });
        }
      }
    }
    const inOrder = [...seqs].sort(([a], [b]) => a - b).map(([, seq]) => seq);
    const isInOrder = inOrder.every((seq, index) => seq > (inOrder[index - 1] ?? 0));
    if (!isInOrder)
      this.#found('reorder', `new appends of one bulk request got the seqs ${inOrder}`);
    const isWhole =
      rest === '' && reported.sort((a, b) => a - b).join() === [...group.keys()].join();
    if (!isWhole)
      this.#found(
        'bad response',
        `results for ${group.length} appends: ${reported}, followed by '${rest}'`,
      );
  }

  #found(name: string, detail: string): void {
    this.#run.history.findings.push({ name, detail });
  }
}

/** Picks a random node, `Prefer: wait` header and timeout. */
export function drawCall({ cluster, candidates }: ClientRun, dice: Dice) {
  const node = dice.pick(candidates);
  const headers: Record<string, string> = dice.chance(0.2)
    ? { prefer: `wait=${dice.integer(0, 2)}` }
    : {};
  const timeoutMs = dice.integer(300, 3000);
  const [url, incarnation] = [cluster.url(node), cluster.incarnation(node)];
  return { node, url, incarnation, headers, timeoutMs };
}
