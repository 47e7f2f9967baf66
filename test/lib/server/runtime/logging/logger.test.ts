import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import {
  LISTED_SEQS_MAX,
  LOG_UNREAD_BYTES_MAX,
  type LogFormat,
  Logger,
  type LogLevel,
} from '../../../../../src/lib/server/runtime/logging/logger.ts';

const NOON = Date.UTC(2030, 0, 2, 12, 30, 15, 7);

/** Returns the lines that `act` logs, with the clock fixed at 12:30:15.007. */
function logged(level: LogLevel, format: LogFormat, act: (logger: Logger) => void): string[] {
  const lines: string[] = [];
  mock.timers.enable({ apis: ['Date'], now: NOON });
  try {
    act(new Logger('s1', level, format, (line) => lines.push(line)));
  } finally {
    mock.timers.reset();
  }
  return lines;
}

describe('Logger', () => {
  it('writes one JSON object per line', () => {
    const lines = logged('info', 'json', (logger) => logger.info('acked', { length: 3 }));
    assert.deepEqual(lines, [
      '{"time":"2030-01-02T12:30:15.007Z","level":"info","node":"s1","event":"acked","length":3}\n',
    ]);
  });

  it('writes name=value fields in the pretty format', () => {
    const fields = { name: 'a b', length: 3, missing: ['s1'], none: null, unset: undefined };
    const lines = logged('info', 'pretty', (logger) => logger.warn('acked', fields));
    assert.deepEqual(lines, [
      '12:30:15.007 warn  s1  acked  name=a b  length=3  missing=["s1"]  none=null\n',
    ]);
  });

  it('lists each seq of a range in the pretty format, so that grep finds it', () => {
    const endOf = (fields: Record<string, unknown>) =>
      logged('info', 'pretty', (logger) => logger.info('event', fields))[0]?.split('event  ')[1];
    assert.equal(endOf({ from: 6, to: 8 }), 'from=6  to=8  (seq=6 seq=7 seq=8)\n');
    assert.equal(endOf({ seq: 6, count: 2 }), 'seq=6  count=2  (seq=6 seq=7)\n');
    assert.equal(endOf({ seq: 6, from: 6, to: 6 }), 'seq=6  from=6  to=6\n');
    assert.match(String(endOf({ from: 1, to: LISTED_SEQS_MAX })), / seq=100\)\n$/);
    assert.equal(endOf({ from: 1, to: LISTED_SEQS_MAX + 1 }), 'from=1  to=101\n');
    assert.equal(endOf({ from: 'Healthy', to: 'Suspected' }), 'from=Healthy  to=Suspected\n');
  });

  it('falls back to inspect() for values that JSON cannot serialize', () => {
    const cycle: Record<string, unknown> = {};
    cycle.self = cycle;
    const unsayable = {
      toJSON: () => {
        throw new Error('no');
      },
    };
    const fields = { none: undefined, size: 5n, cycle, unsayable, call: () => 1, n: 1 };
    const write = (format: LogFormat) => {
      const [line = ''] = logged('info', format, (logger) => logger.info('event', fields));
      assert.equal(line.indexOf('\n'), line.length - 1, 'one line');
      return line;
    };
    assert.match(JSON.parse(write('json')).fields, /size: 5n.*Circular.*n: 1/s);
    assert.match(write('pretty'), / {2}event {2}fields=.*size: 5n.*Circular.*n: 1/);
  });

  it('writes exactly one line for any field value', () => {
    for (const any of ['', [], [undefined], {}, 'a\nb', 0, Number.NaN, new Error()]) {
      const write = (logger: Logger) => logger.info('event', { any });
      assert.match(logged('info', 'pretty', write).join(), /^.* info {2}s1 {2}event.*\n$/);
      assert.equal(JSON.parse(logged('info', 'json', write).join()).event, 'event');
    }
  });

  const all = ['debug', 'info', 'warn', 'error'] as const;
  for (const [index, level] of all.entries()) {
    it(`at level ${level} omits lower levels`, () => {
      const lines = logged(level, 'json', (logger) => {
        for (const name of all) logger[name]('event');
        logger.logEvent({ level: 'error', event: 'note', fields: { a: 1 } });
      });
      const events = lines.map((line) => JSON.parse(line));
      const summary = events.map(({ level, event }) => `${level} ${event}`);
      assert.deepEqual(summary, [...all.slice(index).map((name) => `${name} event`), 'error note']);
    });
  }
});

describe('Logger with a blocked stdout', () => {
  const text = 'x'.repeat(100_000);
  const fitting = Math.floor(LOG_UNREAD_BYTES_MAX / 100_100);

  /** Simulates a pipe that is read only when the test calls `read`. */
  function unread() {
    const lines: string[] = [];
    const readers: (() => void)[] = [];
    const logger = new Logger('s1', 'error', 'json', (line, onWritten) => {
      lines.push(line);
      readers.push(onWritten);
    });
    const read = (count: number) => {
      for (const onWritten of readers.splice(0, count)) onWritten();
    };
    return { logger, lines, read };
  }

  it('drops lines until half of the buffer is read, then logs the count first', () => {
    const { logger, lines, read } = unread();
    for (let i = 0; i < fitting + 1; i += 1) logger.error('event', { text });
    read(2);
    logger.error('there would be room');
    assert.equal(lines.length, fitting);
    read(fitting / 2);
    logger.error('after');
    const last = lines.slice(fitting).map((line) => JSON.parse(line));
    const summary = last.map(({ event, lines: dropped }) => `${event} ${dropped}`);
    assert.deepEqual(summary, ['log-lines-dropped 2', 'after undefined']);
  });

  it('drops lines beyond the 4 MiB buffer, and logs a fresh count for each gap', () => {
    const { logger, lines, read } = unread();
    for (const dropped of [3, 5]) {
      lines.length = 0;
      for (let i = 0; i < fitting + dropped; i += 1) logger.error('event', { text });
      assert.equal(lines.length, fitting);
      assert(lines.join('').length <= LOG_UNREAD_BYTES_MAX);
      read(fitting);
      assert.equal(JSON.parse(lines.at(-1) as string).lines, dropped);
      read(1);
    }
  });
});
