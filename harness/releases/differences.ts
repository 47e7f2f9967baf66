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
function failuresOf(
  check: Check,
  failures: Record<string, ExpectedFailure['how']>,
): ExpectedFailure[] {
  return Object.entries(failures).map(([what, how]) => ({ check, what, how }));
}

const NO_LOG_ID = "Property 'logId' is optional in type 'Page' but required in type 'Page'.";
const NO_EXPORT = /error TS2694: Namespace .* has no exported member '\w+'\./;

export const DIFFERENCES: readonly Difference[] = [
  {
    failures: [
      ...failuresOf('exports', {
        'events: EventLog.prototype.consume': 'missing',
        'an event log.consume': 'missing',
      }),
      ...failuresOf('types', {
        'EventLog<any>.consume, consumed': /error TS2741: Property 'consume' is missing in .*/,
      }),
    ],
    why: 'It had to guess whether a returned event was a new one. The handlers of `work` call `emit`.',
    changelog: '`events.consume`',
  },
  {
    failures: failuresOf('types', {
      'Page, produced': NO_LOG_ID,
      'Outbox, constructed': NO_LOG_ID,
      'ReadModel, constructed': NO_LOG_ID,
      'TestLog, produced': NO_LOG_ID,
      // The message depends on `exactOptionalPropertyTypes`.
      'ConsumerInfo, produced':
        /Type 'undefined' is not assignable to type 'number'\.|Property 'delayMs' is optional in .*/,
      'EventLog, constructed':
        "Type 'Client' is missing the following properties from type 'Client': read, readCurrent",
    }),
    why: 'These members were optional only for hand-written fakes, and every caller had to check for them.',
    changelog: '`logId`',
  },
  {
    failures: failuresOf('types', {
      'AnyUse, produced': NO_EXPORT,
      'Call, produced': NO_EXPORT,
      'Widened<any, any, any>, produced': NO_EXPORT,
      'WithTimes<any, any>, produced': NO_EXPORT,
    }),
    why: 'These types only let the fakes of earlier releases compile.',
    changelog: '`Widened`',
  },
  {
    failures: failuresOf('python', { SILENCE_S: 'missing', ELSEWHERE: 'missing' }),
    why: 'They were second names of `TAIL_IDLE_S` and `WRONG_NODE`.',
    changelog: '`SILENCE_S`',
  },
];
