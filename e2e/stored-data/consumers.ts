/** Leaves consumers in every state with an earlier build, and resumes them with current nodes. */

import assert from 'node:assert/strict';
import { dropAddedFields } from '../../harness/releases/added-fields.ts';
import { assertStatus, type HasUrl, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, type Delivery, LONG_POLL } from '../../harness/support/http/consumers.ts';
import { waitFor } from '../../harness/support/wait.ts';
import type { Build } from './build.ts';

const HOUR_MS = 3_600_000;
/** No setting has its default. The filter matches the events of `fillLog`. */
const SETTINGS = {
  tags: [['paid'], ['größe:1', 'order:1']],
  from: 1000,
  orderBy: 'order:',
  ackTimeoutMs: 2 * HOUR_MS,
  maxAttempts: 2,
  maxInFlight: 7,
  holdRetention: true,
};

const UNSTORED = [
  'lagMs',
  'readyLagMs',
  'lastPullAgoMs',
  'retrying',
  'rateLimited',
  'oldestUnfinishedMs',
  'retentionUsed',
  'retentionWaits',
];

export interface StoredConsumers {
  /** The result of `describeConsumers` at the earlier build. */
  readonly described: Awaited<ReturnType<typeof describeConsumers>>;
  readonly inFlight: Delivery;
  readonly dead: Delivery;
  /** Whether the earlier build has stored when the nacked message is due. */
  readonly hasDueTime: boolean;
  readonly hasRateLimits: boolean;
  /** A delivery from before a replay of its key, if the earlier build has replays. */
  readonly beforeReplay: Delivery | null;
}

/** The settings, counts and dead letters. Times, and the fields that only a master has, are left out. */
export async function describeConsumers(node: HasUrl) {
  const { consumers } = (await request(`${node.url}/consumers`)).body;
  return {
    consumers: consumers.map((status: object) =>
      Object.fromEntries(Object.entries(status).filter(([name]) => !UNSTORED.includes(name))),
    ),
    deadLetters: (await new ConsumerAt(node, 'billing').get('/dead')).body.messages,
  };
}

function takeNext(consumer: ConsumerAt): Promise<Delivery[]> {
  return waitFor('a delivery', async () => {
    const deliveries = await consumer.take();
    return deliveries.length > 0 && deliveries;
  });
}

/** Leaves a delayed consumer, and a paused one that was reset and has a snoozed message. */
async function writeDelays(master: HasUrl): Promise<void> {
  await new ConsumerAt(master, 'later').create({ delayMs: 24 * HOUR_MS, retryMs: 5 });
  const replayed = await new ConsumerAt(master, 'replayed').create();
  await assertStatus('200 ok', replayed.reset({ since: '1d', newKeys: true }));
  const [{ id }] = (await replayed.take()) as [Delivery];
  await replayed.take({ snooze: [{ id, retryMs: HOUR_MS }], max: 0 });
  await assertStatus('200 ok', replayed.pause());
}

/** Leaves a consumer with a changed filter and a replayed key. Returns the delivery that was in flight. */
async function writeReplay(master: HasUrl): Promise<Delivery> {
  const repaired = await new ConsumerAt(master, 'repaired').create(SETTINGS);
  await assertStatus('200 ok', repaired.setFilter({ tags: [['order:0']] }));
  const [first] = (await takeNext(repaired)) as [Delivery];
  await repaired.take({ ack: [first.id], max: 0 });
  const [second] = (await takeNext(repaired)) as [Delivery];
  await assertStatus('200 ok', repaired.replay({ from: first.seq, key: 'order:0' }));
  return second;
}

/** Leaves a paused consumer whose filter has changed. */
async function writePausedFilter(master: HasUrl): Promise<void> {
  const refiltered = await new ConsumerAt(master, 'refiltered').create({ tags: ['paid'] });
  await assertStatus('200 ok', refiltered.pause());
  await assertStatus('200 ok', refiltered.setFilter({ tags: [['order:0']] }));
}

/** Asserts that the replay continues, and that an ack from before it does not count. */
async function assertReplayResumes(master: HasUrl, beforeReplay: Delivery): Promise<void> {
  const repaired = new ConsumerAt(master, 'repaired');
  const [first] = (await takeNext(repaired)) as [Delivery];
  await repaired.take({ ack: [first.id], max: 0 });
  const [second] = (await takeNext(repaired)) as [Delivery];
  assert.deepEqual([first.message, second.seq], ['event 0', beforeReplay.seq]);
  await repaired.take({ ack: [beforeReplay.id], max: 0 });
  assert.equal((await repaired.get()).body.inFlight, 1);
}

/** Asserts that the stored rate limit holds back messages of different keys, which are all ready. */
async function assertRateIsLimited(master: HasUrl): Promise<void> {
  const limited = new ConsumerAt(master, 'limited');
  const { messages, paced } = (await limited.pull({ max: 4 }, LONG_POLL)).body;
  assert.deepEqual([messages.length, paced], [1, true]);
}

/** Leaves one message acknowledged, one in flight, one delayed and one dead. */
export async function writeConsumers(build: Build, master: HasUrl): Promise<StoredConsumers> {
  const billing = await new ConsumerAt(master, 'billing').create(SETTINGS);
  const deliveries = await billing.take({ max: 4 });
  const [acked, inFlight, delayed, failed] = deliveries as [Delivery, Delivery, Delivery, Delivery];
  await billing.take({ nack: [{ id: failed.id, retryMs: 0 }], max: 0 });
  const [dead] = (await takeNext(billing)) as [Delivery];
  assert.equal(dead.seq, failed.seq);
  const nack = [
    { id: delayed.id, retryMs: HOUR_MS },
    { id: dead.id, error: 'card "declined" 🌍' },
  ];
  await billing.take({ ack: [acked.id], nack, max: 0 });
  // It begins in the trimmed part, and so has skipped messages.
  await new ConsumerAt(master, 'audit').create({ from: 1 });
  if (build.supports('replicated-log-consumers/2')) await writeDelays(master);
  const hasReplays = build.supports('replicated-log-consumers/2 with round');
  const beforeReplay = hasReplays ? await writeReplay(master) : null;
  if (build.supports('replicated-log-consumers/2 with tagsAtPause'))
    await writePausedFilter(master);
  const hasRateLimits = build.supports('replicated-log-consumers/3');
  if (hasRateLimits) {
    const limits = { orderBy: 'order:', maxPerMinute: 600, maxPerKeyPerMinute: 120 };
    await new ConsumerAt(master, 'limited').create(limits);
  }
  // Creating a consumer also saves the progress of the others.
  await new ConsumerAt(master, 'live').create({ from: 'end' });
  const described = await describeConsumers(master);
  assert.equal(described.deadLetters.length, 1);
  const hasDueTime = build.supports('replicated-log-consumers/1 with due');
  return { described, inFlight, dead, hasDueTime, hasRateLimits, beforeReplay };
}

export async function assertSameConsumers(node: HasUrl, { described }: StoredConsumers) {
  assert.deepEqual(dropAddedFields(await describeConsumers(node), described), described);
}

/** Asserts that a restore has only changed the delivery ids, and released the delivery in flight if `hasReleased`. */
export async function assertRestoredConsumers(
  node: HasUrl,
  stored: StoredConsumers,
  hasReleased: boolean,
) {
  const described = structuredClone(stored.described);
  const [{ id }] = (await describeConsumers(node)).deadLetters;
  assert.notEqual(id, described.deadLetters[0].id);
  described.deadLetters[0].id = id;
  for (const consumer of hasReleased ? described.consumers : []) {
    consumer.backlog += consumer.inFlight;
    consumer.inFlight = 0;
  }
  await assertSameConsumers(node, { ...stored, described });
  if (stored.hasRateLimits) await assertRateIsLimited(node);
}

/** Asserts that an old delivery can be acknowledged, and that a dead letter keeps its key. */
export async function assertConsumersResume(master: HasUrl, stored: StoredConsumers) {
  const { inFlight, dead, hasDueTime, beforeReplay } = stored;
  const billing = new ConsumerAt(master, 'billing');
  assert.equal((await billing.retry()).body.retried, 1);
  // The delayed message, the dead letter, and the successors of the two acknowledged messages.
  // Without a due time, a new master restarts the delay of a nack with the default backoff.
  const expected = [
    ...(hasDueTime ? [] : [['event 2', 2]]),
    ['event 3', 1],
    ['event 4', 1],
    ['event 5', 1],
  ];
  const deliveries = await billing.take({ ack: [inFlight.id], max: 7 });
  while (deliveries.length < expected.length) deliveries.push(...(await takeNext(billing)));
  assert.deepEqual(deliveries.map(({ message, attempt }) => [message, attempt]).sort(), expected);
  const retried = deliveries.find(({ seq }) => seq === dead.seq);
  assert.equal(retried?.idempotencyKey, dead.idempotencyKey);
  if (beforeReplay !== null) await assertReplayResumes(master, beforeReplay);
  if (stored.hasRateLimits) await assertRateIsLimited(master);
}
