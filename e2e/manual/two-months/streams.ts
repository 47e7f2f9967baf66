/** Two months of the production page's gateway, with the backup script and the restore of docs/operate/streams.md. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { textOf } from '../../../harness/manual/pages.ts';
import { findBlock } from '../../../harness/manual/production-machine.ts';
import {
  type GatewayRun,
  listEvents,
  readReadiness,
  senderTo,
  stopGateway,
  untilLogged,
} from '../../../harness/streams/gateway.ts';
import { explainWith, waitFor } from '../../../harness/support/wait.ts';
import { BACKUP_DAY, RESTORE_DAY } from './calendar.ts';
import { BACKUP_DIR, Site } from './site.ts';
import {
  buildCreateHeaders,
  findExpiryDays,
  hasOwnExpiry,
  LIFETIME_DAYS,
  listCreated,
  type Plan,
} from './streams-plan.ts';

const STREAMS = 'docs/operate/streams.md';
const TOKEN = 'STREAMS_TOKEN-of-this-test';
const LAST_DAY = RESTORE_DAY + LIFETIME_DAYS + 1;
/** Written and deleted each day, so that the default `--garbage-bytes` is reached about once a week. */
const SCRATCH = 'x'.repeat(2_500_000);

/** What a stream must have. */
interface Stream {
  readonly plan: Plan;
  readonly text: string;
  readonly offset: string | null;
  readonly usedOn: number;
}

async function startGateway(site: Site): Promise<GatewayRun> {
  const [command] = /replicated-log streams [^/]+/.exec(findBlock('replicated-log streams ')) ?? [];
  assert.equal(command, `replicated-log streams --lifetime ${LIFETIME_DAYS}d`);
  const env = { ...site.machine.settings, ...site.calendar.env };
  const run = site.machine.run(`exec ${command} --port 0`, env);
  await untilLogged({ run }, 'streams-loaded').catch(explainWith(async () => run.errors));
  return { url: `http://127.0.0.1:${listEvents({ run }, 'listening')[0].port}`, run };
}

export async function runStreams(t: TestContext): Promise<void> {
  const script = findBlock('#!/bin/sh', textOf(STREAMS));
  const site = await Site.start(t, script, `STREAMS_TOKEN=${TOKEN}`);
  const { calendar } = site;
  let gateway = await startGateway(site);
  /** The streams that exist, by path. */
  let streams = new Map<string, Stream>();
  /** How many streams the running gateway has deleted. */
  let expiredCount = 0;

  const explain = explainWith(async () => ({
    day: calendar.day,
    expiredCount,
    output: gateway.run.output.slice(-2000),
  }));
  const listBackups = () => fs.readdirSync(join(site.machine.root, BACKUP_DIR)).sort();
  const countLogged = (event: string) =>
    listEvents(gateway, event).reduce((sum, line) => sum + line.streams, 0);

  function send(method: string, plan: Plan, body: string | null = null, headers = {}) {
    const type = plan.isBinary ? 'application/octet-stream' : 'text/plain';
    const all = { authorization: `Bearer ${TOKEN}`, 'content-type': type, ...headers };
    return senderTo(gateway)(method, plan.path, body, all);
  }

  async function write(method: 'PUT' | 'POST', plan: Plan, extraHeaders = {}): Promise<void> {
    const added = `${plan.path} on day ${calendar.day}, ü\0\n`.repeat(100);
    const { summary, headers } = await send(method, plan, added, extraHeaders);
    assert.match(summary, /^20\d$/, `${method} ${plan.path} on day ${calendar.day}`);
    const text = (streams.get(plan.path)?.text ?? '') + added;
    const offset = headers.get('stream-next-offset');
    streams.set(plan.path, { plan, text, offset, usedOn: calendar.day });
  }

  async function read(stream: Stream): Promise<void> {
    const { plan } = stream;
    const { summary, text, headers } = await send('GET', plan);
    assert.deepEqual(
      [plan.path, summary, headers.get('stream-next-offset'), headers.has('stream-closed'), text],
      [plan.path, '200', stream.offset, plan.isClosed === true, stream.text],
    );
    streams.set(plan.path, { ...stream, usedOn: calendar.day });
  }

  /** Checks which streams have expired, with `HEAD`, which does not count as a use. Returns their paths. */
  async function expectExpiries(): Promise<string[]> {
    const { day } = calendar;
    const expired = [];
    for (const { plan, usedOn } of streams.values()) {
      const { first, last } = findExpiryDays(plan, usedOn);
      const { summary } = await send('HEAD', plan);
      const allowed = [...(day < last ? ['200'] : []), ...(day >= first ? ['404'] : [])];
      assert(allowed.includes(summary), `${plan.path} gets ${summary} on day ${day}`);
      if (summary === '404') expired.push(plan.path);
    }
    for (const path of expired) streams.delete(path);
    expiredCount += expired.length;
    await waitFor('streams-expired', () => countLogged('streams-expired') >= expiredCount).catch(
      explain,
    );
    assert.equal(countLogged('streams-expired'), expiredCount);
    return expired;
  }

  async function work(day: number): Promise<void> {
    await expectExpiries();
    for (const stream of [...streams.values()]) {
      const { plan } = stream;
      if (plan.use === 'read' && day % 5 === 0) await read(stream);
      if (plan.use !== 'append') continue;
      // Producers need a new id after a restore.
      const [id, firstDay] =
        day > RESTORE_DAY ? ['second', RESTORE_DAY] : ['first', plan.createdOn];
      const seq = `${day - firstDay - 1}`;
      await write('POST', plan, { 'producer-id': id, 'producer-epoch': '0', 'producer-seq': seq });
    }
    for (const plan of listCreated(day))
      await write('PUT', plan, buildCreateHeaders(plan, calendar));
    const scratch = { path: '/scratch', createdOn: day };
    assert.equal((await send('PUT', scratch, SCRATCH)).summary, '201');
    assert.equal((await send('DELETE', scratch)).summary, '204');
    assert.equal((await readReadiness(gateway)).status, 'ok');
  }

  await site.step('expires idle streams, compacts, and backs up, for 50 days', async () => {
    await site.liveUntil(BACKUP_DAY, work);
    assert(expiredCount >= BACKUP_DAY - LIFETIME_DAYS - 1, `${expiredCount} streams have expired`);
    assert(listEvents(gateway, 'streams-compacted').length >= 5, gateway.run.output);
  });
  const backup = `${BACKUP_DIR}/${listBackups().at(-1)}`;
  await site.keepBackup(backup);
  const backedUp = new Map(streams);
  const { start, length } = await site.verify(backup);

  await site.step('trims the log past that backup, and keeps the newest three', async () => {
    await site.liveUntil(RESTORE_DAY, work);
    assert(start > 1);
    assert((await site.readRange()).start > length + 1);
    const dates = [2, 1, 0].map((age) => calendar.findMorning(RESTORE_DAY - age).toISOString());
    const toDate = (text: string) => text.slice(0, text.indexOf('T'));
    assert.deepEqual(listBackups().map(toDate), dates.map(toDate));
  });
  const oldBackups = listBackups();
  const laterStreams = [...streams.values()].filter(({ plan }) => !backedUp.has(plan.path));

  await site.step('restores and renews the streams of day 50', async () => {
    await stopGateway(gateway);
    await site.restore();
    gateway = await startGateway(site);
    await untilLogged(gateway, 'streams-renewed');
    streams = new Map(backedUp);
    expiredCount = 0;
    const renewed = [...streams.values()].filter(({ plan }) => !hasOwnExpiry(plan));
    assert.equal(countLogged('streams-renewed'), renewed.length);
    for (const stream of renewed) streams.set(stream.plan.path, { ...stream, usedOn: RESTORE_DAY });
  });

  await site.step('deletes only the streams whose own expiry has passed', async () => {
    const expired = await expectExpiries();
    assert.deepEqual(expired.sort(), ['/expires/early', '/ttl/short', '/ttl/used']);
    await stopGateway(gateway);
    gateway = await startGateway(site);
    expiredCount = 0;
    assert.deepEqual(listEvents(gateway, 'streams-renewed'), []);
  });

  await site.step('has every other stream whole, without the later appends', async () => {
    assert(laterStreams.length > 0);
    for (const { plan } of laterStreams) assert.equal((await send('HEAD', plan)).summary, '404');
    for (const stream of [...streams.values()]) {
      const { plan, offset } = stream;
      assert.equal((await send('HEAD', plan)).headers.get('stream-next-offset'), offset);
      // A read would postpone the expiry that the next step checks.
      if (plan.path !== '/ttl/long') await read(stream);
    }
  });

  await site.step('continues, expires each stream on its day, and backs up again', async () => {
    await site.liveUntil(LAST_DAY, work);
    const survivors = [...backedUp.keys()].filter((path) => streams.has(path));
    assert.deepEqual(survivors, ['/document', '/binary', '/only-read', '/ttl/longest']);
    for (const stream of [...streams.values()]) await read(stream);
    assert.notDeepEqual(listEvents(gateway, 'streams-compacted'), []);
    assert.deepEqual(listBackups().slice(0, -3), oldBackups);
    await stopGateway(gateway);
  });
}
