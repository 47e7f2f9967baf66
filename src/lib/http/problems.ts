/**
 * Turns every failure into problem+json (RFC 9457), never with a stack trace. Handlers throw an
 * `HttpProblem`, or convert a rejection of the core into one. No handler writes an error status
 * itself.
 */
import { MAJORITY_WAIT_MS } from '../consumers/limits.ts';
import type { Rejection } from '../core/rejection.ts';

/**
 * The status and title of every problem. Do not reword a title: the openapi.yaml of early builds
 * of 0.1.0 declares titles as constants, and clients generated from it validate them.
 */
export const PROBLEMS = {
  'bad-json': [400, 'The body is not valid JSON'],
  'bad-request': [400, 'The request is not valid'],
  'bad-w': [400, 'The write concern is not valid'],
  'bad-range': [400, 'The range is not valid'],
  'bad-idempotency-key': [400, 'The idempotency key is not valid'],
  'bad-tag': [400, 'A tag or a filter is not valid'],
  'w-exceeds-cluster': [400, 'The write concern asks for more nodes than there are'],
  unauthorized: [401, 'A valid bearer token is required'],
  forbidden: [403, 'The token does not allow this'],
  'foreign-page': [403, 'A web page of another site may not do this'],
  'not-found': [404, 'There is nothing here'],
  'no-such-consumer': [404, 'There is no such consumer'],
  'not-matched': [404, 'The filter of the consumer does not match the message'],
  'method-not-allowed': [405, 'The method is not allowed here'],
  'not-acceptable': [406, 'No acceptable media type can be produced'],
  'request-timeout': [408, 'The request took too long to arrive'],
  diverged: [409, 'Another message has this position'],
  gap: [409, 'The frame is too far ahead'],
  'stale-epoch': [409, 'A newer master has written here'],
  'log-mismatch': [409, 'This node holds another log'],
  'boot-mismatch': [409, 'This is another incarnation of the node'],
  'members-mismatch': [409, 'The lists of members differ'],
  'other-cluster': [409, 'This node belongs to another cluster'],
  'fixed-members': [409, 'The members of this cluster are configured'],
  'change-under-way': [409, 'Another change of the members is under way'],
  'is-master': [409, 'The master cannot be removed'],
  'old-member': [409, 'A member runs an older version'],
  'no-disk': [409, 'A member needs a disk'],
  'name-taken': [409, 'Another node has this name'],
  'not-reachable': [409, 'The master cannot reach the reader'],
  'reader-behind': [409, 'The reader has not caught up'],
  'too-few-members': [409, 'Too few members would be available'],
  'no-such-reader': [404, 'There is no such reader'],
  'consumer-differs': [409, 'The consumer exists with other settings'],
  'too-many-consumers': [409, 'There are too many consumers'],
  'epochs-missing': [409, 'The two logs have not been compared yet'],
  trimmed: [410, 'The message is not kept any more'],
  'length-differs': [412, 'The log has another length'],
  conflict: [412, 'The condition of the append is not met'],
  'input-expired': [412, 'The log does not have the input of this result'],
  'precondition-failed': [412, 'A precondition of the request is not met'],
  'out-of-order': [412, 'The log does not have the preceding append'],
  'content-too-large': [413, 'The content is too large'],
  'unsupported-media-type': [415, 'The media type is not supported'],
  'expectation-failed': [417, 'The expectation cannot be met'],
  'not-master': [421, 'This node is not the master'],
  'idempotency-key-reused': [422, 'The idempotency key belongs to another message'],
  'headers-too-large': [431, 'The headers are too large'],
  'internal-error': [500, 'Something went wrong inside'],
  'injected-fault': [500, 'An injected fault'],
  'not-caught-up': [503, 'This node does not show that message yet'],
  'no-answer': [503, 'The secondary does not answer'],
  'not-linearizable': [503, 'The read could not be confirmed in time'],
  'log-damaged': [503, 'A part of the log is damaged on this node'],
  'not-replicated': [503, 'A majority has not confirmed the change in time'],
  'not-ready': [503, 'Not ready yet'],
  'no-master': [503, 'No master is known'],
  'handover-failed': [503, 'The master has not changed'],
  'not-recovered': [503, 'This node has not taken over'],
  overloaded: [503, 'Too much is waiting'],
  recovering: [503, 'The master is recovering its log'],
  fenced: [503, 'Another master has taken over'],
  'read-only': [503, 'Read-only: a quorum is missing'],
  'shutting-down': [503, 'The node is shutting down'],
  'maybe-appended': [504, 'The append may have succeeded: retry it with this key'],
  'log-full': [507, 'The log is full'],
} as const satisfies Record<string, readonly [status: number, title: string]>;

type ProblemName = keyof typeof PROBLEMS;

/** The `Retry-After` of a 503 or 504, in seconds. */
const RETRY_AFTER_S = 1;

/** An error that is sent to the client as problem+json. `fields` are added to the body. */
export class HttpProblem extends Error {
  readonly problem: ProblemName;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    problem: ProblemName,
    detail: string,
    fields: Readonly<Record<string, unknown>> = {},
    headers: Readonly<Record<string, string>> = {},
  ) {
    super(detail);
    this.problem = problem;
    this.fields = fields;
    this.headers = headers;
  }

  get status(): number {
    return PROBLEMS[this.problem][0];
  }

  /** The response body: JSON and a newline. */
  body(requestId: string, features?: readonly string[]): string {
    const [status, title] = PROBLEMS[this.problem];
    const type = `/problems/${this.problem}`;
    const { message, fields } = this;
    return `${JSON.stringify({ type, title, status, detail: message, ...fields, features, requestId })}\n`;
  }

  /** The response headers. */
  allHeaders(requestId: string): Record<string, string> {
    return {
      ...problemHeaders(this.status, requestId),
      ...(this.status === 401 ? { 'WWW-Authenticate': 'Bearer realm="replicated-log"' } : {}),
      ...(this.problem === 'shutting-down' ? { Connection: 'close' } : {}),
      ...this.headers,
    };
  }
}

/** The headers of every problem with this status. */
export function problemHeaders(status: number, requestId: string): Record<string, string> {
  const isRetryable = status === 503 || status === 504;
  return {
    'Content-Type': 'application/problem+json',
    'X-Request-Id': requestId,
    ...(isRetryable ? { 'Retry-After': String(RETRY_AFTER_S) } : {}),
  };
}

/** Converts a rejection of the core into a problem. */
export function toHttpProblem(rejection: Rejection): HttpProblem {
  // A note is only part of the detail.
  const { kind: _, note: __, problem, ...fields } = { note: null, ...rejection };
  const name = isRenamed(problem) ? PUBLIC_NAMES[problem] : problem;
  return new HttpProblem(name, describeRejection(rejection), fields);
}

/** The rejections that clients see under the name of a more general problem. */
const PUBLIC_NAMES = {
  'disk-full': 'log-full',
  'no-such-message': 'not-found',
  'delay-exceeds-retention': 'bad-request',
  'bad-consumer-request': 'bad-request',
  'reset-beyond-end': 'bad-request',
  'reset-key-reused': 'idempotency-key-reused',
} as const;

function isRenamed(problem: string): problem is keyof typeof PUBLIC_NAMES {
  return problem in PUBLIC_NAMES;
}

const EXPIRED_INPUTS = {
  trimmed: 'the replayed message has been trimmed, so this result could repeat an earlier one',
  'other-log': 'the message was delivered by another log, as before a restore',
};

const CONFLICTS = {
  trimmed: "messages after 'unless.after' are trimmed, so the condition cannot be checked",
  cut: "this log does not have the position in 'unless.after', so read again",
  'other-log': "'unless.after' is a position in another log",
};

function describeRejection(rejection: Rejection): string {
  switch (rejection.problem) {
    case 'w-exceeds-cluster':
      return `w must be at most ${rejection.n}: the cluster has ${rejection.n} nodes, the master included`;
    case 'idempotency-key-reused':
      return `this key was used for another message, at seq ${rejection.seq}`;
    case 'length-differs':
      return `the length of the log is ${rejection.length}; nothing was appended`;
    case 'read-only':
      return (
        `appends need ${rejection.required} available nodes, the master included; available: ` +
        `${rejection.available}; missing: ${rejection.missing.join(', ')}` +
        (rejection.note === undefined ? '' : `; ${rejection.note}`)
      );
    case 'recovering':
      return `this master has just started and is recovering its log${rejection.reason === null ? '' : `: ${rejection.reason}`}`;
    case 'fenced':
      return `${rejection.epoch === 0 ? 'another master' : `a master of epoch ${rejection.epoch}`} has taken over; this node no longer accepts appends`;
    case 'not-master':
      return `send this request to the master, which is ${rejection.master.id} at ${rejection.master.url}`;
    case 'no-master':
      return `this node knows of no master${rejection.reason === null ? '' : `: ${rejection.reason}`}`;
    case 'members-mismatch':
      return `this node's member list is ${rejection.members}`;
    case 'other-cluster':
    case 'bad-consumer-request':
      return rejection.reason;
    case 'fixed-members':
      return 'the secondaries are set by SECONDARIES: change that setting and restart the master';
    case 'change-under-way':
      return 'another membership change is in progress; retry later';
    case 'is-master':
      return 'this node is the master: transfer leadership first (POST /handover), then send this request to the new master';
    case 'old-member':
      if (rejection.feature === 'replay')
        return 'a member runs a version that does not support replays, pending messages and new filters: upgrade all members first';
      if (rejection.feature === 'rates')
        return 'a member runs a version that does not support rate limits: upgrade all members first';
      if (rejection.feature === 'delays')
        return 'a member runs a version that does not support delays, snoozes, permanent nacks, pauses and resets: upgrade all members first';
      return `a member runs a version that does not support ${rejection.feature ?? 'membership changes'}: upgrade all members first`;
    case 'conflict':
      return `${rejection.reason === 'match' ? `the message at seq ${rejection.seq} matches 'unless'` : CONFLICTS[rejection.reason]}; nothing was appended`;
    case 'input-expired':
      return `${EXPIRED_INPUTS[rejection.reason]}; nothing was appended`;
    case 'no-disk':
      return 'a member must persist its votes: start the read replica with DATA_DIR';
    case 'name-taken':
      return 'another running node has this id; set NODE_ID to a unique value';
    case 'no-such-consumer':
      return `no consumer is named ${rejection.name}; PUT /consumers/${rejection.name} creates it`;
    case 'no-such-message':
      return `no such message; the log's length is ${rejection.length}`;
    case 'not-matched':
      return `the filter of ${rejection.name} does not match the tags of this message`;
    case 'not-replicated':
      return `no majority has stored the consumers' new state within ${MAJORITY_WAIT_MS} ms; the request may still take effect, and is safe to retry`;
    case 'consumer-differs':
      return rejection.detail;
    case 'too-many-consumers':
      return `the limit of ${rejection.limit} consumers is reached; delete one first`;
    case 'delay-exceeds-retention':
      return `'delayMs' is above RETAIN_MS (${rejection.limit}), so retention would remove the messages before they are due; set 'holdRetention', or lower 'delayMs'. With a hold, one stuck message can fill the log and stop appends`;
    case 'reset-beyond-end':
      return `'from' is beyond the end of the log, whose length is ${rejection.length}; use "end" for new messages only, or 'since' for a time`;
    case 'reset-key-reused':
      return 'this key was used for another reset or replay of this consumer';
    case 'trimmed':
      return `this log begins at seq ${rejection.start}; older messages are trimmed`;
    case 'no-such-reader':
      return `no read replica has the id ${rejection.id}: start it with --join, and check GET /members`;
    case 'reader-behind':
      return `the read replica has ${rejection.length} of the ${rejection.needed} committed messages`;
    case 'too-few-members':
      return `${rejection.available} members would be available, and ${rejection.required} are required`;
    case 'disk-full':
      return 'this node is out of disk space or memory; nothing was written. Free some, or trim the log if it has only jobs';
    case 'log-damaged':
      return `this request needs seq ${rejection.from} to ${rejection.to}, which are damaged on this node's disk; use another node, or retry after the repair`;
    case 'boot-mismatch':
      return `the stream is for a previous incarnation of this node; the current one is ${rejection.bootId}`;
    case 'epochs-missing':
      return "the first frame of a stream must carry the 'epochs' of its writer's log";
    case 'shutting-down':
      return 'this node is stopping and no longer accepts appends';
    case 'overloaded':
      return `the limit of ${rejection.limit} is reached; try again later`;
    case 'log-full':
      return `the log uses ${rejection.used} of at most ${rejection.limit} bytes, and this append does not fit: ${rejection.note}`;
    case 'stale-epoch':
      return `this node has seen epoch ${rejection.epoch}`;
    case 'log-mismatch':
      return `this node stores the log ${rejection.logId}; restored nodes need the same --log-id`;
    case 'diverged':
      return `this node's log conflicts with the frame from seq ${rejection.seq} on`;
    case 'gap':
      return `this node has ${rejection.length} messages, and the frame is too far ahead to buffer`;
    case 'injected-fault':
      return rejection.applied
        ? 'the frame was applied, but its ack was dropped'
        : 'nothing was applied';
  }
}
