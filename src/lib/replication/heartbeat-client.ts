/** Sends a heartbeat to a secondary: one short `fetch`, limited in time and response size. */
import type { Heartbeat, HeartbeatRequest } from '../core/protocol.ts';
import { heartbeatHeaders, parseHeartbeat } from '../wire/heartbeat.ts';
import { isDown } from './down.ts';
import { askPeer, reasonOf } from './peer-answers.ts';
import { leaveConnection } from './peer-fetch.ts';

/** Why a heartbeat failed. */
interface NoAnswer {
  readonly reason: string;
  /** See `isDown` in unreachable.ts. */
  readonly isDown: boolean;
}

/** Sends a heartbeat to `url`. Resolves with the response or the failure. Never rejects. */
export async function askHeartbeat(
  url: string,
  token: string | null,
  request: HeartbeatRequest,
  timeoutMs: number,
): Promise<Heartbeat | NoAnswer> {
  try {
    const headers = heartbeatHeaders(request);
    const answer = parseHeartbeat(await askPeer(`${url}/heartbeat`, token, timeoutMs, { headers }));
    if (answer !== null) return answer;
    leaveConnection(url);
    return { reason: 'invalid heartbeat response', isDown: false };
  } catch (error) {
    return { reason: reasonOf(error), isDown: isDown(error) };
  }
}
