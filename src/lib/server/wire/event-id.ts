/**
 * SSE event ids. An id has the entry's seq, plus enough for any node to check whether it has the
 * same entry: short digests of the log id and of the ballots described in
 * `core/log/log-position.ts`.
 *
 *     <seq>-<log>.<epoch>.<writer>.<first seq>.<previous epoch>.<previous writer>
 *
 * A client sends the last id that it received as `Last-Event-ID`. A bare seq is a valid position
 * in any log.
 */
import { createHash } from 'node:crypto';
import { HttpProblem } from '../../protocol/problems.ts';
import { splitEventId } from '../../protocol/reads/event-id-format.ts';
import { type Ballot, NO_BALLOT } from '../core/ballot.ts';
import type { LogView } from '../core/concerns/tail-cursor.ts';
import { type EpochStart, endOfStart, findEpochStart } from '../core/log/epochs.ts';
import type { LogPosition, NameDigests } from '../core/log/log-position.ts';

/** The length of a log id's digest, at six bits per character. It must be unique among all logs. */
const LOG_DIGEST_LENGTH = 8;
/**
 * The length of a writer's digest. It only has to be unique among the writers of one epoch of one
 * log.
 */
const WRITER_DIGEST_LENGTH = 5;
/** Digests are cached, because every event of a live tail needs the same ones. */
const DIGEST_CACHE_SIZE_MAX = 1000;

/** The digest functions for event ids. */
export const ID_DIGESTS: NameDigests = {
  log: (logId) => computeDigest(logId).slice(0, LOG_DIGEST_LENGTH),
  writer: (name) => name && computeDigest(name).slice(0, WRITER_DIGEST_LENGTH),
};

/**
 * Parses an event id into a resume position: the next seq for a bare seq, otherwise the encoded
 * position.
 * @throws HttpProblem 400 `bad-range` if the id is invalid
 */
export function parseEventId(text: string): number | LogPosition {
  const { seq, log, ballots = '' } = splitEventId(text);
  if (!(seq < Number.MAX_SAFE_INTEGER)) throw badId();
  if (log === undefined) return seq + 1;
  const [epoch, writer = '', first, epochBefore, writerBefore = ''] = ballots.split('.');
  const position = {
    seq,
    log,
    epoch: Number(epoch),
    writer,
    firstSeq: Number(first),
    previous: { epoch: Number(epochBefore), writer: writerBefore },
  };
  if (position.firstSeq < 1 || position.firstSeq > seq) throw badId();
  return position;
}

function badId(): HttpProblem {
  return new HttpProblem(
    'bad-range',
    'Last-Event-ID must be an event id, the seq of a message, or 0',
  );
}

/** An event id is the seq followed by `rest`, which is the same for all entries up to `last`. */
export interface EventId {
  readonly rest: string;
  readonly last: number;
}

/** The id of the entry at `seq` (1..length). */
export function buildEventId({ log, logId }: LogView, seq: number): EventId {
  const { epochs } = log;
  const start = findEpochStart(epochs, seq) as EpochStart;
  const before = findEpochStart(epochs, start.firstSeq - 1) ?? NO_BALLOT;
  const ballots = `${ballotText(start)}.${start.firstSeq}.${ballotText(before)}`;
  const rest = `-${ID_DIGESTS.log(logId as string)}.${ballots}`;
  return { rest, last: endOfStart(epochs, seq) };
}

/** The id of the entry at `seq` as text; the seq alone if this log has no such entry. */
export function formatPosition(view: LogView, seq: number): string {
  const { start, length } = view.log;
  const isInLog = seq > 0 && seq >= start - 1 && seq <= length;
  return `${seq}${isInLog ? buildEventId(view, seq).rest : ''}`;
}

function ballotText({ epoch, writer }: Ballot): string {
  return `${epoch}.${ID_DIGESTS.writer(writer)}`;
}

const digestCache = new Map<string, string>();

function computeDigest(name: string): string {
  const known = digestCache.get(name);
  if (known !== undefined) return known;
  if (digestCache.size >= DIGEST_CACHE_SIZE_MAX) digestCache.clear();
  const digest = createHash('sha256').update(name).digest('base64url');
  digestCache.set(name, digest);
  return digest;
}
