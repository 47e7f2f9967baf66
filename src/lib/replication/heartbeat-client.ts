/** Asks a secondary for a heartbeat: one short `fetch`, bounded in time and bytes. */
import type { Heartbeat, HeartbeatRequest } from '../core/protocol.ts';
import { heartbeatHeaders, parseHeartbeat } from '../wire/heartbeat.ts';
import { isDown } from './down.ts';
import { askPeer, reasonOf } from './peer-answers.ts';
import { leaveConnection } from './peer-fetch.ts';

/** Why there is no answer to a heartbeat. */
interface NoAnswer {
  readonly reason: string;
  /** See `isDown` in down.ts. */
  readonly isDown: boolean;
}

/** Asks the secondary at `url`. Resolves with its answer, or why there is none. Never rejects. */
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
    return { reason: 'the answer is not a heartbeat', isDown: false };
  } catch (error) {
    return { reason: reasonOf(error), isDown: isDown(error) };
  }
}
