/**
 * The join request of a read replica. The master starts replicating to it; any other node returns
 * the master's address.
 */
import type { MemberList } from '../core/member-list.ts';
import { type Fields, tryParseObject } from '../wire/fields.ts';
import { type Caller, describeFailure, PeerRejection, requestPeer } from './peer-rpc.ts';

/** Identifies an incarnation of a read replica, and where it can be reached. */
export interface JoinRequest {
  readonly id: string;
  readonly bootId: string;
  /** If absent, the master uses the request's source address with `port`. */
  readonly url?: string;
  readonly port: number;
  readonly secure: boolean;
  /**
   * The replica's member list, by which another cluster rejects it. Absent if it was explicitly
   * configured to join this cluster.
   */
  readonly list?: MemberList;
}

/** The master and whether it has accepted the replica, or the reason for the failure. `isRejected` means a 4xx status. */
export type JoinOutcome =
  | { readonly master: string; readonly url: string; readonly isJoined: boolean }
  | { readonly reason: string; readonly isRejected?: boolean };

/** Sends the join request to the node at `url`. Never rejects. */
export async function requestJoin(
  url: string,
  caller: Caller,
  reader: JoinRequest,
  timeoutMs: number,
): Promise<JoinOutcome> {
  const headers = { 'content-type': 'application/json' };
  const init = { method: 'POST', headers, body: JSON.stringify(reader) };
  try {
    const { body } = await requestPeer(`${url}/readers`, caller, timeoutMs, init);
    const { joined, master } = tryParseObject(body) ?? {};
    const { id, url: masterUrl = '' } = (master ?? {}) as Fields;
    if (typeof id !== 'string' || typeof masterUrl !== 'string')
      return { reason: 'invalid response' };
    return { master: id, url: masterUrl, isJoined: joined === true };
  } catch (error) {
    const isRejected = error instanceof PeerRejection && error.status < 500;
    return { reason: describeFailure(error), isRejected };
  }
}
