/** The limits of replication streams, and of responses from peers. */

/**
 * The bytes of a frame that are written to the connection at a time. Small, so that progress on a
 * slow connection is visible.
 */
export const FRAME_CHUNK_BYTES = 64 * 1024;
/**
 * How long a secondary may take to end its response after the master has closed the stream, in ms.
 */
export const STREAM_END_MS = 5000;
/** The memory budget of the partial lines of all replication streams; above it, 503. */
export const FRAME_LINES_BYTES_MAX = 128 * 1024 * 1024;
/** How long a partial line of a replication stream may stall, in ms. */
export const FRAME_LINE_STALL_MS = 30_000;
/** The number of unacknowledged frames on one stream at which the secondary stops reading. */
export const FRAMES_PENDING_MAX = 64;
/**
 * The maximum size of an ack, a heartbeat response or a problem body that a master reads from a
 * peer.
 */
export const PEER_RESPONSE_BYTES_MAX = 16 * 1024;
