/**
 * The simulator's invariants, by id. The error of a failed seed starts with the id, and each mutant
 * in `harness/mutants` lists the ids that it violates.
 */
import { AssertionError } from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';

export const INVARIANTS = {
  'total-order': 'an entry has the same seq, text, timestamp and predecessor on every node',
  'no-duplicates': 'no message appears in a log twice',
  'keys-replicated':
    'every node stores the idempotency key of every entry, and can look the entry up by it',
  'keyed-append-atomic': 'an append with an idempotency key is stored atomically',
  'epochs-in-order': 'the epoch list is ordered and does not extend beyond the log',
  'ballot-monotonic': 'a node never goes back to an older ballot unless it loses its data',
  'visible-length-monotonic':
    'the visible length never exceeds the log, and shrinks only by truncation',
  'visible-entries-durable': 'on a node with a synced disk, visible entries survive a crash',
  'gap-closes': 'buffered entries become visible as soon as the gap before them closes',
  'truncate-only-conflicts': 'a node never truncates an entry that its master has',
  bounded: 'buffers, windows, backoffs and queues are bounded',
  'bounded-work':
    'an event loads a bounded number of blocks, a step of a lookup at most one, and a resolved append none',
  'ack-matches-log':
    "an ack reports the visible length, and covers only entries that are in the master's log",
  'acked-length-matches-acks':
    "the master's acked length for a secondary is what the secondary reported, no more and no less",
  'write-concern-met': 'an append is acknowledged only when w nodes have stored it',
  'receipt-is-exact':
    'a receipt has the exact seq of each message, and the number of nodes that w stands for',
  'waits-complete':
    'a client waits only while its write concern is unmet, and not beyond its deadline',
  'rejection-has-no-effect': 'a rejected append changes nothing',
  'rejection-is-final':
    'a rejection that a client acts on names a committed entry, and does not come from a deposed master',
  'appends-are-independent':
    'each append of a request gets one result, the same as if it had been sent alone',
  'appends-in-order':
    'an append is never placed after a later one of its connection, or without the append that it names',
  'appends-need-quorum': 'a master accepts appends if and only if it has a quorum',
  'fencing-is-permanent': 'a master that has seen a newer ballot is fenced permanently',
  'replication-resumes':
    'replication resumes as soon as a secondary is back, and a heartbeat repairs a lost ack',
  'stale-incarnation-ignored':
    'a request addressed to another incarnation of a node changes nothing',
  'completeness-flag':
    'a node is incomplete when it starts a log and complete when it takes over, and completeness survives a crash',
  'takeover-safety':
    'a master takes over only if the responses it received satisfy one of the three rules',
  'takeover-liveness': 'a master does not wait if the responses allow it to take over',
  'best-log-wins': 'recovery adopts the best log that was reported',
  'epoch-is-new': 'every recovery attempt prepares an epoch above all reported epochs',
  'promise-before-prepare':
    'a candidate promises its own ballot, on disk if it has one, before it sends a prepare',
  'fetched-log-verified':
    'a fetched log is adopted only after comparison with the local log, and only if its source promised no newer ballot',
  'no-second-log': 'a new log starts only if no node has one, and never replaces another',
  'no-data-loss':
    'an acknowledged entry survives unless every node that stored it lost its data or did not respond',
  'majority-writes-survive':
    'an entry acknowledged at a majority is in the log of every later master',
  'rolling-restart-lossless':
    'a rolling restart that waits for each node to be ready loses nothing',
  'committed-is-final': 'a committed entry stays at its seq on all nodes',
  'trim-only-committed': 'only committed entries are trimmed, and the log start never moves back',
  'retention-needs-majority':
    'an elected master applies its retention only if a majority of the members has the same',
  'limits-wait-for-consumers':
    'a master skips an unfinished message only for its age or for a trim, never for a limit by count or size',
  'tail-matches-log': 'a live tail matches the log of its node, or receives a reset',
  'filter-is-exact': 'at every node, a filtered read equals the filtered full read',
  'condition-holds':
    'no accepted append violates its condition, and a conflict names the newest match',
  'matches-are-delivered':
    'a consumer delivers only committed matches, each until it is acknowledged, dead or counted as skipped',
  'keys-in-order': 'a message is delivered only after all earlier messages of its key are finished',
  'backlog-is-exact': "the counts in a master's consumer table equal a count of its log",
  'attempts-reach-workers':
    'neither a failed pull nor a leadership transfer leaves a message in flight that was not sent',
  'retry-delay-holds': 'a message is not delivered before the delay of its nack has passed',
  'delay-holds':
    "a message is not delivered before its time plus delayMs, by the master's wall clock",
  'snooze-holds': 'a message is not delivered before the end of its snooze',
  'snooze-is-free': 'a snoozed message returns with the same attempt number',
  'permanent-nack-holds': 'a permanent nack makes its message a dead letter',
  'delayed-is-exact': 'at every node, the number of delayed messages equals a count of its log',
  'rates-hold':
    "no interval has more of a master's deliveries, of a consumer or a key, than its limit allows",
  'new-master-waits': 'a new master waits for one interval of a rate limit',
  'ready-lag-is-exact':
    'the ready lag is 0 if a worker could take no message, and otherwise covers the wait of each',
  'last-pull-is-exact': 'the time since the last pull is 0 during a pull, and counts from its end',
  'pause-holds': 'a paused consumer delivers nothing',
  'definitions-are-final':
    'every later master has a confirmed pause, resume, reset, replay, filter or PUT',
  'reset-is-exact':
    'a reset continues at the requested position, and reports the ids of earlier deliveries as superseded',
  'reset-applies-once':
    'a reset or a replay that is retried with its idempotency key changes nothing',
  'replay-is-exact':
    'a replay makes the matches from its target on unfinished, with all their attempts, and no others',
  'unfinished-are-kept':
    'a replay or a new filter drops no other unfinished match, and keeps its attempts, due time and error',
  'correction-loses-nothing':
    'a filter that is corrected during a pause finds every unfinished match of the filter at the pause',
  'stale-acks-expire':
    'an ack from before a replay does not finish the replayed message, and is reported as expired',
  'retry-is-exact':
    'a retry makes exactly the requested messages ready, and restarts the attempts only of dead letters',
  'preview-is-exact': 'the preview of a replay equals a count of the log',
  'pending-is-exact': 'the pending messages of a key are its unfinished messages, in log order',
  'timed-out-alone': 'a message whose last attempt has timed out is the only one in its response',
  'polls-wake': 'no long poll keeps waiting while a message is ready or due',
  'keys-identify-messages':
    'a message keeps its idempotency key until a reset or a replay with newKeys, and no other message gets it, even after a loss',
  'deleted-stays-deleted': 'a consumer does not return after its DELETE got 200 or 404',
  'acks-are-final':
    'an acknowledged message is not delivered again, unless nodes restarted and none that had the ack took part in a takeover',
  'results-follow-inputs':
    'a result reaches only the log of its input, and no replay or reset repeats it, even after a trim',
  'exactly-once-results':
    "the log has a worker's result for each acknowledged message, and keeps no two",
  'holds-are-kept':
    'no consumer skips a held message, unless no voter in a takeover has that message',
  'progress-outlives-trim':
    "a new master's table has the progress that allowed every earlier trim, unless a disk was full",
  'no-split-brain': 'a deposed master acknowledges nothing at a majority that its successor lacks',
  'majorities-overlap':
    'any majority of a member list shares a disk with any majority of the next list',
  'member-list-has-quorum':
    'a master writes a member list only if a majority of its disks have responded',
  'member-change-safety':
    'a member list changes only once a majority has the previous list and all committed entries',
  'sticky-master':
    'a member with a live master neither votes nor campaigns, except in a leadership transfer',
  'check-quorum': 'a master steps down if a majority or its own disk does not respond in time',
  'handover-target-in-sync':
    'leadership is offered only to a complete member that is in sync, and only while the transfer is active',
  linearizable: 'appends at majority and linearizable reads are consistent with real time',
  'available-after-faults': 'after all faults end, appends at majority succeed within a time limit',
  convergence: 'after all faults end, all nodes converge and no client is left waiting',
  'no-livelock': 'there is no livelock: time always advances',
} as const;

export type InvariantId = keyof typeof INVARIANTS;

/** Throws an `AssertionError` whose message starts with the id if the condition is false. */
export function must(id: InvariantId, condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError({ message: `[${id}] ${message}`, stackStartFn: must });
}

/** Like `must`, for strict deep equality. */
export function mustEqual(
  id: InvariantId,
  actual: unknown,
  expected: unknown,
  message: string,
): void {
  must(id, Object.is(actual, expected) || isDeepStrictEqual(actual, expected), message);
}

/**
 * The invariant id at the start of a failure message; null if the code under test threw instead.
 */
export function parseInvariantId(problem: string): InvariantId | null {
  const [, id = ''] = /^\[([a-z-]+)\] /.exec(problem) ?? [];
  return Object.hasOwn(INVARIANTS, id) ? (id as InvariantId) : null;
}
