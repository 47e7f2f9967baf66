/** Entities with `beginsWith`: what a trim leaves of a state, and which events a command may append. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  EXPIRED,
  edit,
  loaded,
  openDocuments,
  override,
  setUp,
  upload,
} from '../../../../../harness/sdk/entities/documents.ts';
import { listOutcomes } from '../../../../../harness/sdk/entities/support.ts';
import { range } from '../../../../../harness/support/range.ts';

const HAS_EXPIRED = /^TypeError: the entity 'document:a' has expired or has not begun.*'uploaded'/;
/** More than one batch of a read. */
const MANY_EDITS = range(1, 1500).map(() => edit('e'));

describe('the state of an entity with beginsWith', () => {
  it('is whole until its beginning is trimmed, and then initial, with and without a cache', async (t) => {
    const { log, events, documents } = await setUp(t);
    await events.append([upload('other', ['b']), upload('u'), edit('e1'), edit('e2')]);
    const whole = loaded('u', 'e1', 'e2');
    for (const [at, expected] of [whole, whole, EXPIRED, EXPIRED, EXPIRED].entries()) {
      await log.trim(at + 1);
      assert.deepEqual(await documents.load('a'), expected);
      assert.deepEqual(await openDocuments(log).load('a'), expected);
    }
  });

  it('is built from the newest beginning on', async (t) => {
    const { log, events, documents } = await setUp(t);
    await events.append([upload('u1'), edit('e1')]);
    await documents.load('a');
    await events.append([upload('u2'), edit('e2')]);
    assert.deepEqual(await documents.load('a'), loaded('u2', 'e2'));
    await log.trim(3);
    assert.deepEqual(await documents.load('a'), loaded('u2', 'e2'));
  });

  it('ignores the events before the first beginning', async (t) => {
    const { events, documents } = await setUp(t);
    await events.append(edit('late'));
    assert.deepEqual(await documents.load('a'), EXPIRED);
    await documents.decide('a', () => upload('u'));
    assert.deepEqual(await documents.load('a'), loaded('u'));
  });

  it('continues after a trim of events that it has not read', async (t) => {
    const { log, events, documents } = await setUp(t);
    await documents.decide('a', () => upload('u1'));
    await documents.load('a');
    await events.append([edit('e1'), edit('e2'), upload('u2')]);
    await log.trim(3);
    assert.deepEqual(await documents.load('a'), loaded('u2'));
  });

  it('returns whole if a new master lacks the last trim', async (t) => {
    const { log, events } = await setUp(t);
    await events.append([upload('u'), edit('e')]);
    let start = 2;
    const documents = openDocuments(
      override(log, {
        async *readCurrent(options) {
          for await (const { entries, end } of log.readCurrent(options))
            yield { entries: entries.filter(({ seq }) => seq >= start), end, start };
        },
      }),
    );
    assert.deepEqual(await documents.load('a'), EXPIRED);
    start = 1;
    assert.deepEqual(await documents.load('a'), loaded('u', 'e'));
  });

  it('has no beginning before from, and throws nothing after a trim beyond it', async (t) => {
    const { log, events } = await setUp(t);
    await events.append([upload('u'), edit('e'), edit('e'), upload('u', ['b'])]);
    assert.deepEqual(await openDocuments(log, { from: 2 }).load('a'), EXPIRED);
    await log.trim(4);
    assert.deepEqual(await openDocuments(log, { from: 2 }).load('b'), loaded('u'));
  });

  it('is loaded again if evolve modifies what an earlier event has frozen', async (t) => {
    const { log, events } = await setUp(t);
    await events.append([upload('u'), edit('e')]);
    const documents = openDocuments(log, {
      evolve(state, { name }) {
        state.push(name);
        return Object.freeze(state) as string[];
      },
    });
    assert.deepEqual(await documents.load('a'), loaded('u', 'e'));
  });

  it('takes one read for a first load on a trimmed log', async (t) => {
    const { log, events, documents } = await setUp(t);
    await events.append([edit('old'), upload('u')]);
    await log.trim(2);
    const { mock } = t.mock.method(log, 'readCurrent');
    assert.deepEqual([await documents.load('a'), mock.callCount()], [loaded('u'), 1]);
  });
});

describe('a command of an entity with beginsWith', () => {
  it('throws and appends nothing once the entity has expired, even with a current cache', async (t) => {
    const { log, documents } = await setUp(t);
    await documents.decide('a', () => [upload('u'), edit('e')]);
    for (const _ of [1, 2]) await documents.load('a');
    await log.trim(2);
    await assert.rejects(
      documents.decide('a', () => edit('late')),
      HAS_EXPIRED,
    );
    assert.equal(await documents.decide('a', () => null), null);
    assert.equal(log.lastWritten, 2);
  });

  it('can neither skip nor repeat the beginning, also within one cycle or decision', async (t) => {
    const { documents } = await setUp(t);
    const decisions = [
      edit('early'),
      [edit('early'), upload('u')],
      [upload('u'), upload('again')],
      [upload('u'), edit('e1')],
      upload('again'),
      edit('e2'),
    ];
    const outcomes = await listOutcomes(
      decisions.map((events) => documents.decide('a', () => events)),
    );
    assert.deepEqual(
      outcomes.map((outcome) => /not begun|already begun/.exec(`${outcome}`)?.[0] ?? outcome),
      ['not begun', 'not begun', 'already begun', 1, 'already begun', 3],
    );
    assert.deepEqual(await documents.load('a'), loaded('u', 'e1', 'e2'));
  });

  it('decides again if a trim removes an event between its read and its append', async (t) => {
    const { log, events } = await setUp(t);
    await events.append(upload('u'));
    const append = t.mock.fn(log.append.bind(log));
    append.mock.mockImplementationOnce(async (...args) => {
      await events.append(edit('unread'));
      await log.trim(3);
      return log.append(...args);
    });
    const documents = openDocuments(override(log, { append }));
    await assert.rejects(
      documents.decide('a', () => edit('e')),
      HAS_EXPIRED,
    );
  });

  it('may be stored if it overlaps the expiry, and then never counts', async (t) => {
    const { log, events } = await setUp(t);
    await events.append(upload('u'));
    const documents = openDocuments(
      override(log, { append: (...args) => log.trim(2).then(() => log.append(...args)) }),
    );
    assert.equal((await documents.decide('a', () => edit('e')))?.seq, 2);
    assert.deepEqual(await documents.load('a'), EXPIRED);
  });

  it('is a duplicate for as long as its event is retained', async (t) => {
    const { log, documents } = await setUp(t);
    await documents.decide('a', () => upload('u'));
    const repeat = (kind: typeof documents) =>
      kind.decide('a', () => edit('e'), { commandId: 'c' });
    await repeat(documents);
    await log.trim(2);
    for (const kind of [documents, documents, openDocuments(log)])
      assert.deepEqual(await repeat(kind), { seq: 2, count: 1, isDuplicate: true });
    await log.trim(3);
    for (const kind of [documents, openDocuments(log)])
      await assert.rejects(repeat(kind), HAS_EXPIRED);
  });

  it('throws in decideAcross only for an expired entity that gets an event', async (t) => {
    const { log, events, documents } = await setUp(t);
    await events.append([upload('u'), upload('u', ['b'])]);
    await documents.decideAcross(['a', 'b'], () => edit('e1', ['a', 'b']));
    await log.trim(2);
    await assert.rejects(
      documents.decideAcross(['a', 'b'], () => edit('e2', ['a', 'b'])),
      HAS_EXPIRED,
    );
    await documents.decideAcross(['a', 'b'], (_, versions) => edit(versions.join(), ['b']));
    assert.deepEqual(await documents.load('b'), loaded('u', 'e1', '0,2'));
  });

  it('affects another entity of its cycle as a plain append does', async (t) => {
    const { log, documents } = await setUp(t);
    await documents.decide('a', () => upload('u'));
    const seen: string[][] = [];
    const look = () =>
      documents.decideAcross(['a', 'b', 'c'], ([a, b]) => {
        seen.push(a, b);
        return null;
      });
    await Promise.all([
      look(),
      documents.decide('a', () => edit('e', ['a', 'b'])),
      look(),
      documents.decide('c', () => upload('again', ['a', 'c'])),
      look(),
    ]);
    assert.deepEqual(seen, [['u'], [], ['u', 'e'], [], ['again'], []]);
    assert.deepEqual(await openDocuments(log).load('a'), loaded('again'));
  });
});

describe('an invalid event of an entity with beginsWith', () => {
  const tags = ['document:a'];

  it('makes calls throw until the entity expires', async (t) => {
    const { log, events, documents } = await setUp(t);
    await events.append(upload('u'));
    await log.append('{"type":"signed"}', { tags });
    await events.append(edit('e'));
    const error = { name: 'InvalidEventError', seq: 2 };
    await assert.rejects(documents.load('a'), error);
    await assert.rejects(
      documents.decide('a', () => edit('e')),
      error,
    );
    await log.trim(2);
    assert.deepEqual(await documents.load('a'), EXPIRED);
  });

  it('does not matter before the newest beginning, also in another batch of the read', async (t) => {
    const { log, events, documents } = await setUp(t);
    await events.append(upload('u1'));
    await log.append('not JSON', { tags });
    await events.append([...MANY_EDITS, upload('u2')]);
    assert.deepEqual(await documents.load('a'), loaded('u2'));
  });

  it('is read again at the next call, because its error may be temporary', async (t) => {
    const { log, events } = await setUp(t);
    await events.append(upload('u'));
    await log.append('null', { tags });
    const onInvalid = t.mock.fn(() => {});
    onInvalid.mock.mockImplementationOnce(() => assert.fail('temporary'));
    const documents = openDocuments(log, { onInvalid });
    await assert.rejects(documents.load('a'), /temporary/);
    assert.deepEqual(await documents.load('a'), { state: ['u'], version: 2 });
  });

  it('is a beginning if it has that type, although onInvalid skips it', async (t) => {
    const { log, events } = await setUp(t);
    await events.append(upload('u'));
    await log.append('{"type":"uploaded"}', { tags });
    await events.append(edit('e'));
    const documents = openDocuments(log, { onInvalid() {} });
    assert.deepEqual(await documents.load('a'), { state: ['e'], version: 2 });
    await log.trim(3);
    assert.deepEqual(await documents.load('a'), EXPIRED);
  });

  it('does not reach onInvalid at version 0', async (t) => {
    const { log } = await setUp(t);
    await log.append('not JSON', { tags });
    const documents = openDocuments(log, { onInvalid: () => assert.fail('called') });
    assert.deepEqual(await documents.load('a'), EXPIRED);
  });
});
