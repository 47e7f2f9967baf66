/**
 * Load through client libraries: concurrent loops that each await one append at a time, in the load
 * generator process.
 */
import { DurableStream } from '@durable-streams/client';
import { ReplicatedLogClient } from '../../src/client.ts';
import { requireLibrary } from '../peers/libraries.ts';
import type { Latencies } from './latencies.ts';

const MESSAGE = 'x'.repeat(100);
/** The write concern: the master and one of its two secondaries. */
const W = 2;

interface Library {
  append(): Promise<unknown>;
  close(): void;
}

type Connect = (port: number, w?: number) => Promise<Library>;

export const LIBRARIES = {
  client: async (port, w = W) => {
    const log = new ReplicatedLogClient({ nodes: [`http://127.0.0.1:${port}`] });
    return { append: () => log.append(MESSAGE, { w }), close: () => {} };
  },
  fetch: async (port) => {
    const url = `http://127.0.0.1:${port}/messages`;
    const init = { method: 'POST', headers: { 'content-type': 'application/json' } };
    const append = async () => {
      const body = JSON.stringify({ message: MESSAGE, w: W });
      const response = await fetch(url, { ...init, body });
      if (!response.ok) throw new Error(await response.text());
      return response.json();
    };
    return { append, close: () => {} };
  },
  'durable-streams': async (port) => {
    const url = `http://127.0.0.1:${port}/s`;
    const stream = new DurableStream({ url, contentType: 'application/json' });
    const body = JSON.stringify(MESSAGE.slice(2));
    return { append: () => stream.append(body), close: () => {} };
  },
  ioredis: async (port, w = W) => {
    const { Redis } = requireLibrary('ioredis');
    const redis = new Redis(port);
    const append = async () => {
      const pipeline = redis
        .pipeline()
        .xadd('log', '*', 'm', MESSAGE)
        .wait(w - 1, 0);
      for (const [error] of await pipeline.exec()) if (error) throw error;
    };
    return { append, close: () => redis.disconnect() };
  },
  'nats.js': async (port) => {
    const { connect } = requireLibrary('nats');
    const nats = await connect({ port });
    const stream = nats.jetstream();
    const bytes = new TextEncoder().encode(MESSAGE);
    return { append: () => stream.publish('log', bytes), close: () => nats.close() };
  },
} satisfies Record<string, Connect>;

export type LibraryName = keyof typeof LIBRARIES;

/** Replaces a raw request: names the client library that sends it. */
export interface ProgramSpec {
  readonly library: LibraryName;
  /** The write concern of our own client and of ioredis; default 2. */
  readonly w?: number;
}

/** Runs a slice, with the same interface as `ClosedLoop`. */
export class ProgramLoop {
  readonly started: Promise<void>;
  /** Resolves when all loops have ended; rejects at the first failure. */
  readonly finished: Promise<void>;
  #latencies: Latencies | null = null;
  #isEnding = false;

  constructor({ library: name, w }: ProgramSpec, port: number, loops: number) {
    const connecting = (LIBRARIES[name] as Connect)(port, w);
    this.started = connecting.then(() => {});
    this.finished = connecting.then(async (library) => {
      await Promise.all(Array.from({ length: loops }, () => this.#run(library)));
      library.close();
    });
    this.finished.catch(() => this.end());
  }

  /** Sets where latencies are recorded; null stops recording. */
  recordIn(latencies: Latencies | null): void {
    this.#latencies = latencies;
  }

  end(): void {
    this.#isEnding = true;
  }

  async #run({ append }: Library): Promise<void> {
    while (!this.#isEnding) {
      const sentAt = performance.now();
      await append();
      this.#latencies?.add(performance.now() - sentAt);
    }
  }
}
