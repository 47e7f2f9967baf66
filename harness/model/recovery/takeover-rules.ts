/** When a candidate may take over, and which log it adopts. */
import type { Log } from './log.ts';
import type { State } from './state.ts';

/** `any-majority` is the unsafe rule that applies without `requiresCompleteness`. */
export type TakeoverRule = 'complete-quorum' | 'all-answered' | 'new-log' | 'any-majority';

/** What a candidate knows about one responder, or about itself. */
export interface Report {
  readonly isComplete: boolean;
  readonly log: Log;
  readonly hadNewerPromise?: boolean;
}

/** The rule that allows a takeover with these responses; null if there is none. */
export function findTakeoverRule(
  state: State,
  own: Report,
  responses: readonly Report[],
): TakeoverRule | null {
  const { config, majority } = state;
  const responders = 1 + responses.length;
  if (!config.requiresCompleteness) return responders >= majority ? 'any-majority' : null;
  const best = findBestLog(state, own, responses);
  if (best === null) return responders >= newLogQuorum(state) ? 'new-log' : null;
  if (config.master === 'elected' && !own.isComplete) return null;
  if (hasCompleteQuorum(state, own, responses, best.id)) return 'complete-quorum';
  if (config.master === 'elected') return null;
  return haveAllAnswered(state, own, responses, best.id) ? 'all-answered' : null;
}

/** The log with the newest epoch start marker, and then the longest; null if there is no log. */
export function findBestLog(state: State, own: Report, responses: readonly Report[]): Log | null {
  let best = own.log.exists ? own.log : null;
  for (const { log } of responses) {
    if (log.exists && (best === null || isBetter(state, log, best))) best = log;
  }
  return best;
}

function isBetter(state: State, log: Log, other: Log): boolean {
  if (log.lastBallotId === other.lastBallotId) return log.length > other.length;
  return state.ballot(log.lastBallotId).isNewerThan(state.ballot(other.lastBallotId));
}

/** n-m+1 complete nodes intersect every majority that has acknowledged an entry. */
function hasCompleteQuorum(
  { config, majority }: State,
  own: Report,
  responses: readonly Report[],
  logId: number,
): boolean {
  const isOwnDiskStale = responses.some(({ hadNewerPromise }) => hadNewerPromise);
  let complete = own.isComplete && own.log.id === logId && !isOwnDiskStale ? 1 : 0;
  for (const { isComplete, log } of responses) if (isComplete && log.id === logId) complete += 1;
  const { completeQuorum, nodes } = config;
  return complete >= (completeQuorum === 'n-m+1' ? nodes - majority + 1 : completeQuorum);
}

function haveAllAnswered(
  { config }: State,
  own: Report,
  responses: readonly Report[],
  logId: number,
): boolean {
  if (1 + responses.length < config.nodes || hasOtherLog(own, logId)) return false;
  return config.countsOtherLogs || !responses.some((response) => hasOtherLog(response, logId));
}

function hasOtherLog({ log }: Report, logId: number): boolean {
  return log.exists && log.id !== logId;
}

/** The number of responders, including the candidate, that allows a new log if none has one. */
function newLogQuorum({ config, majority }: State): number {
  if (config.master === 'elected') return config.nodes;
  if (config.newLogQuorum === 'majority') return majority;
  const majorityOfSecondaries = Math.floor((config.nodes - 1) / 2) + 1;
  return 1 + majorityOfSecondaries;
}
