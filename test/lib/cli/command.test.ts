/** Argument parsing and `--help`, both driven by a command's option table. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Command, formatHelp, parseCall } from '../../../src/lib/cli/command.ts';
import { UsageError } from '../../../src/lib/cli/errors.ts';
import { COMMANDS } from '../../../src/lib/cli/main.ts';

const sing: Command = {
  name: 'sing',
  summary: 'sing a song',
  operands: '[WORD...]',
  options: {
    times: { value: 'N', short: 'n', help: 'how often' },
    rest: { value: 'SECONDS', help: 'the pause between two times' },
    key: { value: 'KEY', help: 'major or minor' },
    loud: { value: null, help: 'wake the neighbours' },
  },
  notes: 'Bring your own voice.',
  run: async () => 0,
};

describe('argument parsing', () => {
  it('accepts options and operands in any order', () => {
    const call = parseCall(sing, 'la --times 3 la --loud --rest=1.5 -- --json'.split(' '));
    assert.deepEqual(call.operands, ['la', 'la', '--json']);
    assert.deepEqual([call.positiveInt('times'), call.seconds('rest')], [3, 1500]);
    assert.deepEqual([call.has('loud'), call.isJson], [true, false]);
    assert.equal(call.oneOf('key', ['major', 'minor']), undefined);
  });

  it('returns undefined for omitted options', () => {
    const call = parseCall(sing, []);
    for (const value of [call.positiveInt('times'), call.seconds('rest'), call.text('key')]) {
      assert.equal(value, undefined);
    }
  });

  it('reads times as local unless they have a zone, and rejects invalid dates', () => {
    const timeOf = (text: string) => parseCall(sing, ['--key', text]).time('key')?.getTime();
    for (const text of ['2026-12', '2026-12-01', '2026-12-01T00:00']) {
      assert.equal(timeOf(text), new Date(2026, 11, 1).getTime(), text);
    }
    assert.equal(timeOf('2026-12-01T00:00Z'), Date.UTC(2026, 11, 1));
    for (const text of ['2026', '2026-13', '2026-02-30', '2026-02-30T10:00']) {
      assert.throws(() => timeOf(text), /--key must be a time/, text);
    }
  });

  for (const [zone, text, expected] of [
    ['Europe/Berlin', '2026-03-29 02:30', /does not exist .* add an offset/],
    ['Europe/Berlin', '2026-03-29 2:30 AM', /does not exist/],
    ['Europe/Berlin', '2026-10-25 02:30', /twice .*T00:30:00.000Z .* first, .*T01:30:00.000Z/],
    ['Europe/Berlin', '2026-10-25 2:30 AM', /occurs twice/],
    ['Australia/Lord_Howe', '2026-04-05 01:45', /occurs twice/],
    ['Europe/Berlin', '2026-10-25 03:00', '2026-10-25T02:00Z'],
    ['Europe/Berlin', '2026-10-25 2:30 PM', '2026-10-25T13:30Z'],
    ['Europe/Berlin', '2026-10-25 02:30+01:00', '2026-10-25T01:30Z'],
    ['Europe/Berlin', '2026-10-25 2:30 AM +0100', '2026-10-25T01:30Z'],
    ['Europe/Berlin', '2026-03-29 02:30 EST', '2026-03-29T07:30Z'],
    ['America/Santiago', '2026-09-06', '2026-09-06T04:00Z'],
  ] as const) {
    const isExact = typeof expected === 'string';
    it(`${isExact ? 'accepts' : 'exits with 64 for'} the time ${text} in ${zone}`, (t) => {
      const { TZ } = process.env;
      t.after(() => {
        if (TZ === undefined) delete process.env.TZ;
        else process.env.TZ = TZ;
      });
      process.env.TZ = zone;
      const parse = () => parseCall(sing, ['--key', text]).time('key');
      if (isExact) assert.deepEqual(parse(), new Date(expected));
      else assert.throws(parse, { message: expected, exitCode: 64 });
    });
  }

  for (const text of ['--tune', '--times', '--loud=yes']) {
    it(`rejects ${text} with a UsageError`, () =>
      assert.throws(() => parseCall(sing, [text]), UsageError));
  }

  it('accepts single-letter options', () => {
    for (const args of [['-n', '3'], ['-n3']]) {
      assert.equal(parseCall(sing, args).positiveInt('times'), 3);
    }
  });

  for (const [line, name] of [
    ['--tmies 3', '--tmies'],
    ['la --time=3', '--time'],
    ['--Loud', '--Loud'],
    ['--constructor', '--constructor'],
    ['-3', '-3'],
  ] as const) {
    it(`lists the known options for ${line}`, () => {
      const message = `unknown option '${name}'; known options: --times, --rest, --key, --loud, --json, --help`;
      assert.throws(() => parseCall(sing, line.split(' ')), { message, exitCode: 64 });
    });
  }

  it('rejects operands if the command takes none', () => {
    assert.throws(() => parseCall({ ...sing, operands: '' }, ['la']), UsageError);
  });

  for (const text of ['0', '-1', '1.5', 'x', '1e3', '9999999999999999']) {
    it(`rejects '${text}' as a positive integer`, () => {
      const call = parseCall(sing, [`--times=${text}`]);
      assert.throws(() => call.positiveInt('times'), /--times must be a positive integer/);
    });
  }

  it('lists the valid values in its error message', () => {
    const call = parseCall(sing, ['--key', 'blue', '--rest', 'long']);
    const choose = () => call.oneOf('key', ['major', 'minor']);
    assert.throws(choose, /--key must be major or minor; got 'blue'/);
    assert.throws(() => call.seconds('rest'), /--rest must be a duration, such as 90 \(seconds\)/);
  });
});

describe('the help', () => {
  it('has the usage line, every option and the notes', () => {
    assert.equal(
      formatHelp(sing),
      `Usage: replicated-log sing [OPTION...] [WORD...]
Sing a song.

  --times N, -n N  how often
  --rest SECONDS   the pause between two times
  --key KEY        major or minor
  --loud           wake the neighbours
  --json           print JSON, one value per line
  --help, -h       print this help

Bring your own voice.
`,
    );
  });

  it('of every command fits in 100 columns', () => {
    for (const command of COMMANDS) {
      for (const line of formatHelp(command).split('\n')) assert(line.length <= 100, line);
    }
  });
});
