/** The peak memory of a master while many clients do not read their responses. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { onDisk } from '../large-log/master.ts';
import { startMaster } from '../measure/cluster.ts';
import { memoryDuring } from '../measure/memory.ts';
import type { MeasuredProcess } from '../measure/processes.ts';
import { readCpuMs } from '../measure/usage.ts';
import { listFigures } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MEBIBYTE = 2 ** 20;
const BATCH_MESSAGES = 10_000;
/** The readers ask for these in turn. */
const TYPES = ['application/json', 'application/x-ndjson', 'text/event-stream'];
/** A line of `POST /reads` whose result has almost the largest size, 64 KiB. */
const LINE = `${JSON.stringify({ path: '/messages?tags=paid&limit=600' })}\n`;
const LINES = LINE.repeat(200);
/** A master that uses less than a twentieth of this period has filled the buffers of its sockets. */
const IDLE_MS = 1000;

const READERS = settings.isQuick ? 50 : 250;
const BATCHES = 20;

export const pausedReaders: Scenario = {
  name: 'paused-readers',
  shows: `resident memory while ${READERS} clients do not read their lists, NDJSON and tails, or their shared reads`,
  async run() {
    const { beforeBytes, mostBytes } = await measure(buildGet);
    const shared = await measure(buildSharedReads);
    const figures = {
      'resident memory before the reads, MiB': beforeBytes / MEBIBYTE,
      'its peak, MiB': mostBytes / MEBIBYTE,
      'its peak with shared reads, MiB': shared.mostBytes / MEBIBYTE,
    };
    return { tables: [listFigures(pausedReaders.shows, figures)] };
  },
};

type BuildRequest = (reader: number) => string;

function buildGet(reader: number): string {
  const headers = `Host: localhost\r\nAccept: ${TYPES[reader % TYPES.length]}`;
  return `GET /messages?tags=paid HTTP/1.1\r\n${headers}\r\n\r\n`;
}

function buildSharedReads(): string {
  const headers = `Content-Type: application/x-ndjson\r\nContent-Length: ${LINES.length}`;
  return `POST /reads HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n\r\n${LINES}`;
}

/** Each kind of request gets a new master, so that it finds no garbage of another. */
async function measure(buildRequest: BuildRequest) {
  const master = await startMaster([], { environment: onDisk() });
  await fill(master);
  return memoryDuring(master.pid, () => pause(master, buildRequest));
}

async function fill(master: MeasuredProcess): Promise<void> {
  const messages = Array.from({ length: BATCH_MESSAGES }, () => 'x'.repeat(100));
  const body = JSON.stringify({ messages, tags: messages.map(() => ['paid']) });
  for (let batch = 0; batch < BATCHES; batch += 1) {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${master.url}/messages`, { method: 'POST', headers, body });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  }
}

/** Sends the requests, and resolves when the master can send no more. */
async function pause({ port, pid }: MeasuredProcess, buildRequest: BuildRequest): Promise<void> {
  const sockets = Array.from({ length: READERS }, (_, reader) => {
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    socket.write(buildRequest(reader));
    return socket;
  });
  for (let isIdle = false; !isIdle;) {
    const before = readCpuMs(pid);
    await sleep(IDLE_MS);
    isIdle = readCpuMs(pid) - before < IDLE_MS / 20;
  }
  for (const socket of sockets) socket.destroy();
}
