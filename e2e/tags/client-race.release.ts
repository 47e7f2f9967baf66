/** Conditional appends of the client against real members whose master is killed. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { clientOf, collected, RecordedTail } from '../../harness/sdk/client/support.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { ConflictError, type ReplicatedLogClient } from '../../src/client.ts';

/** Claims a name. Returns the seq of the message that has it, and whether that is this client's. */
async function claim(client: ReplicatedLogClient, name: string, message: string) {
  const tags = [`name:${name}`, 'names'];
  try {
    const { seq } = await client.append(message, { tags, unless: { tags, after: 0 } });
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
