/** Appends encoded events: in call order, in a producer span, and without a trace or a default defeating an idempotency key. */

import { CancelScope } from '../client/cancel-scope.ts';
import type { ReplicatedLogClient } from '../client/client.ts';
import type { ProblemError } from '../client/errors.ts';
import type { AppendOptions } from '../client/options.ts';
import type { Entry, Receipt } from '../client/responses.ts';
import { type Awaitable, isPromise } from './awaitable.ts';
import { type Encoded, type EncodedEvent, parseJson, toDecision } from './codec.ts';
import { addTags } from './options.ts';
import { isSameExceptDefaults } from './stored-defaults.ts';
import { readTraceFields, setTraceFields } from './trace-fields.ts';
import type { Span, Tracing } from './tracing.ts';

type Client = Pick<ReplicatedLogClient, 'append' | 'get' | 'readAll'>;

export class Writer {
  readonly #log: Client;
  readonly #tracing: Tracing | undefined;
  /** Resolves when the client has all earlier appends; null if none waits for an asynchronous schema. */
  #queue: Promise<unknown> | null = null;

  constructor(log: Client, tracing: Tracing | undefined) {
    this.#log = log;
    this.#tracing = tracing;
  }

  append(encoding: Awaitable<Encoded>, options: AppendOptions): Promise<Receipt> {
    if (this.#queue === null && !isPromise(encoding)) return this.#appendNow(encoding, options);
    const copy = { ...options, ...structuredClone({ tags: options.tags, unless: options.unless }) };
    const scope = new CancelScope([options.signal ?? undefined]);
    const ready = scope.within(Promise.all([encoding, this.#queue])).finally(() => scope.close());
    const receipt = ready.then(([encoded]) => this.#appendNow(encoded, copy));
    const queue = Promise.allSettled([ready, this.#queue]).then(() => {
      if (this.#queue === queue) this.#queue = null;
    });
    this.#queue = queue;
    return receipt;
  }

  /**
   * Runs an append or a decision, which must pass its events through `addTrace`.
   *
   * The master compares the bytes under a reused key, and those include the trace fields and the defaults. So
   * after that rejection the write runs once more with those of the stored messages, and the master
   * decides whether it is a duplicate. An untraced writer needs this too, after a traced one.
   */
  async write<Result extends Receipt | null>(
    signal: AbortSignal | undefined,
    send: (addTrace: (encoded: Encoded) => Encoded) => Promise<Result>,
  ): Promise<Result> {
    let span: Span | undefined;
    let sent: Encoded = [];
    const startSpan = (encoded: Encoded) => {
      sent = encoded;
      // A decision starts over after a conflict.
      span?.end();
      span = this.#tracing?.startProducer('send', encoded);
      return setTraceFields(encoded, span?.fields ?? null);
    };
    const sendAsOriginal = async (error: ProblemError) => {
      if (error?.problem !== 'idempotency-key-reused') throw error;
      const original = await this.#log.get(Number(error.fields.seq), { w: 1, signal });
      const fields = readTraceFields(original.message);
      const count = [sent].flat().findLastIndex(({ defaults }) => defaults?.length) + 1;
      if (count === 0 && span === undefined && fields.traceparent === undefined) throw error;
      const stored: Entry[] = [original];
      if (count > 1) {
        const rest = this.#log.readAll({ from: original.seq + 1, limit: count - 1, signal });
        for await (const entry of rest) stored.push(entry);
      }
      return send((encoded) => takeStoredDefaults(setTraceFields(encoded, fields), stored));
    };
    try {
      const receipt = await send(startSpan).catch(sendAsOriginal);
      span?.end(receipt?.count === 1 ? receipt.seq : undefined);
      return receipt;
    } catch (error) {
      span?.fail(error);
      throw error;
    }
  }

  #appendNow(encoded: Encoded, options: AppendOptions): Promise<Receipt> {
    const tagged = addTags(encoded, options.tags);
    if (this.#tracing === undefined && options.key === undefined)
      return this.#send(tagged, options);
    const copy = { ...options };
    return this.write(options.signal, (addTrace) => this.#send(addTrace(tagged), copy));
  }

  #send(encoded: Encoded, options: AppendOptions): Promise<Receipt> {
    const { message, messages, tags } = toDecision(encoded);
    return this.#log.append(messages ?? message, { ...options, tags });
  }
}

/** Gives each event the text and the tags of its stored message, if the two differ only in defaults. */
function takeStoredDefaults(encoded: Encoded, stored: readonly Entry[]): Encoded {
  const take = (event: EncodedEvent, at: number) => {
    const { message, defaults = [], addedTags = [] } = event;
    const original = stored[at];
    if (original === undefined || original.message === message) return event;
    if (!isSameExceptDefaults(parseJson(message), parseJson(original.message), defaults))
      return event;
    // The tag function may have used a generated default. Another tag of the caller must remain a difference.
    const tags = [...new Set([...(original.tags ?? []), ...addedTags])];
    return { ...event, message: original.message, tags };
  };
  return Array.isArray(encoded) ? encoded.map(take) : take(encoded, 0);
}
