/**
 * `GET /repair`: sends a range of the log to a node whose own copy is damaged. Any node serves it.
 * The caller names the ballot of the range's last entry. Two logs that agree on that entry agree on
 * all earlier ones, so the entries are exactly those that the caller has lost.
 */

import { HttpProblem } from '../../protocol/problems.ts';
import { type Ballot, ballotsCompatible } from '../core/ballot.ts';
import { findEpochStart, WHOLE_LIST } from '../core/log/epochs.ts';
import { copyMessages } from '../core/log/messages.ts';
import type { Role } from '../core/role.ts';
import type { Frame } from '../core/rpc.ts';
import { positiveParameter } from '../http/inbound/query.ts';
import { type RequestContext, readyForMore, writeHead } from '../http/inbound/request-context.ts';
import { encodeFrame } from '../wire/frame.ts';
import { fetchFrames } from './fetch-client.ts';
import { loadFrame } from './fetch-route.ts';
import type { Caller } from './peer-rpc.ts';

/** The entries `from..to` of a log, with the ballot that wrote the last of them. */
export interface RepairRange extends Ballot {
  readonly logId: string;
  readonly from: number;
  readonly to: number;
}

/** How long the response may stall, in ms. */
const IDLE_TIMEOUT_MS = 10_000;

export async function exportRange(
  core: Role,
  { req, res, queryValues }: RequestContext,
): Promise<void> {
  const { logId, epoch, writer, from, to } = parseRange(queryValues);
  const { log, keys } = core;
  const { start, truncations } = log;
  if (logId === core.logId && from < start)
    throw new HttpProblem('trimmed', `this log begins at seq ${start}`, { start });
  const written =
    logId === core.logId && to <= log.length ? findEpochStart(log.epochs, to) : undefined;
  if (written === undefined || !ballotsCompatible(written, { epoch, writer })) {
    const detail = `this node does not have seq ${to} of that log and epoch`;
    throw new HttpProblem('diverged', detail, { seq: to, length: log.length });
  }
  log.requireReadable(from, to);
  writeHead(res, 200, ['Content-Type', 'application/x-ndjson', 'Cache-Control', 'no-store']);
  const origin = { logId, epoch, writer, log, keys, epochs: null, part: WHOLE_LIST };
  for (let seq = from; seq <= to && req.method !== 'HEAD' && !res.destroyed;) {
    const last = await loadFrame(core, seq, to, truncations);
    for (const chunk of encodeFrame({ ...origin, from: seq, to: last })) res.write(chunk);
    seq = last + 1;
    await readyForMore(res);
  }
  if (!res.destroyed) res.end();
}

function parseRange(parameters: ReadonlyMap<string, string>): RepairRange {
  const logId = parameters.get('logId');
  const writer = parameters.get('writer') ?? '';
  const number = (name: string) => positiveParameter(parameters, name, 0);
  const epoch = number('epoch');
  const from = number('from');
  const to = number('to');
  if (logId === undefined || epoch === 0 || from === 0 || to < from) {
    const detail =
      "'logId', 'epoch', 'from' and 'to' are required, and 'from' must not exceed 'to'";
    throw new HttpProblem('bad-range', detail);
  }
  return { logId, epoch, writer, from, to };
}

/** Fetches a range from the node at `url`. Resolves with all of its frames, or with the reason why not. */
export async function fetchRange(
  url: string,
  caller: Caller,
  range: RepairRange,
): Promise<Frame[] | string> {
  const query = Object.entries(range)
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const frames: Frame[] = [];
  let next = range.from;
  const onFrame = (frame: Frame) => {
    if (frame.from !== next || frame.logId !== range.logId) return false;
    // The frame's messages are a view of a buffer that is reused.
    frames.push({ ...frame, messages: copyMessages(frame.messages) });
    next += frame.messages.ends.length;
    return next <= range.to;
  };
  const reason = await fetchFrames(
    `${url}/repair?${query.join('&')}`,
    caller,
    IDLE_TIMEOUT_MS,
    onFrame,
  );
  return next === range.to + 1 ? frames : (reason ?? 'the response has other entries');
}
