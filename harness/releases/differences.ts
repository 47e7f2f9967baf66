/**
 * The intended breaks since the baseline. Any other failure of its examples, types, names, settings
 * or openapi.yaml is a defect.
 */

/** A check in `e2e/compatibility/`, or an example in the baseline's manual. */
export type Check =
  | 'command'
  | 'compose'
  | 'entry points'
  | 'exports'
  | 'metrics and logs'
  | 'openapi'
  | 'python'
  | 'settings'
  | 'tokens'
  | 'types'
  | `${string}.md: ${string}`;

/** One failure that must occur. A failing check prints `what` and `how` as `failuresOf` takes them. */
export interface ExpectedFailure {
  readonly check: Check;
  readonly what: string;
  /** A pattern must match the whole text. Use one only for parts that vary, such as a port. */
  readonly how: string | RegExp;
}

export interface Difference {
  readonly failures: readonly ExpectedFailure[];
  /** Why the old behaviour was not kept. */
  readonly why: string;
  /** A quote from the entry in CHANGELOG.md that announces the break. */
  readonly changelog: string;
}

/** @param failures `how` by `what` */
export function failuresOf(
  check: Check,
  failures: Record<string, ExpectedFailure['how']>,
): ExpectedFailure[] {
  return Object.entries(failures).map(([what, how]) => ({ check, what, how }));
}

const NEEDS_TAGS = "Type 'undefined' is not assignable to type 'Tags'.";
const NEEDS_SINCE = "Type 'undefined' is not assignable to type 'Date'.";
const RETURNS_COUNT = "Type 'number' is not assignable to type 'void'.";
const NEEDS_COUNT = "Type 'void' is not assignable to type 'number'.";
const NEEDS_UNIT = /\w+: RETAIN_BYTES must have a unit .*/;
const HAS_NEW_REASON = /.*"statement-lost".*/;

export const DIFFERENCES: readonly Difference[] = [
  {
    failures: failuresOf('settings', {
      'RETAIN_BYTES=1': NEEDS_UNIT,
      'RETAIN_BYTES=007': NEEDS_UNIT,
      'RETAIN_BYTES= 20 ': NEEDS_UNIT,
      'RETAIN_BYTES="20"': NEEDS_UNIT,
    }),
    why: 'RETAIN_BYTES=10, meant as gigabytes, trimmed almost the whole log.',
    changelog: 'A `RETAIN_BYTES` below 1 MiB without a unit exits with 78.',
  },
  {
    failures: [
      ...failuresOf('exports', {
        'postgres: ReadModel.prototype.follow': 'missing',
        'a read model.follow': 'missing',
      }),
      ...failuresOf('types', {
        'ReadModel.follow, consumed': /error TS2741: Property 'follow' is missing .*/,
        'Take<any>, produced': /error TS2694: .* has no exported member 'Take'\./,
      }),
    ],
    why: 'It promised exactly once, but the application ran the transaction.',
    changelog: '`ReadModel.follow` and the type `Take` are gone',
  },
  {
    failures: failuresOf('types', {
      'ReadModelError.reason, consumed': HAS_NEW_REASON,
      'ReadModelError.reason, all cases': HAS_NEW_REASON,
      'ReadModelError.reason, a table': HAS_NEW_REASON,
      'ReadModelErrorReason, consumed': HAS_NEW_REASON,
      'ReadModelErrorReason, all cases': HAS_NEW_REASON,
      'ReadModelErrorReason, a table': HAS_NEW_REASON,
    }),
    why: 'After only a warning, `caughtUp` vouched for tables that lacked a statement.',
    changelog: 'stops the read model with `statement-lost`',
  },
  {
    failures: failuresOf('types', {
      'ReplicatedLogClient.consume, consumed': NEEDS_TAGS,
      'AbortableHandler, produced': NEEDS_TAGS,
      'Handler, produced': NEEDS_TAGS,
      'startLog, used': NEEDS_TAGS,
      'TestLog.client, consumed': NEEDS_TAGS,
    }),
    why: "A returned response such as `{ message: 'Queued' }` was appended.",
    changelog: 'A result of `consume` needs `tags`',
  },
  {
    failures: failuresOf('types', {
      'EventLog<any>.schedule, consumed': NEEDS_SINCE,
      'ScheduleOptions, produced': NEEDS_SINCE,
    }),
    why: 'Without it, a schedule cannot notice that it has missed its first tick.',
    changelog: '`schedule` needs `since`',
  },
  {
    failures: failuresOf('types', {
      'ReplicatedLogClient.discardDeadLetters, consumed': RETURNS_COUNT,
      'ReplicatedLogClient.discardMessages, consumed': RETURNS_COUNT,
      'ReadModel, constructed': NEEDS_COUNT,
      'Outbox, constructed': NEEDS_COUNT,
      'TestLog, produced': NEEDS_COUNT,
    }),
    why: 'A discard keeps a message that was retried meanwhile, so it must report how many it has discarded.',
    changelog: 'return the number of discarded messages',
  },
  {
    failures: [
      ...failuresOf(
        "docs/reference/cli.md: replicated-log append --tags order:17,paid --unless order:17,paid 'paid 40'",
        { 'the example': /.*\nexits with 64\n/ },
      ),
      // It waits for the message of that append.
      ...failuresOf(
        `docs/reference/cli.md: replicated-log consume notifier --tags paid --order-by order: --concurrency 4 -- sh -c 'echo "mailing $(cat)"'`,
        { 'the example': /.*\nprints\n/ },
      ),
    ],
    why: 'After a trim, the condition silently checked only the retained messages.',
    changelog: '`append --unless` exits with 64 without `--after` or `--allow-trimmed`',
  },
];
