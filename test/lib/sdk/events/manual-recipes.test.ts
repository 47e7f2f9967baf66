/** Runs the recipes of docs/build/events.md for schemas, entities, decisions and deploys. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { z } from 'zod';
import { findExcerpt, runCode } from '../../../../harness/manual/excerpts.ts';
import { PAGES, readSection, textOf } from '../../../../harness/manual/pages.ts';
import { listEvents, setUp } from '../../../../harness/sdk/events/support.ts';
import { EventLog, event } from '../../../../src/events.ts';

const PAGE = 'docs/build/events.md';
const money = event<{ wallet: string; cents: number }>((e) => [`wallet:${e.wallet}`]);
const OLD_DEFINITIONS = { 'topped-up': money, charged: money };
const NEW_DEFINITIONS = { ...OLD_DEFINITIONS, withdrawn: money };
const WITHDRAWN = { type: 'withdrawn', wallet: 'a', cents: 100 } as const;

const sumBalance = (history: { type: string; cents: number }[]) =>
  history.reduce((sum, { type, cents }) => sum + (type === 'topped-up' ? cents : -cents), 0);

/** Starts a log in which the wallet `a` has 100 cents. */
async function setUpWallet(t: TestContext) {
  const { log } = await setUp(t);
  const events = new EventLog(log, NEW_DEFINITIONS);
  await events.append({ type: 'topped-up', wallet: 'a', cents: 100 });
  return {
    events,
    readBalance: async () => sumBalance(await listEvents(events.readAll())),
    /** Resolves with the page's `charge`, whose decision also gets `options`. */
    loadCharge(definitions: typeof OLD_DEFINITIONS, options = {}) {
      const code = findExcerpt(PAGE, 'Decisions', 'charge').replace('tags:', '...options, tags:');
      return runCode(
        code,
        { events: new EventLog(log, definitions), sumBalance, options },
        'charge',
      );
    },
  };
}

describe('each schema for a time in the manual', () => {
  const pattern = /z\.(?:iso\.datetime|coerce\.date)\(.*?\)(?:\.transform[^`]*)?/g;
  const schemas = new Set(PAGES.flatMap((page) => textOf(page).match(pattern) ?? []));
  assert(schemas.size > 0);
  for (const code of schemas) {
    it(`${code} accepts the times of JavaScript and Python`, async () => {
      const schema = await runCode('', { z }, code);
      for (const text of ['2026-03-01T12:00:00.123Z', '2026-03-01T12:00:00.123456+00:00'])
        assert.equal(new Date(schema.parse(text)).toISOString(), '2026-03-01T12:00:00.123Z');
    });

    it(`${code} rejects values that name no instant`, async () => {
      const schema = await runCode('', { z }, code);
      for (const value of [null, 0, true, '2026-03-01T12:00:00'])
        assert.throws(() => schema.parse(value));
    });
  }
});

it('the wallets apply a repeated request once, and reject an overdraft', async (t) => {
  const { log } = await setUp(t);
  const { topUp, transfer, readBalance } = await runCode(
    findExcerpt(PAGE, 'Entities'),
    { log, EventLog, event, z },
    '({ topUp, transfer, readBalance })',
  );
  for (const _ of [1, 2]) {
    await topUp('a', 100, 'r1');
    await transfer('a', 'b', 80, 'r2');
  }
  await assert.rejects(transfer('a', 'b', 80, 'r3'), /insufficient funds/);
  assert.deepEqual([await readBalance('a'), await readBalance('b')], [20, 80]);
});

describe('a decision', () => {
  for (const options of [{}, { key: 'r1' }]) {
    it(`accepts the retry of a stored charge, with the options ${JSON.stringify(options)}`, async (t) => {
      const { loadCharge, readBalance } = await setUpWallet(t);
      const charge = await loadCharge(NEW_DEFINITIONS, options);
      await charge('a', 100, 'r1');
      assert.equal(await charge('a', 100, 'r1'), null);
      assert.equal(await readBalance(), 0);
    });
  }

  it('registers an address once, whatever its case', async (t) => {
    const { log } = await setUp(t);
    const code = findExcerpt(PAGE, 'Decisions', 'register');
    const register = await runCode(code, { log, EventLog, event, z }, 'register');
    for (const name of ['Ann', 'Ann', 'ann', 'ANN']) await register(`${name}@example.org`);
    assert.equal((await log.read()).length, 1);
  });
});

describe('the deploy of a new type', () => {
  const listSteps = () => readSection(PAGE, 'Deploy a new type').match(/^\d\. .*/gm) ?? [];

  /** Returns the balance after every process has tried to charge the cents that were withdrawn. */
  async function deploy(t: TestContext, steps: readonly string[]): Promise<number> {
    const { events, loadCharge, readBalance } = await setUpWallet(t);
    const start = (definitions: typeof OLD_DEFINITIONS) =>
      loadCharge(definitions, { types: Object.keys(definitions) });
    const processes = [await start(OLD_DEFINITIONS)];
    for (const step of steps) {
      if (step.includes('code that reads')) processes.push(await start(NEW_DEFINITIONS));
      if (step.includes('no older process')) processes.shift();
      if (!step.includes('code that appends')) continue;
      await events.append(WITHDRAWN);
      await Promise.allSettled(processes.map((charge) => charge('a', 100, 'r1')));
    }
    return readBalance();
  }

  it("keeps the balance in the page's order", async (t) => {
    assert.equal(await deploy(t, listSteps()), 0);
  });

  it('overdraws the wallet while old code with types runs', async (t) => {
    assert.equal(await deploy(t, listSteps().toSpliced(1, 1)), -100);
  });

  it('makes old code that selects only tags throw', async (t) => {
    const { events, loadCharge } = await setUpWallet(t);
    await events.append(WITHDRAWN);
    const charge = await loadCharge(OLD_DEFINITIONS);
    await assert.rejects(charge('a', 100, 'r1'), { name: 'InvalidEventError' });
  });
});
