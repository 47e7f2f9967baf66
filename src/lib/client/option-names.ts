/**
 * Notices options that a call does not have. Ignoring `unles` would store a duplicate, so a misspelled option throws.
 * Any other only gets a warning, because programs pass one object to several calls, with fields of their own.
 */
import type { HandoverOptions } from './admin/handover.ts';
import type { ChangeOptions } from './admin/members.ts';
import type { ResetOptions } from './consume/reset.ts';
import type {
  ConsumeOptions,
  ConsumerOptions,
  DeadLetterOptions,
  RetryDeadOptions,
} from './consume/types.ts';
import type { DecideOptions } from './decide.ts';
import { isWithinEditDistance } from './edit-distance.ts';
import type {
  AppendOptions,
  CallOptions,
  ClientOptions,
  ConcernOptions,
  ReadOptions,
  TailOptions,
  TrimOptions,
  WaitOptions,
} from './options.ts';
import { emitWarning } from './stall-warning.ts';

/** An option with this many letters may be misspelled by one edit. Shorter names are too similar to other words. */
const ONE_EDIT_LENGTH = 3;
/** An option with this many letters may be misspelled by two edits, as in `ackTimeout`. */
const TWO_EDITS_LENGTH = 10;
/** A process warns about at most this many unknown options of each method. */
const WARNINGS_MAX = 100;

/** The compiler checks that the names are exactly those of the type. */
function listNames<Options>(names: Record<keyof Options, 1>): ReadonlySet<string> {
  return new Set(Object.keys(names));
}

const CALL = { signal: 1 } as const;
const WAIT = { ...CALL, w: 1, waitMs: 1 } as const;
const RANGE = { ...CALL, tags: 1, readConcern: 1, from: 1, last: 1, since: 1 } as const;
const READ = { ...RANGE, until: 1, limit: 1, minSeq: 1, afterMyWrites: 1, waitMs: 1 } as const;
const CHANGE = { ...CALL, clusterToken: 1, waitMs: 1 } as const;
const CONSUMER = {
  ...CALL,
  tags: 1,
  from: 1,
  orderBy: 1,
  ackTimeoutMs: 1,
  maxAttempts: 1,
  maxInFlight: 1,
  holdRetention: 1,
  delayMs: 1,
  retryMs: 1,
} as const;
const RESET = { ...CALL, from: 1, since: 1, newKeys: 1 } as const;

const OPTIONS = {
  ReplicatedLogClient: listNames<ClientOptions>({
    ...CALL,
    nodes: 1,
    token: 1,
    timeoutMs: 1,
    backoffBaseMs: 1,
    backoffMaxMs: 1,
    onRetry: 1,
    tailCheckMs: 1,
  }),
  append: listNames<AppendOptions>({
    ...WAIT,
    tags: 1,
    unless: 1,
    key: 1,
    expectedLength: 1,
    onSent: 1,
  }),
  decide: listNames<DecideOptions>({ ...WAIT, tags: 1, readConcern: 1, key: 1, maxAttempts: 1 }),
  read: listNames<ReadOptions>(READ),
  readAll: listNames<ReadOptions>(READ),
  get: listNames<WaitOptions & ConcernOptions>({ ...WAIT, readConcern: 1 }),
  tail: listNames<TailOptions>({ ...RANGE, after: 1, onReset: 1 }),
  consume: listNames<ConsumeOptions>({
    ...CONSUMER,
    concurrency: 1,
    handlerTimeoutMs: 1,
    onError: 1,
    onSkipped: 1,
    onStopped: 1,
    onExpired: 1,
    onWarning: 1,
  }),
  createConsumer: listNames<ConsumerOptions>(CONSUMER),
  consumers: listNames<CallOptions>(CALL),
  consumer: listNames<CallOptions>(CALL),
  deadLetters: listNames<DeadLetterOptions>({ ...CALL, from: 1, limit: 1 }),
  retryDeadLetters: listNames<RetryDeadOptions>({ ...CALL, seqs: 1 }),
  discardDeadLetters: listNames<CallOptions>(CALL),
  pauseConsumer: listNames<CallOptions>(CALL),
  resumeConsumer: listNames<CallOptions>(CALL),
  resetConsumer: listNames<ResetOptions>(RESET),
  previewConsumerReset: listNames<ResetOptions>(RESET),
  deleteConsumer: listNames<CallOptions>(CALL),
  trim: listNames<TrimOptions>({ ...CALL, logId: 1, onHeld: 1 }),
  health: listNames<CallOptions>(CALL),
  handOver: listNames<HandoverOptions>({ ...CALL, to: 1, clusterToken: 1 }),
  members: listNames<CallOptions>(CALL),
  addMember: listNames<ChangeOptions>(CHANGE),
  removeMember: listNames<ChangeOptions>(CHANGE),
};

/** A method of the client, or its constructor. */
export type Method = keyof typeof OPTIONS;

const ALL_OPTIONS = new Set(Object.values(OPTIONS).flatMap((names) => [...names]));

/** For each method, the unknown options that a warning has named, each with the result of `findMeant`. */
const warned = new Map<Method, Map<string, string | null>>();

/**
 * Warns once about each option that `method` does not have. Options that are undefined or null are ignored.
 * @throws TypeError for a misspelled option, a filter on `trim`, or any unknown option of a reset
 */
export function checkOptionNames(method: Method, options: object): void {
  // `messages.map(append)` passes an index.
  if (typeof options !== 'object') return;
  const known = OPTIONS[method];
  for (const name in options)
    if (!known.has(name)) checkUnknown(method, options as Record<string, unknown>, name);
}

function checkUnknown(method: Method, options: Record<string, unknown>, name: string): void {
  if (options[name] === undefined || options[name] === null) return;
  if (method === 'trim' && (name === 'filter' || isMisspelling(name, 'tags')))
    throw new TypeError(
      `trim() has no option '${name}': it deletes all messages before a seq, whatever their tags`,
    );
  const names = warned.get(method) ?? new Map<string, string | null>();
  const cached = names.get(name);
  const meant = cached === undefined ? findMeant(method, name) : cached;
  // Beside the real option, a similar name is a field of the program's own.
  if (meant !== null && options[meant] === undefined)
    throw new TypeError(`${method}() has no option '${name}'; did you mean '${meant}'?`);
  // A reset that ignored `dryRun` or `until` would do more than its caller expects.
  if (method === 'resetConsumer' || method === 'previewConsumerReset')
    throw new TypeError(
      `${method}() has no option '${name}': a reset moves the position for all of the consumer's messages, and previewConsumerReset() only counts them`,
    );
  if (cached !== undefined || names.size >= WARNINGS_MAX) return;
  warned.set(method, names.set(name, meant));
  const known = [...OPTIONS[method]].sort().join(', ');
  emitWarning(
    `${method}() ignores the unknown option '${name}'; ${suggestDelay(method, name)}its options are ${known}`,
  );
}

/** The part of a warning for an option that asks for a delay; empty for any other. */
function suggestDelay(method: Method, name: string): string {
  if (!/^delay/i.test(name)) return '';
  if (OPTIONS[method].has('delayMs')) return "did you mean 'delayMs'? If not, ";
  return method === 'append'
    ? "to delay messages, set the consumer's delayMs, or throw a Snooze in its handler; "
    : '';
}

/** The option of `method` that `name` misspells; null if there is none, or `name` is an option of another method. */
function findMeant(method: Method, name: string): string | null {
  if (ALL_OPTIONS.has(name)) return null;
  return [...OPTIONS[method]].find((option) => isMisspelling(name, option)) ?? null;
}

/** Case, underscores and dashes do not count as edits. */
function isMisspelling(name: string, option: string): boolean {
  const edits = option.length >= TWO_EDITS_LENGTH ? 2 : option.length >= ONE_EDIT_LENGTH ? 1 : 0;
  return isWithinEditDistance(edits, name.toLowerCase().replace(/[_-]/g, ''), option.toLowerCase());
}
