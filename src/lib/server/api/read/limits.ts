/** The limits of the read path. */

/**
 * The size of one chunk of an unfiltered JSON list, and of the matches that a filtered page keeps
 * before it sends its headers.
 */
export const READ_CHUNK_BYTES = 1024 * 1024;
/** The size of one chunk of a list from disk, and of one piece of a large message. */
export const COPIED_CHUNK_BYTES = 256 * 1024;
/** The size of one chunk of NDJSON, events or matches. */
export const ENTRIES_CHUNK_BYTES = 64 * 1024;
/** The maximum number of entries in one chunk of unfiltered NDJSON or events. */
export const ENTRIES_CHUNK_MAX = 2048;
/** About what an event adds to its message, which limits the entries in a smaller chunk. */
export const ENTRY_OVERHEAD_BYTES = 128;
/** The maximum number of matches in one step of a filtered scan. */
export const SEARCH_MATCHES_MAX = 1024;
/** How often a filtered page is searched, if the log is truncated or trimmed during each search. */
export const SEARCH_ATTEMPTS_MAX = 5;
/** How much an unfiltered scan reads from disk at once. Decoding it takes about 0.5 ms. */
export const PREFETCH_BYTES = 256 * 1024;
/** The pause between two such reads while appends arrive, in ms. */
export const PREFETCH_PAUSE_MS = 2;
/** A reader leases a block that is larger than this. Smaller ones are only cached. */
export const LARGE_BLOCK_BYTES = PREFETCH_BYTES;
/** How long a reader keeps a large block while the budget for blocks is full, in ms. */
export const BLOCK_LEASE_MS = 250;
/** How often a full budget for blocks is checked for room, in ms. */
export const BLOCK_POLL_MS = 5;
/** How often a read loads its first blocks if they are evicted before its turn. Then it blocks. */
export const PREPARE_ATTEMPTS_MAX = 3;
/** How long all readers together run before they yield to other work, in ms. */
export const READS_TURN_MS = 5;
/** How often a `last=N` read checks whether the node knows the end of the cluster's log, in ms. */
export const LAST_N_POLL_MS = 50;
/** The number of lines of `POST /reads` that a node serves at once. Each takes a few KiB of the heap. */
export const RUNNING_READ_LINES_MAX = 8192;
