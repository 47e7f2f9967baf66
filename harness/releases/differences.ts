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
const NO_UNIT = /(?:master|secondary): RETAIN_MS must have a unit .*/;
const NEW_CAUSE = /.*(?:Type|Property) '"retention-suspended"' .*/;
const PRINTS_NOTHING = /.*\nprints\n/s;
const PYTHON_APPEND_EXAMPLE = `from replicated_log import Log

log = Log("8080", "8081", "8082", raise_on_timeout=True)
log.append("World", key="greeting-1", w="majority", timeout=30)
for event in log.follow(query="last=1"):  # Until Ctrl-C.
    if "seq" in event:  # Otherwise it is a reset.
        print(event["seq"], event["message"])`;
const PYTHON_DECIDE_EXAMPLE = `from replicated_log import Log

log = Log("8080", "8081", "8082")

def book(history):
    return None if history else {"message": "booked", "tags": ["seat:7"]}

print(log.decide(["seat:7"], book)["seq"])
print(log.decide(["seat:7"], book))`;
const NOT_OK = '405 instead of 200';
const UNLISTED_STATUS = /data\/type must be equal to constant, data\/status must be .*/;

export const DIFFERENCES: readonly Difference[] = [
  {
    failures: failuresOf('entry points', {
      'the package, {"node":">=20.19"}': 'missing',
      'make test TEST_THIS_NODE=': 'not in the help text',
    }),
    why: 'The sources run without a loader, and the workarounds for older versions are gone.',
    changelog: 'needs Node 26',
  },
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
  {
    failures: [
      ...failuresOf('python', { 'Log.__init__': 'lacks the parameter raise_on_timeout' }),
      ...failuresOf(`docs/reference/python.md: ${PYTHON_APPEND_EXAMPLE}`, {
        'the example': PRINTS_NOTHING,
      }),
      // It works, but the failed example above has not appended seq 2.
      ...failuresOf(`docs/reference/python.md: ${PYTHON_DECIDE_EXAMPLE}`, {
        'the example': /.*\nprints\n2\nNone/s,
      }),
    ],
    why: 'Without it, a timeout returned a receipt for a message that a failover could lose.',
    changelog: '`raise_on_timeout`',
  },
  {
    failures: failuresOf('settings', {
      'RETAIN_MS=1': NO_UNIT,
      'RETAIN_MS=007': NO_UNIT,
      'RETAIN_MS= 20 ': NO_UNIT,
      'RETAIN_MS="20"': NO_UNIT,
    }),
    why: 'Such a value was usually meant as days, and deleted the whole log.',
    changelog: '`RETAIN_MS` below 60000',
  },
  {
    failures: failuresOf('openapi', {
      'secondary: get /consumers/mailer/filter-preview': NOT_OK,
      'secondary: get /consumers/mailer/filter-preview?tags=order%3A17%2Cpaid%2Crefund': NOT_OK,
      'secondary: get /consumers/mailer/filter-preview?tags=x': NOT_OK,
      'secondary: get /consumers/mailer/replay-preview?from=1': NOT_OK,
      'secondary: get /consumers/mailer/reset-preview?from=1': NOT_OK,
      'secondary: get /consumers/x/filter-preview': '405 instead of 404',
      previewConsumerFilter: UNLISTED_STATUS,
      previewConsumerReplay: UNLISTED_STATUS,
      previewConsumerReset: UNLISTED_STATUS,
    }),
    why: "A secondary cannot know the end of the master's log, so it counted too few messages.",
    changelog: '405 to the previews',
  },
  {
    failures: failuresOf('types', {
      'Health, consumed': NEW_CAUSE,
      'Health, narrowed by role': NEW_CAUSE,
      'MasterHealth.logFull, consumed': NEW_CAUSE,
      'MasterHealth.logFull.cause, all cases': NEW_CAUSE,
      'MasterHealth.logFull.cause, a table': NEW_CAUSE,
      'ReplicatedLogClient.health, consumed': NEW_CAUSE,
      'startLog, used': NEW_CAUSE,
      'TestLog.client, consumed': NEW_CAUSE,
    }),
    why: 'Each earlier cause would send the operator to the wrong remedy.',
    changelog: '`logFull.cause`',
  },
];
