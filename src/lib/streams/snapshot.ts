/**
 * Serializes the state machine: a JSON line of metadata, then a JSON line and the content of each
 * stream. The bytes are split into parts, each of which is written to the log as one command.
 */
import { PART_BYTES } from './commands.ts';
import { Content } from './content.ts';
import { StateMachine } from './state-machine.ts';
import type { Stream } from './stream.ts';

/** In UTF-8, the lowest first byte of a character that has several. */
const LEADING_BYTE_MIN = 0xc0;

/**
 * Captures the current state. The parts are generated lazily, and the state machine may advance in
 * the meantime.
 */
export function takeSnapshot(machine: StateMachine, partBytes = PART_BYTES): Iterable<Buffer> {
  const metadata = encodeLine(machine.metadata);
  const streams = [...machine.streams.values()].map((stream) => {
    return { ...stream, producers: [...stream.producers], count: stream.content.ends.length };
  });
  function* pieces(): Generator<Buffer> {
    yield metadata;
    for (const { content, count, ...stream } of streams) {
      const { ends } = content;
      const lengths = ends.slice(0, count).map((end, index) => end - (ends[index - 1] ?? 0));
      yield encodeLine({ ...stream, lengths });
      yield content.view(0, ends[count - 1] ?? 0);
    }
  }
  return splitIntoParts(pieces(), partBytes);
}

function encodeLine(value: object): Buffer {
  return Buffer.from(`${JSON.stringify(value)}\n`);
}

function* splitIntoParts(pieces: Iterable<Buffer>, partBytes: number): Generator<Buffer> {
  let part = Buffer.alloc(partBytes);
  let used = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length;) {
      const copied = piece.copy(part, used, at);
      at += copied;
      used += copied;
      if (used < partBytes) continue;
      const full = part;
      const end = findCharacterBoundary(full);
      part = Buffer.alloc(partBytes);
      used = full.copy(part, 0, end);
      yield full.subarray(0, end);
    }
  }
  yield part.subarray(0, used);
}

/**
 * Where a part should end: before its last character if that has several bytes. A part that ends
 * within a character would be stored in base64.
 */
function findCharacterBoundary(part: Buffer): number {
  const earliest = Math.max(1, part.length - 3);
  for (let at = part.length - 1; at >= earliest; at -= 1) {
    if ((part[at] as number) >= LEADING_BYTE_MIN) return at;
  }
  return part.length;
}

export function restoreSnapshot(parts: readonly Buffer[]): StateMachine {
  const bytes = Buffer.concat(parts);
  let at = 0;
  const line = () => {
    const start = at;
    at = bytes.indexOf('\n', start) + 1;
    return JSON.parse(bytes.toString('utf8', start, at));
  };
  const metadata = line();
  const streams: Stream[] = [];
  while (at < bytes.length) {
    const { lengths, producers, ...stream } = line();
    const start = at;
    const ends = (lengths as number[]).map((length) => {
      at += length;
      return at - start;
    });
    const content = new Content(bytes.subarray(start, at), ends);
    streams.push({ ...stream, producers: new Map(producers), content });
  }
  return new StateMachine(metadata, streams);
}
