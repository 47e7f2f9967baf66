/** Conditional appends of the client against real members whose master is killed, and against an older node. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingHistory } from '../../harness/releases/history.ts';
import { clientOf, collected, RecordedTail } from '../../harness/sdk/client/support.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { ConflictError, type ReplicatedLogClient } from '../../src/client.ts';
import { splitIntoGroups } from '../../src/lib/sdk/client/append/bulk-builder.ts';
import type { PendingAppend } from '../../src/lib/sdk/client/append/pending-append.ts';

/** Claims a name. Returns the seq of the message that has it, and whether that is this client's. */
async function claim(client: ReplicatedLogClient, name: string, message: string) {
  const tags = [`name:${name}`, 'names'];
  try {
    const { seq } = await client.append(message, { tags, unless: { tags } });
    return { seq, message, hasWon: true };
  } catch (error) {
    if (!(error instanceof ConflictError)) throw error;
    return { seq: error.seq, message, hasWon: false };
  }
}

describe('twenty clients that race for one name through three members', () => {
  it('get exactly one winner while the master is killed', async (t) => {
    const members = await processes.startMembers(t, 3);
    const master = await members.waitUntilHealthy();
    const options = { signal: t.signal, backoffMaxMs: 200, onRetry() {} };
    // Each client prefers another member.
    const clients = range(0, 19).map((index) => {
      const first = index % 3;
      return clientOf([...members.nodes.slice(first), ...members.nodes.slice(0, first)], options);
    });
    const reader = clientOf([master, ...members.others(master)], options);
    const tail = new RecordedTail(t, reader, { tags: ['names'], readConcern: 'majority' });
    // The clients go through the names at their own pace, so the kill meets races in every stage.
    const names = range(1, 8).map(String);
    let killing: Promise<void> | undefined;
    const outcomes = await Promise.all(
      clients.map(async (client, index) => {
        const results = [];
        for (const name of names) {
          const claiming = claim(client, name, `client ${index}`);
          if (name === '4') killing ??= master.kill();
          results.push(await claiming);
        }
        return results;
      }),
    );
    await killing;
    const entries = await collected(
      reader.readAll({ readConcern: 'linearizable', waitMs: 60_000 }),
    );
    assert.equal(entries.length, names.length);
    for (const [index, { seq, message, tags }] of entries.entries()) {
      const race = outcomes.map((results) => results[index]);
      assert.deepEqual(tags, [`name:${names[index]}`, 'names']);
      assert.deepEqual(
        race.filter((result) => result?.hasWon),
        [{ seq, message, hasWon: true }],
      );
      assert.deepEqual(new Set(race.map((result) => result?.seq)), new Set([seq]));
    }
    assert.deepEqual((await tail.until(names.length)).seqs, range(1, names.length));
  });
});

describe('a master that predates tags', { skip: missingHistory }, () => {
  it('rejects only the appends with tags, and stores the others in order', async (t) => {
    const old = await OldRelease.of(t, '0.1.0');
    const client = clientOf([await old.starters.startRecovered(t, [])], { signal: t.signal });
    const plain: string[] = [];
    // Batches and write concerns give a request several lines, and a busy client opens a bulk stream.
    for (const round of range(1, 20)) {
      const calls = range(0, 5).map(async (index) => {
        const message = `${round}.${index}`;
        const w = index < 2 ? 1 : 'all';
        if (round % 5 === 0 && index % 3 === 0) {
          const rejected = client.append(message, { w, tags: ['a'] });
          return assert.rejects(rejected, { problem: 'bad-request' });
        }
        plain.push(message);
        await client.append(index === 5 ? [message] : message, { w });
      });
      await Promise.all(calls);
    }
    const page = await client.read();
    assert.deepEqual([page.messages, page.position], [plain, undefined]);
  });
});

describe('the lines of a bulk request', () => {
  it('keep plain appends apart from those with tags or conditions', () => {
    const options: object[] = [{}, {}, { tags: [['a']] }, { unless: { tags: ['a'] } }, {}];
    const appends = options.map((each) => ({ w: 1, deadline: 0, ...each }) as PendingAppend);
    const runs = splitIntoGroups(appends, { pollMs: 0, stepMs: 100 }, 250);
    assert.deepEqual(
      runs.map((run) => run.appends.length),
      [2, 2, 1],
    );
  });
});
