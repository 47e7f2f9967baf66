/**
 * The intended differences from each release. Programs written against a release must keep working,
 * so any other failure of its tests, docs, types or openapi.yaml is a defect.
 */
import type { Release } from './history.ts';
import type { Rewording } from './rewordings.ts';

/** A check in this folder, or an example in a release's docs. */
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
  | `${string}.md: ${string}`;

/** One failure that must occur. A failing check prints `what` and `how` as `failuresOf` takes them. */
export interface ExpectedFailure {
  readonly release: Release;
  readonly check: Check;
  readonly what: string;
  /** A pattern must match the whole text. Use one only for parts that vary, such as a port. */
  readonly how: string | RegExp;
}

export interface Difference {
  readonly failures?: readonly ExpectedFailure[];
  /** Edits that make the newest release's own tests accept the difference. */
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
    failures: failuresOf('0.1.0-b', 'description', {
      'member: post /appends {"at":0,"headers":{"idempotency-key":"\\"k\\""},"body":{"message":"Msg1"}}':
        '400 instead of 200',
    }),
    why: 'Only members sent this format, and they fall back to single appends when it is rejected.',
    changelog: '`POST /appends` in lines',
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
];
