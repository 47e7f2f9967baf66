/** Streams that take more than a third of `MAX_LOG_BYTES`, on a log that is only counted. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { CommandApplier } from '../../../src/lib/streams/command-applier.ts';
import { type Command, encode, NO_DATA } from '../../../src/lib/streams/commands.ts';
import { LogSpace } from '../../../src/lib/streams/log-space.ts';
import type { Outcome } from '../../../src/lib/streams/outcome.ts';
import { restoreSnapshot, takeSnapshot } from '../../../src/lib/streams/snapshot.ts';
import type { StateMachine } from '../../../src/lib/streams/state-machine.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const LOG_BYTES_MAX = 12 * MIB;
const OPTIONS = { limits: [64 * MIB, 512 * MIB], garbageBytes: 16 * MIB } as const;

/** A gateway that compacts when it is due, and fails if the log ever lacks the room for deletes. */
class CountedLog {
  #outcome: Outcome | null = null;
  readonly #applier = new CommandApplier(1, (_, outcome) => {
    this.#outcome = outcome;
  });
  readonly machine = this.#applier.machine as StateMachine;
  readonly space = new LogSpace(
    {
      limits: { maxLogBytes: LOG_BYTES_MAX },
      write: async (command, data) => this.#append(command, data),
    },
    this.machine,
    OPTIONS,
  );
  compactions = 0;

  /** Creates the stream, or appends to it. */
  async write(path: string, data: Buffer, producer?: readonly [string, number, number]) {
    const common = { path, type: 'text/plain', limits: this.space.limits };
    const writing = this.machine.streams.has(path)
      ? this.space.write({ op: 'append', ...common, producer }, data)
      : this.space.write({ op: 'create', ...common, lifetimeMs: 0 }, data);
    if (this.space.isCompactionDue) this.#compact();
    return (await writing).result;
  }

  #compact(): void {
    assert(this.space.fitsSnapshot);
    this.#append({ op: 'begin' });
    const of = this.#applier.seq;
    const parts = [...takeSnapshot(this.machine)];
    assert.equal(restoreSnapshot(parts).size, this.machine.size);
    for (const [index, part] of parts.entries()) this.#append({ op: 'part', of, index }, part);
    this.#append({ op: 'end', of, index: parts.length });
    this.#applier.onTrimmed(of);
    this.compactions += 1;
    this.space.admitWaiters();
    assert(!this.space.isCompactionDue);
  }

  #append(command: Command, data = NO_DATA): Outcome {
    const encoded = encode({ id: 'id', known: this.#applier.seq, writes: [{ command, data }] });
    for (const message of [encoded].flat()) this.#applier.consume(message, 1);
    const { metadata, untrimmedBytes } = this.machine;
    assert(metadata.logBytes + untrimmedBytes < LOG_BYTES_MAX - 0.99 * MIB);
    return this.#outcome as Outcome;
  }
}

const SAMPLES = {
  'plain text': [Buffer.alloc(120 * KIB, 'x'), 4.7],
  'text with multi-byte characters': [Buffer.alloc(120 * KIB, '€'), 4.7],
  'text with escapes': [Buffer.alloc(120 * KIB, 'a "quote"\n'), 3.6],
  'binary data': [Buffer.alloc(120 * KIB, 0xff), 3.5],
} as const;

for (const [name, [data, mib]] of Object.entries(SAMPLES))
  it(`accepts ${mib} MiB of ${name} in 12 MiB, and compacts after rejected writes`, async () => {
    const log = new CountedLog();
    const results = new Set<string>();
    while (log.compactions < 1) results.add(await log.write('/a', data));
    assert.deepEqual([...results], ['done', 'streams-full']);
    assert(log.machine.size > mib * MIB, `${log.machine.size / MIB}`);
  });

it('recognizes the retry of the append that has filled the streams', async () => {
  const log = new CountedLog();
  const [data] = SAMPLES['plain text'];
  await log.write('/a', NO_DATA);
  let seq = 0;
  while ((await log.write('/a', data, ['p', 0, seq])) === 'done') seq += 1;
  assert.equal(await log.write('/a', data, ['p', 0, seq - 1]), 'repeated');
});

it('rejects one binary byte that would turn a large text into base64', async () => {
  const log = new CountedLog();
  await log.write('/a', Buffer.alloc(2 * MIB, 'x'));
  assert.equal(await log.write('/a', Buffer.alloc(2.5 * MIB, 'x')), 'done');
  assert.equal(await log.write('/a', Buffer.of(0xff)), 'streams-full');
  assert.equal(await log.write('/a', Buffer.from('x')), 'done');
});

it('keeps the room for a snapshot and for deletes under any mix of writes', async () => {
  const random = seededRandom(1);
  const pick = (count: number) => Math.floor(random() * count);
  const samples = Object.values(SAMPLES).map(([data]) => data);
  const log = new CountedLog();
  for (let step = 0; step < 250; step += 1) {
    const number = pick(8);
    const path = `/${number}`;
    // Most streams are plain text, and a few writes mix the kinds.
    const data = samples[pick(40) === 0 ? pick(4) : Math.max(0, number - 4)] as Buffer;
    if (pick(16) === 0) await log.space.write({ op: 'delete', path }, NO_DATA);
    else await log.write(path, data);
  }
  assert(log.compactions > 2);
  for (const path of [...log.machine.streams.keys()])
    await log.space.write({ op: 'delete', path }, NO_DATA);
  assert.equal(log.machine.overhead.bytes, 0);
});
