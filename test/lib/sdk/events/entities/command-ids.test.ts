/** `commandId`, and the tags in which it is stored. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { it } from 'node:test';
import { buildSync } from 'esbuild';
import { ROOT } from '../../../../../harness/manual/pages.ts';
import { collected } from '../../../../../harness/sdk/client/support.ts';
import {
  change,
  charge,
  listOutcomes,
  move,
  openWallets,
  setUp,
} from '../../../../../harness/sdk/entities/support.ts';
import { range } from '../../../../../harness/support/range.ts';

const commandId = 'c1';
const hashText = (text: string) =>
  `command-id:${createHash('sha256').update(text).digest('hex').slice(0, 32)}`;

it('a repeated commandId runs no decider, with a current, an outdated or an empty cache', async (t) => {
  const { log, wallets } = await setUp(t);
  const outdated = openWallets(log);
  await outdated.load('a');
  await wallets.decide('a', () => [change(1), change(2)], { commandId });
  const decider = t.mock.fn(charge(1));
  for (const copy of [wallets, outdated, openWallets(log)])
    assert.deepEqual(await copy.decide('a', decider, { commandId }), {
      seq: 2,
      count: 2,
      isDuplicate: true,
    });
  assert.equal(decider.mock.callCount(), 0);
});

it('a commandId is stored once from one cycle, and from racing caches', async (t) => {
  const { log, wallets } = await setUp(t);
  const rival = openWallets(log);
  const receipts = await Promise.all(
    [wallets, wallets, rival, rival].map((copy) => copy.decide('a', charge(1), { commandId })),
  );
  assert.deepEqual(receipts.map((receipt) => `${receipt?.seq} ${receipt?.isDuplicate}`).sort(), [
    '2 false',
    '2 true',
    '2 true',
    '2 true',
  ]);
});

it('any strings are different ids, also more than a filter has alternatives', async (t) => {
  const { wallets } = await setUp(t);
  const ids = [
    ' ',
    'a,b "*"\n',
    '\ud800',
    '\ud801',
    'x'.repeat(99_999),
    ...range(1, 65).map(String),
  ];
  const send = () =>
    listOutcomes(ids.map((id) => wallets.decide('a', charge(1), { commandId: id })));
  assert.deepEqual([await send(), await send()], [range(2, 71), range(2, 71)]);
});

it('a command without events is not remembered', async (t) => {
  const { wallets } = await setUp(t);
  const calls = [charge(200), () => null, charge(1)].map((decider) =>
    wallets.decide('a', decider, { commandId }),
  );
  assert.deepEqual(await listOutcomes(calls), ['no funds', null, 2]);
});

it('another entity can use the same id, even if the first event matches it', async (t) => {
  const { wallets } = await setUp(t);
  await wallets.decide('a', () => move(1, 'a', 'b'), { commandId });
  assert.equal((await wallets.decide('b', () => change(1, 'b'), { commandId }))?.seq, 3);
});

it('each changed entity of decideAcross remembers all seqs of the command', async (t) => {
  const { wallets } = await setUp(t);
  const first = await wallets.decideAcross(['a', 'b'], () => [change(-1), change(1, 'b')], {
    commandId,
  });
  for (const ids of [['b', 'a'], ['b']])
    assert.deepEqual(await wallets.decideAcross(ids, () => null, { commandId }), {
      ...first,
      isDuplicate: true,
    });
});

it('the stored tags keep their format', async (t) => {
  const { log, wallets } = await setUp(t, { tags: (id) => [`wallet:${id}`, 'changed'] });
  await wallets.decide('a', charge(1), { commandId: 'é' });
  await wallets.decideAcross(['a', 'b'], () => [change(1), change(1), change(1, 'b')], {
    commandId,
  });
  const entries = await collected(log.readAll({ from: 2 }));
  assert.deepEqual(
    entries.map(({ tags }) => tags?.slice(2)),
    [
      [hashText('[["changed","wallet:a"],"é"]')],
      [hashText('[["changed","wallet:a"],"c1"]'), 'command-part:1/3'],
      [],
      [hashText('[["changed","wallet:b"],"c1"]'), 'command-part:3/3'],
    ],
  );
});

it("a runtime without Node's modules computes the same tag", async () => {
  const entryPoints = [`${ROOT}/src/lib/sdk/events/entities/command-tags.ts`];
  const [bundle] = buildSync({
    entryPoints,
    bundle: true,
    format: 'cjs',
    write: false,
  }).outputFiles;
  const { buildIdTag } = new Function(
    'module',
    'globalThis',
    `${bundle?.text}; return module.exports`,
  )({}, {});
  assert.equal(await buildIdTag(['a'], 'é'), hashText('[["a"],"é"]'));
});
