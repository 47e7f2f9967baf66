/** Passes a client's request on to the master, and tells what it has answered. */
import type { MasterFacts } from '../core/node-ports.ts';
import { SMALL_BODY_BYTES_MAX } from '../http/limits.ts';
import { sendToken } from '../http/token-forms.ts';
import { fieldsOf } from '../wire/fields.ts';
import { readAnswer } from './peer-answers.ts';
import { fetchPeer, leaveConnection } from './peer-fetch.ts';
import { sentOnce } from './sent-once.ts';

/** Marks a request that another node has passed on. */
export const PASSED_ON = 'replicated-log-passed-on';

export interface PassedRequest {
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array<ArrayBuffer> | null;
  /** After how long a master that holds it is to say so, in ms; null or none: as its headers say. */
  readonly turnMs?: number | null;
  /** Whether its answer comes in parts, which count as soon as they are there. */
  readonly isStreamed?: boolean;
}

/** An answer that is read to its end. Its headers are names and values in turn. */
export interface ShortAnswer {
  readonly status: number;
  readonly headers: string[];
  readonly body: string;
}

/** The body of an entry, or of appends that travel together, is still to be read. */
export type MasterAnswer = ShortAnswer | (Omit<ShortAnswer, 'body'> & { readonly body: Response });

/** Headers of an answer that are about its connection, or are written anew. */
const OWN_HEADERS = [
  'connection',
  'keep-alive',
  'transfer-encoding',
  'date',
  'vary',
  'preference-applied',
];

/** What a node answers that is not the master, or not for long: another one may take the request. */
const NO_MASTER = ['not-master', 'no-master', 'fenced', 'shutting-down'];

/**
 * Asks once. Null if the node is not the master any more, or soon will not be, and has done nothing. Rejects if it may
 * have, if there is no whole answer, and when `signal` aborts.
 */
export async function callMaster(
  { url }: MasterFacts,
  { method, target, headers: given, body, turnMs = null, isStreamed }: PassedRequest,
  signal: AbortSignal,
): Promise<MasterAnswer | null> {
  const turn = turnMs === null ? {} : { prefer: `wait=${turnMs / 1000}` };
  const response = await sendToken(url, { ...given, ...turn, [PASSED_ON]: '1' }, (headers) =>
    fetchPeer(url + target, {
      method,
      headers,
      redirect: 'error',
      signal,
      ...sentOnce(body),
    }),
  );
  const { status } = response;
  const isOpen = (method === 'GET' || isStreamed) && status < 300;
  const isOwn = (name: string) =>
    OWN_HEADERS.includes(name) || (name === 'content-length' && !isOpen);
  const answered = [...response.headers].filter(([name]) => !isOwn(name)).flat();
  if (isOpen) return { status, headers: answered, body: response };
  const bytes = await readAnswer(response, signal, SMALL_BODY_BYTES_MAX);
  return answerOf(url, { status, headers: answered, body: new TextDecoder().decode(bytes) });
}

/**
 * The answer of the node at `url`; null if it is not the master any more, or soon will not be. Throws if it has appended, and
 * if a proxy has answered, which may have passed the request on before it failed.
 */
export function answerOf(url: string, answer: ShortAnswer): ShortAnswer | null {
  const { status, body } = answer;
  if (status !== 421 && status < 500) return answer;
  const { type = '', appended } = fieldsOf(Buffer.from(body)) ?? {};
  const [, problem] = `${type}`.split('/problems/');
  if (problem === undefined) throw new Error(`no node has answered, but a proxy with ${status}`);
  if (!NO_MASTER.includes(problem)) return answer;
  leaveConnection(url);
  if (appended !== undefined) throw new Error('the next master may not have what was appended');
  return null;
}
