/** The limits of the read path. */

/**
 * The size of one chunk of an unfiltered JSON list, and of the matches that a filtered page keeps
 * before it sends its headers.
 */
export const READ_CHUNK_BYTES = 1024 * 1024;
/** The size of one chunk of NDJSON, events or matches. */
export const ENTRIES_CHUNK_BYTES = 64 * 1024;
/** The maximum number of entries in one chunk of unfiltered NDJSON or events. */
export const ENTRIES_CHUNK_MAX = 2048;
/** The maximum number of matches in one step of a filtered scan. */
export const SEARCH_MATCHES_MAX = 1024;
/** How often a filtered page is searched, if the log is truncated or trimmed during each search. */
export const SEARCH_ATTEMPTS_MAX = 5;
/** How much an unfiltered scan reads from disk at once. Decoding it takes about 0.5 ms. */
export const PREFETCH_BYTES = 256 * 1024;
/** The pause between two such reads while appends arrive, in ms. */
export const PREFETCH_PAUSE_MS = 2;
/** How often a `last=N` read checks whether the node knows the end of the cluster's log, in ms. */
export const LAST_N_POLL_MS = 50;
