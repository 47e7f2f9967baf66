/**
 * Fills a replica with entries of one shape, then prints the bytes that it counts for them and the
 * growth of resident memory. It runs as a separate process to have a clean heap. Requires
 * `--expose-gc`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { packMessages } from '../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../src/lib/server/core/log/replica.ts';

const [messageLength, perAppend, keyLength, countedBytes] = process.argv.slice(2).map(Number) as [
  number,
  number,
  number,
  number,
];
/** Smaller changes are noise. */
const NOTABLE_BYTES = 500_000;
const ballot = { epoch: 1, writer: 'w' };

/**
 * Resident memory once garbage collection frees nothing more, which takes a while on a busy
 * machine.
 */
async function settledRss(): Promise<number> {
  let least = Number.POSITIVE_INFINITY;
  for (let rounds = 0, last = 0; rounds - last < 10 && rounds < 200; rounds += 1) {
    globalThis.gc?.();
    await sleep(20);
    const now = process.memoryUsage.rss();
    if (now < least - NOTABLE_BYTES) last = rounds;
    least = Math.min(least, now);
  }
  return least;
}

function fill(replica: Replica, bytesMax: number): void {
  const packed = packMessages(new Array<string>(perAppend).fill('x'.repeat(messageLength)));
  for (let append = 0; replica.bytes < bytesMax; append += 1) {
    const first = replica.log.length + 1;
    const key = String(append).padStart(keyLength, '-');
    const keys = keyLength === 0 ? [] : packed.ends.map((_, i) => [first + i, key] as const);
    if (!replica.append(packed, ballot, keys)) throw new Error('the replica is full');
  }
}

// Warm up, so that the baseline includes compiled code and the heap itself.
fill(new Replica(), countedBytes / 8);
const before = await settledRss();
const replica = new Replica();
fill(replica, countedBytes);
const after = await settledRss();
process.stdout.write(JSON.stringify({ counted: replica.bytes, grown: after - before }));
