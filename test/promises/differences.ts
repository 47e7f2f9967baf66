/**
 * What differs from a release on purpose. A program that was written against a release keeps working, so whatever else
 * its tests, pages, types or descriptions find changed is a defect.
 */
import assert from 'node:assert/strict';

export interface Difference {
  /** Begins what is found, such as `make coverage` or `test/client/answers.test.ts: an append > refuses`. */
  readonly what: string | readonly string[];
  /** Why it was not kept. */
  readonly why: string;
  /** A part of the line of CHANGELOG.md that tells of it; null where nobody can notice. */
  readonly told: string | null;
}

export const DIFFERENCES: readonly Difference[] = [
  {
    what: 'the new field time,',
    why: 'Each entry has a time; a description that permits no more fields cannot be kept while there are new ones.',
    told: 'refuses `time`',
  },
  {
    what: ['80aa89c: Health', '80aa89c: ReplicatedLogClient.health, made'],
    why: 'Programs for 70c6cdc have a case for each of three roles; those that know readers are fewer.',
    told: '`ReaderHealth`',
  },
  {
    what: '70c6cdc: readHealth, answered',
    why: 'A description has to name the role of readers. Only a client that is generated anew meets it.',
    told: '`ReaderHealth`',
  },
  {
    what: ['70c6cdc: readDescription, answered', '80aa89c: readDescription, answered'],
    why: 'No program counts on the version of OpenAPI that the description is written in.',
    told: null,
  },
  {
    what: ['80aa89c: Page.logId, taken', '80aa89c: ReplicatedLogClient.read, taken'],
    why: 'Programs for 70c6cdc make pages without it.',
    told: '`logId` of a `Page`',
  },
  {
    what: "replicated-log 'append -'",
    why: 'Other commands read stdin then, too.',
    told: '`append -- -`',
  },
  {
    what: 'Compose, environment LOG_',
    why: 'A demonstration is read by people, who follow a message from node to node.',
    told: '`LOG_FORMAT=json LOG_LEVEL=info`',
  },
  {
    what: '70c6cdc: test/client/masters.test.ts: a client of members > leaves a master that hangs',
    why: 'A node that takes a POST at every path gets one more, and then each append alone.',
    told: 'sends one `POST /appends`',
  },
  {
    what: '80aa89c: passAppends, asked with its requestBody',
    why: 'Only nodes ask in this form. That clients may ask in another one changes a type.',
    told: null,
  },
  {
    what: 'Compose, environment STARTED_BY',
    why: 'Only the page of the nodes reads it.',
    told: null,
  },
  {
    what: 'Compose, environment DATA_DIR',
    why: 'The image sets it where ON_DISK is set, because docker-compose 1.29 cannot.',
    told: null,
  },
  {
    what: 'Compose, image = replicated-log',
    why: 'With one image for all services each build of one would replace every node.',
    told: 'an image of its own',
  },
  {
    what: '70c6cdc: test/client/answers.test.ts: an append > refuses what cannot be sent',
    why: 'A token from a file may have a line end, and a node may be named without http://.',
    told: null,
  },
  {
    what: '70c6cdc: test/client/cluster.test.ts: a client of real nodes > reads and follows what is committed',
    why: 'A program that appends only while the log has the length that it has read needs the length of what it may read.',
    told: 'the `length` of a page',
  },
  {
    what: '70c6cdc: test/client/elections.test.ts: a client of real members > asks the master who holds an entry',
    why: 'Every member passes on what only the master can do, where it refused with 421.',
    told: 'Append at any member',
  },
  {
    what: '70c6cdc: test/processes/api.test.ts: the client API of a master > wants the token of clients',
    why: '`WWW-Authenticate` names the realm.',
    told: null,
  },
  {
    what: '70c6cdc: test/processes/command.test.ts: the command > works on a cluster where a node is away > says whom',
    why: 'An append that has no cluster ends, where it waited without limit.',
    told: 'ends after 5 s, with 69',
  },
  {
    what: [
      '70c6cdc: test/processes/disk.test.ts: nodes with DATA_DIR > have ',
      '70c6cdc: test/processes/disk.test.ts: nodes with DATA_DIR > keep what they cut off',
      '70c6cdc: test/processes/retention.test.ts: RETAIN_MESSAGES > keeps so many on every node',
    ],
    why: 'There are more files beside the log: who owns the directory, and room for its last records.',
    told: null,
  },
  {
    what: '70c6cdc: test/processes/elections-disks.test.ts',
    why: 'A lost disk counts again by a new list of members.',
    told: 'which names the new one',
  },
  {
    what: [
      '70c6cdc: test/processes/elections-fencing.test.ts: a master that hangs and wakes > takes nothing',
      '70c6cdc: test/processes/elections-handover.test.ts: POST /handover > lets an append that came',
      '70c6cdc: test/processes/elections.test.ts: a master that is killed > is named to clients',
    ],
    why: 'Every member passes on appends, also one that was the master.',
    told: 'Append at any member',
  },
  {
    what: [
      '70c6cdc: test/processes/elections.test.ts: a master that is killed > leaves a member alone',
      '70c6cdc: test/processes/elections.test.ts: the first start of members > begins a log',
    ],
    why: 'An append waits for a master before it is refused.',
    told: 'Append at any member',
  },
  {
    what: [
      '70c6cdc: test/processes/replicate.test.ts: POST /replicate on a secondary > is ready once',
      '80aa89c: test/processes/replicate.test.ts: POST /replicate on a secondary > is ready once',
    ],
    why: 'Who went on to the next node when one had heard its master lost the log.',
    told: 'a secondary is ready once it has the log',
  },
  {
    what: '70c6cdc: test/processes/recovery.test.ts: a master that starts with no memory waits',
    why: 'A sentence for people is shorter.',
    told: null,
  },
  {
    what: '80aa89c: test/client/other-log.test.ts: reads what it has written from no node',
    why: 'The client tells once of another log, where it failed until its next append.',
    told: 'fails once',
  },
  {
    what: '400 in place of 200, passAppends',
    why: 'The lines are those of members, which send each append alone where they are refused.',
    told: '`POST /appends` in lines',
  },
];

/** Something that a release had, and today's product has not. */
export interface Broken {
  /** What a `Difference` is compared with. */
  readonly what: string;
  /** What happens now, for who reads the failure. */
  readonly how: string;
}

const MEANT = DIFFERENCES.flatMap(({ what }) => what);
export const isMeant = (found: string) => MEANT.some((what) => found.startsWith(what));

/** Fails if anything of this is broken that is not in the list. */
export function assertKept(release: string, found: readonly Broken[]): void {
  const lines = found
    .filter(({ what }) => !isMeant(what))
    .map(({ what, how }) => `${what}\n  ${how}`);
  assert(lines.length === 0, `${release} promised, and today breaks:\n${lines.join('\n')}`);
}
