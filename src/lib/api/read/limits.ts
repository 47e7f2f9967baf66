/** The limits of the read path. */

/** The bytes of the log that are written to a client's socket at a time. */
export const READ_CHUNK_BYTES = 1024 * 1024;
/** The bytes of the log in one chunk of NDJSON or events. */
export const ENTRIES_CHUNK_BYTES = 64 * 1024;
/** The maximum number of entries in such a chunk. */
export const ENTRIES_CHUNK_MAX = 2048;
/** The maximum number of matches in one step of such a search. */
export const SEARCH_MATCHES_MAX = 1024;
/** How often a `last=N` read checks whether the node knows the end of the cluster's log, in ms. */
export const LAST_N_POLL_MS = 50;
