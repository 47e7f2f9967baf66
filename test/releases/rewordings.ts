/**
 * Free text is not part of the compatibility promise, but the tests of a release quote it. These
 * replacements make them expect the current wording, as strictly as they expected the old one.
 * The masks of `differences.ts` are applied in the same way.
 */
import assert from 'node:assert/strict';
import { DIFFERENCES } from '../compatibility/differences.ts';
import type { Release } from './history.ts';

export interface Rewording {
  /** The path of a test or support file in these releases. */
  readonly file: string;
  readonly releases: readonly Release[];
  /**
   * The new source text by the old one. Neither may contain a line break, because `differences.ts`
   * identifies failures by their lines.
   */
  readonly texts: Readonly<Record<string, string>>;
}

const PRICE_OF_HOLD = {
  'holdRetention prevents that':
    'holdRetention prevents that, but with it one stuck message can fill the log and stop appends',
};

export const REWORDINGS: readonly Rewording[] = [
  {
    // The list of bookkeeping files in a data directory, which the tests skip, is no promise either.
    file: 'test/support/disk-cluster.ts',
    releases: ['0.1.0-b', '0.1.0', '0.3.0'],
    texts: { 'reserve$)': 'reserve$|checkpoint|scrub)' },
  },
  {
    file: 'test/client/answers.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'a port that fetch refuses': 'a port that fetch blocks',
    },
  },
  {
    file: 'test/client/examples.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'no answer from': 'no response from',
    },
  },
  {
    file: 'test/client/other-log.test.ts',
    releases: ['0.1.0-b', '0.1.0'],
    texts: {
      'has another log \\(before\\), not ': 'has a different log \\(before\\); expected ',
    },
  },
  {
    file: 'test/client/other-log.test.ts',
    releases: ['0.1.0'],
    texts: {
      'has another log \\(M\\), not L': 'has a different log \\(M\\); expected L',
      '/has another log/': '/has a different log/',
    },
  },
  {
    file: 'test/client/python.test.ts',
    releases: ['0.1.0'],
    texts: {
      'no answer in time': 'no response in time',
    },
  },
  {
    file: 'test/client/retries.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      '^no answer from': '^no response from',
    },
  },
  {
    file: 'test/client/silence.test.ts',
    releases: ['0.1.0'],
    texts: {
      'append\\(\\) goes on trying': 'append\\(\\) keeps retrying',
      'no answer to it yet from': 'no response yet from',
      'append\\(\\) waits .*: not yet s2': 'append\\(\\) is waiting .*; pending: s2',
    },
  },
  {
    file: 'test/client/streams.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'from seq 3 on .* cut off .*': 'from seq 3 on were truncated ',
    },
  },
  {
    file: 'test/processes/command.test.ts',
    releases: ['0.1.0-b', '0.1.0'],
    texts: {
      '--expected-length must be an integer from 0':
        '--expected-length must be a non-negative integer',
      'are those of SECONDARIES: change it, and start the master again':
        'are set by SECONDARIES: change that setting and restart the master',
      '/no answer from .*\\n.*: 0 messages stored, and perhaps 1 more':
        '/no response from .*\\n.*: 0 messages stored, and possibly 1 more',
      'no answer from .*ECONNREFUSED': 'no response from .*ECONNREFUSED',
      'it is members, members add': 'expected members, members add',
    },
  },
  {
    file: 'test/processes/command.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      '--w must be a number from 1': '--w must be a positive integer',
      'is no text in UTF-8': 'is not valid UTF-8',
      'there can be one new master only': 'handover takes at most one member',
      'this is another log': 'the node now has a different log',
    },
  },
  {
    file: 'test/processes/command.test.ts',
    releases: ['0.1.0'],
    texts: {
      "there is no command 'apend'": "unknown command 'apend'",
      ': not yet s2': '; pending: s2',
    },
  },
  {
    file: 'test/processes/demo.test.ts',
    releases: ['0.1.0-b', '0.1.0'],
    texts: {
      'has ended \\(78\\), so the nodes cannot start': 'exited \\(78\\), so the demo cannot start',
    },
  },
  {
    file: 'test/processes/demo.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      "'it starts again'": "'restarting it'",
    },
  },
  {
    file: 'test/processes/disk.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      "Move this directory's files log\\* away": 'Move the log\\* files out of this directory',
    },
  },
  {
    file: 'test/processes/elections.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'members have answered; not': 'members have responded; missing',
      'a log is begun when all members answer':
        'all members must respond before the log is created',
    },
  },
  {
    file: 'test/processes/elections-disks.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'complete members have answered': 'complete members have responded',
    },
  },
  {
    file: 'test/processes/lifecycle.test.ts',
    releases: ['0.1.0-b', '0.1.0'],
    texts: {
      'cannot start: a defect': 'cannot start: internal error',
    },
  },
  {
    file: 'test/processes/passed-address.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'answers at the address of': 'responds at the address of',
    },
  },
  {
    file: 'test/processes/peers.test.ts',
    releases: ['0.1.0-a'],
    texts: {
      'does a proxy buffer request bodies': 'a proxy may be buffering request bodies',
    },
  },
  {
    file: 'test/processes/recovery.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      "'s1 does not answer and may hold": "'s1 does not respond and may store",
      '^s1 does not answer': '^s1 does not respond',
      's1 .*not answer': 's1 .*not respond',
      'nothing came in time': 'timed out waiting for data',
    },
  },
  {
    file: 'test/processes/recovery.test.ts',
    releases: ['0.1.0-a'],
    texts: {
      'master has lost its memory, or never had all of it': 'master may lack some of them',
    },
  },
  {
    file: 'test/processes/replicate.test.ts',
    releases: ['0.1.0'],
    texts: {
      'no master has been heard since': 'no contact with a master since',
    },
  },
  {
    file: 'test/processes/tls.test.ts',
    releases: ['0.1.0-a', '0.1.0-b', '0.1.0'],
    texts: {
      'TLS_KEY_FILE must hold': 'TLS_KEY_FILE must contain',
      'this port speaks TLS: call it as': 'this port expects TLS: use',
      'do not answer;': 'do not respond;',
      'seems not to speak TLS': 'does not seem to use TLS',
      'nobody trusted here has signed': 'its certificate is not signed by a trusted CA',
    },
  },
  {
    file: 'test/processes/together.test.ts',
    releases: ['0.1.0'],
    texts: {
      'no answer from': 'no response from',
    },
  },
  {
    // The error of a nack now ends with its first frame.
    file: 'test/client/consume-requests.test.ts',
    releases: ['0.3.0'],
    texts: {
      "node.sent('nack'), [{":
        "JSON.parse(JSON.stringify(node.sent('nack')).replace(/; at [^\"]+/, '')), [{",
    },
  },
  {
    file: 'test/client/consume.test.ts',
    releases: ['0.3.0'],
    texts: { 'error.slice(0, 16)': "error.replace(/; at .*/, '').slice(0, 16)" },
  },
  {
    // It compares two current statuses, in which added fields grow with time, as `lagMs` does.
    file: 'test/processes/cli/consumer-controls.test.ts',
    releases: ['0.4.0', '0.5.0'],
    texts: {
      'lagMs: 0 }, { ...before, lagMs: 0 }':
        'lagMs: 0, readyLagMs: 0, lastPullAgoMs: 0, oldestUnfinishedMs: 0 }, { ...before, lagMs: 0, readyLagMs: 0, lastPullAgoMs: 0, oldestUnfinishedMs: 0 }',
    },
  },
  {
    file: 'test/processes/cli/consumer-controls.test.ts',
    releases: ['0.6.0'],
    texts: { 'lastPullAgoMs: 0 }': 'lastPullAgoMs: 0, oldestUnfinishedMs: 0 }' },
  },
  {
    file: 'test/client/consume-requests.test.ts',
    releases: ['0.3.0', '0.4.0'],
    texts: PRICE_OF_HOLD,
  },
  {
    file: 'test/client/consume/requests.test.ts',
    releases: ['0.5.0', '0.6.0'],
    texts: PRICE_OF_HOLD,
  },
  {
    // It recognizes the timers of a schedule by the source files in their stack.
    file: 'test/client/events/schedule-support.ts',
    releases: ['0.6.0'],
    texts: { '/events.abortable/': '/cancel-scope.*\\n.*events.schedule/' },
  },
  ...DIFFERENCES.flatMap(({ masks = [] }) => masks),
];

/** Applies the rewordings to the source of a test file. Throws if one of them matches nothing. */
export function reword(
  release: Release,
  file: string,
  source: string,
  rewordings = REWORDINGS,
): string {
  const applicable = rewordings.filter(
    (one) => one.file === file && one.releases.includes(release),
  );
  let result = source;
  for (const [before, after] of applicable.flatMap(({ texts }) => Object.entries(texts))) {
    assert(
      result.includes(before),
      `stale entry in rewordings.ts or differences.ts: ${release}, ${file}: ${before}`,
    );
    result = result.split(before).join(after);
  }
  return result;
}
