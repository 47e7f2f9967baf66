/** Node logs: the lines that trace a message, and a node whose stdout is not read. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { health, mustAppend, request, setFaults } from '../../harness/support/http/client.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import {
  type LogLine,
  type NodeProcess,
  processes,
} from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { LOG_UNREAD_BYTES_MAX } from '../../src/lib/server/runtime/logging/logger.ts';

/** The bytes that pipes and streams buffer; the node buffers the rest itself. */
const PIPE_BUFFER_BYTES = 1024 * 1024;
const REQUESTS = 10_000;

describe('a node whose log output is not read', () => {
  it('keeps serving, drops lines beyond a limit, and logs how many', async (t) => {
    const node = await processes.startSecondary(t, { LOG_LEVEL: 'debug' });
    const connection = openRaw(t, node);
    node.pauseLog();
    const notFound = `GET /nothing HTTP/1.1\r\nHost: x\r\nX-Request-Id: ${'r'.repeat(128)}\r\n\r\n`;
    const responseCount = () => connection.received.split('HTTP/1.1 404').length - 1;
    for (let sent = REQUESTS; sent <= 3 * REQUESTS; sent += REQUESTS) {
      connection.send(notFound.repeat(REQUESTS));
      await waitFor(`${sent} responses`, () => responseCount() === sent);
    }
    assert.equal((await request(`${node.url}/livez`)).status, 200);
    node.resumeLog();
    const linesAbout = await waitFor(
      'log-lines-dropped to be logged',
      () => node.events('log-lines-dropped')[0],
    );
    const lines = node.events('request-refused');
    assert.equal(lines.length + (linesAbout.lines as number), 3 * REQUESTS);
    const bytes = lines.reduce((sum, line) => sum + JSON.stringify(line).length + 1, 0);
    assert(bytes > LOG_UNREAD_BYTES_MAX / 2, `${bytes}`);
    assert(bytes < LOG_UNREAD_BYTES_MAX + PIPE_BUFFER_BYTES, `${bytes}`);
    // Logging continues after the gap.
    await request(`${node.url}/nothing`);
    await waitFor('the next line', () => node.events('request-refused').length > lines.length);
  });
});

/**
 * Rare heartbeats with a long timeout. One that overtook an ack, or was missed, would add log
 * lines.
 */
const DEBUG = { LOG_LEVEL: 'debug', HEARTBEAT_INTERVAL_MS: 60_000, HEARTBEAT_TIMEOUT_MS: 60_000 };
/** Fields that differ between runs or repeat the seq. */
const OMITTED_FIELDS = [
  'time',
  'level',
  'node',
  'event',
  'seq',
  'from',
  'to',
  'count',
  'requestId',
];

/** Formats an event and its fields. */
function formatLine(line: LogLine): string {
  const fields = Object.entries(line).filter(([name]) => !OMITTED_FIELDS.includes(name));
  return [line.event, ...fields.map(([name, value]) => `${name}=${value}`)].join(' ');
}

/** A node's log lines about one message, without those that concern other secondaries. */
function linesAbout(node: NodeProcess, seq: number, secondary = ''): string[] {
  const isRelevant = (line: LogLine) =>
    line.seq === seq && (line.secondary ?? secondary) === secondary;
  return node.log
    .filter(isRelevant)
    .map((line) => formatLine(line).replace(/(waitedMs|retryInMs)=\d+/, '$1=N'))
    .map((line) => line.replace(/reason=.* failures/, 'reason=... failures'));
}

/**
 * The log lines that docs/internals/tracing.md shows under this command, reduced to node, event
 * and field names.
 */
function documentedOutput(command: string): string[] {
  const page = readFileSync(new URL('../../docs/internals/tracing.md', import.meta.url), 'utf8');
  const [, after = ''] = page.split(`\n${command}\n\`\`\`\n\n\`\`\`text\n`);
  const [block = ''] = after.split('\n```');
  return block.split('\n').map((line) => {
    const [, node, event, fields = ''] = /^[\d:.]{12} \w+ +(\S+) {2}(\S+)(.*)$/.exec(line) ?? [];
    return [node, event, ...[...fields.matchAll(/ {2}(\w+)=/g)].map(([, name]) => name)].join(' ');
  });
}

/** Reduces a real log line in the same way. */
function shapeOf({ time: _, level: __, node, event, ...fields }: LogLine): string {
  return [node, event, ...Object.keys(fields)].join(' ');
}

/** Waits until the node logs this event for the message. */
function waitForEvent(node: NodeProcess, event: string, seq: number): Promise<LogLine> {
  const of = `${event} of ${seq}`;
  return waitFor(of, () => node.events(event).find((line) => line.seq === seq));
}

describe('the debug logs of three nodes show', () => {
  it('the path of a message to each secondary and back', async (t) => {
    const { master, secondaries } = await processes.startCluster(t, {
      master: DEBUG,
      secondary: DEBUG,
    });
    await mustAppend(master, { message: 'a', w: 3 });
    await waitForEvent(master, 'answered', 1);
    await waitFor('both acks', () => master.events('acked').length === 2);
    for (const node of secondaries) await waitForEvent(node, 'frame-applied', 1);
    const lines = [master, ...secondaries].flatMap(({ log }) => log.filter(({ seq }) => seq === 1));
    const documented = documentedOutput('make logs | grep -w seq=7');
    assert.deepEqual(lines.map(shapeOf).sort(), documented.sort(), 'the log matches the docs');
    for (const [index, node] of secondaries.entries()) {
      const id = `s${index + 1}`;
      assert.deepEqual(linesAbout(master, 1, id), [
        'append w=3 isDuplicate=false',
        `frame-sent secondary=${id}`,
        `acked secondary=${id} length=1`,
        'write-concern-reached w=3 acked=master,s1,s2 pending= waitedMs=N',
        'answered',
      ]);
      assert.deepEqual(linesAbout(node, 1), ['frame', 'frame-applied length=1']);
    }
  });

  it('a failed replication, its retry, and which nodes have acknowledged meanwhile', async (t) => {
    const { master, s2 } = await processes.startCluster(t, { master: DEBUG, secondary: DEBUG });
    await setFaults(s2, { errorRate: 1 });
    await mustAppend(master, { message: 'a', w: 3 }, { prefer: 'wait=0' });
    await waitForEvent(master, 'replication-failed', 1);
    await setFaults(s2, { errorRate: 0 });
    assert.equal((await request(`${master.url}/messages/1?w=3`)).status, 200);
    await waitForEvent(s2, 'frame-applied', 1);
    const [first, , ...others] = linesAbout(master, 1, 's2');
    assert.equal(first, 'append w=3 isDuplicate=false');
    assert.deepEqual(others.slice(0, 3), [
      'answered',
      'frame-sent secondary=s2',
      'replication-failed secondary=s2 reason=... failures=1 retryInMs=N',
    ]);
    assert.match(
      linesAbout(master, 1)[1] ?? '',
      /^write-concern-not-reached w=3 acked=master pending=s1,s2 .* reason=time-is-up$/,
    );
    assert.deepEqual(linesAbout(s2, 1).slice(0, 2), ['frame', 'fault-before-apply']);
    assert.deepEqual(linesAbout(s2, 1).slice(-2), ['frame', 'frame-applied length=1']);
  });

  it('that a message is held back until its predecessor arrives', async (t) => {
    const secondary = { ...DEBUG, FAULT_REORDER: true };
    const { master, secondaries } = await processes.startCluster(t, { master: DEBUG, secondary });
    await mustAppend(master, { message: 'a', w: 1 });
    for (const node of secondaries) await waitForEvent(node, 'fault-reorder', 1);
    await mustAppend(master, { message: 'b', w: 3 });
    for (const node of secondaries) {
      await waitForEvent(node, 'gap-closed', 2);
      assert.deepEqual(linesAbout(node, 1), ['frame', 'fault-reorder', 'frame-applied length=2']);
      assert.deepEqual(linesAbout(node, 2), [
        'frame',
        'frame-held-back missing=1 length=0',
        'gap-closed length=2',
      ]);
    }
    const documented = documentedOutput("make logs | grep -w -e seq=8 -e seq=9 | grep ' s2 '");
    const lines = (secondaries[1] as NodeProcess).log.filter(({ seq }) => seq !== undefined);
    assert.deepEqual(lines.map(shapeOf), documented, 'the log matches the docs');
  });

  it('nothing for heartbeats while there are no appends', async (t) => {
    const often = { ...DEBUG, HEARTBEAT_INTERVAL_MS: 100 };
    const { master, secondaries } = await processes.startCluster(t, {
      master: often,
      secondary: DEBUG,
    });
    const nodes = [master, ...secondaries];
    const lines = () => nodes.map(({ log }) => log.length);
    let seenMsAgo = 0;
    const heartbeat = () =>
      waitFor('a heartbeat', async () => {
        const before = seenMsAgo;
        seenMsAgo = (await health(master)).secondaries[0].lastSeenMsAgo;
        return seenMsAgo < before;
      });
    // The last startup lines may still be in the pipe.
    for (let i = 0; i < 3; i += 1) await heartbeat();
    const before = lines();
    for (let i = 0; i < 5; i += 1) await heartbeat();
    assert.deepEqual(lines(), before);
  });
});
