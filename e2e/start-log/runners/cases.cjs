/**
 * The tests that every runner runs against the installed package. Timers are fake throughout, and
 * their clock never advances. `FAKE_TIMERS` says whether they are installed `before` or `after` the
 * package is loaded.
 */
const assert = require('node:assert/strict');

/** @param runner its `it`, its fake timers, and `load`, which returns the exports of the entry points */
module.exports = function defineCases({ it, useFakeTimers, useRealTimers, load }) {
  const define = (name, run) =>
    it(name, async () => {
      if (process.env.FAKE_TIMERS === 'before') useFakeTimers();
      const exported = await load();
      if (process.env.FAKE_TIMERS === 'after') useFakeTimers();
      let hasFired = false;
      setTimeout(() => {
        hasFired = true;
      }, 1);
      try {
        await run(exported);
        assert.equal(hasFired, false, 'the timers are fake');
      } finally {
        useRealTimers();
      }
    });

  define('appends, consumes, and stops with a running worker', async (exported) => {
    const { startLog, ConflictError, ReplicatedLogClient } = exported;
    const server = await startLog();
    const { client } = server;
    assert(client instanceof ReplicatedLogClient);
    await client.append('Hello', { tags: ['greeting'] });
    const duplicate = client.append('Hello', { unless: { tags: ['greeting'], after: 0 } });
    await assert.rejects(duplicate, ConflictError);
    const delivered = await new Promise((resolve) => {
      client.consume('greeter', {}, ({ message }) => resolve(message));
    });
    assert.equal(delivered, 'Hello');
    await server[Symbol.asyncDispose]();
    await assert.rejects(client.read(), { name: 'AbortError' });
    await assert.rejects(fetch(server.url));
  });

  define('replaces a killed master', async ({ startLog }) => {
    const cluster = await startLog({ nodes: 3 });
    await cluster.client.append('before');
    const master = await cluster.master();
    await master.kill();
    assert.equal((await cluster.client.append('after')).seq, 2);
    assert.notEqual(await cluster.master(), master);
    assert.equal((await cluster.client.get(2)).message, 'after');
    await master.start();
    await cluster.stop();
  });

  define('keeps a Date in the state of an entity', async ({ startLog, EventLog, event }) => {
    const server = await startLog();
    const payments = new EventLog(server.client, { paid: event() }).entity({
      tags: () => ['paid'],
      initial: () => [],
      evolve: (dates, { at }) => [...dates, new Date(at)],
    });
    for (const at of [1, 2]) await payments.decide('a', () => ({ type: 'paid', at }));
    assert.equal((await payments.load('a')).state.map((date) => date.getTime()).join(), '1,2');
    await server.stop();
  });

  define("rejects with the node's reason", async ({ startLog }) => {
    await assert.rejects(startLog({ env: { RETAIN_MESSAGES: -1 } }), /RETAIN_MESSAGES must be/);
  });
};
