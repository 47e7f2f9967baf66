import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../harness/server/support.ts';
import { apply, create } from '../../../harness/streams/support.ts';
import { range } from '../../../harness/support/range.ts';
import { encode, NO_DATA } from '../../../src/lib/streams/commands.ts';
import { Content } from '../../../src/lib/streams/content.ts';
import { StateMachine } from '../../../src/lib/streams/state-machine.ts';
import { isExpired, type Stream } from '../../../src/lib/streams/stream.ts';

describe('a fork', () => {
  it('is not copied if it exceeds a limit', (t) => {
    const machine = new StateMachine();
    apply(machine, create('/a'), 'x'.repeat(5000));
    const copy = t.mock.method(Content.prototype, 'prefix');
    const fork = create('/f', { fork: { path: '/a', sub: 0 } });
    assert.equal(apply(machine, { ...fork, limits: [10_000, 10_000] }), 'streams-full');
    assert.equal(copy.mock.callCount(), 0);
    assert.equal(apply(machine, fork), 'done');
    assert.equal(machine.copiedBytes, 5000);
  });

  it('from format 2 keeps the offsets that its readers have stored', () => {
    const machine = new StateMachine();
    apply(machine, create('/a'), 'one');
    apply(machine, create('/f', { fork: { path: '/a', sub: 0 } }), 'two', 50);
    const [source, fork] = [...machine.streams.values()] as [Stream, Stream];
    assert.equal(machine.checkOffset(fork, [source.origin, 6]), null);
  });
});

describe('a sweep', () => {
  it('does not visit streams that have not expired', (t) => {
    const machine = new StateMachine();
    for (const number of range(1, 1000)) apply(machine, create(`/${number}`, { ttl: number }));
    const lookups = t.mock.method(machine.streams, 'get');
    apply(machine, { op: 'sweep' }, '', 2500);
    assert.equal(machine.streams.size, 998);
    assert(lookups.mock.callCount() < 10, `${lookups.mock.callCount()} lookups`);
  });

  it('removes exactly the expired streams', () => {
    for (const seed of seeds(20)) {
      const dice = new Dice(seed);
      const machine = new StateMachine();
      for (let time = 0; time < 300_000; time += 100) {
        const path = `/${dice.integer(1, 30)}`;
        const commands = [
          create(path, { ttl: dice.pick([1, 3, 9, 9999]) }),
          { op: dice.pick(['use', 'delete'] as const), path },
        ];
        apply(machine, dice.pick(commands), '', time);
        if (!dice.chance(0.1)) continue;
        const live = [...machine.streams.values()].filter((stream) => !isExpired(stream, time));
        assert.equal(machine.hasExpired(time), live.length < machine.streams.size, `seed ${seed}`);
        apply(machine, { op: 'sweep' }, '', time);
        assert.deepEqual([...machine.streams.values()], live, `seed ${seed}`);
      }
    }
  });
});

it('resolves every spelling of a path, and keeps streams that are stored under another spelling reachable', () => {
  const machine = new StateMachine();
  for (const path of ['/%7e', '/%c3%a9', '/%C3%A9']) apply(machine, create(path));
  const paths = ['/~', '/%7E', '/%c3%a9', '/%C3%a9', '/\xc3\xa9', '/a%2fb|%41%'];
  const stored = ['/%7e', '/%7e', '/%c3%a9', '/%C3%A9', '/%C3%A9', '/a%2Fb%7CA%'];
  for (const one of [machine, new StateMachine(machine.metadata, [...machine.streams.values()])])
    assert.deepEqual(
      paths.map((path) => one.resolve(path)),
      stored,
    );
  apply(machine, { op: 'delete', path: '/%7e' });
  assert.equal(machine.resolve('/%7e'), '/~');
});

it('writes format 4, the newest that a gateway of 0.12.0 reads', () => {
  const writes = [{ command: create('/a'), data: NO_DATA }];
  assert.match(`${encode({ id: '', known: 0, writes })}`, /^streams\/4 /);
});
