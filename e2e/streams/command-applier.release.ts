/**
 * A randomized model of gateways sharing one log. They write random command groups, which are
 * delayed, duplicated or lost, and they crash in the middle of snapshots. The log is trimmed to any
 * point that the state machine allows. A gateway that starts there must reach the same state as one
 * that has seen the whole log.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../harness/server/support.ts';
import { CommandApplier } from '../../src/lib/streams/command-applier.ts';
import {
  type Command,
  encode,
  type Group,
  type LoggedCommand,
  NO_DATA,
  type Write,
} from '../../src/lib/streams/commands.ts';
import type { Outcome } from '../../src/lib/streams/outcome.ts';
import { takeSnapshot } from '../../src/lib/streams/snapshot.ts';
import type { StateMachine } from '../../src/lib/streams/state-machine.ts';

const PATHS = ['/a', '/b', '/c', '/d'];
const LIMITS = [300_000, 500_000] as const;

/** The state machine's full state, in comparable form. */
function stateOf({ metadata: facts, size, streams }: StateMachine) {
  const all = [...streams.values()].map(({ content, ...stream }) => {
    return {
      ...stream,
      ends: content.ends,
      bytes: content.view(0, content.length).toString('latin1'),
    };
  });
  return { facts, size, streams: all };
}

class World {
  readonly #dice: Dice;
  readonly #log: { readonly message: string; readonly time: number }[] = [];
  /** The gateway that has seen the whole log. */
  readonly reference = new CommandApplier(1, this.#applied.bind(this));
  #start = 1;
  #time = 1_800_000_000_000;
  readonly #coalesced: Write[] = [];
  /** Groups in flight. A delivered group stays here if its response is lost, and is retried. */
  #inFlight: Group[] = [];
  /** The seq of each group. The log deduplicates by key until the entry is trimmed. */
  readonly #keys = new Map<string, number>();
  readonly #sent = new Map<string, Group>();
  readonly #appliedWrites = new Set<Write>();
  /** The expected content of each stream, derived from the commands reported as done. */
  readonly #expected = new Map<string, Buffer>();
  /** Snapshots in progress, by the seq of their `begin`. */
  readonly #snapshots = new Map<number, Iterator<Buffer>>();
  loads = 0;

  constructor(seed: number) {
    this.#dice = new Dice(seed);
  }

  get #machine(): StateMachine {
    return this.reference.machine as StateMachine;
  }

  step(): void {
    const dice = this.#dice;
    this.#time += dice.pick([0, 1, 1, 100, 100, 700, 20_000]);
    if (dice.chance(0.6)) this.#send(...this.#anyCommand());
    if (dice.chance(0.05)) this.#send({ op: 'begin' });
    if (dice.chance(0.6) && this.#coalesced.length > 0) {
      const writes = this.#coalesced.splice(0);
      const group = { id: `${this.#sent.size}`, known: this.reference.seq, writes };
      this.#sent.set(group.id, group);
      this.#inFlight.push(group);
    }
    for (const group of this.#inFlight.splice(0)) {
      const arrives = dice.chance(0.7);
      if (arrives) this.#append(group);
      if (dice.chance(arrives ? 0.15 : 0.97)) this.#inFlight.push(group);
    }
    // A long-delayed duplicate.
    if (dice.chance(0.05) && this.#sent.size > 0) this.#append(dice.pick([...this.#sent.values()]));
    if (dice.chance(0.3))
      this.#start = dice.integer(this.#start, Math.max(1, this.#machine.metadata.floor));
    if (dice.chance(0.05)) this.check();
  }

  /** Starts a new gateway at the log's current start, and compares it with the reference. */
  check(): void {
    const fresh = new CommandApplier(this.#start, () => {});
    for (const { message, time } of this.#log.slice(this.#start - 1)) fresh.consume(message, time);
    assert.deepEqual(stateOf(fresh.machine as StateMachine), stateOf(this.#machine));
    if (this.#start > 1) this.loads += 1;
    const streams = [...this.#machine.streams.values()];
    assert.equal(
      this.#machine.size,
      streams.reduce((sum, { size }) => sum + size, 0),
    );
    for (const { path, state, content, forks } of streams) {
      assert.equal(forks, streams.filter(({ source }) => source === path).length);
      if (state === 'gone') assert(forks > 0 && content.length === 0);
      else assert.deepEqual(content.view(0, content.length), this.#expected.get(path));
    }
  }

  #anyCommand(): [Command, Buffer?] {
    const dice = this.#dice;
    const maybe = <Value>(value: Value, chance = 0.2) => (dice.chance(chance) ? value : undefined);
    const path = dice.pick(PATHS);
    const type = 'text/plain';
    const close = maybe(true as const, 0.05);
    const bytes = Buffer.from(dice.list(dice.integer(1, 9), () => dice.integer(0, 255)));
    const long = () => Buffer.from(`${dice.pick(['', 'x'])}${'😀'.repeat(66_000)}`);
    const data = dice.chance(0.02) ? long() : dice.pick([bytes, Buffer.from(dice.text(9))]);
    const op = dice.pick([
      'create',
      'create',
      'append',
      'append',
      'append',
      'delete',
      'use',
      'sweep',
    ] as const);
    if (dice.chance(0.02)) return [{ op: 'renew', lifetimeMs: dice.pick([0, 30_000]) }];
    if (op === 'create') {
      const until = dice.pick([
        {},
        { ttl: dice.integer(0, 60) },
        { expiresAt: this.#time + 30_000 },
      ]);
      const fork = maybe({ path: dice.pick(PATHS), sub: 0 }, 0.4);
      return [
        {
          op,
          path,
          type,
          ...until,
          lifetimeMs: dice.pick([0, 90_000]),
          fork,
          hasOwnOrigin: fork && maybe(true as const, 0.5),
          close,
          limits: LIMITS,
        },
        data,
      ];
    }
    if (op !== 'append') return [op === 'sweep' ? { op } : { op, path }];
    const producer = maybe(
      [dice.pick(['p', 'q']), dice.integer(0, 1), dice.integer(0, 2)] as const,
      0.4,
    );
    return [
      { op, path, type, seq: maybe(`${this.reference.seq}`), producer, close, limits: LIMITS },
      data,
    ];
  }

  #send(command: Command, data = NO_DATA): void {
    this.#coalesced.push({ command, data });
  }

  #append(group: Group): void {
    if ((this.#keys.get(group.id) ?? 0) >= this.#start) return;
    for (const message of [encode(group)].flat()) {
      assert(message.isWellFormed());
      this.#keys.set(group.id, this.#log.push({ message, time: this.#time }));
      this.reference.consume(message, this.#time);
    }
  }

  #applied({ id, index, seq }: LoggedCommand, outcome: Outcome | null): void {
    if (outcome?.result !== 'done') return;
    const write = this.#sent.get(id)?.writes[index] as Write;
    assert(!this.#appliedWrites.has(write), `command ${index} of ${id} was applied twice`);
    this.#appliedWrites.add(write);
    const { command, data } = write;
    if (command.op === 'begin') {
      this.#snapshots.set(
        seq,
        takeSnapshot(
          this.#machine,
          this.#dice.pick([150, 400, 100_000]) + (this.#machine.size >> 6),
        )[Symbol.iterator](),
      );
      this.#sendPart(seq, 0);
    } else if (command.op === 'part') this.#sendPart(command.of, command.index + 1);
    else if (command.op === 'create' || command.op === 'append') {
      const from = command.op === 'append' ? command.path : command.fork?.path;
      this.#expected.set(
        command.path,
        Buffer.concat([this.#expected.get(from ?? '') ?? NO_DATA, data]),
      );
    }
  }

  #sendPart(of: number, index: number): void {
    const { done, value } = (this.#snapshots.get(of) as Iterator<Buffer>).next();
    this.#send({ op: done ? 'end' : 'part', of, index }, value);
  }
}

describe('gateways that start anywhere in a trimmed log', () => {
  it('reach the same state, with no command applied twice', () => {
    let loads = 0;
    for (const seed of seeds(400)) {
      const world = new World(seed);
      try {
        for (let step = 0; step < 300; step += 1) world.step();
        world.check();
      } catch (cause) {
        throw new Error(`seed ${seed}`, { cause });
      }
      loads += world.loads;
    }
    assert(loads > 500, `only ${loads} gateways started from a snapshot`);
  });

  for (const format of [1, 2, 3])
    it(`read the fixture of format streams/${format}`, () => {
      const text = readFileSync(new URL(`format-${format}.ndjson`, import.meta.url), 'utf8');
      const entries = text.split(/\n(?=.)/).map((line) => JSON.parse(line));
      const applier = new CommandApplier(entries[0].seq, () => {});
      for (const { message, time } of entries) applier.consume(message, Date.parse(time));
      const { streams } = stateOf(applier.machine as StateMachine);
      assert.deepEqual(
        streams.map(({ path, state, bytes, producers }) => [path, state, bytes, [...producers]]),
        [
          ['/chat', 'closed', '"Hello","world",', [['anna', [0, 1]]]],
          ['/fork', 'open', '"Hello",', []],
          ['/bytes', 'open', '\xff\x00', []],
        ],
      );
    });

  it('treat a malformed command as a foreign message', () => {
    const malformed = ['[', '["id",0,{"op":"create"}]\n', '["id",0,[[{"op":"sweep"},9]]]\n'];
    for (const message of [
      'Hello',
      ...malformed.flatMap((body) => [`streams/1 ${body}`, `streams/2 ${body}`]),
    ]) {
      const applier = new CommandApplier(1, assert.fail as () => void);
      applier.consume(message, 0);
      assert.deepEqual([applier.firstForeign, applier.machine?.size], [1, 0]);
    }
  });
});
