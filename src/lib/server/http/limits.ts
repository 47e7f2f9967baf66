/** The limits of connections, requests and DNS lookups. */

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
/** With less memory than this, the next three shares of the memory budget shrink in proportion. */
export const FULL_BUDGET_MEMORY_BYTES = 1024 * 1024 * 1024;
/** The share of all request bodies that are being received; above it, 503. */
export const BODIES_BYTES_MAX = 256 * 1024 * 1024;
/** The share of the response bytes that clients have not read yet. */
export const RESPONSES_BYTES_MAX = 64 * 1024 * 1024;
/** The share of the large blocks that readers are in. */
export const BLOCKS_BYTES_MAX = 64 * 1024 * 1024;
/** How long the rest of a rejected body is read and discarded, in ms. */
export const DISCARD_MS = 10_000;
/** The number of in-flight requests at which the server stops accepting pipelined requests. */
export const IN_FLIGHT_REQUESTS_MAX = 32_768;
/** The number of connections at which new clients get 503 (`inbound/connection-limit.ts`). */
export const CONNECTIONS_MAX = 16_000;
/** How long a client may go without reading its response before the connection is closed, in ms. */
export const CLIENT_STALL_MS = 120_000;
/**
 * A response up to this size is copied into one buffer. A larger response is written as views of
 * the log.
 */
export const JOINED_BYTES_MAX = 4096;
