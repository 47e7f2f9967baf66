/** Random calls, plain appends and trims, against the rule of `beginsWith` applied to a list of all events. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  edit,
  openDocuments,
  setUp,
  upload,
} from '../../../../../harness/sdk/entities/documents.ts';
import { isInDepth } from '../../../../../harness/support/depth.ts';
import { range } from '../../../../../harness/support/range.ts';
import { seededRandom } from '../../../../../src/lib/server/runtime/random.ts';

const STEPS = isInDepth ? 2000 : 400;
const IDS = ['a', 'b', 'c'];

interface Stored {
  readonly type: string;
  readonly ids: readonly string[];
  /** An event without a name fails its schema. */
  readonly name?: string;
  readonly commandId?: string;
}

class Model {
  /** The event with seq n is at index n - 1. */
  readonly events: Stored[] = [];
  start = 1;

  load(id: string) {
    const own = this.events.slice(this.start - 1).filter(({ ids }) => ids.includes(id));
    const beginAt = own.findLastIndex(({ type }) => type === 'uploaded');
    const life = beginAt < 0 ? [] : own.slice(beginAt);
    return { state: life.flatMap(({ name }) => name ?? []), version: life.length };
  }

  /** 0 if no retained event has this id. */
  findSeq(commandId: string): number {
    return 1 + this.events.findIndex((e, at) => e.commandId === commandId && at + 1 >= this.start);
  }
}

for (const seed of range(1, isInDepth ? 5 : 1)) {
  it(`every cache agrees with the model through random trims, with seed ${seed}`, async (t) => {
    const { log, events } = await setUp(t);
    const random = seededRandom(seed);
    const choose = (count: number) => Math.floor(random() * count);
    const pick = <Item>(items: readonly Item[]) => items[choose(items.length)] as Item;
    const skipping = [10, 10, 1].map((maxCached) =>
      openDocuments(log, { maxCached, onInvalid() {} }),
    );
    const strict = openDocuments(log);
    const model = new Model();
    const outcomes = new Set<string>();

    async function trim() {
      model.start = await log.trim(model.start + choose(model.events.length + 2 - model.start));
    }

    async function append(id: string, name: string) {
      const event = pick([upload, edit, edit, edit])(name, [...new Set([id, pick(IDS)])]);
      await events.append(event);
      model.events.push(event);
    }

    async function appendInvalid(id: string) {
      const type = pick(['uploaded', 'edited', 'unknown']);
      await log.append(JSON.stringify({ type }), { tags: [`document:${id}`] });
      model.events.push({ type, ids: [id] });
    }

    async function load(id: string) {
      const expected = model.load(id);
      assert.deepEqual(await pick(skipping).load(id), expected);
      const isValid = expected.state.length === expected.version;
      const result = await strict.load(id).catch(({ name }) => name);
      assert.deepEqual(result, isValid ? expected : 'InvalidEventError');
      outcomes.add(isValid ? 'loaded' : 'invalid');
    }

    async function decide(id: string, name: string) {
      const commandId = `${id}${choose(8)}`;
      const earlierSeq = model.findSeq(commandId);
      const expected = model.load(id);
      const event = (expected.version === 0 ? upload : edit)(name, [id]);
      const receipt = await pick(skipping).decide(
        id,
        (state, version) => {
          assert.deepEqual({ state, version }, expected);
          return event;
        },
        { commandId },
      );
      const seq = earlierSeq || model.events.push({ ...event, commandId });
      assert.deepEqual(receipt, { seq, count: 1, isDuplicate: earlierSeq > 0 });
      outcomes.add(earlierSeq > 0 ? 'duplicate' : event.type);
    }

    async function decideAcross(id: string, name: string) {
      const ids = IDS.filter((other) => other !== id);
      const expected = ids.map((other) => model.load(other));
      const deciding = pick(skipping).decideAcross(ids, (states, versions) => {
        assert.deepEqual(
          states.map((state, at) => ({ state, version: versions[at] })),
          expected,
        );
        return edit(name, ids);
      });
      if (expected.some(({ version }) => version === 0)) {
        await assert.rejects(deciding, /has expired/);
        outcomes.add('expired');
      } else assert.equal((await deciding)?.seq, model.events.push(edit(name, ids)));
    }

    const steps = [
      trim,
      append,
      append,
      appendInvalid,
      load,
      load,
      load,
      decideAcross,
      decideAcross,
    ];
    for (const step of range(1, STEPS))
      await pick([...steps, decide, decide, decide, decide])(pick(IDS), `${step}`);
    assert.deepEqual([...outcomes].sort(), [
      'duplicate',
      'edited',
      'expired',
      'invalid',
      'loaded',
      'uploaded',
    ]);
  });
}
