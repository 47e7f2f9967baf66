/** The mistakes of scripts that every command rejects with 64, before it sends a request. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { ADDRESSES_WITH_PASSWORD } from '../../../harness/support/passwords.ts';
import { createClient } from '../../../src/lib/cli/cluster.ts';
import { type Command, parseCall } from '../../../src/lib/cli/command.ts';
import { COMMANDS } from '../../../src/lib/cli/main.ts';

const REDACTED = { exitCode: 64, message: /^[^@]* '(http:\/\/)?\.{3}@a\.invalid'[^@]*$/ };

function findCommand(name: string): Command {
  return COMMANDS.find((command) => command.name === name) as Command;
}

function parse(name: string, ...args: string[]) {
  return parseCall(findCommand(name), args);
}

function setVariable(t: TestContext, name: string, value: string): void {
  const previous = process.env[name];
  process.env[name] = value;
  t.after(() => {
    if (previous === undefined) delete process.env[name];
    else process.env[name] = previous;
  });
}

describe('an empty argument', () => {
  for (const { name, options } of COMMANDS) {
    it(`is rejected for each option of ${name}`, () => {
      for (const [option, { value }] of Object.entries(options)) {
        if (value === null || option === 'cors') continue;
        const error = { exitCode: 64, message: new RegExp(`^--${option} is empty`) };
        for (const args of [[`--${option}`, ''], [`--${option}=`], [`--${option}`, ' \r']])
          assert.throws(() => parse(name, ...args), error);
      }
    });
  }

  it('is rejected even if a later value overrides it', () =>
    assert.throws(() => parse('streams', '--host=', '--host=::1'), /--host is empty/));

  for (const [name, ...args] of [
    ['backup', ''],
    ['backup', '--', ' '],
    ['restore', '', 'data'],
    ['restore', 'backup', ' '],
    ['verify', ''],
    ['consumers', 'delete', ''],
    ['consumers', 'retry', 'mailer', ''],
    ['consume', '', '--', 'cat'],
    ['handover', ''],
    ['members', 'remove', ' '],
  ] as const) {
    it(`is rejected in ${name} ${JSON.stringify(args)}`, () =>
      assert.throws(() => parse(name, ...args), { exitCode: 64, message: /operand is empty/ }));
  }

  it('is accepted for --cors, where it overrides STREAMS_CORS', () =>
    assert.equal(parse('streams', '--cors', '').text('cors'), ''));

  for (const list of [',', '""', " ' , ' "]) {
    it(`does not select the default nodes with --nodes ${list}`, () => {
      const error = { exitCode: 64, message: /^--nodes is empty/ };
      assert.throws(() => createClient(parse('trim', '--nodes', list)), error);
    });
  }

  for (const list of ['', ' ', ',', '""']) {
    it(`does not select the default nodes with REPLICATED_LOG_NODES='${list}'`, (t) => {
      setVariable(t, 'REPLICATED_LOG_NODES', list);
      const error = { exitCode: 64, message: /^REPLICATED_LOG_NODES is empty/ };
      assert.throws(() => createClient(parse('trim')), error);
      const { nodes } = createClient(parse('trim', '--nodes', '9000'));
      assert.deepEqual(nodes, ['http://127.0.0.1:9000']);
    });
  }
});

describe('a password', () => {
  for (const address of ADDRESSES_WITH_PASSWORD) {
    it(`is rejected and not printed for ${JSON.stringify(address)}`, async (t) => {
      for (const [name, ...args] of [
        ['read', '--nodes', address],
        ['read', `--nodes ${address}`],
        ['read', address],
        ['secondary', '--join', address],
        ['streams', '--host', address],
        ['streams', '--cors', address],
      ] as const)
        assert.throws(() => parse(name, ...args), REDACTED);
      // An empty list keeps a command that misses the password from calling the default nodes.
      setVariable(t, 'REPLICATED_LOG_NODES', '');
      for (const [name, ...args] of [
        ['members', 'add', address],
        ['handover', address],
      ] as const)
        await assert.rejects(async () => findCommand(name).run(parse(name, ...args)), REDACTED);
    });

    for (const variable of ['REPLICATED_LOG_NODES', 'REPLICATED_LOG_OPTIONAL_NODES']) {
      it(`is rejected and not printed for ${variable}=${JSON.stringify(address)}`, (t) => {
        if (variable !== 'REPLICATED_LOG_NODES') setVariable(t, 'REPLICATED_LOG_NODES', '9000');
        setVariable(t, variable, address);
        assert.throws(() => createClient(parse('read')), REDACTED);
      });
    }
  }

  for (const name of ['backup', 'restore', 'verify', 'consumers', 'consume']) {
    it(`is rejected and not printed in an operand of ${name}`, () =>
      assert.throws(() => parse(name, 'sftp://ann:secret@a.invalid'), REDACTED));
  }
});

describe("an application's text", () => {
  const url = 'postgres://ann:secret@a.invalid';
  for (const [name, ...args] of [
    ['append', '', ' ', url],
    ['append', '--key', ',', '--tags', 'email:ann@example.org', 'Hello'],
    ['consume', 'mailer', '--', 'psql', '', url],
    ['consumers', 'pending', 'mailer', '--key', 'email:ann@example.org'],
    ['backup', 'C:\\Users\\ann@example.org'],
  ] as const) {
    it(`is accepted in ${name} ${JSON.stringify(args)}`, () =>
      assert.doesNotThrow(() => parse(name, ...args)));
  }
});
