/**
 * All limits of the HTTP layer. Names include their unit. The limits must satisfy the inequality at
 * `frameLineBytesMax`, so that every valid append fits in a frame.
 */
import { FRAME_EPOCHS_MAX } from '../core/replication/outgoing-stream.ts';

/** The longest timer delay, in ms. Node fires a timer with a longer delay immediately. */
export const TIMER_MS_MAX = 2 ** 31 - 1;
/** The total size of a request's headers; above it, 431. */
export const HEADER_BYTES_MAX = 16 * 1024;
/** How long a client may take to send its headers, in ms; then 408. */
export const HEADERS_TIMEOUT_MS = 10_000;
/** How long a client may take to send a body, in ms; then 408. */
export const BODY_TIMEOUT_MS = 30_000;
/**
 * The default idle timeout of a connection, in ms. It is longer than the timeout of peers, so that
 * they close first.
 */
export const KEEP_ALIVE_DEFAULT = 65_000;
/**
 * The idle time before TCP keep-alive probes a client, in ms. Node sends ten probes, one second
 * apart, so a dead client is dropped 130 s after its last byte.
 */
export const TCP_KEEP_ALIVE_MS = 120_000;
/** How long a request waits for a DNS lookup while the peer has no cached address, in ms. */
export const LOOKUP_MS_MAX = 1000;
/** The age at which a request triggers a refresh of the cached addresses, in ms. */
export const LOOKUP_REFRESH_MS = 10_000;
/** The minimum time between a DNS lookup and the next one that a failed request triggers, in ms. */
export const LOOKUP_INTERVAL_MS_MIN = 500;
/** The maximum number of messages in one append. */
export const BATCH_MESSAGES_MAX = 10_000;
/** The maximum size of an append's body, unless `MAX_MESSAGE_BYTES` requires more. */
export const APPEND_BODY_BYTES_MAX = 16 * 1024 * 1024;
/** JSON escaping can expand one byte of a message to six (`\u0001`). */
const JSON_ESCAPE_FACTOR = 6;
/** Room in an append's body for everything but its largest message. */
const APPEND_OVERHEAD_BYTES = 4096;
/**
 * The upper bound of `MAX_MESSAGE_BYTES`. A fully escaped message of this size still fits in a
 * frame.
 */
export const MESSAGE_BYTES_CEILING = 10 * 1024 * 1024;
/** The memory budget of all request bodies that are being received; above it, 503. */
export const BODIES_BYTES_MAX = 256 * 1024 * 1024;
/**
 * The bytes of each body or line that are exempt from the shared budget, so that small ones are
 * always accepted.
 */
export const BUFFER_FREE_BYTES = 16 * 1024;
/** JSON longer than this is checked against the next two limits before it is parsed. */
export const JSON_COUNTED_BYTES = 64 * 1024;
/** The maximum number of arrays and objects in such JSON. Each of 10,000 appends may have tags and a condition. */
export const JSON_CONTAINERS_MAX = 100_000;
/**
 * The maximum number of commas in such JSON, which approximates its array elements and object
 * fields.
 */
export const JSON_MEMBERS_MAX = 500_000;
/** Lines of one bulk stream that wait for a handover or are being forwarded, and their bytes; beyond either, 503. */
export const DEFERRED_LINES_MAX = 10_000;
export const DEFERRED_LINES_BYTES_MAX = 64 * 1024 * 1024;
/** How long `POST /appends` delays its response headers in the hope of sending the results with them, in ms. */
export const PLACED_NOTICE_MS = 5;
/** The maximum size of a request to a consumer, which may settle thousands of deliveries. */
export const CONSUMER_BODY_BYTES_MAX = 4 * 1024 * 1024;
/** A pull takes no further message once its response has about this size. */
export const PULL_BYTES_MAX = 1024 * 1024;
/** The longest wait of a pull, in ms. `fetch`, which forwards it, gives up after 300 s. */
export const PULL_WAIT_MS_MAX = 120_000;
/** The maximum size of any other body. */
export const SMALL_BODY_BYTES_MAX = 16 * 1024;
/** How long the rest of a rejected body is read and discarded, in ms. */
export const DISCARD_MS = 10_000;
/**
 * The bytes of a frame that are written to the connection at a time. Small, so that progress on a
 * slow connection is visible.
 */
export const FRAME_CHUNK_BYTES = 64 * 1024;
/**
 * How long a secondary may take to end its response after the master has closed the stream, in ms.
 */
export const STREAM_END_MS = 5000;
/**
 * The maximum size of one line of a replication stream: a frame with the largest append. See
 * `frameLineBytesMax`.
 */
export const FRAME_LINE_BYTES_MAX = 64 * 1024 * 1024;
/** The memory budget of the partial lines of all replication streams; above it, 503. */
export const FRAME_LINES_BYTES_MAX = 128 * 1024 * 1024;
/** How long a partial line of a replication stream may stall, in ms. */
export const FRAME_LINE_STALL_MS = 30_000;
/** The maximum number of messages in a received frame. */
export const FRAME_MESSAGES_ACCEPTED_MAX = 100_000;
/** The number of unacknowledged frames on one stream at which the secondary stops reading. */
export const FRAMES_PENDING_MAX = 64;
/**
 * The maximum size of an ack, a heartbeat response or a problem body that a master reads from a
 * peer.
 */
export const PEER_RESPONSE_BYTES_MAX = 16 * 1024;
/** The number of in-flight requests at which the server stops accepting pipelined requests. */
export const IN_FLIGHT_REQUESTS_MAX = 32_768;
/** The maximum number of connections. Further connections are closed. */
export const CONNECTIONS_MAX = 16_000;
/** How long a client may go without reading its response before the connection is closed, in ms. */
export const CLIENT_STALL_MS = 120_000;
/**
 * A response up to this size is copied into one buffer. A larger response is written as views of
 * the log.
 */
export const JOINED_BYTES_MAX = 4096;
/**
 * A frame with up to this many bytes of messages is copied into one buffer. A larger frame is
 * written as views of the log.
 */
export const FRAME_JOINED_BYTES_MAX = 64 * 1024;
/** The bytes of the log that are written to a client's socket at a time. */
export const READ_CHUNK_BYTES = 1024 * 1024;
/** The bytes of the log in one chunk of NDJSON or events. */
export const ENTRIES_CHUNK_BYTES = 64 * 1024;
/** The maximum number of entries in such a chunk. */
export const ENTRIES_CHUNK_MAX = 2048;
/** How much a response reads from disk at once. Decoding it blocks the process for about 0.5 ms. */
export const PREFETCH_BYTES = 256 * 1024;
/** The pause between two such reads while appends arrive, in ms. */
export const PREFETCH_PAUSE_MS = 2;
/** How long a search for tags runs before it yields to other requests, in ms. */
export const SEARCH_SLICE_MS = 1;
/** The maximum number of matches in one step of such a search. */
export const SEARCH_MATCHES_MAX = 1024;
/** How long a read without a `Prefer` header waits for `minSeq`, in ms. */
export const READ_WAIT_MS = 5000;
/** How often a `last=N` read checks whether the node knows the end of the cluster's log, in ms. */
export const LAST_N_POLL_MS = 50;
/** The interval of keep-alive comments on a tail, in ms. */
export const TAIL_COMMENT_MS = 15_000;
/** How often a node recomputes its health while `/health` has subscribers, in ms. */
export const HEALTH_POLL_MS = 100;
/**
 * The interval of keep-alive comments while the health does not change, in ms. Their absence
 * reveals a hung node.
 */
export const HEALTH_COMMENT_MS = 2000;
/**
 * After a health broadcast, the node pauses for this multiple of the time that the broadcast took.
 */
export const HEALTH_PAUSE_FACTOR = 3;
/** The timeout of a fault injection request that the master forwards to a secondary, in ms. */
export const FAULTS_TIMEOUT_MS = 5000;
/**
 * How long a node that is shutting down waits for the master's responses to forwarded requests, in
 * ms.
 */
export const SHUTDOWN_FORWARD_GRACE_MS = 1000;
/** The maximum length of a logId, bootId or node id received from a peer, in characters. */
export const PEER_NAME_LENGTH_MAX = 255;
/**
 * Room in a frame for everything but messages and epochs: numbers, names, and the key and trace of
 * one append.
 */
const FRAME_OVERHEAD_BYTES = 16 * 1024;

/** The maximum size of an append's body for this message size limit, in bytes. */
export function appendBodyBytesMax(messageBytesMax: number): number {
  return Math.max(
    APPEND_BODY_BYTES_MAX,
    messageBytesMax * JSON_ESCAPE_FACTOR + APPEND_OVERHEAD_BYTES,
  );
}

/**
 * The maximum size of a frame line for this message size limit, in bytes. Every accepted append
 * must fit in a frame, so every valid configuration satisfies
 *
 *     frameLineBytesMax(MAX_MESSAGE_BYTES) <= FRAME_LINE_BYTES_MAX <= FRAME_LINES_BYTES_MAX
 *
 * An append that cannot be split (one message, or a batch with a key) may fill a frame by itself.
 * Its messages take no more bytes than in the request body, because the log stores JSON in its
 * shortest form. So do its tags, except that a seq precedes those of each message. Its key is
 * written once. The frame may also carry an epoch list with writer names of the maximum length.
 */
export function frameLineBytesMax(messageBytesMax: number): number {
  const nameBytesMax = PEER_NAME_LENGTH_MAX * JSON_ESCAPE_FACTOR + '"",'.length;
  const epochBytesMax = '[281474976710656,9007199254740991],'.length + nameBytesMax;
  const tagSeqBytes = BATCH_MESSAGES_MAX * '"9007199254740991":'.length;
  const overhead = FRAME_OVERHEAD_BYTES + tagSeqBytes + FRAME_EPOCHS_MAX * epochBytesMax;
  return appendBodyBytesMax(messageBytesMax) + overhead;
}
