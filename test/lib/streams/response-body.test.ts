import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Dice, seeds } from '../../../harness/server/support.ts';
import { Content } from '../../../src/lib/streams/content.ts';
import { buildBody, dataEvent } from '../../../src/lib/streams/response-body.ts';
import type { Stream } from '../../../src/lib/streams/stream.ts';

/** The data of an event, as a client parses it. */
function dataOf(slices: readonly string[]): string {
  const lines = Buffer.from(slices.join(''), 'latin1').toString().split('\n').slice(1, -2);
  assert(lines.every((line) => line.startsWith('data:')));
  return lines.map((line) => line.replace(/^data: ?/, '')).join('\n');
}

it('splits bodies and events into small slices that join to the same data', () => {
  for (const seed of seeds(30)) {
    const dice = new Dice(seed);
    const text = `${dice.list(90_000, () => dice.pick(['\r', '\n', '\r\n', ' ', '😀'])).join('')},`;
    const bytes = Buffer.from(text);
    for (const [type, body] of [
      ['text/plain', text],
      ['application/json', `[${text.slice(0, -1)}]`],
      ['image/png', text],
    ] as const) {
      const stream = { type, content: new Content(bytes, [bytes.length]) } as Stream;
      const { length, slices } = buildBody(stream, 0, bytes.length);
      const [parts, event] = [[...slices], [...dataEvent(stream, 0, bytes.length, '')]];
      assert(parts.length > 2 && event.length > 2);
      assert(`${Buffer.concat(parts, length)}` === body, `seed ${seed}: the body of ${type}`);
      const data = type === 'image/png' ? bytes.toString('base64') : body.replace(/\r\n?/g, '\n');
      assert(dataOf(event) === data, `seed ${seed}: the event of ${type}`);
    }
  }
});
