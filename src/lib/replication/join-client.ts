/** Tells a node that a reader wants the log: the master sends it from then on, another node says who the master is. */
import type { MemberList } from '../core/member-list.ts';
import { type Fields, fieldsOf } from '../wire/fields.ts';
import { askPeer, reasonOf } from './peer-answers.ts';

/** The names of a run of a reader, and where it is reached. */
export interface ReaderNames {
  readonly id: string;
  readonly bootId: string;
  /** Without it the master takes the address that it is called from, with `port`. */
  readonly url?: string;
  readonly port: number;
  readonly secure: boolean;
  /** The members that it knows, unless it was told to join here: those of another cluster refuse it. */
  readonly list?: MemberList;
}

/** The master that sends the log now, or where the master is; or why nobody could tell. */
export type JoinOutcome =
  | { readonly master: string; readonly url: string; readonly isJoined: boolean }
  | { readonly reason: string };

/** Never rejects. */
export async function announce(
  url: string,
  token: string | null,
  reader: ReaderNames,
  timeoutMs: number,
): Promise<JoinOutcome> {
  const headers = { 'content-type': 'application/json' };
  const init = { method: 'POST', headers, body: JSON.stringify(reader) };
  try {
    const answer = await askPeer(`${url}/readers`, token, timeoutMs, init);
    const { joined, master } = fieldsOf(answer) ?? {};
    const { id, url: masterUrl = '' } = (master ?? {}) as Fields;
    if (typeof id !== 'string' || typeof masterUrl !== 'string')
      return { reason: 'it answers with nonsense' };
    return { master: id, url: masterUrl, isJoined: joined === true };
  } catch (error) {
    return { reason: reasonOf(error) };
  }
}
