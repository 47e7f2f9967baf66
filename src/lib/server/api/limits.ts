/** The limits of the routes for appends, consumers, health and fault injection. */

/** Lines of one bulk stream that wait for a handover or are being forwarded; above it, 503. */
export const DEFERRED_LINES_MAX = 10_000;
/** The bytes of those lines; above it, 503. */
export const DEFERRED_LINES_BYTES_MAX = 64 * 1024 * 1024;
/** How long `POST /appends` delays its response headers in the hope of sending the results with them, in ms. */
export const PLACED_NOTICE_MS = 5;
/** The maximum size of a request to a consumer, which may settle thousands of deliveries. */
export const CONSUMER_BODY_BYTES_MAX = 4 * 1024 * 1024;
/** A pull takes no further message once its response has about this size. */
export const PULL_BYTES_MAX = 1024 * 1024;
/** The same for the result of a line of a pull stream, which also has no larger message. */
export const PULL_RESULT_BYTES_MAX = 256 * 1024;
/** A worker is offered a pull stream after a response up to this size. Larger ones gain little from it. */
export const PULL_OFFER_BYTES_MAX = 128 * 1024;
/** The pulls of one pull stream that may wait for their results; above it, 503. */
export const PULL_LINES_MAX = 4;
/** The longest wait of a pull, in ms. `fetch`, which forwards it, gives up after 300 s. */
export const PULL_WAIT_MS_MAX = 120_000;
/** The replays and retries of one consumer that may wait for their turn, and likewise its searching reads; above it, 503. */
export const QUEUED_REQUESTS_MAX = 1000;
/** How many backups a node sends at once. Each holds one frame in memory. */
export const BACKUPS_MAX = 4;
/** The maximum size of any other body. */
export const SMALL_BODY_BYTES_MAX = 16 * 1024;
/** How long a search for tags runs before it yields to other requests, in ms. */
export const SEARCH_SLICE_MS = 1;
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
