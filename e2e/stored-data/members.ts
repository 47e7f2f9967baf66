/** The directories of members that elect their master: their list, disk ids, streams and delivered keys. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { dropAddedFields } from '../../harness/releases/added-fields.ts';
import {
  type HasUrl,
  health,
  messages,
  mustAppend,
  request,
  waitForLength,
} from '../../harness/support/http/client.ts';
import { ConsumerAt, type Delivery } from '../../harness/support/http/consumers.ts';
import { TestCluster } from '../../harness/support/nodes/checked-cluster.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import {
  type Environment,
  kill,
  type Member,
  type Members,
} from '../../harness/support/nodes/processes.ts';
import { ELECTION } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { listenAt } from '../../src/lib/launcher/ports.ts';
import type { Build } from './build.ts';
import { assertVerifies } from './current-nodes.ts';
import type { Fixture } from './fixtures.ts';
import { assertSameStreams, type StoredStreams, writeStreams } from './streams.ts';

/** The first commit whose membership can change. */
const MEMBERSHIP_CHANGES = '628d6e2';
/** The first commit that stores the id of a disk in `disk.json`, not in `members.json`. */
const DISK_FILE = 'f83fdf81';
/** A stored list has the members' ports, so they are fixed. No launcher allocates these. */
const PORTS = { a: 31_001, b: 31_002, c: 31_003 };
/** Only the test that listens here may use `PORTS`. */
const LOCK_PORT = 31_000;

type Id = keyof typeof PORTS;

export interface StoredMembers {
  /** The master, and the other member that has stayed in the list. */
  readonly voters: readonly string[];
  readonly logId: string;
  readonly length: number;
  readonly texts: readonly string[];
  /** The response of `GET /members`, if the build has that route. */
  readonly list: object[] | null;
  readonly diskIds: readonly string[] | null;
  readonly streams: StoredStreams | null;
}

async function newMembers(
  t: TestContext,
  ids: readonly Id[],
  { runtime, disks, clock }: { runtime: typeof PROCESSES; disks: string; clock?: Environment },
): Promise<Members> {
  const environment = { ...ELECTION, ...clock };
  const members = new TestCluster(t, { runtime, disks, elections: true, environment });
  const lock = await waitFor(`port ${LOCK_PORT} to be free`, () => listenAt(LOCK_PORT));
  // After the cluster's own hook, which stops the nodes.
  t.after(() => lock.close());
  for (const id of ids) await members.add(id, { port: PORTS[id] });
  return members;
}

async function listMembers({ url }: HasUrl): Promise<object[]> {
  return (await request(`${url}/members`)).body.members;
}

function readDiskIds(root: string, ids: readonly string[], file: string): string[] {
  return ids.map((id) => JSON.parse(readFileSync(join(root, id, file), 'utf8')).disk);
}

export async function writeMembers(build: Build, root: string): Promise<StoredMembers> {
  const { t, runtime } = build;
  const members = await newMembers(t, ['a', 'b', 'c'], { runtime, disks: root });
  await Promise.all(members.nodes.map((member) => member.start()));
  const master = await members.waitUntilHealthy();
  const [other, demoted] = members.others(master) as [Member, Member];
  const hasStreams = build.supports('streams/1');
  const streams = hasStreams ? await writeStreams(build, [master, other, demoted]) : null;
  if (!hasStreams) await mustAppend(master, { message: 'Hello', w: 3 });
  let list: object[] | null = null;
  if (build.contains(MEMBERSHIP_CHANGES)) {
    // The stored list then differs from `MEMBERS`.
    await waitFor('the member to be demoted', async () => {
      const response = await request(`${master.url}/members/${demoted.id}`, { method: 'DELETE' });
      return response.status === 200;
    });
    list = await listMembers(master);
    assert.equal(list.length, 2);
  }
  const texts = await messages(master);
  const { logId, length } = await health(master);
  await waitForLength([other], length);
  await kill(...members.nodes.map((member) => member.process));
  const voters = [master.id, other.id];
  const diskIds = build.supports('replicated-log-members/1')
    ? readDiskIds(root, voters, build.contains(DISK_FILE) ? 'disk.json' : 'members.json')
    : null;
  return { voters, logId, length, texts, list, diskIds, streams };
}

export async function checkMembers(t: TestContext, fixture: Fixture<StoredMembers>) {
  const { root, clock, expected } = fixture;
  const { voters, logId, length, texts, list, diskIds, streams } = expected;
  for (const id of voters) await assertVerifies(join(root, id), length);
  const members = await newMembers(t, ['a', 'b', 'c'], { runtime: PROCESSES, disks: root, clock });
  await Promise.all(voters.map((id) => members.node(id).start()));
  for (const member of members.awake) {
    assert.equal((await health(member)).logId, logId);
    assert.deepEqual(await messages(member), texts);
  }
  // Two members elect a master only if both trust their disks.
  const master = await members.master();
  assert.deepEqual(await messages(master), texts);
  if (list !== null) assert.deepEqual(dropAddedFields(await listMembers(master), list), list);
  if (diskIds !== null) assert.deepEqual(readDiskIds(root, voters, 'disk.json'), diskIds);
  if (streams !== null) await assertSameStreams(t, members.awake, streams, clock);
  await mustAppend(await members.master(), { message: 'of the current version', w: 2 });
  await kill(...members.awake.map((member) => member.process));
}

/** Leaves the first of two messages in flight, and returns its delivery. */
export async function writeDeliveredKey(build: Build, root: string): Promise<Delivery> {
  const members = await newMembers(build.t, ['a'], { runtime: build.runtime, disks: root });
  const node = await members.start('a');
  const mailer = await new ConsumerAt(node).create();
  await mustAppend(node, { messages: ['delivered', 'waiting'] });
  const [delivery] = (await mailer.take()) as [Delivery];
  // Creating a consumer also saves the progress of the others.
  await new ConsumerAt(node, 'other').create();
  await kill(node);
  return delivery;
}

/** Before 0.4.0, a delivery's idempotency key was the consumer's id and the seq. */
export async function checkDeliveredKey(t: TestContext, fixture: Fixture<Delivery>) {
  const { root, clock, expected } = fixture;
  const members = await newMembers(t, ['a'], { runtime: PROCESSES, disks: root, clock });
  const node = await members.start('a');
  const mailer = new ConsumerAt(node);
  await mailer.until({ inFlight: 1 });
  await mustAppend(node, { message: 'new' });
  const deliveries = await mailer.take({ release: [expected.id], max: 3 });
  const keys = deliveries.map(({ idempotencyKey }) => idempotencyKey);
  const prefix = expected.idempotencyKey.slice(0, -1);
  assert.deepEqual(keys.slice(0, 2), [expected.idempotencyKey, `${prefix}2`]);
  assert.equal(keys.length, 3);
  assert.notEqual(keys[2], `${prefix}3`);
}
