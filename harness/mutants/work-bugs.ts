/** Bugs that break the guarantees of `events.work`. */
import type { FeatureBugs } from './mutant.ts';

export const WORK_BUGS: FeatureBugs = {
  'src/lib/sdk/client/consume/result.ts': {
    'work: results have no idempotency key': {
      text: "unless, key, w: 'majority'",
      replacement: "unless, w: 'majority'",
      guarantee: 'The results of a job are appended exactly once',
    },
    'work: results are appended at w=1': {
      text: "w: 'majority'",
      replacement: 'w: 1',
      guarantee: 'The results of a job are appended at `majority`',
    },
  },
  'src/lib/sdk/events/work.ts': {
    'work: only the first emit counts': {
      text: 'lists.flat()',
      replacement: 'lists.slice(0, 1).flat()',
      guarantee: 'All results of a job are one batch',
    },
    'work: a return value is a result': {
      text: 'this.#succeed(resolved),',
      replacement: 'this.#succeed(resolved) ?? resolved,',
      guarantee: 'The return value of a handler is never appended',
    },
    'work: a returned error is ignored': {
      text: 'if (countsAsThrown(value)) throw value;',
      guarantee: 'A returned error counts as thrown',
    },
    'work: a returned event is ignored': {
      text: 'rejectEvents(value,',
      replacement: 'rejectEvents(null,',
      guarantee: 'A returned event makes a dead letter',
    },
    'work: a job that throws after an emit succeeds': {
      text: 'return this.#fail(error);',
      replacement: 'return this.#results.length > 0 ? this.#succeed(null) : this.#fail(error);',
      guarantee: 'A job that throws is retried, and its results are dropped',
    },
    'work: emit accepts events after a timeout': {
      text: '|| (this.#shared.hasTimeout && hasTimedOut(this.#context))',
      guarantee: '`emit` throws after its handler has ended or timed out',
    },
    'work: an invalid result is dropped silently': {
      text: '}, rejectResult);',
      replacement: '}, () => undefined);',
      guarantee: 'An invalid result makes a dead letter, and no result is appended',
    },
    'work: a type without a handler is acknowledged': {
      text: 'throw missing.postpone(type, entry);',
      replacement: 'return void missing.postpone(type, entry);',
      guarantee:
        'A type without a handler waits for another worker, in order, and costs no attempt',
    },
    'work: a job that fails its schema is dead at once': {
      text: 'if (!(error instanceof InvalidEventError))',
      guarantee: 'A job that fails its schema is retried',
    },
  },
  'src/lib/sdk/client/consume/handler-run.ts': {
    'work: a Snooze is a failure': {
      text: "if (outcome.kind === 'snooze')",
      replacement: 'if (false)',
      guarantee: 'A `Snooze` costs no attempt, and a `PermanentError` makes a dead letter at once',
    },
    'work: a PermanentError is retried': {
      text: "outcome.kind === 'permanent'",
      replacement: 'false',
      guarantee: 'A `Snooze` costs no attempt, and a `PermanentError` makes a dead letter at once',
    },
    'work: a timeout does not abort the signal': {
      text: 'this.abort(error);',
      guarantee: 'The signal of a job aborts after `handlerTimeoutMs`',
    },
    'work: a job that a stop has aborted fails': {
      text: 'if (this.#isInterruption(error))',
      replacement: 'if (false)',
      guarantee: 'A stopping worker aborts a slow job, which costs no attempt',
    },
    'work: onFinalFailure has its own idempotency key': {
      text: 'const key = this.#idempotencyKey;',
      replacement: "const key = this.#idempotencyKey + (this.#failure ? 'f' : '');",
      guarantee: "The log gets the handler's events or those of `onFinalFailure`, never both",
    },
    'work: an oversized result waits forever': {
      text: 'bytes > limit',
      replacement: 'false',
      guarantee: 'A result that can never fit is a failed attempt',
    },
    'work: an abort rejects with the 507': {
      text: 'if (waitsForRoom && isLogFull(error))',
      replacement: 'if (false)',
      guarantee: 'An abort ends the wait for room',
    },
  },
  'src/lib/sdk/client/consume/return-value.ts': {
    'work: a result needs no tags': {
      text: "(readProperty(value, 'tags') ?? null) === null",
      replacement: 'false',
      guarantee: 'A returned message without `tags` is not appended',
    },
    'work: the check of a return value has no bound': {
      text: 'total += 1;',
      guarantee: 'The check of a return value examines at most 2,000 items',
    },
  },
  'src/lib/server/consumers/consumer.ts': {
    "work: a retry keeps a dead letter's ids": {
      text: 'expireIds(message);',
      guarantee: 'A discard does not drop a job that was retried after it was listed',
    },
  },
  'src/lib/sdk/events/final-failure.ts': {
    'work: onFinalFailure has no extra delivery': {
      text: 'maxAttempts: maxAttempts + 1',
      replacement: 'maxAttempts',
      guarantee: '`onFinalFailure` is called after a crash in the last attempt',
    },
  },
  'src/lib/sdk/events/missing-handlers.ts': {
    'work: a type without a handler waits forever': {
      text: 'if (!fails)',
      guarantee: 'A type without a handler fails after an hour',
    },
    'work: all jobs without a handler share one hour': {
      text: 'this.#waits.get(seq)',
      replacement: 'this.#waits.values().next().value',
      guarantee: 'Each job without a handler gets its own hour',
    },
  },
  'src/lib/sdk/events/codec.ts': {
    'work: a message that is not JSON is retried': {
      text: "new InvalidEventError('is not JSON', { seq })",
      replacement: "new Error('the event is not JSON')",
      guarantee: 'A message that is no event is a dead letter at once',
    },
  },
  'src/lib/sdk/events/event-log.ts': {
    'work: a 507 ends the worker': {
      text: '[WAITS_FOR_ROOM]: true',
      replacement: '[WAITS_FOR_ROOM]: false',
      guarantee: 'A result waits for room in a full log, and its handler runs once',
    },
  },
  'src/lib/sdk/client/consume/pending-settlements.ts': {
    'work: an acknowledged delivery is extended': {
      text: 'this.extend.delete(id)',
      replacement: 'void id',
      guarantee: 'A timely ack is not reported as late',
    },
  },
  'src/lib/sdk/client/consume/worker.ts': {
    'work: the log id of the start is ignored': {
      text: 'this.#logId = logId;',
      replacement: 'this.#logId = null;',
      guarantee: 'A worker sends its settings again after a restore',
    },
  },
  'src/lib/sdk/client/callbacks.ts': {
    "work: a callback's rejection is unhandled": {
      text: 'observeRejection(callback(...args), (error) => warn(error, args[0]))',
      replacement: 'callback(...args)',
      guarantee: 'An async callback that rejects causes only a warning',
    },
  },
};
