/** No entity modifies an object that it shares with the application, a schema or another entity. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { z } from 'zod';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { EventLog, event } from '../../../../../src/events.ts';
import { EvolveProfile } from '../../../../../src/lib/sdk/events/entities/evolve-profile.ts';
import { StateBuilder } from '../../../../../src/lib/sdk/events/entities/state-builder.ts';

interface Access {
  admins: string[];
}
interface Team {
  settings: { access: Access };
  visits: number[];
}
type Open = (team: Team, constant: Team, fromEvent: Access) => Team;

const createTeam = (): Team => ({ settings: { access: { admins: [] } }, visits: [] });

function setAccess(team: Team, access: Access): Team {
  team.settings.access = access;
  return team;
}

const OPENINGS: Record<string, Open> = {
  "a schema's default": (team, _, fromEvent) => setAccess(team, fromEvent),
  'a returned constant': (_, constant) => constant,
  'a spread constant': ({ visits }, constant) => ({ ...constant, visits }),
  'a constant in a nested field': (team, { settings }) => setAccess(team, settings.access),
  'a frozen constant': (team, { settings }) => {
    Object.freeze(settings.access.admins);
    return setAccess(team, Object.freeze(settings.access));
  },
};

async function setUp(t: TestContext, open: Open) {
  const constant = createTeam();
  const access = z.object({ admins: z.array(z.string()) }).default({ admins: [] });
  const definition = event(z.object({ teams: z.array(z.string()), access }), ({ teams }) => teams);
  const log = clientOf([await startRecovered(t, [])], { signal: t.signal });
  const events = new EventLog(log, {
    visited: definition,
    opened: definition,
    promoted: definition,
  });
  const connect = () =>
    events.entity({
      tags: (id) => [id],
      initial: createTeam,
      evolve(team, { type, access }, id) {
        if (type === 'opened') return open(team, constant, access);
        if (type === 'promoted') team.settings.access.admins.push(id);
        else team.visits.push(1);
        return team;
      },
    });
  return { connect, constant };
}

const buildEvent = (type: 'visited' | 'opened' | 'promoted') => ({ type, teams: ['a', 'b'] });

for (const [name, open] of Object.entries(OPENINGS)) {
  for (const visits of [0, 500]) {
    it(`${name} after ${visits} events is not shared in a batch, a catch-up or a first load`, async (t) => {
      const { connect, constant } = await setUp(t, open);
      const [writer, follower] = [connect(), connect()];
      await follower.decideAcross(['a', 'b'], () => null);
      const history = range(1, visits).map(() => buildEvent('visited'));
      await writer.decideAcross(['a', 'b'], () => [
        ...history,
        buildEvent('opened'),
        buildEvent('promoted'),
      ]);
      for (const teams of [writer, follower, connect()]) {
        await teams.decideAcross(['a', 'b'], () => null);
        for (const id of 'ab')
          assert.deepEqual((await teams.load(id)).state.settings.access.admins, [id]);
      }
      assert.deepEqual(constant, createTeam());
    });
  }

  it(`${name} from the last cached event is not modified by a catch-up`, async (t) => {
    const { connect, constant } = await setUp(t, open);
    const [writer, reader] = [connect(), connect()];
    await Promise.all([writer.decide('a', () => buildEvent('opened')), writer.load('a')]);
    await reader.load('a');
    await connect().decide('a', () => buildEvent('promoted'));
    for (const teams of [writer, reader])
      assert.deepEqual((await teams.load('a')).state.settings.access.admins, ['a']);
    assert.deepEqual(constant, createTeam());
  });
}

it("evolve may modify a schema's default in the event that has it", async (t) => {
  const { connect } = await setUp(t, (team, _, access) => {
    access.admins.push('owner');
    return setAccess(team, access);
  });
  await connect().decide('a', () => buildEvent('opened'));
  assert.deepEqual((await connect().load('b')).state.settings.access.admins, ['owner']);
});

it('evolve gets the instances of classes that a schema returns', async (t) => {
  const schema = z.object({ url: z.string().transform((url) => new URL(url)) });
  const events = new EventLog(clientOf([await startRecovered(t, [])]), { linked: event(schema) });
  const links = events.entity({
    tags: () => ['linked'],
    initial: () => '',
    evolve: (_, { url }) => url.host,
  });
  await links.decide('a', () => ({ type: 'linked', url: 'http://home/' }));
  assert.equal((await links.load('a')).state, 'home');
});

it('evolve recognizes the constant that a transform returns', async (t) => {
  const PRO = { seats: 10 };
  const schema = z.object({ plan: z.string().transform(() => PRO) });
  const events = new EventLog(clientOf([await startRecovered(t, [])]), { chosen: event(schema) });
  const connect = () =>
    events.entity({
      tags: () => ['chosen'],
      initial: () => false,
      evolve: (_, { plan }) => plan === PRO,
    });
  const writer = connect();
  await writer.decide('a', () => ({ type: 'chosen', plan: 'pro' }));
  for (const accounts of [writer, connect()]) assert.equal((await accounts.load('a')).state, true);
});

it('a rare branch may return the constant of initial for a large state', async (t) => {
  const EMPTY = { items: [] as { sku: number }[] };
  const definition = event<{ cart: string; sku: number }>(({ cart }) => [cart]);
  const log = clientOf([await startRecovered(t, [])]);
  const events = new EventLog(log, { added: definition, removed: definition });
  const carts = events.entity({
    tags: (id) => [id],
    initial: () => EMPTY,
    evolve(cart, { type, sku }) {
      if (type === 'added') cart.items.push({ sku });
      if (type === 'added') return cart;
      const items = cart.items.filter((item) => item.sku !== sku);
      return items.length > 0 ? { items } : EMPTY;
    },
  });
  for (const type of ['added', 'removed'] as const)
    await events.append(range(1, 200).map((sku) => ({ type, cart: 'a', sku })));
  await events.append({ type: 'added', cart: 'a', sku: 1 });
  assert.deepEqual((await carts.load('a')).state, { items: [{ sku: 1 }] });
  assert.deepEqual((await carts.load('b')).state, { items: [] });
});

describe('a long replay', () => {
  interface Board {
    cards: number[][];
    current: number[];
  }
  type Step = (board: Board, at: number, blank: number[]) => unknown;

  /** Compares the result with that of a constant which is never shared. Returns the number of copies. */
  function checkReplay(
    count: number,
    step: Step,
    selectAction = (_at: number): unknown => null,
  ): number {
    const blank: number[] = [];
    const expected: Board = { cards: [], current: [] };
    const roots = new Set<unknown>();
    const builder = new StateBuilder(
      structuredClone(expected),
      (board, { at }) => {
        roots.add(board);
        step(board as Board, at as number, blank);
        return board;
      },
      new EvolveProfile(),
    );
    for (const at of range(0, count - 1)) {
      builder.apply(JSON.parse(JSON.stringify({ type: 'changed', at, action: selectAction(at) })));
      step(expected, at, []);
    }
    assert.deepEqual(blank, []);
    assert.deepEqual(builder.finish(), expected);
    return roots.size;
  }

  it('copies a constant that any event stores in a small state', () => {
    checkReplay(5000, ({ cards }, at, blank) => {
      cards[0] ??= [];
      if (at === 4990) cards[0] = blank;
      else cards[0][0] = at;
    });
  });

  it('copies a constant that a familiar event stores in the root of a large state', () => {
    checkReplay(600, (board, at, blank) => {
      board.current.push(at);
      if (at === 500) board.current = blank;
    });
  });

  it('copies a constant that is often stored in a large state, and modified', () => {
    // Beyond the copies that an unmodified constant gets too.
    checkReplay(1400, ({ cards }, at, blank) =>
      at % 2 === 0 ? cards.push(blank) : cards.at(-1)?.push(at),
    );
  });

  it('separates the uses of a constant before the first event that modifies one', () => {
    checkReplay(
      600,
      ({ cards }, at, blank) => (at < 500 ? cards.push(blank) : cards[at - 200]?.push(at)),
      (at) => at < 500,
    );
  });

  for (const missing of [undefined, null])
    it(`copies a constant that replaces a rare ${missing} in a large state`, () => {
      const isRare = (at: number) => at === 500;
      checkReplay(
        600,
        ({ cards }, at, blank) =>
          at % 2 === 0 ? cards.push(isRare(at) ? blank : []) : cards.at(-1)?.push(at),
        (at) => (isRare(at) ? missing : at),
      );
    });

  it('copies a constant that a familiar event first modifies after 400 uses', () => {
    checkReplay(401, ({ cards }, at, blank) =>
      at < 400 ? cards.push(blank) : cards.at(-1)?.push(at),
    );
  });

  it('rarely copies a large state whose constants are never modified', () => {
    assert(checkReplay(20_000, ({ cards }, _, blank) => cards.push(blank)) < 800);
  });
});
