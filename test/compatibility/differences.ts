/**
 * The intended differences from each release. Programs written against a release must keep working,
 * so any other failure of its tests, docs, types or openapi.yaml is a defect.
 */
import type { Release } from '../releases/history.ts';
import type { Rewording } from '../releases/rewordings.ts';

/** A check in this folder, an example in a release's docs, or one of the release's own test files. */
export type Check =
  | 'clone'
  | 'command'
  | 'compose'
  | 'description'
  | 'exports'
  | 'generated clients'
  | 'image'
  | 'metrics and logs'
  | 'python'
  | 'settings'
  | 'tokens'
  | 'types'
  | `${string}.md: ${string}`
  | `test/${string}.test.ts`;

/** In place of a failure: the release's test never ends, so it is skipped. The other tests of its file still run. */
export const HANGS = Symbol('hangs');

/** One failure that must occur. A failing check prints `what` and `how` as `failuresOf` takes them. */
export interface ExpectedFailure {
  readonly release: Release;
  readonly check: Check;
  readonly what: string;
  /** A pattern must match the whole text. Use one only for parts that vary, such as a port. */
  readonly how: string | RegExp | typeof HANGS;
}

export interface Difference {
  readonly failures?: readonly ExpectedFailure[];
  /**
   * Edits that hide the difference from a release's test. A test stops at its first failure, so
   * prefer a mask if other assertions follow.
   */
  readonly masks?: readonly Rewording[];
  /** Why the old behaviour could not be kept. */
  readonly why: string;
  /** A quote from CHANGELOG.md or an upgrade page; null if users cannot notice the change. */
  readonly changelog: string | null;
}

/** @param failures `how` by `what` */
function failuresOf(
  release: Release,
  check: Check,
  failures: Record<string, ExpectedFailure['how']>,
): ExpectedFailure[] {
  return Object.entries(failures).map(([what, how]) => ({ release, check, what, how }));
}

/** The same changed value in each of these Compose services. */
function composeFailures(
  release: Release,
  services: readonly string[],
  value: string,
  how: string,
): ExpectedFailure[] {
  return services.map((service) => ({
    release,
    check: 'compose',
    what: `${service}: ${value}`,
    how,
  }));
}

const fixed = (...names: string[]) => names.map((name) => `docker-compose.yml, ${name}`);
const failover = (...names: string[]) =>
  names.map((name) => `docker-compose.failover.yml, ${name}`);
const FIXED_NODES = fixed('master', 's1', 's2');
const ALL_NODES = [...FIXED_NODES, ...failover('a', 'b', 'c')];
/** All nodes but the first of each file. */
const OTHER_NODES = [...fixed('s1', 's2'), ...failover('b', 'c')];
const READERS = [...fixed('reader'), ...failover('reader')];

export const DIFFERENCES: readonly Difference[] = [
  {
    failures: failuresOf('0.1.0-a', 'description', {
      readMessage: 'the new field time',
      readMessages: 'the new field time',
    }),
    why: 'Entries now have a time, and the old schema forbids every additional field.',
    changelog: 'rejects `time`',
  },
  {
    failures: failuresOf('0.1.0-b', 'types', {
      'Health, produced': 'Type \'"reader"\' is not assignable to type \'"secondary"\'.',
      'Health, narrowed by role':
        'error TS2678: Type \'"reader"\' is not comparable to type \'"candidate" | "master" | "secondary"\'.',
      'Health.role, a table':
        'error TS2353: Object literal may only specify known properties, and \'\'reader\'\' does not exist in type \'Record<NonNullable<"candidate" | "master" | "secondary">, 1>\'.',
      'Health.role, all cases':
        'error TS2678: Type \'"reader"\' is not comparable to type \'NonNullable<"candidate" | "master" | "secondary">\'.',
      'ReplicatedLogClient.health, produced':
        'Type \'"reader"\' is not assignable to type \'"secondary"\'.',
    }),
    why: 'The releases conflict. More programs switch over the three roles of 0.1.0-a than use the reader role.',
    changelog: '`ReaderHealth`',
  },
  {
    failures: failuresOf('0.1.0-a', 'generated clients', {
      'readHealth, response': 'Type \'"reader"\' is not assignable to type \'"secondary"\'.',
    }),
    why: 'openapi.yaml must list the reader role. Only regenerated clients are affected.',
    changelog: '`ReaderHealth`',
  },
  {
    failures: [
      ...failuresOf('0.1.0-a', 'generated clients', {
        'readDescription, response': "Type 'string' is not assignable to type '\"3.1.1\"'.",
      }),
      ...failuresOf('0.1.0-b', 'generated clients', {
        'readDescription, response': "Type 'string' is not assignable to type '\"3.1.1\"'.",
      }),
    ],
    why: 'No program depends on the OpenAPI version of the document.',
    changelog: null,
  },
  {
    failures: failuresOf('0.1.0-b', 'types', {
      'Page.logId, consumed':
        "Property 'logId' is optional in type 'Page' but required in type 'Pick<Page, \"logId\">'.",
      'ReplicatedLogClient.read, consumed':
        "Property 'logId' is optional in type 'Page' but required in type 'Page'.",
    }),
    why: 'Fakes written for 0.1.0-a return pages without `logId`.',
    changelog: '`logId` of a `Page`',
  },
  {
    failures: failuresOf('0.1.0-a', 'command', {
      "replicated-log 'append -'": 'without seq N on master, sN, sN',
    }),
    why: 'By convention, `-` means stdin.',
    changelog: '`append -- -`',
  },
  {
    failures: [
      ...composeFailures('0.1.0-a', ALL_NODES, 'environment LOG_FORMAT', "now 'pretty'"),
      ...composeFailures('0.1.0-a', ALL_NODES, 'environment LOG_LEVEL = info', "now 'debug'"),
    ],
    why: 'The demo logs are read by people who trace a message from node to node.',
    changelog: '`LOG_FORMAT=json LOG_LEVEL=info`',
  },
  {
    failures: failuresOf('0.1.0-a', 'test/client/masters.test.ts', {
      'a client of members > leaves a master that hangs when the others have another one':
        "line 239: deepStrictEqual: expected [ 'one', 'three', 'two' ], got [ 'one', 'three', 'two', 'undefined' ]",
    }),
    why: 'A fake node that accepts a POST at any path receives one bulk request before the client falls back.',
    changelog: 'sends one `POST /appends`',
  },
  {
    failures: failuresOf('0.1.0-b', 'generated clients', {
      'passAppends, request requestBody':
        /Property '"application\/json"' is missing in type '\{ "application\/x-ndjson": string; \}' but required in type '[^']+'\./,
    }),
    why: 'Only nodes sent this request. Adding a JSON form for clients changed its generated type.',
    changelog: null,
  },
  {
    failures: composeFailures('0.1.0-a', ALL_NODES, 'environment STARTED_BY = ', "now 'compose'"),
    why: 'Only the web UI reads this variable.',
    changelog: null,
  },
  {
    failures: [
      ...composeFailures('0.1.0-a', FIXED_NODES, 'environment DATA_DIR = ', 'missing'),
      ...composeFailures('0.1.0-a', FIXED_NODES, 'environment DATA_DIR = /data', 'missing'),
    ],
    why: 'The image sets it where ON_DISK is set, because docker-compose 1.29 cannot.',
    changelog: null,
  },
  {
    failures: [
      ...composeFailures('0.1.0-a', OTHER_NODES, 'image = replicated-log', 'missing'),
      ...composeFailures(
        '0.1.0-b',
        [...OTHER_NODES, ...READERS],
        'image = replicated-log',
        'missing',
      ),
    ],
    why: 'With a shared image, rebuilding one service would recreate every node.',
    changelog: 'an image of its own',
  },
  {
    masks: [
      {
        file: 'test/client/answers.test.ts',
        releases: ['0.1.0-a'],
        texts: {
          "[[], ['127.0.0.1:8080'], ": '[[], ',
        },
      },
    ],
    why: 'The client now accepts a token with a trailing newline, and a node address without http://.',
    changelog: null,
  },
  {
    failures: failuresOf('0.1.0-a', 'test/client/cluster.test.ts', {
      'a client of real nodes > reads and follows what is committed, where that is asked for':
        "line 279: deepStrictEqual: expected [ [ 'a', 'b' ], 3, 2 ], got [ [ 'a', 'b' ], 2, 2 ]",
    }),
    why: 'A conditional append needs the length that is visible at the read concern of its read.',
    changelog: 'the `length` of a page',
  },
  {
    failures: failuresOf('0.1.0-a', 'test/client/elections.test.ts', {
      'a client of real members > asks the master who holds an entry, whoever that is':
        'line 179: waited 20000 ms for a refusal that names the master',
    }),
    why: 'Members forward requests to the master instead of returning 421.',
    changelog: 'Append at any member',
  },
  {
    masks: [
      {
        file: 'test/processes/api.test.ts',
        releases: ['0.1.0-a'],
        texts: {
          "'www-authenticate'), 'Bearer')":
            "'www-authenticate'), 'Bearer realm=\"replicated-log\"')",
        },
      },
    ],
    why: '`WWW-Authenticate` names the realm.',
    changelog: null,
  },
  {
    failures: failuresOf('0.1.0-a', 'test/processes/command.test.ts', {
      'the command > works on a cluster where a node is away > says whom it tries in vain, and how to repeat an append':
        /line 135, 131: match: expected \/still trying .*\/, got 'replicated-log: no response from http:\/\/127\.0\.0\.1:\d+: fetch failed: ECONNREFUSED\\nreplicated-log: nothing was appended\\n'/,
    }),
    why: 'The command gives up when no node is reachable, instead of waiting forever.',
    changelog: 'exits with 69 after 5 s',
  },
  {
    masks: [
      {
        file: 'test/support/disk-cluster.ts',
        releases: ['0.1.0-a'],
        texts: {
          "name.startsWith('lock')": '/^(lock|owner-|reserve$|checkpoint|scrub)/.test(name)',
        },
      },
      {
        file: 'test/processes/disk.test.ts',
        releases: ['0.1.0-a'],
        texts: {
          'fs.readdirSync(cluster.directory(id)),':
            'fs.readdirSync(cluster.directory(id)).filter((name) => !/^(reserve$|checkpoint)/.test(name)),',
        },
      },
    ],
    why: 'The data directory has more files: the owner lock, the reserved space and the checkpoint.',
    changelog: null,
  },
  {
    masks: [
      {
        file: 'test/processes/disk.test.ts',
        releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
        texts: {
          'const side = cluster.files(id)':
            "const side = cluster.files(id).filter((name) => !name.startsWith('index-'))",
        },
      },
    ],
    why: 'Each sealed segment has an index file beside it.',
    changelog: null,
  },
  {
    masks: [
      {
        file: 'test/processes/metrics.test.ts',
        releases: ['0.1.0-a'],
        texts: keepKnownMetrics('METRIC_NAMES.has'),
      },
      {
        file: 'test/processes/metrics.test.ts',
        releases: ['0.1.0-b', '0.1.0', '0.3.0'],
        texts: keepKnownMetrics('METRIC_NAMES.all.includes'),
      },
      {
        file: 'test/processes/monitoring/metrics.test.ts',
        releases: ['0.4.0', '0.5.0', '0.6.0', '0.7.0'],
        texts: keepKnownMetrics('METRIC_NAMES.all.includes'),
      },
    ],
    why: 'Nodes export more metrics, and the tests forbid any that they do not know.',
    changelog: "panels for the log's size",
  },
  {
    failures: failuresOf('0.1.0-a', 'test/processes/elections-disks.test.ts', {
      'a member whose disk was wiped > is refilled and read, counts for no w until it is admitted, and counts then':
        /line 53: strictEqual: expected '[abc]', got undefined/,
    }),
    why: 'A member that has lost its disk is readmitted by a membership change.',
    changelog: 'that names the new disk',
  },
  {
    failures: failuresOf('0.1.0-a', 'test/processes/elections-disks.test.ts', {
      // Waits without a deadline for the node to exit.
      'another list of members > than the one beside the log ends the start with 78, and both are named':
        HANGS,
      'another list of members > is refused: the node counts for nothing, and both sides say so':
        'line 175: waited 20000 ms for the master to say so',
    }),
    why: 'Membership can change, so a node whose `MEMBERS` differs from the stored list is no longer rejected.',
    changelog: '`MEMBERS` may differ from the stored member list',
  },
  {
    failures: [
      ...failuresOf('0.1.0-a', 'test/processes/elections-fencing.test.ts', {
        'a master that hangs and wakes > takes nothing as the master when it wakes, and follows':
          'line 91, 89: an append at majority by a master that is replaced',
      }),
      ...failuresOf('0.1.0-a', 'test/processes/elections-handover.test.ts', {
        'POST /handover > lets an append that came meanwhile know who is the master now':
          'line 101: waited 20000 ms for an append that is sent to the new master',
      }),
      ...failuresOf('0.1.0-a', 'test/processes/elections.test.ts', {
        'a master that is killed > is named to clients by the others, and never by a redirect':
          "line 141: deepStrictEqual: expected [ 421, '/problems/not-master' ], got [ 201, undefined ]",
      }),
    ],
    why: 'Every member forwards appends, including a former master.',
    changelog: 'Append at any member',
  },
  {
    failures: failuresOf('0.1.0-a', 'test/processes/elections.test.ts', {
      'the first start of members > begins a log when all have answered, and not before':
        'line 42: waited 20000 ms for a to say whom it waits for',
      'a master that is killed > leaves a member alone that knows of no master, and takes no appends':
        'line 117: waited 20000 ms for 503 no-master',
    }),
    why: 'An append waits for an election before it is rejected.',
    changelog: 'Append at any member',
  },
  {
    failures: [
      ...failuresOf('0.1.0-a', 'test/processes/replicate.test.ts', {
        'POST /replicate on a secondary > is ready once it has heard from a master':
          'line 186: strictEqual: expected 200, got 503',
      }),
      ...failuresOf('0.1.0-b', 'test/processes/replicate.test.ts', {
        'POST /replicate on a secondary > is ready once it has heard from a master':
          'line 93: strictEqual: expected 200, got 503',
      }),
    ],
    why: 'A rolling update that proceeded as soon as a node had contact with its master could lose the log.',
    changelog: 'a secondary is ready once it has the log',
  },
  {
    failures: failuresOf('0.1.0-b', 'test/client/other-log.test.ts', {
      'reads what it has written from no node that has another log':
        'line 31: Missing expected rejection (NoAnswerError).',
    }),
    why: 'The client reports a different log once, instead of failing until its next append.',
    changelog: 'fails once',
  },
  {
    failures: failuresOf('0.1.0-b', 'description', {
      'member: post /appends {"at":0,"headers":{"idempotency-key":"\\"k\\""},"body":{"message":"Msg1"}}':
        '400 instead of 200',
    }),
    why: 'Only members sent this format, and they fall back to single appends when it is rejected.',
    changelog: '`POST /appends` in lines',
  },
  {
    masks: [
      {
        file: 'test/processes/conditions.test.ts',
        releases: ['0.1.0'],
        texts: {
          "      { 'if-unmodified-since': PAST },": '',
        },
      },
    ],
    why: 'RFC 9110 requires ignoring it for a resource without a date, and programs for 0.1.0-b rely on that.',
    changelog: '`If-Unmodified-Since`',
  },
  {
    failures: (['0.1.0-b', '0.1.0'] as const).flatMap((release) =>
      failuresOf(release, 'settings', {
        'ADVERTISE_URL, default the address that it calls from, with PORT':
          "the node's source address, with PORT",
      }),
    ),
    why: 'The help text describes the same default in other words.',
    changelog: null,
  },
  {
    failures: failuresOf('0.3.0', 'test/client/append-order.test.ts', {
      'an append does not wait for the write concern of another > and counts waitMs from its call, not from the end of an outage':
        "line 71: deepStrictEqual: expected [ 'pending', 'wait=0' ], got [ 'pending', 'wait=1' ]",
    }),
    why: 'An append that outlasted a restart of the master returned pending from a healthy cluster.',
    changelog: 'an append with `waitMs` meets an outage',
  },
  {
    failures: failuresOf('0.3.0', 'test/client/python.test.ts', {
      'log.py > extends the timeout while a handler runs, and releases the message on SystemExit':
        'line 112: ==: expected true, got false',
    }),
    why: 'A message whose handler calls sys.exit was released, so it blocked the consumer through every restart.',
    changelog: 'a handler calls `sys.exit`',
  },
  {
    masks: [
      {
        file: 'test/client/unknown-options.test.ts',
        releases: ['0.4.0'],
        texts: {
          "['consume', 'handlerTimeout', 'handlerTimeoutMs'],": '',
          "['consume', 'delay_ms', 'delayMs'],": '',
          "['createConsumer', 'retryMS', 'retryMs'],": '',
        },
      },
    ],
    why: 'Programs for 0.3.0 pass such fields of their own, and no working program relies on the error.',
    changelog: 'such as `handlerTimeout`, causes a warning',
  },
  {
    masks: [
      {
        file: 'test/processes/cli/consumer-controls.test.ts',
        releases: ['0.5.0'],
        texts: {
          "['consumers retry jobs --key a', /--key applies only to consumers replay, pending/],":
            '',
        },
      },
    ],
    why: 'The flag is new, and no working program relies on its usage error.',
    changelog: '`consumers retry` has `--key`',
  },
  {
    masks: [
      {
        file: 'test/client/callbacks.test.ts',
        releases: ['0.7.0'],
        texts: {
          "'onReset of tail': (t) => resetTail(t, 'tail'),": '',
          "'onReset of tailBatches': (t) => resetTail(t, 'tailBatches'),": '',
        },
      },
    ],
    why: 'A tail that continued after a failed `onReset` left its read model wrong for good.',
    changelog: '`onReset` returns a promise',
  },
];

/** Each metric of the release must still be exported. */
function keepKnownMetrics(isKnown: string): Record<string, string> {
  return {
    'await namesAt(master, ...secondaries)': `(await namesAt(master, ...secondaries)).filter((name) => ${isKnown}(name))`,
    'await namesAt(...members': '(await namesAt(...members',
    '), all);': ')).filter((name) => all.includes(name)), all);',
  };
}
