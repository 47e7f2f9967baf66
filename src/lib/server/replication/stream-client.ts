/**
 * The master's side of a replication stream: one long-lived `fetch` with frames in the request body
 * and acks in the response. The core treats every end of the stream (a rejection, a reset, a 5xx,
 * an invalid ack) as a failure; the reason is only for diagnostics.
 */

import { LineSplitter } from '../../protocol/encoding/lines.ts';
import { readChunks } from '../../protocol/outbound/chunks.ts';
import type { StreamFailure } from '../core/replication/cluster.ts';
import type { Ack } from '../core/rpc.ts';
import { parseAck } from '../wire/ack.ts';
import { PEER_RESPONSE_BYTES_MAX, STREAM_END_MS } from './limits.ts';
import { type Caller, callPeer, describeFailure, PeerRejection } from './peer-rpc.ts';
import { FrameBody } from './stream-body.ts';

interface StreamHandlers {
  readonly onAck: (ack: Ack) => void;
  /** The connection has taken queued bytes. */
  readonly onTaken: () => void;
  /** Called at most once, and never after `close` or `abort`. */
  readonly onFailed: (failure: StreamFailure) => void;
}

/** The secondary ended its response, which is how it rejects a frame after the first ack. */
class StreamEnded extends Error {}

export class ReplicationStream {
  readonly #abort = new AbortController();
  readonly #body: FrameBody;
  /** Whether the stream was closed or aborted, or has failed. No handler is called after that. */
  #isClosed = false;

  /** Opens a stream to the secondary at `url`. */
  constructor(url: string, caller: Caller, { onAck, onTaken, onFailed }: StreamHandlers) {
    this.#body = new FrameBody(() => this.#isClosed || onTaken());
    const unwatch = caller.partition?.watch((error) => this.#abort.abort(error));
    this.#replicate(url, caller, onAck).catch((error: unknown) => {
      unwatch?.();
      if (this.#isClosed) return;
      this.abort();
      const problem = error instanceof PeerRejection ? error.problem : null;
      const { staleBy = null, isRestarted = false } = problem ?? {};
      const isServerError =
        error instanceof StreamEnded || (error instanceof PeerRejection && error.status >= 500);
      onFailed({ reason: describeFailure(error), staleBy, isRestarted, isServerError });
    });
  }

  /** Sends the chunks of one frame. */
  send(chunks: readonly Uint8Array[]): void {
    if (this.#isClosed) return;
    for (const chunk of chunks) this.#body.push(chunk);
  }

  /** Ends the request body, after which the secondary ends its response. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#body.close();
    // A peer that never ends its response must not keep the connection open.
    setTimeout(() => this.abort(), STREAM_END_MS).unref();
  }

  abort(): void {
    this.#isClosed = true;
    this.#abort.abort();
  }

  /** Sends the request, and reports its acks; rejects when the stream ends for any reason. */
  async #replicate(url: string, caller: Caller, onAck: (ack: Ack) => void): Promise<never> {
    const { signal } = this.#abort;
    const response = await callPeer(`${url}/replicate`, caller, signal, {
      method: 'POST',
      headers: { 'content-type': 'application/x-ndjson' },
      body: this.#body.stream,
      duplex: 'half',
    });
    const lines = new LineSplitter(PEER_RESPONSE_BYTES_MAX);
    let bytesSinceAck = 0;
    for await (const chunk of readChunks(response, signal)) {
      bytesSinceAck += chunk.length;
      for (const line of lines.push(chunk)) {
        const ack = this.#isClosed ? null : parseAck(line);
        if (ack === null) throw new Error('the response is not an ack');
        onAck(ack);
        bytesSinceAck = 0;
      }
      // Guards against an endless sequence of blank lines.
      if (bytesSinceAck > PEER_RESPONSE_BYTES_MAX) throw new Error('the response is not an ack');
    }
    throw new StreamEnded('the peer ended the stream');
  }
}
