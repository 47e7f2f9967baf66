/**
 * Differential test of the fast path and the full parse of appends and frames. For every body, both
 * must return the same value, or the same problem with the same detail.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice } from '../../harness/server/support.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { HttpProblem } from '../../src/lib/protocol/problems.ts';
import type { Frame } from '../../src/lib/server/core/rpc.ts';
import { type AppendBody, parseAppend, readAppend } from '../../src/lib/server/wire/append-body.ts';
import { parseJson, parsePeerJson } from '../../src/lib/server/wire/fields.ts';
import { parseFrame, readFrame } from '../../src/lib/server/wire/frame.ts';
import { findMessages } from '../../src/lib/server/wire/json-fast-path.ts';

type Read = AppendBody | Frame;

const CASES = 50_000;
const MESSAGE_BYTES_MAX = 12;

/** The result of one decoder, as a comparable string. */
function outcomeOf(read: (bytes: Uint8Array) => Read, bytes: Uint8Array): string {
  try {
    const { messages, ...rest } = read(bytes);
    const text = Buffer.from(messages.bytes).toString('latin1');
    const names = Object.entries(rest).sort(([a], [b]) => (a < b ? -1 : 1));
    return JSON.stringify([text, messages.ends, names]);
  } catch (error) {
    assert(error instanceof HttpProblem, `${error}`);
    const { problem, message, fields } = error;
    return JSON.stringify({ problem, message, fields });
  }
}

/** Splits these strings at spaces. */
const words = (...texts: string[]) => texts.join(' ').split(' ');

const ODD_TEXTS = words(
  '"\\u0041" "\\/" "\\u00e9" "\\u001F" "\\u000a" "\\u001f" "\\u0007" "\\u',
  '"\\ud800" "\\udc00\\ud800" "\\ud83d\\ude00" "\t" "\u007f" "\u2028" "\\x" " "\\"',
  '\'a\' """" "\\\\\\"" "message" "\\"messages\\":[\\"a\\"]" "\ufeff"',
);
const VALUES = [
  '',
  ...words(
    '1 2 7 0 -1 1.0 1e0 2.5 01 1e999 9007199254740992 NaN 5 6 null true "all" "majority" "most"',
    '"L" "W" [] {} [[1,1]] [[1,1],[2,3]] [null] ["W"] [[[[]]]] [1,] {"a":1}} {"1":"k"}',
    '{"5":"k","6":"k"} {"__proto__":{"w":1}} {"messages":["x"]} {"message":"x"}',
  ),
];
const NAMES = words('message messages w __proto__ logId from \\u006dessages x\\"messages');
const ODD_SEQS = ['', ...words('0 05 4 5 6 9 5-6 6-5 5.0 x 9007199254740993 \\u0035')];
const ODD_KEYS = [
  ...words('"" "\\"" "\\\\" "\\u0041" "é" "\t" "\u007f" "~" "}" 1 null ["k"]'),
  `"${'k'.repeat(255)}"`,
  `"${'k'.repeat(256)}"`,
];
const JUNK = [' ', ...words('" \\ , : [ ] { } \n \0 \ufeff é 0 {, ,}')];

/** Generates a body: usually valid, in one of several JSON styles, and sometimes corrupted. */
class Bodies {
  readonly #dice: Dice;

  constructor(seed: number) {
    this.#dice = new Dice(seed);
  }

  append(): Uint8Array {
    const dice = this.#dice;
    const members = [dice.chance(0.5) ? this.#one() : this.#list()];
    if (dice.chance(0.4)) members.push(`"w":${dice.pick(['1', '2', '"all"', '"majority"'])}`);
    return this.#body(members);
  }

  frame(): Uint8Array {
    const dice = this.#dice;
    const members = ['"logId":"L"', '"epoch":3'];
    if (dice.chance(0.7)) members.push('"writer":"W\\n漢"');
    members.push('"from":5');
    if (dice.chance(0.3)) members.push('"epochs":[[1,1],[2,4]]', '"writers":[null,"W"]');
    members.push(this.#list());
    if (dice.chance(0.3)) members.push('"keys":{"5":"k"}');
    return this.#body(members);
  }

  /** A frame in the master's form, with keys that are mostly valid. */
  keyedFrame(): Uint8Array {
    const dice = this.#dice;
    const count = dice.integer(1, 3);
    const keys = Array.from({ length: count }, (_, i) => {
      const name = dice.chance(0.05) ? dice.pick(ODD_SEQS) : 5 + i;
      return `"${name}":${dice.chance(0.05) ? dice.pick(ODD_KEYS) : `"key ${i}"`}`;
    });
    const list = JSON.stringify(dice.list(count, () => dice.text(3)));
    const members = ['"logId":"L","epoch":3', '"from":5', `"messages":${list}`, `"keys":{${keys}}`];
    if (dice.chance(0.5)) members.push('"times":{"5":9}');
    if (dice.chance(0.1))
      members.splice(
        dice.integer(0, 5),
        dice.integer(0, 1),
        '"later":{"a":[],"keys":{"5":"inner"}}',
      );
    return this.#body(members);
  }

  #one(): string {
    return `"message":${this.#text()}`;
  }

  #list(): string {
    const dice = this.#dice;
    const comma = dice.pick([',', ',', ', ']);
    return `"messages":[${dice.list(dice.integer(0, 4), () => this.#text()).join(comma)}]`;
  }

  #text(): string {
    const dice = this.#dice;
    return dice.chance(0.04) ? dice.pick(ODD_TEXTS) : JSON.stringify(dice.text(7));
  }

  #body(members: string[]): Uint8Array {
    const dice = this.#dice;
    if (dice.chance(0.15)) {
      const more = `"${dice.pick(NAMES)}":${dice.pick(VALUES)}`;
      members.splice(dice.integer(0, members.length), dice.integer(0, 1), more);
    }
    if (dice.chance(0.1)) members.splice(dice.integer(0, members.length), 0, dice.pick(members));
    if (dice.chance(0.15)) members.reverse();
    const spaces = dice.pick(['":|,|', '":|,|', '": |, |', '":\n| ,\t|\r\n', '" :|,  | ']);
    const [colon = '', comma, end] = spaces.split('|');
    const text = `{${members.map((member) => member.replace('":', colon)).join(comma)}}${end}`;
    return this.#placed(dice.chance(0.25) ? this.#damaged(text) : Buffer.from(text));
  }

  #damaged(text: string): Buffer {
    const dice = this.#dice;
    const bytes = Buffer.from(text);
    const at = dice.integer(0, bytes.length);
    const [head, tail] = [bytes.subarray(0, at), bytes.subarray(at)];
    const length = dice.integer(1, 4);
    return dice.pick([
      () => head,
      () => Buffer.concat([head, tail.subarray(length)]),
      () => Buffer.concat([head, Buffer.of(dice.integer(0, 255)), tail.subarray(1)]),
      () => Buffer.concat([head, Buffer.from(dice.pick(JUNK)), tail]),
      () => Buffer.concat([head, tail.subarray(0, length), tail]),
    ])();
  }

  /** Places the bytes at a random offset in a larger buffer, as they come from a socket. */
  #placed(bytes: Buffer): Uint8Array {
    const before = this.#dice.integer(0, 7);
    const all = Buffer.alloc(before + bytes.length + 4, '"');
    all.set(bytes, before);
    return all.subarray(before, before + bytes.length);
  }
}

const DECODERS = [
  {
    what: 'appends',
    bodyOf: (seed: number) => new Bodies(seed).append(),
    quick: (bytes: Uint8Array) => readAppend(bytes, MESSAGE_BYTES_MAX),
    thorough: (bytes: Uint8Array) => parseAppend(parseJson(bytes), MESSAGE_BYTES_MAX),
  },
  {
    what: 'frames',
    bodyOf: (seed: number) => new Bodies(seed).frame(),
    quick: readFrame,
    thorough: (bytes: Uint8Array) => parseFrame(parsePeerJson(bytes)),
  },
  {
    what: 'frames with keys',
    cases: 15_000,
    bodyOf: (seed: number) => new Bodies(seed).keyedFrame(),
    quick: readFrame,
    thorough: (bytes: Uint8Array) => parseFrame(parsePeerJson(bytes)),
  },
];

describe('the fast path and the full parse', () => {
  for (const { what, cases: allCases = CASES, bodyOf, quick, thorough } of DECODERS) {
    const cases = isInDepth ? allCases : allCases / 10;
    it(`agree on ${cases} random ${what}`, () => {
      const counts = { found: 0, rejected: 0 };
      for (let seed = 1; seed <= cases; seed += 1) {
        const bytes = bodyOf(seed);
        const expected = outcomeOf(thorough, bytes);
        if (findMessages(bytes) !== null) counts.found += 1;
        if (expected.startsWith('{"problem"')) counts.rejected += 1;
        const text = Buffer.from(bytes);
        // The fast path runs last, because it modifies the bytes.
        const outcome = outcomeOf(quick, bytes);
        if (outcome !== expected) assert.equal(outcome, expected, `seed ${seed}: ${text}`);
      }
      assert(counts.found > 0.3 * cases && counts.rejected > 0.15 * cases, JSON.stringify(counts));
    });
  }

  const texts = (count: number) => JSON.stringify(Array(count).fill('a'));
  const frame = (more: string, list = '["a"]') =>
    `{"logId":"L","epoch":3,"from":5,${more}"messages":${list}}`;
  const lists = (count: number) => `"later":[${'[],'.repeat(count)}1]`;
  const tables: Record<string, [what: string, body: string][]> = {
    appends: [
      ['the maximum number of messages', `{"messages":${texts(10_000)}}`],
      ['one message too many', `{"messages":${texts(10_001)}}`],
      ['a message that exceeds the limit only when escaped', '{"message":"\\u0001\\u0001\\u0001"}'],
      ['a w nested too deeply to parse', `{"message":"a","w":${'['.repeat(70_000)}}`],
      [
        'a w nested just within the limit',
        `{"message":"a","w":${'['.repeat(9999)}${']'.repeat(9999)}}`,
      ],
    ],
    frames: [
      ['the maximum number of messages', frame('', texts(100_000))],
      ['one message too many', frame('', texts(100_001))],
      ['too many values before the messages', frame(`${lists(100_001)},`, texts(20_000))],
      ['too many values after the messages', frame('', `${texts(20_000)},${lists(100_001)}`)],
      ['the maximum number of values', frame('', `${texts(20_000)},${lists(9997)}`)],
      ['messages that start late in the line', frame(`"later":"${'x'.repeat(100_000)}",`)],
      ['many keys', frame('', `${texts(5000)},"keys":{${keys(5000)}}`)],
      ['more keys than the message limit', frame('', `["a"],"keys":{${keys(100_001)}}`)],
      ['keys and one message too many', frame('', `${texts(100_001)},"keys":{${keys(1)}}`)],
      ['keys and no messages', frame('', `[],"keys":{${keys(1)}}`)],
      ['a comma after the keys', frame('', `["a"],"keys":{${keys(1)}},`)],
      [
        'too many values on both sides of the keys together',
        frame(
          '',
          `${texts(20_000)},"a":[${'[],'.repeat(6000)}1],"keys":{${keys(1)}},${lists(6000)}`,
        ),
      ],
    ],
  };
  for (const { what, quick, thorough } of DECODERS) {
    for (const [name, body] of tables[what] ?? []) {
      it(`agree on ${what} with ${name}`, () => {
        const expected = outcomeOf(thorough, Buffer.from(body));
        assert(outcomeOf(quick, Buffer.from(body)) === expected, expected.slice(0, 300));
      });
    }
  }
});

function keys(count: number): string {
  return Array.from({ length: count }, (_, index) => `"${index + 5}":"key ${index}"`).join();
}
